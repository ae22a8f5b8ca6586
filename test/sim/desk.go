package sim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"net"
	"net/netip"
	"time"

	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// NoWakeOnLAN is a host that ignores the magic packet.
const NoWakeOnLAN Defect = "Wake-on-LAN is off in the firmware"

// KeepFile is a host that refuses every join.
const KeepFile Defect = "the owner has created /etc/5spot/keep"

// seat is the owner's desktop. The zero value is an unlocked session that never suspends.
type seat struct {
	locked, loggedOut bool
	// leftOpen has the programs that have run since before the session was locked.
	leftOpen map[string]bool
	// idle changes whenever the idle timer of the desktop starts again.
	idle int
	// packets has the times of the magic packets for the host.
	packets []time.Time
}

// WakeOnLAN sets spec.wakeOnLAN for the host that has the ScheduledMachine's name.
func WakeOnLAN(sm *v1beta1.ScheduledMachine) {
	sm.Spec.WakeOnLAN = &v1beta1.WakeOnLAN{MACAddress: macOf(sm.Name).String(), Address: "192.0.2.255"}
}

func macOf(name string) net.HardwareAddr {
	sum := sha256.Sum256([]byte(name))
	return append(net.HardwareAddr{2}, sum[:5]...)
}

// broadcast delivers a packet of the controller to all network cards. It is called by reconciles.
func (w *World) broadcast(_ context.Context, _ netip.AddrPort, packet []byte) error {
	w.loop.Submit("Wake/"+string(packet), func() {
		for _, h := range w.byName {
			if !bytes.HasSuffix(packet, bytes.Repeat(macOf(h.Name), 16)) {
				continue
			}
			h.seat.packets = append(h.seat.packets, time.Now())
			if !h.has(NoWakeOnLAN) && !h.has(NoNetwork) {
				h.PowerOn()
			}
		}
	})
	return nil
}

// Packets returns the times of the magic packets for the host.
func (h *Host) Packets() []time.Time { return h.seat.packets }

// Lock locks the owner's session.
func (h *Host) Lock() {
	h.act("owner: locks the session", func() { h.seat.locked, h.seat.leftOpen = true, maps.Clone(h.programs) })
	h.startIdleTimer()
}

// Unlock unlocks the owner's session, or logs in.
func (h *Host) Unlock() {
	h.act("owner: unlocks the session", func() { h.seat.locked, h.seat.loggedOut = false, false })
}

// presence is the real agent's summary of the sessions.
func (h *Host) presence() desk.Presence {
	p := desk.PresenceOf([]desk.Session{{User: "owner", Class: "user", Locked: h.seat.locked, Closing: h.seat.loggedOut}}, desk.Login{})
	p.HasBattery = h.Battery
	return p
}

// leftOpen reports whether a program has run since before the desk was locked.
func (h *Host) leftOpen(program string) bool {
	return h.seat.leftOpen[program] && h.presence().State == desk.Locked
}

// Tolerates reports whether spec.lendWhileLocked applies to a program that runs.
func (h *Host) Tolerates(program string) bool {
	return h.scheduled != nil && h.scheduled.Spec.LendWhileLocked && h.leftOpen(program)
}

// startIdleTimer suspends the host after SuspendAfter, unless the owner is there or the agent holds
// its inhibitor lock. Then it starts again.
func (h *Host) startIdleTimer() {
	if h.SuspendAfter == 0 {
		return
	}
	h.seat.idle++
	idle := h.seat.idle
	h.w.loop.After(h.SuspendAfter, func() {
		switch p := h.presence(); {
		case idle != h.seat.idle || !h.On() || !p.Away:
		case h.agent.armed && h.node != nil && p.StaysAwake():
			h.startIdleTimer()
		default:
			h.Sleep()
		}
	})
}
