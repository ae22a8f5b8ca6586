package sim

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

const (
	remoteMachineFinalizer = "remotemachine.k0smotron.io/finalizer"
	// remoteWorkers is how many hosts k0smotron is at work on at once. The others wait.
	remoteWorkers = 5
	// tokenLife is how long the bootstrap data let a host join unless their token is renewed. They are
	// created right after the Machine.
	tokenLife = 24 * time.Hour
	// messageDelay is the time between the two writes of a failure.
	messageDelay = 100 * time.Millisecond
)

// k0smotron simulates its RemoteMachine controller: it reaches hosts over SSH, one command after
// the other.
type k0smotron struct {
	w *World
	// queue are the names that wait for a worker; running those that have one, with whether they
	// changed meanwhile.
	queue   []string
	running map[string]bool
	// failures counts attempts that failed in a row; retry cancels an older wait.
	failures, retry map[string]int
	writing         bool
}

func newK0smotron(w *World) *k0smotron {
	return &k0smotron{w: w, running: map[string]bool{}, failures: map[string]int{}, retry: map[string]int{}}
}

// changed brings the next attempt at once, whatever changed.
func (k *k0smotron) changed(change apiserver.Change) {
	if !k.writing && change.New != nil {
		k.enqueue(change.New.GetName())
	}
}

func (k *k0smotron) enqueue(name string) {
	k.retry[name]++
	if _, running := k.running[name]; running {
		k.running[name] = true
		return
	}
	if !slices.Contains(k.queue, name) {
		k.queue = append(k.queue, name)
	}
	k.next()
}

func (k *k0smotron) next() {
	for len(k.running) < remoteWorkers && len(k.queue) > 0 {
		name := k.queue[0]
		k.queue = k.queue[1:]
		k.running[name] = false
		k.w.loop.After(10*time.Millisecond, func() { k.reconcile(name) })
	}
}

// done gives the worker back. An attempt that failed is repeated later and later.
func (k *k0smotron) done(name, failure string) {
	changed := k.running[name]
	delete(k.running, name)
	if failure != "" {
		k.noteFailure(name, failure)
	}
	switch {
	case failure == "":
		k.failures[name] = 0
	case !changed:
		delay := k.backoff(name)
		k.failures[name]++
		retry := k.retry[name]
		k.w.loop.After(delay, func() {
			if k.retry[name] == retry {
				k.enqueue(name)
			}
		})
	}
	if changed {
		k.enqueue(name)
	}
	k.next()
}

func (k *k0smotron) backoff(name string) time.Duration {
	steps := []time.Duration{0, 0, 10, 60, 160, 320, 640, 1000}
	return steps[min(k.failures[name], len(steps)-1)] * time.Second
}

// noteFailure writes a failed attempt into the RemoteMachine: first the condition, and then the
// message in a second request. A new message starts the next attempt at once.
func (k *k0smotron) noteFailure(name, failure string) {
	k.write(name, func(remote *unstructured.Unstructured) { setJoinCondition(remote, "False", "See the controller's log") })
	if k.w.options.NoFailureMessage {
		return
	}
	k.w.loop.After(messageDelay, func() {
		isNew := false
		k.write(name, func(remote *unstructured.Unstructured) {
			isNew = text(remote, "status", "deprecated", "v1beta1", "failureMessage") != failure
			set(remote, failure, "status", "deprecated", "v1beta1", "failureMessage")
		})
		if _, running := k.running[name]; isNew && !running && !k.w.options.K0smotron210 {
			k.enqueue(name)
		}
	})
}

// setProvisioned records a successful attempt.
func setProvisioned(remote *unstructured.Unstructured, providerID string) {
	setJoinCondition(remote, "True", "")
	unstructured.RemoveNestedField(remote.Object, "status", "deprecated")
	set(remote, true, "status", "initialization", "provisioned")
	set(remote, providerID, "spec", "providerID")
}

// setJoinCondition sets the RemoteMachine's only condition, unless it has that status.
func setJoinCondition(remote *unstructured.Unstructured, status, message string) {
	if was, _, _ := unstructured.NestedSlice(remote.Object, "status", "conditions"); len(was) > 0 && was[0].(map[string]any)["status"] == status {
		return
	}
	set(remote, []any{map[string]any{
		"type": "BootstrapExecSucceeded", "status": status, "message": message, "lastTransitionTime": time.Now().UTC().Format(time.RFC3339),
	}}, "status", "conditions")
}

func (k *k0smotron) write(name string, change func(*unstructured.Unstructured)) {
	k.writing = true
	k.w.management.Mutate(remoteMachineKind(), managed(name), func(object client.Object) { change(object.(*unstructured.Unstructured)) })
	k.writing = false
}

func (k *k0smotron) reconcile(name string) {
	remote, machine := k.w.read(remoteMachineKind(), name), k.w.read(machineKind(), name)
	if remote != nil && remote.GetDeletionTimestamp() == nil { // also without a Machine, which its removal needs
		k.write(name, func(r *unstructured.Unstructured) { controllerutil.AddFinalizer(r, remoteMachineFinalizer) })
	}
	switch {
	case remote == nil || machine != nil && !k.w.capi.manages(machine):
		k.done(name, "")
	case machine == nil || text(machine, "spec", "bootstrap", "dataSecretName") == "":
		k.done(name, "") // a change of either brings the next attempt
		if machine != nil {
			k.w.loop.After(time.Second, func() { k.enqueue(name) })
		}
	case remote.GetDeletionTimestamp() != nil:
		k.cleanUp(remote)
	case text(remote, "spec", "providerID") != "": // also without a status, which k0smotron does not restore
		k.done(name, "")
	default:
		k.dial(text(remote, "spec", "address"), time.Second, func(h *Host) { k.join(h, machine) }, func(failure string) { k.done(name, failure) })
	}
}

func text(object *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(object.Object, path...)
	return value
}
