//go:build topology

package topology

import (
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// The paths of the real programs.
var k0s, k0smotron, programs = os.Getenv("K0S"), os.Getenv("K0SMOTRON"), os.Getenv("PROGRAMS")

// topology is the engineer's computer, and the hosts that it reaches.
type topology struct {
	*testing.T
	began time.Time
	// home is the engineer's home directory, and assets has the programs of `make controlplane-node`.
	home, assets string
	k0sVersion   string
	// certificate is that of every server, followed by its authority.
	certificate []byte
	ssh         *systemdnode.SSH
}

// start provides what the tutorial requires: a registry and a management cluster.
func start(t *testing.T) *topology {
	requirePrograms(t)
	isolate(t)
	dir, err := process.NewDir("topology-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dir.Remove()) })
	s := &topology{T: t, began: time.Now(), home: dir.Join(), assets: controlplane.Require(t), ssh: systemdnode.NewSSH(t)}
	s.k0sVersion = run(t, k0s, "version")
	s.step("k0s " + s.k0sVersion + ", " + run(t, filepath.Join(s.assets, "kube-apiserver"), "--version"))
	s.setEnvironment()
	s.write(".ssh/ws-1", string(s.ssh.Key))
	s.startServers()
	s.startManagement()
	return s
}

func requirePrograms(t *testing.T) {
	const help = "; see CONTRIBUTING.md"
	require.Zero(t, os.Geteuid(), "the test needs root")
	for _, name := range []string{"K0S", "K0SMOTRON", "PROGRAMS"} {
		require.True(t, filepath.IsAbs(os.Getenv(name)), "set %s to an absolute path, not to %q"+help, name, os.Getenv(name))
	}
	files := []string{k0s, k0smotron, filepath.Join(filepath.Dir(k0smotron), "install.yaml")}
	for name := range strings.FieldsSeq("kube-router kube-proxy coredns konnectivity-server proxy-agent etcdctl crane helm") {
		files = append(files, filepath.Join(programs, name))
	}
	for _, file := range files {
		_, err := os.Stat(file)
		require.NoError(t, err, "a file is missing"+help)
	}
}

// isolate downloads what the test needs, and starts it again in a network without a way out.
func isolate(t *testing.T) {
	const done = "TEST_HAS_NO_NETWORK"
	if os.Getenv(done) != "" {
		return
	}
	systemdnode.Image(t, packages...)
	run(t, "sh", "-ec", `cd ../..; hack/need.sh jq; go mod download; go mod download -C tools/image
go tool -modfile=tools/dev/go.mod kustomize version`)
	command := slices.Concat([]string{"env", done + "=1", "GOPROXY=off", "unshare", "--net", "--mount", "./isolate.sh"}, os.Args)
	require.NoError(t, syscall.Exec("/usr/bin/env", command, os.Environ()))
}

// setEnvironment gives commands a new home directory, but the user's caches of Go.
func (s *topology) setEnvironment() {
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPATH", "GOENV"} {
		s.Setenv(name, run(s.T, "go", "env", name))
	}
	for _, name := range []string{"http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"} {
		s.Setenv(name, "")
	}
	cache, err := os.UserCacheDir()
	require.NoError(s, err)
	s.Setenv("XDG_CACHE_HOME", cache)
	s.Setenv("HOME", s.home)
	s.Setenv("KUBECONFIG", s.path(".kube/config"))
	s.Setenv("SSL_CERT_FILE", s.path("tls.crt"))
	s.Setenv("PATH", strings.Join([]string{s.home, s.assets, programs, os.Getenv("PATH")}, ":"))
}

// step logs what the test does next.
func (s *topology) step(what string) {
	s.Helper()
	s.Logf("=== [%s] %s", time.Since(s.began).Round(time.Second), what)
}

// explainFailure logs the state of both clusters after a failure. With KEEP=1, everything keeps
// running until Ctrl-C.
func (s *topology) explainFailure() {
	if !s.Failed() {
		return
	}
	out, _ := s.try(`kubectl get sm,machines -A -o wide || true; kubectl get pods -A; child get nodes,namespaces,pods -A`)
	s.Log(out)
	if os.Getenv("KEEP") != "" {
		s.Logf("to explore: nsenter --target %d --net --mount env HOME=%s PATH=%q bash", os.Getpid(), s.home, os.Getenv("PATH"))
		interrupted, stop := signal.NotifyContext(s.Context(), os.Interrupt)
		defer stop()
		<-interrupted.Done()
	}
}

func (s *topology) path(name string) string { return filepath.Join(s.home, name) }

// write writes a file in the home directory.
func (s *topology) write(name, content string) {
	require.NoError(s, os.MkdirAll(filepath.Dir(s.path(name)), 0o700))
	require.NoError(s, os.WriteFile(s.path(name), []byte(content), 0o600))
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

// run returns the standard output of a command that has to succeed.
func run(t *testing.T, command ...string) string {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%v: %s", command, &stderr)
	return strings.TrimSpace(string(out))
}
