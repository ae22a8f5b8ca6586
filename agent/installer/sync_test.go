package installer

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clocktesting "k8s.io/utils/clock/testing"

	"5spot.finos.org/node-reclaim/agent/installer/cluster"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const waitTimeout = time.Minute

// fakeAPI is an API server with the given objects.
type fakeAPI struct {
	mu      sync.Mutex
	view    cluster.View
	looks   int
	changes chan struct{}
	warned  []string
	fault   error // of Warn
}

func (a *fakeAPI) Read(context.Context) cluster.View {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.looks++
	return a.view
}

func (a *fakeAPI) Changes() <-chan struct{} { return a.changes }

func (a *fakeAPI) Warn(_ context.Context, reason, message string) error {
	if a.fault == nil {
		a.warned = append(a.warned, reason+" "+message)
	}
	return a.fault
}

func (a *fakeAPI) set(change func(v *cluster.View)) {
	a.mu.Lock()
	change(&a.view)
	a.mu.Unlock()
	a.changes <- struct{}{}
}

func (a *fakeAPI) asked() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.looks
}

// scene is a machine with a Sync and a fake clock.
type scene struct {
	*machine
	api   *fakeAPI
	clock *clocktesting.FakeClock
	sync  *Sync
}

func newScene(t *testing.T) *scene {
	s := &scene{machine: newMachine(t), clock: clocktesting.NewFakeClock(now)}
	s.api = &fakeAPI{changes: make(chan struct{}, 1), view: cluster.View{Node: node(), DaemonSet: set(),
		ConfigMap: cluster.ConfigMap{Presence: cluster.Present, At: now, Text: java, HasKey: true}}}
	s.sync = NewSync(SyncOptions{Installer: s.installer(), Files: s.files, API: s.api, Clock: s.clock,
		Log: slog.New(slog.NewTextHandler(&s.log, nil)), NodeName: "ws-1"})
	return s
}

// runningScene returns a scene with an agent that has been running for some time.
func runningScene(t *testing.T) *scene {
	s := newScene(t)
	s.sync.round(t.Context())
	s.anHourLater()
	require.Equal(t, syncInterval, s.sync.round(t.Context()))
	require.NoError(t, s.ready())
	s.systemd.Jobs = nil
	return s
}

// anHourLater makes written files and the start of the unit one hour older.
func (s *scene) anHourLater() {
	s.rewind(ProgramPath, time.Hour)
	s.rewind(UnitPath, time.Hour)
	s.systemd.Age(time.Hour - time.Second)
}

func (s *scene) ready() error { return Ready(s.files, time.Now()) }

func TestReady_RequiresFiveSecondsOfActivity(t *testing.T) {
	s := newScene(t)
	require.EqualError(t, s.ready(), "the installer has not checked this host yet")
	require.Equal(t, pendingInterval, s.sync.round(t.Context()))
	require.EqualError(t, s.ready(), "5spot-reclaim-agent.service has been active for less than 5s")
	s.anHourLater()
	require.Equal(t, syncInterval, s.sync.round(t.Context()))
	require.NoError(t, s.ready())
	require.ErrorContains(t, Ready(s.files, time.Now().Add(3*time.Minute)), "seems to hang")
	require.Empty(t, s.api.warned)
}

func TestSync_RoundCases(t *testing.T) {
	const configMap = "5spot-system/reclaim-agent-ws-1"
	for name, tt := range map[string]struct {
		change func(*scene)
		says   string
		pause  time.Duration
		event  string // reason
		config string // on the host
	}{
		"nothing new": {func(*scene) {}, "", syncInterval, "", java},
		"another configuration": {func(s *scene) { s.api.view.ConfigMap.Text = steam },
			"", syncInterval, "", steam},
		"a configuration that does not parse": {func(s *scene) { s.api.view.ConfigMap.Text = "\nmatch_comands = []\n" },
			"ConfigMap " + configMap + ": reclaim.toml:2: unknown key \"match_comands\"; the keys are match_commands, match_argv_substrings and " +
				"poll_interval_ms; the configuration on the host stays as it is until this is corrected", retryInterval, ReasonConfigRefused, java},
		"a ConfigMap without the key": {func(s *scene) { s.api.view.ConfigMap.HasKey = false },
			"ConfigMap " + configMap + " has no key reclaim.toml: the configuration stays as it is; add the key", retryInterval, ReasonConfigRefused, java},
		"no ConfigMap": {func(s *scene) { s.api.view.ConfigMap = cluster.ConfigMap{Presence: cluster.Absent, At: now} },
			"there is no ConfigMap " + configMap + ": the configuration stays as it is", retryInterval, "", java},
		"the ConfigMap was not readable for 60 s": {func(s *scene) {
			s.api.view.ConfigMap = cluster.ConfigMap{Presence: cluster.Present, At: now.Add(-time.Minute), Text: steam, HasKey: true}
			s.api.view.Fault = errors.New("reading ConfigMap " + configMap + ": forbidden")
		}, "the state of ConfigMap " + configMap + " is unknown: the configuration stays as it is; reading ConfigMap " + configMap +
			": forbidden", retryInterval, "", java},
		"another machine": {func(s *scene) { s.api.view.Node.MachineID = otherID },
			`the Node has machine id "` + otherID + `" and this host has "` + thisMachine + `": if this persists, restart the kubelet, ` +
				"and check that no other host uses this Node name", retryInterval, ReasonOtherMachine, java},
		"a foreign file": {func(s *scene) { s.foreignUnit() },
			UnitPath + " on this host was not put there by this DaemonSet: move it away (sudo mv " + UnitPath + " " + UnitPath + ".old), or " + optOut,
			retryInterval, ReasonForeignFile, java},
		"the API server has not answered for an hour": {func(s *scene) {
			s.clock.Step(time.Hour)
			s.api.view.Fault = errors.New("reading Node ws-1: connection refused")
		}, "the Node's state is unknown; reading Node ws-1: connection refused", retryInterval, "", java},
		"a Node that was absent once": {func(s *scene) { s.api.view.Node = missed(time.Second, 0) },
			"there is no such Node; checking again before uninstalling the agent", 4 * time.Second, "", java},
		"the label is gone": {func(s *scene) { s.api.view.Node.Labels = nil },
			`the agent is not installed: the Node's label 5spot.finos.org/reclaim-agent is "", not "enabled"`, retryInterval, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := runningScene(t)
			tt.change(s)
			require.Equal(t, tt.pause, s.sync.round(t.Context()))
			if tt.says == "" {
				require.NoError(t, s.ready())
			} else {
				require.EqualError(t, s.ready(), tt.says)
			}
			require.Equal(t, tt.pause, s.sync.round(t.Context()), "once more")
			s.hasWarned(tt.event)
			text, err := s.files.Read(reclaim.ConfigPath)
			require.NoError(t, err)
			require.Equal(t, tt.config, string(text))
		})
	}
}

func (s *scene) foreignUnit() {
	require.NoError(s.t, os.Remove(s.files.Path(UnitPath)))
	require.NoError(s.t, os.Mkdir(s.files.Path(UnitPath), 0o755))
}

// hasWarned checks that there is exactly one event, however many rounds there were.
func (s *scene) hasWarned(reason string) {
	s.t.Helper()
	if reason == "" {
		require.Empty(s.t, s.api.warned)
		return
	}
	require.Len(s.t, s.api.warned, 1)
	require.True(s.t, strings.HasPrefix(s.api.warned[0], reason+" "), s.api.warned[0])
}

func TestSync_RetriesAnEvent(t *testing.T) {
	s := newScene(t)
	s.write(ProgramPath, "mine")
	s.api.fault = errors.New("connection refused")
	s.sync.round(t.Context())
	require.Contains(t, s.log.String(), "creating an event failed")
	s.api.fault = nil
	s.sync.round(t.Context())
	s.hasWarned(ReasonForeignFile)
}

func TestSync_UninstallsWhileThePodRuns(t *testing.T) {
	s := newScene(t)
	before := s.all()
	s.sync.round(t.Context())
	s.api.view.Node.Labels = nil
	s.sync.round(t.Context())
	require.Equal(t, before, s.all())
}

func TestSync_LeavesTheAgentOfADeletedNodeToTheGuard(t *testing.T) {
	s := runningScene(t)
	require.NoError(t, os.WriteFile(s.files.Path(guardUnitPath), []byte("[Unit]\n"), 0o600))
	s.api.view.Node = missed(30*time.Second, 0)
	s.sync.round(t.Context())
	require.NoError(t, s.sync.decideOnStop(t.Context()))
	require.FileExists(t, s.files.Path(ProgramPath))
	s.api.view.Node = missed(guardedAbsenceDelay, 0)
	s.sync.round(t.Context())
	require.NoFileExists(t, s.files.Path(ProgramPath))
}

// run starts a Sync, and returns a function that sends SIGTERM and waits for its end.
func (s *scene) run() (terminate func() error) {
	ctx, cancel := context.WithCancel(s.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.sync.Run(ctx) }()
	require.Eventually(s.t, func() bool { return s.api.asked() > 0 && s.clock.HasWaiters() }, waitTimeout, time.Millisecond)
	return func() error { cancel(); return <-ended }
}

func TestSync_OnSIGTERM(t *testing.T) {
	for name, tt := range map[string]struct {
		last func(v *cluster.View)
		kept bool
	}{
		"a rolling update keeps the agent":             {func(*cluster.View) {}, true},
		"an API server that does not answer keeps it":  {func(v *cluster.View) { v.Node.At, v.DaemonSet.At = now.Add(-maxAge), now.Add(-maxAge) }, true},
		"a missing label removes it":                   {func(v *cluster.View) { v.Node.Labels = nil }, false},
		"a DaemonSet that is being deleted removes it": {func(v *cluster.View) { v.DaemonSet.Deleting = true }, false},
		"a Node that is absent for 5 s removes it":     {func(v *cluster.View) { v.Node = missed(absenceDelay, 0) }, false},
		"another Node without the label keeps it":      {func(v *cluster.View) { v.Node.UID, v.Node.Labels = "uid-2", nil }, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := runningScene(t)
			terminate := s.run()
			s.api.mu.Lock()
			tt.last(&s.api.view)
			s.api.mu.Unlock()
			require.NoError(t, terminate())
			_, err := os.Stat(s.files.Path(ProgramPath))
			require.Equal(t, tt.kept, err == nil)
			require.NoFileExists(t, s.files.Path(readyPath))
		})
	}
}

func TestSync_ReadsAMissingNodeTwiceOnSIGTERM(t *testing.T) {
	s := runningScene(t)
	terminate := s.run()
	s.api.mu.Lock()
	s.api.view.Node = missed(0, 0)
	s.api.mu.Unlock()
	asked, ended := s.api.asked(), make(chan error, 1)
	go func() { ended <- terminate() }()
	require.Eventually(t, func() bool { return s.api.asked() > asked && s.clock.HasWaiters() }, waitTimeout, time.Millisecond)
	s.api.set(func(v *cluster.View) { v.Node.At = now.Add(absenceDelay) })
	require.NoError(t, <-ended)
	require.NoFileExists(t, s.files.Path(ProgramPath))
}

func TestSync_ReactsToChangesImmediately(t *testing.T) {
	s := runningScene(t)
	terminate := s.run()
	s.api.set(func(v *cluster.View) { v.Node.Labels = nil })
	require.Eventually(t, func() bool { _, err := os.Stat(s.files.Path(RecordPath)); return err != nil }, waitTimeout, time.Millisecond)
	require.NoError(t, terminate())
}
