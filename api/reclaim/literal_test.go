package reclaim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckEntry_RefusesPatternsAndListsButConfigForKeepsThem(t *testing.T) {
	for want, entries := range map[string][]string{
		"is a pattern": {"idea*", "*.blend", "idea?", "a|b", "comm:a|b", "comm:studio*", `"idea*"`, "^idea", "code$", "idea.+", "[Ss]team", "[idea", "steam]", "java .*Main",
			"/opt/idea-*/bin/idea", "/opt/*/bin/idea", "/opt/idea-*", "/opt/idea/.*", "/opt/idea-202?/", "^/usr/bin/code$", "^/usr/bin/code", "'/bin/code$'",
			"/usr/bin/idea|/usr/bin/code", "/opt/{idea,code}/", "java -jar /opt/app-*/app.jar", `C:\Games\*\game.exe`},
		"drop the star": {"/opt/jetbrains/*", "/usr/lib/code/*", "/steamapps/common/*", `"/opt/idea/*"`, "/opt/My App/*", "/opt/mylib/*", "/opt/java/bin/*", "bin/*",
			"/opt/a/* /opt/b/*", `C:\Games\*`, `wine C:\Games\*`, "Z:/games/*"},
		"home directory":    {"~/bin/idea", "~dev/bin/idea", "$HOME/bin/idea", "${HOME}/bin/idea", "python3 ~/train.py", "/home/$USER/bin/idea", "/home/${USER}/bin/idea", `"$HOME"/bin/idea`},
		"have no operators": {"name:idea", "Name: idea", "exe:/usr/bin/idea", "comm=idea", "!idea"},
		"without arguments": {"comm:java -jar", "comm:code --wait"},
		"is a list": {"idea,steam", "idea, steam", "idea;steam", "idea,", "comm:idea,comm:code", "[idea, steam]", "- idea", "Cut Studio, idea", "a-b,c", "[idea steam]", "comm:idea comm:code", "idea, java -jar",
			"/usr/bin/idea, /usr/bin/code", "- /opt/idea/", "/opt/idea/,comm:code", "/usr/bin/idea,/usr/bin/code", "/usr/bin/idea;/usr/bin/code",
			"idea,code,/reaper SteamLaunch", "/opt/idea/,code", "/opt/a/*,/opt/b/*", "idea,~/bin/code", `C:\a.exe,C:\b.exe`, "/usr/bin/idea,/usr/bin/code --wait"},
	} {
		for _, entry := range entries {
			require.ErrorContains(t, CheckEntry(entry), want, entry)
			require.Equal(t, CheckEntry(entry), checkLiteral(entry))
			require.False(t, ConfigFor([]string{entry}).Inert(), entry)
		}
	}
}

func TestCheckEntry_AcceptsPunctuationOfRealProcesses(t *testing.T) {
	for _, entry := range []string{
		"/opt/app/lib/*", "--paths=/a,/b", "g++", "(sd-pam)", "App$Main", "--features=a,b", "-Wl,-z", "gcc -Wl,-z", "SteamLaunch AppId=1,2",
		"gunicorn: worker [shop]", `\Program Files (x86)\`, `C:\Games\[GOG]\game.exe`, "comm:tmux: server", "Cut - Studio",
		"lib/*:conf", "-cp /opt/app/lib/* org.example.Main", "app/a.jar:*", `C:\app\lib\*;conf`, `\\?\C:\game.exe`, `C:\PROGRA~1\game.exe`, "/games/[GOG]/",
		"/games/Papers, Please/", "https://example.org/app?id", "--include=src/*.c", "=/opt/idea", "/opt/app~/", "comm:Cut - Studio", "comm:Isolated Web Content",
		"lib/*", "/opt/app/libs/*", "/opt/spark/jars/*", "/usr/share/java/*", `C:\app\lib\*`, "-cp /opt/app/*", "java -classpath /opt/My App/*", "--class-path /opt/app/*",
		"-Djava.class.path=/opt/app/*", ".:/opt/app/*", "conf:/opt/app/*", "/opt/app/*:conf", "/opt/app/* org.example.Main",
		"-Wl,-rpath,/usr/lib", "render --paths /a,/b", "/steamapps/common/Warhammer 40,000/", "/opt/a,b",
	} {
		require.NoError(t, CheckEntry(entry))
	}
}

func TestConfigFor_EntryWithASpaceIsInBothListsWithoutAWarning(t *testing.T) {
	entries := []string{"Cut Studio", "Visual Studio Code", "java -jar app.jar"}
	config := ConfigFor(entries)
	require.Equal(t, entries, config.MatchCommands)
	require.Equal(t, entries, config.MatchArgvSubstrings)
	text, err := config.Encode()
	require.NoError(t, err)
	_, warnings, err := Load("reclaim.toml", text, nil)
	require.NoError(t, err)
	require.Empty(t, warnings)
	for _, entry := range entries {
		require.Empty(t, Doubt(entry))
	}
}
