package report

import (
	"context"
	"flag"
	"os"
	"os/signal"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

// Bench is a benchmark or a part of it. It runs as a test, so it ends at its first error, and its
// Cleanup functions stop what it has started.
type Bench struct {
	*testing.T
	// Ctx ends with the part, or at Ctrl-C.
	Ctx context.Context

	out, only string
	scale     float64
}

// Main adds the common flags of the benchmark test/bench/<name>, runs it and exits.
func Main(name string, flags *flag.FlagSet, run func(Bench)) {
	var b Bench
	flags.StringVar(&b.out, "out", "bin/bench/"+name+".md", "file to write")
	flags.Float64Var(&b.scale, "scale", 1, "how much to measure; below 1 is a trial run, which does not wait for an idle machine")
	flags.StringVar(&b.only, "only", "", "measure and print only these parts, separated by commas; \"list\" names them")
	_ = flags.Parse(os.Args[1:]) // it exits
	os.Args = os.Args[:1]        // package testing has flags of its own
	testing.Main(regexp.MatchString, []testing.InternalTest{{Name: name, F: func(t *testing.T) {
		ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		b.T, b.Ctx = t, ctx
		require.Positive(t, b.scale, "-scale must be greater than 0, for example 0.1")
		run(b)
	}}}, nil, nil)
}

// Part runs a part of b. If that fails, b ends too.
func (b Bench) Part(name string, run func(Bench)) {
	ctx, cancel := context.WithCancel(b.Ctx)
	passed := b.Run(name, func(t *testing.T) {
		defer cancel()
		part := b
		part.T, part.Ctx = t, ctx
		run(part)
	})
	if !passed {
		b.FailNow()
	}
}

// OK ends the benchmark unless err is nil.
func (b Bench) OK(err error) { require.NoError(b, err) }

// Wait lets time pass.
func (b Bench) Wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-b.Ctx.Done():
		b.OK(context.Cause(b.Ctx))
	}
}

// Scaled returns n, or less in a trial run, but at least 1.
func (b Bench) Scaled(n int) int { return max(1, int(float64(n)*b.scale)) }

// Repeat returns n measurements, or fewer in a trial run.
func (b Bench) Repeat(n int, measure func() time.Duration) (all []time.Duration) {
	for range b.Scaled(n) {
		all = append(all, measure())
	}
	return all
}

// Usage returns the processor time of a process, and its resident memory in MiB.
func (b Bench) Usage(pid int) (time.Duration, float64) {
	p, err := procfs.NewProc(pid)
	b.OK(err)
	stat, err := p.Stat()
	b.OK(err)
	status, err := p.NewStatus()
	b.OK(err)
	return time.Duration(stat.CPUTime() * float64(time.Second)), float64(status.VmRSS) / (1 << 20)
}

// Rest is what an idle process uses: its percentage of one processor, and its resident memory in MiB.
type Rest struct{ Percent, RSS float64 }

// AtRest watches processes for two minutes.
func (b Bench) AtRest(pids ...int) []Rest {
	began, before, all := time.Now(), make([]time.Duration, len(pids)), make([]Rest, len(pids))
	for i, pid := range pids {
		before[i], _ = b.Usage(pid)
	}
	b.Wait(time.Duration(b.Scaled(120)) * time.Second)
	for i, pid := range pids {
		after, rss := b.Usage(pid)
		all[i] = Rest{100 * float64(after-before[i]) / float64(time.Since(began)), rss}
	}
	return all
}

// Receive returns the next value. It waits long enough for a trial run on a busy machine.
func Receive[T any](b Bench, what string, from <-chan T) (value T) {
	received := false
	select {
	case value, received = <-from:
	case <-time.After(10 * time.Minute):
	case <-b.Ctx.Done():
		b.OK(context.Cause(b.Ctx))
	}
	require.True(b, received, "waiting for %s", what)
	return value
}
