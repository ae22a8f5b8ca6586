package sim

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Program is what owners work with, and what takes their machine out.
const Program = "idea"

// power is the state of a host.
type power string

const (
	on     power = "on"
	off    power = "off"
	asleep power = "asleep"
)

// Defect is something that is wrong with a host, until it is repaired.
type Defect string

// What can be wrong with a host.
const (
	NoNetwork      Defect = "the network is down"
	NoAPI          Defect = "the host reaches no API server, and answers over SSH"
	NoLogin        Defect = "the SSH port answers, but the login fails"
	NoKeyExchange  Defect = "the SSH server greets, but proves no key"
	OtherHostKey   Defect = "the SSH server has another host key"
	NoSudo         Defect = "the SSH user may not write to the host"
	NoAgentImage   Defect = "the agent's image cannot be pulled"
	AgentDead      Defect = "the agent does not run"
	TokenExpired   Defect = "a join comes with a token that has expired"
	NoRegistration Defect = "the kubelet cannot register its Node"
	NotReady       Defect = "the kubelet reports NotReady"
	PodsStuck      Defect = "the kubelet does not end pods"
	NoGuard        Defect = "a join installs no guard, as with a released controller"
)

// Host is a workstation.
type Host struct {
	// Name is also its first address, and the name of its ScheduledMachine.
	Name string
	// Hostname is the name of its Node with useSystemHostname. The default is Name + "-host".
	Hostname string
	// Capacity is how many pods the scheduler keeps on its Node. The default is 3.
	Capacity int
	// Renews makes an armed agent renew its state, as agents do since 1.2.0. The default is true
	// unless the World has an Observer.
	Renews bool
	// SetUpTime is how long the commands of a join take. The default is five seconds.
	SetUpTime time.Duration
	// PullTime is how long the installer's image takes after each join.
	PullTime time.Duration
	// SuspendAfter is when a desktop that is locked, or at its login screen, suspends; 0 is never.
	SuspendAfter time.Duration
	// Battery makes it a laptop, on which the agent takes no inhibitor lock.
	Battery bool
	// Refusal is the exit status of the check before a join, unless the owner is in the way; 0 joins.
	Refusal int

	w       *World
	address string
	power   power
	defects map[Defect]bool
	// session changes whenever the host stops running, so that what was going on there ends.
	session int
	// booted is when the host was switched on last.
	booted   time.Time
	programs map[string]bool
	seat     seat
	agent    *agent
	// k0s is what is installed on the disk, if anything is.
	k0s *k0s
	// containers are those of the child cluster's pods.
	containers map[types.UID]bool
	// node is the Node nodeName as the child cluster has it. reports is its name while the kubelet
	// sends heartbeats.
	nodeName, reports string
	node              *corev1.Node
	scheduled         *v1beta1.ScheduledMachine

	// outSince is since when the machine has to stay out of its cluster; zero while it has not.
	outSince         time.Time
	request          *request
	joins, reclaims  int
	beside, outside  alarm
	green            green
	overdue          alarm
	probes, rewrites recent
}

// Host returns a host. If there is none of that name, it adds one that has been on for a day.
func (w *World) Host(name string) *Host {
	if h := w.byName[name]; h != nil {
		return h
	}
	h := &Host{
		Name: name, Hostname: name + "-host", Capacity: 3, SetUpTime: 5 * time.Second, Renews: w.options.Observer == nil,
		w: w, address: name, nodeName: name, node: w.Node(name), power: on, booted: time.Now().Add(-24 * time.Hour),
		defects: map[Defect]bool{}, programs: map[string]bool{}, containers: map[types.UID]bool{},
	}
	h.agent = &agent{h: h}
	h.scheduled, _ = w.management.Tables.Get(scheduledMachineKind(), managed(name)).(*v1beta1.ScheduledMachine)
	w.byName[name], w.byAddress[name], w.byNode[name] = h, h, h
	return h
}

// update changes the host, and checks the rules.
func (h *Host) update(change func()) {
	if h == nil {
		return
	}
	if observer := h.w.options.Observer; observer != nil {
		observer.Changing(h)
	}
	change()
	was := h.reports
	if h.reports = ""; h.kubeletOnline() {
		h.reports = h.nodeName
	}
	if was != "" && was != h.reports {
		h.w.scheduler.watch(was)
	}
	h.wakeGuard()
	h.check()
}

// act is update for what a person does.
func (h *Host) act(what string, change func()) {
	h.Note("%s", what)
	h.update(func() {
		change()
		h.agent.wake()
	})
	h.Resume()
}

// during has run called after d, unless the host stops running before.
func (h *Host) during(d time.Duration, run func()) {
	session := h.session
	h.w.loop.After(d, func() {
		if h.session == session && h.On() {
			h.update(run)
		}
	})
}

// PowerOn switches the host on, or wakes it up.
func (h *Host) PowerOn() {
	if h.On() {
		return
	}
	h.act("host: on", func() {
		was := h.power
		h.power, h.session = on, h.session+1
		if was == off {
			h.booted = time.Now()
			h.guardBoot()
		}
		h.reconnect()
		h.startIdleTimer()
	})
}

// PowerOff cuts the power. Programs and containers end, and k0s stays on the disk.
func (h *Host) PowerOff() {
	h.act("host: off", func() {
		h.power, h.seat.loggedOut = off, true
		h.session++
		clear(h.containers)
		clear(h.programs)
		if h.k0s != nil {
			h.k0s.running, h.k0s.stopped = false, false
		}
	})
}

// Sleep suspends a host that is on.
func (h *Host) Sleep() {
	if h.On() {
		h.act("host: asleep", func() { h.power, h.session = asleep, h.session+1 })
	}
}

// Start starts a program of the owner.
func (h *Host) Start(program string) {
	h.act("owner: starts "+program, func() {
		h.programs[program] = true
		delete(h.seat.leftOpen, program)
	})
}

// Close ends a program of the owner.
func (h *Host) Close(program string) {
	h.act("owner: closes "+program, func() { delete(h.programs, program) })
}

// Runs reports whether a program of the owner is open.
func (h *Host) Runs(program string) bool { return h.programs[program] }

// Move gives the host a new address. It still reaches the child cluster.
func (h *Host) Move(address string) {
	h.act("host: has the address "+address, func() {
		if h.w.byAddress[h.address] == h {
			delete(h.w.byAddress, h.address)
		}
		h.address, h.w.byAddress[address] = address, h
	})
}

// Break gives the host a defect.
func (h *Host) Break(defect Defect) {
	h.act("fault: "+string(defect), func() { h.defects[defect] = true })
	h.reconnect()
}

// Repair ends a defect.
func (h *Host) Repair(defect Defect) {
	h.act("over: "+string(defect), func() { delete(h.defects, defect) })
	h.reconnect()
}

// RevokeCredential locks kubelet and agent out until the next join, as a new CA of the child does.
func (h *Host) RevokeCredential() {
	if h.k0s != nil {
		h.act("fault: the kubelet's credential is rejected", func() { h.k0s.credential = false })
	}
}

func (h *Host) has(defect Defect) bool { return h.defects[defect] }

func (h *Host) nodeChanged(change apiserver.Change) {
	if change.Object().GetName() != h.nodeName {
		return
	}
	h.node, _ = change.New.(*corev1.Node)
	h.progressed()
	h.recordFirst(change)
	if old, _ := change.Old.(*corev1.Node); requests(h.node) && !requests(old) {
		h.request = &request{node: h.node.UID, at: time.Now()}
	}
	h.agent.wake()
}

func requests(node *corev1.Node) bool {
	return node != nil && node.Annotations[reclaim.AnnotationRequested] == "true"
}
