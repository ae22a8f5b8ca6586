package main

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const twoHosts = "name,address\nws-2,ws-2.test\nws-3,ws-3.test\n"

// dryRun runs lend without a cluster. It returns the manifest, and the notes followed by the error.
// It adds --programs if the arguments have neither programs nor a template.
func dryRun(t *testing.T, inventory string, args ...string) (manifest, notes string) {
	t.Helper()
	var out, stderr bytes.Buffer
	offline := func(clientcmd.ClientConfig) (client.Client, error) { return nil, errors.New("no cluster") }
	command := (&plugin{out: &out, now: time.Now, connect: offline}).command()
	command.SetErr(&stderr)
	if inventory != "" {
		command.SetIn(strings.NewReader(inventory))
		args = append(args, "--from=-")
	}
	if !regexp.MustCompile(`--programs|--like=\S`).MatchString(strings.Join(args, " ")) {
		args = append(args, "--programs=comm:idea")
	}
	command.SetArgs(append([]string{"lend", "--kubeconfig=/dev/null", "--dry-run", "-o=yaml", "--cluster-name=c", "--k0s-version=1.34.1"}, args...))
	if err := command.ExecuteContext(t.Context()); err != nil {
		stderr.WriteString(err.Error())
	}
	return out.String(), stderr.String()
}

// like returns the flag --like for the sample, after replacing pairs of texts.
func like(t *testing.T, replacements ...string) string {
	t.Helper()
	sample, err := os.ReadFile("../../deploy/samples/scheduledmachine.yaml")
	require.NoError(t, err)
	return "--like=" + file(t, strings.NewReplacer(replacements...).Replace(string(sample)))
}

func TestLend_ReportsColumnsAndChanges(t *testing.T) {
	const assets = "Computer,User,Port,IP address,Asset\nWS-2,mmuster,17,ws-2.test,a-2\n"
	for name, tt := range map[string]struct{ inventory, flags, manifest, notes string }{
		"guessed columns":            {assets, "", "user: mmuster", `used: address="IP address" name="Computer" port="Port" ssh-user="User"\n.*"Port" is used as the SSH port`},
		"column overrides flag":      {assets, "--ssh-user=lender", "user: mmuster", `"User" is used as the SSH login.*give --column ssh-user=\n`},
		"ignored columns":            {assets, "--ssh-user=lender --column=ssh-user=,port=", `(?s)port: 22\n.*user: lender`, `^.*\n.*not used: \["User" "Port" "Asset"\]\n$`},
		"mapped column":              {assets, "--column=name=asset", "name: a-2", `name="Asset"`},
		"unknown title":              {assets, "--column=port=SSH", "^$", `stdin: --column port: no column has the title "SSH"; choose one of \["Computer" "User"`},
		"unknown field":              {assets, "--column=login=User", "^$", "one of these fields: name, address, "},
		"one column for two fields":  {"FQDN\nws-2.test", "--column=name=FQDN,address=FQDN", "name: ws-2.test", `address="FQDN" name="FQDN"`},
		"skipped row":                {"Room,name,ip\n# B12,ws-3,ws-3.test\n1,ws-2,ws-2.test", "", "name: ws-2", `stdin:2: comment or row without a host skipped: "# B12 ws-3`},
		"mixed-case login":           {"name,ip,ssh-user\nws-2,ws-2.test,SvcLend", "", "user: SvcLend", `^.*\n$`},
		"capitalized login":          {"name,ip,ssh-user\nws-2,ws-2.test,Admin\nws-3,Admin@ws-3.test", "", "user: admin", `^.*\n.*login "Admin" is used in lower case.*\n$`},
		"capitals kept by flag":      {"name,ip,ssh-user\nws-2,ws-2.test,Admin", "--ssh-user=Admin", "user: Admin", `^.*\n$`},
		"domain login":               {`name,ip,ssh-user` + "\n" + `ws-2,ws-2.test,corp\o'neil$`, "", `user: corp\\o'neil\$`, `^.*\n$`},
		"shell syntax in login":      {"name,ip,ssh-user\nws-2,ws-2.test,ops;$(id)", "", "^$", `stdin:2: "ops;.*" contains shell syntax`},
		"shell syntax in address":    {"", "ws-2 --address=fe80::1%$(id)", "^$", "contains shell syntax"},
		"underscore in address":      {"", "ws-2 --address=ws_2.test", "^$", `"ws_2.test" has an underscore.*IP address.*manifest`},
		"underscore in a row":        {"name,ip_address\nws-2,root@_WS2.test:22", "", "^$", `stdin:2: address "_ws2.test" has an underscore`},
		"underscore in a path":       {"", "ws-2 --address=ws-2.test/home_dir", "^$", "give one DNS name"},
		"underscore in a zone":       {"", "ws-2 --address=svc_lend@fe80::1%br_0", "address: fe80::1%br_0", "^$"},
		"final dot":                  {"", "ws-2 --address=root@WS-2.test.:22", `address: ws-2\.test\.\n`, "^$"},
		"final dot of an IP address": {"name,ip\nws-2,192.0.2.1.", "", `address: 192.0.2.1\n`, `^.*\n$`},
		"login in address":           {"", "ws-2 --address=Lender@ws-2.test", "user: Lender", "^$"},
		"valid entries":              {"", "ws-2 --address=ws-2.test --programs=comm:code,Comm:idea,com.intellij.idea.Main", "- comm:code", "^$"},
		"typographic quotes":         {"", "ws-2 --address=ws-2.test --programs=COMM:“code”", "- comm:code\n", "^$"},
		"operator in entry":          {"", "ws-2 --address=ws-2.test --programs==code", "- =code", `"=code": .*comm:NAME`},
		"capitalized entry":          {"", "ws-2 --address=ws-2.test --programs=Steam,/opt/IDEA", "- Steam", `^Warning: "Steam" does not match "steam"; .*\n$`},
		"version latest":             {"", "ws-2 --address=ws-2.test --k0s-version=latest", "^$", `^"latest" is not a release of k0s`},
		"incomplete version":         {"", "ws-2 --address=ws-2.test --k0s-version=1.36", "^$", `^"1.36" is not a release of k0s`},
		"empty cluster name":         {"", "ws-2 --address=ws-2.test --cluster-name=", "^$", "without a cluster, give --cluster-name and --k0s-version"},
		"quoted namespace":           {"", "ws-2 --address=ws-2.test -n='Team-A'", "namespace: team-a", "^$"},
		"dry-run server without =":   {"", "ws-2 --address=ws-2.test --dry-run server", "^$", "write --dry-run=server"},
		"dry-run client without =":   {twoHosts, "--dry-run client", "^$", "write --dry-run=client"},
		"machine named server":       {"", "server --address=ws-2.test", "name: server", "^$"},
	} {
		t.Run(name, func(t *testing.T) {
			manifest, notes := dryRun(t, tt.inventory, strings.Fields(tt.flags+" --ssh-secret=k --timezone=UTC --programs=comm:idea")...)
			require.Regexp(t, tt.manifest, manifest)
			require.Regexp(t, tt.notes, notes)
		})
	}
}

func TestLend_WarnsOfProgramsWithoutCommas(t *testing.T) {
	_, notes := dryRun(t, twoHosts, "--ssh-secret=k", "--programs=idea steam")
	require.Contains(t, notes, `"idea steam" is treated as one program`)
}

func TestLend_OpensAPastedPath(t *testing.T) {
	manifest, notes := dryRun(t, "", "--ssh-secret=k", `--from= "`+file(t, twoHosts)+`"`)
	require.Contains(t, manifest, "ws-3.test", notes)
}

func TestLend_NotesTheDaysOfAnotherOwner(t *testing.T) {
	model := like(t, "\nmetadata:", "\nmetadata:\n  resourceVersion: '7'", "\n  schedule:", "\n  schedule:\n    except: ['2027-01-04']")
	_, notes := dryRun(t, twoHosts, model)
	require.Contains(t, notes, "spec.schedule.except is copied")
}

func TestLend_ReadsDays(t *testing.T) {
	now := time.Now()
	for text, hours := range map[string]time.Duration{"7d": 168, "1.5d": 36, "1,5 days": 36, "1d12h": 36, "7d1m": 0, "1d2d": 0, "d": 0, "99999999999d": 0} {
		until, err := (&lendOptions{duration: text}).until(now)
		if hours == 0 {
			require.Error(t, err, text)
			continue
		}
		require.Equal(t, now.Add(hours*time.Hour), until, text)
	}
}

func TestLend_CopiesNoValueOfOneHost(t *testing.T) {
	with := func(flag string) string {
		return like(t, "spec: {}", `spec: {args: ['--kubelet-extra-args="`+flag+`"']}`)
	}
	for flag, copied := range map[string]bool{
		"--node-ip=192.0.2.7": false, "--node-ip 2001:db8::7": false, "--hostname-override=ws-1": false, "--provider-id=rack://7": false,
		"--node-ip=0.0.0.0": true, "--node-ip=$(hostname -i)": true, "--provider-id=rack://$(hostname)": true,
	} {
		manifest, notes := dryRun(t, twoHosts, with(flag))
		require.Equal(t, copied, manifest != "", notes)
		require.Equal(t, !copied, strings.Contains(notes, flag+" in spec.bootstrapSpec, which is specific to one host"), notes)
	}
	manifest, notes := dryRun(t, "", "ws-2", "--address=ws-2.test", with("--node-ip=192.0.2.7"))
	require.Contains(t, manifest, "192.0.2.7")
	require.Contains(t, notes, "Warning: --node-ip=192.0.2.7 in spec.bootstrapSpec is copied")
}

func TestLend_KeepsShellSyntaxOutOfAProvisionJob(t *testing.T) {
	job := like(t, "port: 22", "provisionJob: {}")
	for address, accepted := range map[string]bool{
		"svc.lend@corp@ws-2.test": true, "::1": true, "$user@ws-2.test": false, "o'neil@ws-2.test": false, "-Fx@ws-2.test": false, "fe80::1%*": false,
	} {
		manifest, notes := dryRun(t, "name,address\nws-2,"+address, job)
		require.Equal(t, accepted, manifest != "", notes)
		require.Equal(t, !accepted, strings.Contains(notes, "stdin:2: "), notes)
	}
}

func TestLend_UsesLocalZoneOrRefuses(t *testing.T) {
	link := filepath.Join(t.TempDir(), "localtime")
	require.NoError(t, os.Symlink("../usr/share/zoneinfo/posix/Asia/Tokyo", link))
	for zone, known := range map[string]bool{
		"Asia/Tokyo": true, ":Asia/Tokyo": true, "/usr/share/zoneinfo/Asia/Tokyo": true, ":" + link: true,
		"JST-9": false, "Local": false, file(t, "a copy"): false,
		"UTC": false, "Etc/UTC": false, "/usr/share/zoneinfo/Etc/UCT": false, "Etc/GMT": false,
	} {
		t.Setenv("TZ", zone)
		manifest, notes := dryRun(t, twoHosts, "--ssh-secret=k")
		require.Equal(t, !known, strings.Contains(notes, "give --timezone"), zone)
		require.Equal(t, !known, manifest == "", zone)
		if known {
			require.Contains(t, manifest, "timezone: Asia/Tokyo", zone)
		}
	}
}

func TestLend_ReadsWhatKubectlExports(t *testing.T) {
	const export = "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret}\n- {apiVersion: 5spot.finos.org/v1beta1, kind: ScheduledMachine, " +
		"metadata: {name: ws-1, resourceVersion: '7'}, spec: {killSwitch: true, priority: 7, infrastructureSpec: {kind: RemoteMachine}}}\n"
	powerShell, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(export)
	require.NoError(t, err)
	for _, text := range []string{export, powerShell, "# the fleet\n---\n" + export} {
		manifest, notes := dryRun(t, twoHosts, "--ssh-secret=k", "--for=1h", "--like="+file(t, text))
		require.Contains(t, manifest, "priority: 7", notes)
		require.NotContains(t, manifest, "killSwitch")
	}
	_, notes := dryRun(t, twoHosts, "--like=/dev/zero")
	require.Contains(t, notes, "--like /dev/zero: it is larger than 16 MiB")
}

func TestLend_ReadsAKeyOnce(t *testing.T) {
	key, err := os.ReadFile(keyFile(t))
	require.NoError(t, err)
	pipe, writer, err := os.Pipe()
	require.NoError(t, err)
	defer pipe.Close()
	fmt.Fprint(writer, string(key))
	require.NoError(t, writer.Close())
	manifest, notes := dryRun(t, twoHosts, fmt.Sprint("--ssh-key=/dev/fd/", pipe.Fd()))
	require.Equal(t, 2, strings.Count(manifest, base64.StdEncoding.EncodeToString(key)), notes)
}

func TestLend_PrintsTextUnchanged(t *testing.T) {
	model := like(t, "killIfCommands:", `killIfCommands: ["game\u00a0", "a\u200b\x7f\x9b\eb"] #`)
	for _, format := range []string{"-o=json", "-o=yaml"} {
		manifest, notes := dryRun(t, twoHosts, model, format)
		var list v1beta1.ScheduledMachineList
		require.NoError(t, yaml.Unmarshal([]byte(manifest), &list), notes)
		require.Equal(t, []string{"game\u00a0", "a\u200b\x7f\u009b\x1bb"}, list.Items[0].Spec.KillIfCommands)
	}
	for format, want := range map[string]string{"json": `"\udb40\udc01"`, "yaml": `"\U000E0001"` + "\n"} {
		text, err := (&plugin{output: format}).encode("\"\U000e0001\"")
		require.NoError(t, err)
		require.Equal(t, want, string(text))
	}
}

func TestRestConfig_SendsOIDCTokenAndPrintsWarnings(t *testing.T) {
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":4102444800}`)) + ".x"
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Warning", `299 - "one minute a day"`)
		fmt.Fprint(w, r.Header.Get("Authorization"))
	}))
	defer server.Close()
	stderr, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	require.NoError(t, err)
	defer func(original *os.File) { os.Stderr = original }(os.Stderr)
	os.Stderr = stderr

	kubeconfig, err := clientcmd.NewClientConfigFromBytes(fmt.Appendf(nil, `--- {current-context: a, contexts: [{name: a, context: {cluster: a, user: a}}],
  clusters: [{name: a, cluster: {server: %q, insecure-skip-tls-verify: true}}],
  users: [{name: a, user: {auth-provider: {name: oidc, config: {client-id: a, idp-issuer-url: %[1]q, id-token: %s}}}}]}`, server.URL, token))
	require.NoError(t, err)
	config, err := restConfig(kubeconfig)
	require.NoError(t, err)
	api, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	for range 2 {
		answer, err := api.RESTClient().Get().Do(t.Context()).Raw()
		require.NoError(t, err)
		require.Equal(t, "Bearer "+token, string(answer))
	}
	printed, err := os.ReadFile(stderr.Name())
	require.NoError(t, err)
	require.Equal(t, "Warning: one minute a day\n", string(printed))
}
