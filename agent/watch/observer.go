package watch

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/latest"
	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/agent/procevents"
)

// Match is a process that makes the machine leave the cluster.
type Match struct {
	PID int
	// StartTime is in clock ticks since boot. Together with PID it identifies the process.
	StartTime uint64
	Comm      string
	Rule      match.Rule
	SeenAt    time.Time
	// Source is SourceExec or SourceSweep.
	Source string
}

// Values of Match.Source.
const (
	SourceExec  = "exec"
	SourceSweep = "sweep"
)

// LogValue escapes the command name, which may contain any bytes.
func (m Match) LogValue() slog.Value {
	return slog.GroupValue(
		slog.Int("pid", m.PID), slog.String("comm", strings.Trim(strconv.QuoteToASCII(m.Comm), `"`)),
		slog.String("list", m.Rule.List), slog.String("entry", m.Rule.Entry), slog.String("source", m.Source))
}

// Mode is the detection mode.
type Mode struct {
	// Name is ModeConnector, ModePoll or ModeBlind.
	Name string
	// Why is the reason for ModePoll or ModeBlind.
	Why string
}

// The detection modes. ModeBlind means that other processes are hidden.
const (
	ModeConnector = "proc-connector"
	ModePoll      = "poll"
	ModeBlind     = "blind"
)

// Feed is a subscription to process events, such as procevents.Conn.
type Feed interface {
	// Next returns a process that has called exec or renamed itself. It can be called again after
	// procevents.ErrOverflow, but not after any other error.
	Next() (procevents.Event, error)
	// Close ends a Next that is waiting.
	Close() error
}

// Connector subscribes to the kernel's process events.
func Connector(ctx context.Context) (Feed, error) {
	conn, err := procevents.Dial(ctx, procevents.ReceiveBuffer)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// Options configure an Observer. All fields but Poll are required.
type Options struct {
	// Root is where /proc is mounted, and Self the agent's own PID in it.
	Root  string
	Self  int
	Clock clock.WithTicker
	Log   *slog.Logger
	// Poll disables the subscription to process events.
	Poll bool
	// Dial opens the subscription. It is Connector, except in tests.
	Dial func(context.Context) (Feed, error)
	// Beat is called every two seconds by the loop, to show that it is not blocked.
	Beat func()
}

// Observer watches processes while it is running and armed.
type Observer struct {
	options  Options
	counters counters
	matches  chan Match
	modes    latest.Value[Mode]
	records  latest.Value[Record]

	mu    sync.Mutex
	aim   *aim
	aimed chan struct{}
}

// aim is the result of one call of Arm or Change. A match that was found for an earlier one is
// dropped.
type aim struct {
	matcher   *match.Matcher
	exempt    atomic.Pointer[exempt]
	tolerated *tolerated
	// recorded is the last Record that was delivered.
	recorded *Record
}

// New returns an Observer. Call Run to start it.
func New(o Options) *Observer {
	return &Observer{
		options: o, matches: make(chan Match, 1), modes: latest.New[Mode](), records: latest.New[Record](), aimed: make(chan struct{}, 1),
	}
}

// Arm starts matching with m, beginning with a sweep over all processes. It can be called at any
// time, and never blocks.
func (o *Observer) Arm(m *match.Matcher) { o.arm(m, &exempt{}, nil) }

// Tolerate is Arm at a locked desk: processes that already run do not match, nor do their
// descendants. Change continues that for the processes in Record.Tolerated.
func (o *Observer) Tolerate(m *match.Matcher) {
	o.arm(m, &exempt{}, &tolerated{all: true, running: map[int]Running{}})
}

// Change is Arm for an Observer that was armed before; last is its last Record. Processes that
// already run do not match entries that are new since then. The next start of such a program does.
func (o *Observer) Change(m *match.Matcher, last Record) {
	o.arm(m, newExempt(last), newTolerated(last.Tolerated))
}

func (o *Observer) arm(m *match.Matcher, e *exempt, t *tolerated) {
	a := &aim{matcher: m, tolerated: t}
	a.exempt.Store(e)
	o.aimAt(a)
}

// Disarm stops sweeps and the subscription to process events.
func (o *Observer) Disarm() { o.aimAt(nil) }

// Matches delivers matches since the last call of Arm or Change. While one is unread, further ones
// are dropped.
func (o *Observer) Matches() <-chan Match { return o.matches }

// Records delivers the argument of Change: after the first sweep since Arm or Change, and after
// every change. Only the newest one is kept.
func (o *Observer) Records() <-chan Record { return o.records.C() }

// Modes delivers the detection mode when it becomes known and after every change. Only the newest
// one is kept.
func (o *Observer) Modes() <-chan Mode { return o.modes.C() }

func (o *Observer) aimAt(a *aim) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.aim = a
	select {
	case <-o.matches:
	default:
	}
	select {
	case <-o.records.C():
	default:
	}
	poke(o.aimed)
}

func (o *Observer) target() *aim {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.aim
}

// emit delivers a match, unless Arm, Change or Disarm was called in the meantime.
func (o *Observer) emit(a *aim, hit process.Hit, source string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.aim != a {
		return
	}
	select {
	case o.matches <- Match{
		PID: hit.Process.PID, StartTime: hit.Process.StartTime, Comm: hit.Process.Comm, Rule: hit.Rule,
		SeenAt: o.options.Clock.Now(), Source: source,
	}:
	default:
	}
}

// poke sets a flag that the loop waits for.
func poke(flag chan<- struct{}) {
	select {
	case flag <- struct{}{}:
	default:
	}
}
