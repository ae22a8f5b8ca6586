package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"5spot.finos.org/node-reclaim/agent/procevents"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// lostByLifetime counts matching processes that ended before they could be read. It uses the parts
// of the Observer, which itself returns only the first match.
func (b bench) lostByLifetime() report.Section {
	s := report.Section{
		Title: "Short-lived processes that are missed",
		How: "A process is missed if it exits before the agent has read its name. The lifetime is the argument of sleep; starting and ending the process takes additional time. " +
			"Two processes run at a time, on an otherwise idle machine.",
		Columns: []string{"missed", "started", "share missed"},
	}
	for _, l := range []struct {
		seconds string
		n       int
	}{{"0", 5000}, {"0.001", 5000}, {"0.002", 5000}, {"0.005", 20_000}} {
		n := b.Scaled(l.n)
		lost := b.countLost(l.seconds, n)
		r := report.Row{What: "sleep " + l.seconds, Cells: []string{fmt.Sprint(lost), fmt.Sprint(n), report.Number(100*float64(lost)/float64(n)) + " %"}}
		if l.seconds == "0.005" {
			s.Result = fmt.Sprintf("The agent misses %d of %d matching processes that live for only 5 ms.", lost, n)
			r = r.Within("≤ 0.1 %", lost*1000 <= n)
		}
		s.Rows = append(s.Rows, r)
	}
	return s
}

// copyOfSleep returns the path of a sleep that matches. It needs the sleep of GNU coreutils, because
// uutils and BusyBox select their function by the program's name.
func (b bench) copyOfSleep() string {
	program, err := os.ReadFile("/bin/sleep")
	b.OK(err)
	path := filepath.Join(b.TempDir(), needle)
	b.OK(os.WriteFile(path, program, 0o700))
	return path
}

func (b bench) countLost(seconds string, n int) int {
	r, program := b.reader(), b.copyOfSleep()
	feed, err := procevents.Dial(b.Ctx, procevents.ReceiveBuffer)
	b.OK(err)
	var starter errgroup.Group
	starter.Go(func() error {
		defer feed.Close() // all processes have ended, so an event that is still unread is lost
		cmd := exec.CommandContext(b.Ctx, "xargs", "--max-procs=2", "--max-args=1", program)
		cmd.Stdin = strings.NewReader(strings.Repeat(seconds+"\n", n))
		return cmd.Run()
	})
	for m, lost := bothLists(), n; ; {
		event, err := feed.Next()
		if errors.Is(err, procevents.ErrOverflow) {
			continue
		}
		if err != nil {
			b.OK(starter.Wait())
			return lost
		}
		if hit, _ := r.Check(b.Ctx, event.PID, m); hit != nil {
			lost--
		}
	}
}
