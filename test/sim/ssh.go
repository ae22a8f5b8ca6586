package sim

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// answers reports whether the host's SSH server does.
func (h *Host) answers() bool {
	return h != nil && h.On() && !h.has(NoNetwork) && time.Since(h.booted) >= 15*time.Second
}

// probe is how the controller checks whether a host's SSH server or kubelet answers. A silent host
// takes it a second. It is called by reconciles, while the simulation stands still.
func (w *World) probe(ctx context.Context, address string) bool {
	name, port, _ := net.SplitHostPort(address)
	if h := w.byAddress[name]; port == "10250" && h != nil && h.On() && !h.has(NoNetwork) {
		return h.k0s != nil && h.k0s.credential && !h.k0s.stopped
	}
	if w.byAddress[name].answers() {
		return !strings.HasPrefix(port, "102") // no kubelet listens on another port than its default
	}
	timeout := make(chan struct{}) // with a timer, the next probe could run beside an event
	w.loop.Submit("probe "+address, func() { w.loop.After(time.Second, func() { close(timeout) }) })
	select {
	case <-ctx.Done():
	case <-timeout:
	}
	return false
}

// readKey is probe for a host that has to prove its key.
func (w *World) readKey(ctx context.Context, address, _ string) (hostprobe.Key, bool) {
	name, _, _ := net.SplitHostPort(address)
	if !w.probe(ctx, address) {
		return hostprobe.Key{}, false
	}
	if h := w.byAddress[name]; !h.has(NoKeyExchange) {
		return h.Key(), true
	}
	return hostprobe.Key{}, true
}

// Key returns the host's SSH host key.
func (h *Host) Key() hostprobe.Key {
	hash := sha256.Sum256(fmt.Append(nil, h.Name, h.has(OtherHostKey)))
	return hostprobe.Key{Type: "ssh-ed25519", Fingerprint: "SHA256:" + base64.RawStdEncoding.EncodeToString(hash[:])}
}

// dial connects to a host. TCP repeats its first packet after 1, 2, 4 … seconds; before 2.3.2,
// k0smotron sets no limit, so a worker is lost for two minutes on a host that drops packets. That worse
// case is simulated for every release.
func (k *k0smotron) dial(address string, again time.Duration, connected func(*Host), failed func(string)) {
	const last = 64 * time.Second
	switch h := k.w.byAddress[address]; {
	case h.answers() && h.has(NoLogin):
		failed("ssh: handshake failed: unable to authenticate")
	case h.answers():
		connected(h)
	case again > last:
		failed("failed to connect to host: dial tcp " + address + ":22: connect: connection timed out")
	default:
		k.w.loop.After(again, func() { k.dial(address, 2*again, connected, failed) })
	}
}

// command runs something on a host that takes d. If the connection breaks meanwhile, the attempt
// has failed.
func (k *k0smotron) command(h *Host, d time.Duration, then func(), failed func(string)) {
	session, address := h.session, h.address
	k.w.loop.After(d, func() {
		if h.session != session || h.address != address || !h.answers() {
			failed("ssh: connection lost")
			return
		}
		h.update(then)
	})
}

// join runs a Machine's bootstrap data.
func (k *k0smotron) join(h *Host, machine *unstructured.Unstructured) {
	name := machine.GetName()
	config := k.w.read(workerConfigKind(), name)
	failed := func(failure string) {
		h.Note("k0smotron: the join fails: %s", failure)
		k.done(name, failure)
	}
	install := func() { k.command(h, h.SetUpTime, func() { k.install(h, machine, config) }, failed) }
	k.command(h, time.Second, func() {
		switch status := h.refusal(config); {
		case config == nil:
			failed("no bootstrap data")
		case h.has(NoSudo):
			failed("failed to upload file: permission denied")
		case status != 0:
			failed(k.exited(status))
		case h.k0s == nil:
			install()
		case !asksHost(config):
			failed("Init already exists: /etc/systemd/system/k0sworker.service")
		default:
			h.Note("host: resets a left-over k0s")
			k.command(h, 3*time.Second, func() {
				h.reset()
				install()
			}, failed)
		}
	}, failed)
}

// exited returns the error of the product's check.
func (k *k0smotron) exited(status int) string {
	message := fmt.Sprintf("Process exited with status %d", status)
	if k.w.options.K0smotron210 {
		return message
	}
	return message + " (This machine does not join its cluster: text of the host)"
}

// hasValidToken reports whether the join token of a Machine has been renewed, or is still valid without that.
func (k *k0smotron) hasValidToken(machine *unstructured.Unstructured) bool {
	return !k.w.options.K0smotron210 || time.Since(machine.GetCreationTimestamp().Time) < tokenLife
}

// refusal returns the exit status of the product's check.
func (h *Host) refusal(config *unstructured.Unstructured) int {
	if !asksHost(config) {
		return 0
	}
	sm, _ := h.w.management.Tables.Get(scheduledMachineKind(), managed(config.GetName())).(*v1beta1.ScheduledMachine)
	switch {
	case h.has(KeepFile):
		return hostscripts.StatusKept
	case sm != nil && slices.ContainsFunc(reclaim.ConfigFor(sm.Spec.KillIfCommands).Entries(), func(entry string) bool { return h.Runs(entry) && !h.Tolerates(entry) }):
		return hostscripts.StatusProgramRuns
	case h.k0s != nil && h.k0s.machine != config.GetName():
		return hostscripts.StatusUnchecked
	}
	return h.Refusal
}

// asksHost reports whether the product's check is the first command of a join: it refuses while the
// program runs, and resets a left-over k0s.
func asksHost(config *unstructured.Unstructured) bool {
	return config != nil && slices.Contains(append(list(config, "preK0sCommands"), list(config, "preStartCommands")...), hostscripts.JoinCommand)
}

// killsPods reports whether the host's clean-up begins with the product's commands, which kill the
// pods' processes at once.
func killsPods(remote *unstructured.Unstructured) bool {
	commands := append(list(remote, "cleanUpCommands"), list(remote, "customCleanUpCommands")...)
	return strings.Contains(strings.Join(commands, " "), "5spot")
}

func list(object *unstructured.Unstructured, field string) []string {
	values, _, _ := unstructured.NestedStringSlice(object.Object, "spec", field)
	return values
}

func (k *k0smotron) install(h *Host, machine, config *unstructured.Unstructured) {
	name := machine.GetName()
	h.Note("k0smotron: k0s installed and started")
	h.k0s = &k0s{
		h: h, machine: name, config: config, providerID: "remote-machine://" + h.address + ":22",
		credential: k.hasValidToken(machine) && !h.has(TokenExpired), mounts: map[types.UID]string{},
	}
	if asksHost(config) && !h.has(NoGuard) {
		h.k0s.guard = newGuard(h)
	}
	if h.nodeName = name; flag(config, "spec", "useSystemHostname") {
		h.nodeName = h.Hostname
	}
	h.node, k.w.byNode[h.nodeName] = k.w.Node(h.nodeName), h
	h.reconnect()
	k.write(name, func(remote *unstructured.Unstructured) { setProvisioned(remote, h.k0s.providerID) })
	k.done(name, "")
}

// cleanUp takes k0s off a host. Whatever goes wrong there is only logged, and the RemoteMachine
// goes all the same.
func (k *k0smotron) cleanUp(remote *unstructured.Unstructured) {
	name := remote.GetName()
	finished := func(result string) {
		k.w.note(name, "k0smotron: clean-up: %s", result)
		k.write(name, func(remote *unstructured.Unstructured) {
			controllerutil.RemoveFinalizer(remote, remoteMachineFinalizer)
		})
		k.done(name, "")
	}
	k.dial(text(remote, "spec", "address"), time.Second, func(h *Host) {
		k.command(h, 500*time.Millisecond, func() {
			if h.k0s == nil || killsPods(remote) && h.k0s.machine != name {
				finished("no k0s of this Machine")
				return
			}
			h.k0s.stop(killsPods(remote))
			k.command(h, 2*time.Second+time.Duration(len(h.containers))*170*time.Millisecond, func() {
				h.reset()
				finished("done")
			}, finished)
		}, finished)
	}, finished)
}
