package sim

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// Flags are the controller's options.
type Flags = replica.Flags

const (
	// leaseTakeOver is when another replica leads at the latest, and frozenFor how long one that is
	// frozen stays so.
	leaseTakeOver = 4 * time.Second
	frozenFor     = 10 * time.Second
)

// StopController kills all replicas. None runs until StartController is called.
func (w *World) StopController() {
	w.Note("the controller is stopped")
	for _, r := range w.replicas {
		r.Kill()
	}
	w.leader = nil
	w.faults.down.begin(time.Now())
}

// StartController starts the controller, or restarts it.
func (w *World) StartController(flags Flags) {
	if w.leader != nil {
		w.StopController()
	}
	w.options.Flags = flags
	w.lead()
}

// KillLeader kills the leader. Another replica leads one to four seconds later.
func (w *World) KillLeader() {
	w.Note("fault: the leader is killed")
	w.leader.Kill()
	w.takeOver()
}

// FreezeLeader pauses the leader, and another replica takes over. After d the old one goes on for up
// to a second, until it notices that it has lost the Lease.
func (w *World) FreezeLeader(d time.Duration) {
	w.Note("fault: the leader is frozen for %s", d)
	w.leader.Freeze(time.Now().Add(d))
	w.loop.After(d+w.between(100*time.Millisecond, time.Second, "notices"), w.leader.Kill)
	w.takeOver()
}

func (w *World) takeOver() {
	old := w.leader
	w.faults.down.begin(time.Now())
	w.loop.After(w.between(time.Second, leaseTakeOver, "lease"), func() {
		if w.leader == old {
			w.lead()
		}
	})
}

// lead starts a controller process that leads from now on.
func (w *World) lead() {
	w.Note("a new replica of the controller leads")
	for _, h := range w.byName {
		h.probes = nil
	}
	w.leader = replica.Start(replica.Options{
		Loop: w.loop, Transport: w.faults.transport, Lag: w.faults.lag, Management: w.management, Child: w.child,
		ChildKey: childcluster.ClusterKey{Namespace: Namespace, Name: ClusterName},
		Probe:    w.countedProbe, ReadKey: w.countedReadKey, Send: w.broadcast, Still: w.still, Log: w.log, Events: recorder{w}, Flags: w.options.Flags, Plant: w.options.Plant,
	})
	w.replicas = append(slices.DeleteFunc(w.replicas, (*replica.Replica).Dead), w.leader)
	w.connectSoon()
}

// connectSoon has the leader connected to the child cluster, if that answers.
func (w *World) connectSoon() {
	leader := w.leader
	w.loop.After(w.between(50*time.Millisecond, 300*time.Millisecond, "connect"), func() {
		switch {
		case leader == nil || leader.Dead():
		case w.faults.childAway:
			leader.Disconnect()
		default:
			leader.Connect()
			w.faults.down.end(time.Now())
		}
	})
}

func (w *World) still(name string) bool {
	h := w.byName[name]
	return h != nil && h.scheduled != nil && w.options.Observer != nil && w.options.Observer.Still(h)
}

// Resume has the controllers poll a host when they would; see Observer.
func (h *Host) Resume() {
	for _, r := range h.w.replicas {
		r.Resume(managed(h.Name))
	}
}

// recorder keeps the controller's events. Unlike client-go's, it merges and loses none.
type recorder struct{ w *World }

// Eventf implements events.EventRecorder.
func (r recorder) Eventf(regarding, _ runtime.Object, kind, reason, _, note string, args ...any) {
	event := &eventsv1.Event{Type: kind, Reason: reason, Note: fmt.Sprintf(note, args...)}
	if object, ok := regarding.(*corev1.ObjectReference); ok {
		event.Regarding = *object
	}
	r.w.loop.Submit("Event", func() { r.w.eventStored(event) })
}
