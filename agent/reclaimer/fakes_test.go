package reclaimer

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// waitTimeout is the timeout for everything that a test expects.
const waitTimeout = time.Minute

// fakeObserver records how it was armed.
type fakeObserver struct {
	mu      sync.Mutex
	arms    int
	armed   bool
	last    *watch.Record
	matches chan watch.Match
	modes   chan watch.Mode
	records chan watch.Record
}

func (o *fakeObserver) Arm(*match.Matcher)                         { o.set(1, true, nil) }
func (o *fakeObserver) Change(_ *match.Matcher, last watch.Record) { o.set(1, true, &last) }
func (o *fakeObserver) Tolerate(*match.Matcher)                    { o.set(1, true, &toleratesAll) }
func (o *fakeObserver) Disarm()                                    { o.set(0, false, nil) }
func (o *fakeObserver) Matches() <-chan watch.Match                { return o.matches }
func (o *fakeObserver) Modes() <-chan watch.Mode                   { return o.modes }
func (o *fakeObserver) Records() <-chan watch.Record               { return o.records }

func (o *fakeObserver) set(arms int, armed bool, last *watch.Record) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.arms += arms
	o.armed, o.last = armed, last
}

// changedFrom returns the Record of the last Change, or nil after Arm.
func (o *fakeObserver) changedFrom() *watch.Record {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.last
}

func (o *fakeObserver) state() (int, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.arms, o.armed
}

// fakeNode is an API server with one Node. If fail is set, it handles each PATCH first.
type fakeNode struct {
	mu      sync.Mutex
	node    node.Node
	version int
	fail    func() error
	patches []map[string]string
	views   chan node.View
	// unmounts is optional.
	unmounts func(context.Context) bool
	// delay, if set, delays the answer to the next PATCH until it is closed.
	delay chan struct{}
}

func (f *fakeNode) Views() <-chan node.View { return f.views }

func (f *fakeNode) Unmounts(ctx context.Context) bool { return f.unmounts != nil && f.unmounts(ctx) }

func (f *fakeNode) Get(context.Context) (node.Node, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.copy(), nil
}

func (f *fakeNode) Annotate(ctx context.Context, read node.Node, annotations map[string]string) (node.Node, error) {
	delay := f.swapDelay(nil)
	written, err := f.patch(read, annotations)
	if delay != nil {
		select {
		case <-delay:
		case <-ctx.Done():
		}
	}
	return written, err
}

func (f *fakeNode) swapDelay(next chan struct{}) (last chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	last, f.delay = f.delay, next
	return last
}

func (f *fakeNode) patch(read node.Node, annotations map[string]string) (node.Node, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail != nil {
		if err := f.fail(); err != nil {
			return node.Node{}, err
		}
	}
	if read.ResourceVersion != f.node.ResourceVersion {
		return node.Node{}, fmt.Errorf("patching: %w", node.ErrConflict)
	}
	f.patches = append(f.patches, annotations)
	maps.Copy(f.node.Annotations, annotations)
	f.bump()
	return f.copy(), nil
}

// edit changes the Node like another client, and returns it.
func (f *fakeNode) edit(change func(n *node.Node)) node.Node {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.node)
	f.bump()
	return f.copy()
}

func (f *fakeNode) failWith(fail func() error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fail = fail
}

func (f *fakeNode) bump() {
	f.version++
	f.node.ResourceVersion = strconv.Itoa(f.version)
}

func (f *fakeNode) copy() node.Node {
	n := f.node
	n.Annotations = maps.Clone(n.Annotations)
	return n
}

// requests returns the PATCHes that contain a reclaim request.
func (f *fakeNode) requests() []map[string]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var found []map[string]string
	for _, p := range f.patches {
		if p[reclaim.AnnotationRequested] != "" {
			found = append(found, p)
		}
	}
	return found
}

func (f *fakeNode) annotation(key string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.node.Annotations[key]
}

// memory is a RecordFile in memory.
type memory struct {
	mu     sync.Mutex
	record *watch.Record
}

func (m *memory) Load() *watch.Record { return m.saved() }

func (m *memory) Save(r *watch.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.record = r
}

func (m *memory) saved() *watch.Record {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record
}

type fakeConfig chan config.Snapshot

func (c fakeConfig) Updates() <-chan config.Snapshot { return c }

// notices records the notifications to systemd and the log.
type notices struct {
	mu    sync.Mutex
	ready int
	fed   int
	last  string
	log   bytes.Buffer
}

func (n *notices) Ready()             { n.with(func() { n.ready++ }) }
func (n *notices) Alive()             { n.with(func() { n.fed++ }) }
func (n *notices) Status(line string) { n.with(func() { n.last = line }) }

func (n *notices) Write(p []byte) (int, error) {
	n.with(func() { n.log.Write(p) })
	return len(p), nil
}

func (n *notices) with(do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	do()
}

func (n *notices) status() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last
}

func (n *notices) logged() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.String()
}

// wallClock is a clock whose time can be changed without affecting its timers.
type wallClock struct {
	clock.RealClock
	offset atomic.Int64
}

func (c *wallClock) Now() time.Time { return time.Now().Add(time.Duration(c.offset.Load())) }

// agent is a running Reclaimer with fake dependencies.
type agent struct {
	t *testing.T
	*fakeObserver
	*fakeNode
	*notices
	*memory
	guard     *fakeGuard
	desk      *fakeDesk
	clock     *wallClock
	beats     chan struct{}
	config    fakeConfig
	first     config.Snapshot
	installed bool
	noMode    bool
	stop      func() // and wait for the end
}

// start starts an agent with the entry java and an existing Node.
func start(t *testing.T, change ...func(*agent)) *agent {
	a := &agent{
		t:            t,
		fakeObserver: &fakeObserver{matches: make(chan watch.Match), modes: make(chan watch.Mode), records: make(chan watch.Record)},
		fakeNode: &fakeNode{version: 100, views: make(chan node.View), node: node.Node{
			Name: "ws-1", UID: "uid-1", ResourceVersion: "100",
			Annotations: map[string]string{}, Labels: map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled},
		}},
		notices: &notices{},
		memory:  &memory{},
		guard:   &fakeGuard{},
		desk:    &fakeDesk{changes: make(chan desk.Presence)},
		clock:   &wallClock{},
		first:   javaConfig,
		beats:   make(chan struct{}),
		config:  make(fakeConfig),
	}
	for _, c := range change {
		c(a)
	}
	r := New(Options{Observer: a.fakeObserver, Record: a.memory, Beats: a.beats, Config: a.config, Node: a.fakeNode, Notifier: a.notices, Clock: a.clock,
		Guard: a.guard, Desk: a.desk, Log: slog.New(slog.NewTextHandler(a.notices, nil)), Version: "v1", Installed: func() bool { return a.installed }})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); r.Run(ctx) }()
	a.stop = func() { cancel(); <-done }
	t.Cleanup(a.stop)
	a.config <- a.first
	if !a.noMode {
		a.modes <- watch.Mode{Name: "proc-connector"}
	}
	return a
}

// armed starts an agent, and waits until its state on the Node is armed.
func armed(t *testing.T, change ...func(*agent)) *agent {
	t.Helper()
	a := start(t, change...)
	a.see(node.Present)
	a.await(Armed)
	require.Eventually(t, func() bool { return a.annotation(reclaim.AnnotationAgentState) != "" }, waitTimeout, time.Millisecond)
	a.turn() // the loop sets the status line after it has started the write
	return a
}

// see delivers the current Node with that standing.
func (a *agent) see(s node.Standing) {
	n, _ := a.Get(a.t.Context())
	v := node.View{Standing: s, Node: n, Detail: "detail"}
	switch s {
	case node.Gone:
		v.Node, v.Deleted = node.Node{Name: n.Name}, n
	case node.Foreign:
		v.Node = node.Node{Name: n.Name}
	}
	a.views <- v
}

// run delivers a matching process.
func (a *agent) run(entry string) time.Time {
	at := time.Now()
	a.matches <- watch.Match{PID: 42, Comm: entry, Rule: match.Rule{List: "match_commands", Entry: entry}, SeenAt: at, Source: "exec"}
	return at
}

func (a *agent) await(s State) {
	a.t.Helper()
	require.Eventually(a.t, func() bool { return bytes.HasPrefix([]byte(a.status()), []byte(s)) }, waitTimeout, time.Millisecond,
		"state %s, status is %q", s, a.status())
}

// turn waits until the loop has handled everything that was sent before.
func (a *agent) turn() {
	a.beats <- struct{}{}
	a.beats <- struct{}{}
}
