package sim

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
)

// The host's own clean-up, as in controller/hostscripts/guard.sh.
const (
	guardInterval = 10 * time.Second
	// guardMisses is how often in a row the Node has to be missing, and guardPatience how often if it
	// was never seen.
	guardMisses, guardPatience = 3, 60
)

// guard is 5spot-guard.service: it cleans the host when the kubelet's Node is gone or replaced.
type guard struct {
	// node and begun are on the disk: the first Node that it saw, and whether a clean-up has begun.
	node   types.UID
	begun  bool
	misses int
	// due is the time of the next poll.
	due time.Time
}

// installsGuard reports whether the files of a join have the unit.
func installsGuard(config *unstructured.Unstructured) bool {
	files, _, _ := unstructured.NestedSlice(config.Object, "spec", "files")
	return asksHost(config) && strings.Contains(fmt.Sprint(files), "5spot-guard")
}

// guardAnswered reports whether the host has a guard, and the API server answers it.
func (h *Host) guardAnswered() bool { return h.online() && h.k0s.guard != nil && !h.w.faults.childAway }

// wakeGuard plans the next poll, unless that would find nothing new.
func (h *Host) wakeGuard() {
	if !h.guardAnswered() {
		return
	}
	k, g := h.k0s, h.k0s.guard
	if g.due.After(time.Now()) || h.node != nil && h.node.UID == g.node {
		return
	}
	g.due = time.Now().Truncate(guardInterval).Add(guardInterval)
	h.during(time.Until(g.due), func() {
		if h.k0s == k && g.poll(h) {
			k.cleanItself()
		}
	})
}

// poll reports whether the host has to be cleaned.
func (g *guard) poll(h *Host) bool {
	switch {
	case !h.guardAnswered():
		g.misses = 0
		return false
	case h.node == nil:
		g.misses++
		return g.misses >= guardPatience || g.node != "" && g.misses >= guardMisses
	}
	g.node, g.misses = cmp.Or(g.node, h.node.UID), 0
	return g.node != h.node.UID
}

// guardBoot runs before k0s starts.
func (h *Host) guardBoot() {
	if h.k0s == nil || h.k0s.guard == nil {
		return
	}
	if g := h.k0s.guard; g.begun || h.guardAnswered() && g.node != "" && (h.node == nil || h.node.UID != g.node) {
		h.k0s.cleanItself()
	}
}

func (k *k0s) cleanItself() {
	k.h.Note("guard: cleans the host")
	k.stop(true)
	k.h.during(2*time.Second, func() {
		if k.h.k0s == k {
			k.h.reset()
		}
	})
}

// stop is the first step of a clean-up. The product's also kills the containers; otherwise only the
// reset ends them.
func (k *k0s) stop(byProduct bool) {
	k.running, k.stopped = false, true
	if byProduct {
		clear(k.h.containers)
	}
	if byProduct && k.guard != nil {
		k.guard.begun = true
	}
}
