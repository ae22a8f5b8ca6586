package sim

import (
	"maps"
	"slices"
	"time"
)

// Lag delays the watch events of a kind, "Node" for example, from now on. 0 ends that.
func (w *World) Lag(kind string, d time.Duration) {
	w.Note("fault: watches of %s lag by %s", kind, d)
	w.faults.lags[kind] = d
}

// ChildDown takes the child cluster's API server away from all but World.Child. The controller
// notices within 12 seconds.
func (w *World) ChildDown() {
	w.Note("fault: the child cluster is down")
	w.faults.childAway = true
	w.faults.down.begin(time.Now())
	w.loop.After(w.between(2*time.Second, 11*time.Second, "probe"), w.connectSoon)
}

// ChildUp ends ChildDown.
func (w *World) ChildUp() {
	w.Note("the child cluster is up")
	w.faults.childAway = false
	w.loop.After(w.between(100*time.Millisecond, 2*time.Second, "reconnect"), w.connectSoon)
	for _, name := range slices.Sorted(maps.Keys(w.byName)) {
		w.byName[name].reconnect()
	}
}

// BackUpManagement takes a snapshot of etcd. restore brings it back and restarts the controller.
func (w *World) BackUpManagement() (restore func()) {
	back := w.management.BackUp()
	return func() {
		w.Note("fault: the management cluster is restored from a backup")
		w.StopController()
		back()
		w.lead()
	}
}

// BackUpChild takes a snapshot of etcd. restore brings it back, with the old resourceVersions. The
// controller connects again; that it notices the restore is not simulated.
func (w *World) BackUpChild() (restore func()) {
	back := w.child.BackUp()
	return func() {
		w.Note("fault: the child cluster is restored from a backup")
		w.ChildDown()
		for _, r := range w.replicas {
			r.Disconnect()
		}
		back()
		for _, node := range w.child.Tables.All(nodeKind()) {
			w.scheduler.watch(node.GetName())
		}
		w.ChildUp()
	}
}
