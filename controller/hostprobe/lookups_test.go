package hostprobe

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fleet probes the hosts ws-0, ws-1 and so on.
type fleet struct {
	t     *testing.T
	probe func(context.Context, string) bool
	port  string
}

// outcomes counts probes by their result and duration, such as "up after 2s".
type outcomes map[string]int

func newFleet(t *testing.T, probe func(context.Context, string) bool) fleet {
	lookups = newSlowLookups()
	t.Cleanup(func() { lookups = newSlowLookups() })
	return fleet{t, probe, sshServer(t)}
}

// expect probes as many hosts at once as want counts, beginning with the host of that number.
func (f fleet) expect(l lan, first int, want outcomes) {
	f.t.Helper()
	hosts, got := 0, outcomes{}
	for _, n := range want {
		hosts += n
	}
	l.run(f.t, func(ctx context.Context, _ *testing.T) {
		var group sync.WaitGroup
		results := make([]string, hosts)
		for i := range hosts {
			group.Go(func() {
				start, state := time.Now(), "off"
				if f.probe(ctx, fmt.Sprintf("ws-%d.localhost.:%s", first+i, f.port)) {
					state = "up"
				}
				results[i] = fmt.Sprint(state, " after ", time.Since(start))
			})
		}
		group.Wait()
		for _, result := range results {
			got[result]++
		}
	})
	require.Equal(f.t, want, got)
}

func slowLAN() lan { return lan{lookup: 2 * time.Second, addresses: []string{"127.0.0.1"}} }
func deadLAN() lan { return lan{lookup: never} }

// Each probe occupies a worker of the controller, which other machines need to leave on time.
func TestSSH_LetsFewProbesWaitForADeadNameServer(t *testing.T) {
	f := newFleet(t, SSH)
	f.expect(deadLAN(), 0, outcomes{"off after 12s": 96, "off after 1s": 160})
	f.expect(deadLAN(), 0, outcomes{"off after 12s": 4, "off after 1s": 28})

	// A fast answer may be that of another name server.
	f.expect(lan{addresses: []string{"127.0.0.1"}}, 0, outcomes{"up after 0s": 32})
	f.expect(deadLAN(), 0, outcomes{"off after 12s": 4, "off after 1s": 28})

	// One slow answer restores the limit, and an unknown name is an answer too.
	f.expect(slowLAN(), 0, outcomes{"up after 2s": 1})
	f.expect(lan{lookup: 2 * time.Second}, 0, outcomes{"off after 2s": 1})
	f.expect(slowLAN(), 0, outcomes{"up after 2s": 64})
}

// A caching name server answers SERVFAIL when its upstream server is dead.
func TestSSH_CountsASlowServerFailureAsNoAnswer(t *testing.T) {
	f := newFleet(t, SSH)
	failing := lan{lookup: 2 * time.Second, servfail: true}
	f.expect(failing, 0, outcomes{"off after 2s": 1})
	f.expect(failing, 0, outcomes{"off after 2s": 4, "off after 1s": 28})
}

func TestSSH_ReachesASlowNameAmongDeadOnesWithItsSecondProbe(t *testing.T) {
	f := newFleet(t, SSH)
	const deadHost = 100
	f.expect(deadLAN(), deadHost, outcomes{"off after 12s": 1})
	lookups.waiting.Add(failingLookupLimit) // dead names that are probed again and again
	f.expect(slowLAN(), 0, outcomes{"off after 1s": 32})
	for range 2 {
		f.expect(slowLAN(), 0, outcomes{"up after 2s": 32})
		f.expect(deadLAN(), deadHost, outcomes{"off after 12s": 1})
	}

	// When their name server dies too, the first failure ends the exception for all of them.
	f.expect(deadLAN(), 0, outcomes{"off after 12s": 1})
	f.expect(deadLAN(), 0, outcomes{"off after 1s": 32})
}

func TestSSHOnce_WaitsForEveryLookup(t *testing.T) {
	f := newFleet(t, SSHOnce)
	f.expect(deadLAN(), 0, outcomes{"off after 12s": 1})
	f.expect(slowLAN(), 0, outcomes{"up after 2s": 100})
}
