package sim

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// The limits of RuleFewProbes and RuleSteadyStatus.
const (
	probesPerMinute = 10
	// A machine that waits is reconciled at least 20 times in rewriteWindow, so a write each time is noticed.
	rewritesPerWindow = 15
	rewriteWindow     = 10 * time.Minute
)

// recent has the times at which something has happened lately.
type recent []time.Time

// add records the present time, and returns how many times lie within the window.
func (r *recent) add(window time.Duration) int {
	*r = append(slices.DeleteFunc(*r, func(at time.Time) bool { return time.Since(at) >= window }), time.Now())
	return len(*r)
}

func (w *World) countedProbe(ctx context.Context, address string) bool {
	w.countProbe(address)
	return w.probe(ctx, address)
}

func (w *World) countedReadKey(ctx context.Context, address, preferredType string) (hostprobe.Key, bool) {
	w.countProbe(address)
	return w.readKey(ctx, address, preferredType)
}

// countProbe leaves the counting to the loop, because several reconciles may run at the same time.
func (w *World) countProbe(address string) {
	name, port, _ := net.SplitHostPort(address)
	if h, isKubelet := w.byAddress[name], strings.HasPrefix(port, "102"); h != nil && !isKubelet {
		w.loop.Submit("count "+address, h.probed)
	}
}

// probed checks RuleFewProbes for an SSH probe, whether or not the host answers.
func (h *Host) probed() {
	if count := h.probes.add(time.Minute); count > probesPerMinute {
		h.violated(RuleFewProbes, "this is probe %d", count)
		h.probes = nil
	}
}

// statusWritten checks RuleSteadyStatus for a write of the controller.
func (h *Host) statusWritten() {
	if count := h.rewrites.add(rewriteWindow); count > rewritesPerWindow {
		h.violated(RuleSteadyStatus, "this is write %d without a change of the spec, the Machine or the Node", count)
		h.rewrites = nil
	}
}

// progressed is called when something has changed that the status may report.
func (h *Host) progressed() {
	if h != nil {
		h.rewrites = nil
	}
}
