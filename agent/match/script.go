package match

import (
	"bytes"
	"strings"
)

// interpreter reports whether programs of that name run scripts. A version and all that follows it
// is ignored: python3.13t, guile-3.0.
func interpreter(comm []byte) bool {
	if version := bytes.IndexAny(comm, "0123456789."); version >= 0 {
		comm = bytes.TrimSuffix(comm[:version], []byte("-"))
	}
	switch string(comm) {
	case "sh", "ash", "bash", "csh", "dash", "fish", "ksh", "mksh", "nu", "pwsh", "tcsh", "zsh",
		"bun", "deno", "gjs", "node", "nodejs", "qjs", "pypy", "python", "uv",
		"expect", "guile", "julia", "lua", "luajit", "perl", "php", "racket", "raku", "ruby", "ruby-mri", "tclsh", "wish":
		return true
	}
	return false
}

// withoutEnv removes env with its options and variables from a command line such as `/usr/bin/env
// -i A=b bash /opt/tool`.
func withoutEnv(argv []string) []string {
	if len(argv) == 0 || base(argv[0]) != "env" {
		return argv
	}
	argv = argv[1:]
	for len(argv) > 0 && (strings.HasPrefix(argv[0], "-") || strings.Contains(argv[0], "=")) {
		argv = argv[1:]
	}
	return argv
}

// script returns the file that an interpreter runs: its first argument that is not an option, the
// value of one, or the "run" of `deno run`. After -c or -lc there is none.
func script(argv []string) string {
	for i := 1; i < len(argv); i++ {
		switch arg := argv[i]; {
		case lastOptionIs(arg, "c"):
			return ""
		case strings.HasPrefix(arg, "-"), arg == "run":
		case strings.Contains(arg, "/") || !takesValue(argv[i-1]):
			return arg
		}
	}
	return ""
}

// takesValue reports whether a common interpreter expects a word after the option, as in `python3
// -W ignore` and `bash -euo pipefail`.
func takesValue(option string) bool {
	switch option {
	case "-W", "-X", "-I", "-r", "--require", "--import", "--loader":
		return true
	}
	return lastOptionIs(option, "o")
}

// lastOptionIs reports whether arg is a group of short options that ends with letter.
func lastOptionIs(arg, letter string) bool {
	return strings.HasPrefix(arg, "-") && !strings.HasPrefix(arg, "--") && strings.HasSuffix(arg, letter)
}
