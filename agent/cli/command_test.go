package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// host is a fake host with the output of the commands.
type host struct {
	t        *testing.T
	env      Env
	proc     proctest.Tree
	out, err bytes.Buffer
}

// patientClock is the real clock, but it allows a minute instead of readTimeout. Otherwise a busy
// machine would skip a process whose arguments are only read slowly.
type patientClock struct{ clock.RealClock }

func (c patientClock) NewTimer(d time.Duration) clock.Timer {
	return patientTimer{c.RealClock.NewTimer(d)}
}

type patientTimer struct{ clock.Timer }

func (t patientTimer) Reset(d time.Duration) bool {
	if d == readTimeout {
		d = time.Minute
	}
	return t.Timer.Reset(d)
}

func newHost(t *testing.T) *host {
	h := &host{t: t, proc: proctest.NewTree(t)}
	h.env = Env{
		Version: "v1.2.3", Out: &h.out, Err: &h.err, Clock: patientClock{}, Getenv: func(string) string { return "" },
		Proc: h.proc.Root, MachineID: filepath.Join(t.TempDir(), "machine-id"), Installed: "/nowhere", Root: t.TempDir(),
	}
	return h
}

func (h *host) run(args ...string) int {
	h.out.Reset()
	h.err.Reset()
	return Run(h.t.Context(), h.env, args)
}

func (h *host) config(text string) string {
	path := filepath.Join(h.t.TempDir(), "reclaim.toml")
	require.NoError(h.t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

const java = "match_commands = ['java']\nmatch_argv_substrings = ['com.intellij', 'go']\n"

func TestCheck_ListsRunningMatches(t *testing.T) {
	h := newHost(t)
	h.proc.Add(9000042, proctest.Process{Comm: "java", Argv: []string{"java", "-jar", "x.jar"}})
	h.proc.Add(9000043, proctest.Process{Comm: "java", Argv: []string{"java"}, Cgroup: "0::/kubepods/besteffort/podX/c"})
	h.proc.Add(9000044, proctest.Process{Comm: "vi\xff", Argv: []string{"vim", "com.intellij.txt"}})
	path := h.config(java)
	require.Equal(t, ExitMatch, h.run("check", "--config", path))
	require.Empty(t, h.err.String())
	require.Equal(t, []string{
		path + ": valid, 1 commands, 2 argument substrings (" + hash(h.out.String()) + ")",
		`warning: match_argv_substrings: "go" also matches unrelated processes that have it in their arguments`,
		`match: PID 9000042 "java" by match_commands "java"`,
		`match: PID 9000044 "vi\xff" by match_argv_substrings "com.intellij"`,
		"running processes that match: 2", "",
	}, strings.Split(h.out.String(), "\n"))
}

func hash(line string) string { return line[strings.Index(line, "(")+1 : strings.Index(line, ")")] }

func TestCheck_JSON(t *testing.T) {
	h := newHost(t)
	require.Equal(t, ExitOK, h.run("check", "-o", "json", "--config", h.config("")))
	var r report
	require.NoError(t, json.Unmarshal(h.out.Bytes(), &r))
	require.Equal(t, []string{"both lists are empty: no process can match"}, r.Warnings)
	require.Contains(t, h.out.String(), `"matches": []`)

	h.proc.Add(9000042, proctest.Process{Comm: "java", Argv: []string{"java"}})
	require.Equal(t, ExitMatch, h.run("check", "-o", "json", "--config", h.config(java)))
	require.NoError(t, json.Unmarshal(h.out.Bytes(), &r))
	require.Equal(t, []hit{{PID: 9000042, Comm: "java", List: "match_commands", Entry: "java"}}, r.Matches)
}

func TestConfiguration_ErrorsNameTheLine(t *testing.T) {
	h := newHost(t)
	path := h.config("\nmatch_comands = []\n")
	for _, args := range [][]string{{"check"}, {"explain", "1"}} {
		require.Equal(t, ExitUsage, h.run(append(args, "--config", path)...))
		require.Contains(t, h.err.String(), "5spot-reclaim-agent: "+path+`:2: unknown key "match_comands"`)
	}
}

func TestConfiguration_RefusesWhatMatchesPID1(t *testing.T) {
	h := newHost(t)
	for _, args := range [][]string{{"check"}, {"explain", "1"}} {
		require.Equal(t, ExitUsage, h.run(append(args, "--config", h.config("match_argv_substrings = ['init']"))...))
		require.Contains(t, h.err.String(), `match_argv_substrings: "init" matches PID 1 ("/sbin/init"), so this machine would leave the cluster each time it joins`)
	}
}

func TestCheck_SkipsBadEntriesAndMatchesTheOthers(t *testing.T) {
	h := newHost(t)
	h.proc.Add(9000002, proctest.Process{Comm: "java", Argv: []string{"java"}})
	path := h.config("match_commands = ['kubelet', '“java” ']\nmatch_argv_substrings = ['/sbin/init']")
	require.Equal(t, ExitMatch, h.run("check", "--config", path))
	require.Regexp(t, `warning: .*:1: match_commands: "kubelet": .*\(skipped\)`, h.out.String())
	require.Regexp(t, `warning: .*:2: .* matches PID 1 .*\(skipped\)`, h.out.String())
	require.Contains(t, h.out.String(), `match: PID 9000002 "java"`)
	require.Contains(t, h.out.String(), "running processes that match: 1")
}

func TestExplain(t *testing.T) {
	h := newHost(t)
	h.proc.Add(9000002, proctest.Process{Comm: "vim", Argv: []string{"vim", "notes-com.intellij.txt"}})
	h.proc.Add(9000003, proctest.Process{Comm: "java", Argv: []string{"java"}, Cgroup: "0::/kubepods/besteffort/podX/c"})
	h.proc.Add(9000004, proctest.Process{Comm: "sshd", Argv: []string{"sshd"}})
	for pid, want := range map[int]struct {
		code int
		text string
	}{
		9000002: {ExitMatch, `would make this machine leave the cluster: it matches match_argv_substrings "com.intellij"`},
		9000003: {ExitOK, `ignored: it matches match_commands "java", but it is a process of one of the cluster's pods`},
		9000004: {ExitOK, "not a match: it matches no entry"},
	} {
		require.Equal(t, want.code, h.run("explain", strconv.Itoa(pid), "--config", h.config(java)))
		require.Contains(t, h.out.String(), want.text)
	}
	require.Equal(t, ExitFailed, h.run("explain", "4711", "--config", h.config(java)))
	require.Contains(t, h.err.String(), "there is no process 4711")
}

func TestRun_ReturnsExitUsageForAnInvalidCommandLine(t *testing.T) {
	for _, args := range [][]string{
		{"bogus"}, {"explain"}, {"explain", "java"}, {"check", "-o", "yaml"}, {"run", "--log-format", "xml"}, {"run", "--no-such-flag"}, {"version", "x"},
	} {
		h := newHost(t)
		require.Equal(t, ExitUsage, h.run(append(args, "--config", h.config(java))...), "%v", args)
		require.True(t, strings.HasPrefix(h.err.String(), "5spot-reclaim-agent: "), h.err.String())
	}
}

func TestRun_VersionAndCompletion(t *testing.T) {
	h := newHost(t)
	require.Equal(t, ExitOK, h.run("version"))
	require.Regexp(t, `^version: dev\ncommit: .+\ndate: .+\ngo: +go1`, h.out.String())
	require.Equal(t, ExitOK, h.run("completion", "bash"))
	require.Contains(t, h.out.String(), "5spot-reclaim-agent")
}

func TestStatus_WithoutANode(t *testing.T) {
	h := newHost(t)
	h.env.Root = t.TempDir()
	require.Equal(t, ExitNotLent, h.run("status", "--config", h.config(java), "--kubeconfig", "/nowhere/kubelet.conf"))
	require.Regexp(t, `configuration: +.*1 commands, 2 argument substrings`, h.out.String())
	require.Regexp(t, `Node: +.*no kubeconfig at /nowhere/kubelet.conf: this machine has not joined a cluster`, h.out.String())
	require.NotContains(t, h.out.String(), "keep")

	require.NoError(t, os.MkdirAll(filepath.Join(h.env.Root, "etc/5spot"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(h.env.Root, reclaim.KeepPath), nil, 0o644))
	require.Equal(t, ExitUsage, h.run("status", "-o", "json", "--config", h.config("x"), "--kubeconfig", "/nowhere/kubelet.conf"))
	var s status
	require.NoError(t, json.Unmarshal(h.out.Bytes(), &s))
	require.True(t, s.Keep)
	require.NotEmpty(t, s.Configuration.Error)
	require.Equal(t, node.NoCredential, s.Node.Standing)
}

func TestStatus_SuggestsSudoIfItMayNotReadTheCredential(t *testing.T) {
	if os.Geteuid() == 0 {
		proctest.NeedRoot(t)
		proctest.RunAsNobody(t, t.Name())
		return
	}
	h := newHost(t)
	private := filepath.Join(t.TempDir(), "private")
	require.NoError(t, os.WriteFile(private, nil, 0))
	withPrivateKey := h.config(`{current-context: x, contexts: [{name: x, context: {cluster: c, user: u}}],
 clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}],
 users: [{name: u, user: {client-certificate: "` + private + `", client-key: "` + private + `"}}]}`)
	for _, kubeconfig := range []string{private, withPrivateKey} {
		require.Equal(t, ExitFailed, h.run("status", "--config", h.config(java), "--kubeconfig", kubeconfig), h.out.String())
		require.Regexp(t, `Node: .*permission denied.*with sudo: sudo /usr/local/bin/5spot-reclaim-agent status`, h.out.String())
	}
}

func TestStatus_Code(t *testing.T) {
	armed, standby := &reclaim.AgentState{State: reclaim.StateArmed}, &reclaim.AgentState{State: reclaim.StateStandby}
	for name, tt := range map[string]struct {
		status status
		want   int
	}{
		"armed":              {status{Node: nodeStatus{Standing: node.Present}, Agent: armed}, ExitOK},
		"request stored":     {status{Node: nodeStatus{Standing: node.Present}, Agent: armed, Request: &requestStatus{}}, ExitLeaving},
		"standby":            {status{Node: nodeStatus{Standing: node.Present}, Agent: standby}, ExitFailed},
		"no agent":           {status{Node: nodeStatus{Standing: node.Present}}, ExitFailed},
		"API server is away": {status{Node: nodeStatus{Standing: node.Away}}, ExitFailed},
		"Node is gone":       {status{Node: nodeStatus{Standing: node.Gone}}, ExitNotLent},
		"refused":            {status{Configuration: configStatus{refused: true}, Node: nodeStatus{Standing: node.Present}, Agent: armed}, ExitUsage},
	} {
		require.Equal(t, tt.want, tt.status.code(), name)
	}
}

func TestReclaim_WithoutANode(t *testing.T) {
	h := newHost(t)
	require.Equal(t, ExitFailed, h.run("reclaim", "--kubeconfig", "/nowhere/kubelet.conf"))
	require.Contains(t, h.err.String(), "this machine has not joined a cluster")
}

func TestLogger_WritesJournalPriorities(t *testing.T) {
	for _, tt := range []struct {
		format string
		level  slog.Level
		want   string
	}{
		{"text", slog.LevelInfo, "<6>level=INFO msg=hello comm=\"\\xff\\n\"\n"},
		{"json", slog.LevelInfo, `<6>{"level":"INFO","msg":"hello","comm":"` + "\ufffd" + `\n"}` + "\n"},
		{"text", slog.LevelWarn, "<4>level=WARN msg=hello comm=\"\\xff\\n\"\n"},
		{"json", slog.LevelError, `<3>{"level":"ERROR","msg":"hello","comm":"` + "\ufffd" + `\n"}` + "\n"},
	} {
		h := newHost(t)
		h.env.Journal = true
		log, err := logOptions{format: tt.format}.logger(h.env)
		require.NoError(t, err)
		log.Log(t.Context(), tt.level, "hello", "comm", "\xff\n")
		require.Equal(t, tt.want, h.err.String())
	}
	var out bytes.Buffer
	log, err := logOptions{format: "text"}.logger(Env{Err: io.Writer(&out), Getenv: func(string) string { return "" }})
	require.NoError(t, err)
	log.LogAttrs(t.Context(), slog.LevelInfo, "hello")
	require.True(t, strings.HasPrefix(out.String(), "time="))
}

func TestExplain_RefusesAThread(t *testing.T) {
	h := newHost(t)
	h.proc.Add(42, proctest.Process{Comm: "java", Argv: []string{"java"}})
	thread := filepath.Join(h.proc.Root, "43")
	require.NoError(t, os.Mkdir(thread, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(thread, "status"), []byte("Name:\tjava\nTgid:\t42\n"), 0o600))
	require.Equal(t, ExitFailed, h.run("explain", "--config", h.config(java), "43"))
	require.Contains(t, h.err.String(), "43 is a thread of process 42: run explain with that PID")
}

func TestConfiguration_ExplainsAMissingFile(t *testing.T) {
	h := newHost(t)
	for _, args := range [][]string{{"check"}, {"explain", "1"}} {
		require.Equal(t, ExitUsage, h.run(append(args, "--config", "/no/such.toml")...))
		require.Contains(t, h.err.String(), "there is no configuration file /no/such.toml, so no process can match")
	}
}
