package scheduledmachine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// on parses taints in the format of kubectl, key=value:effect, separated by spaces.
func on(text string) []corev1.Taint {
	var taints []corev1.Taint
	for field := range strings.FieldsSeq(text) {
		name, effect, _ := strings.Cut(field, ":")
		key, value, _ := strings.Cut(name, "=")
		taints = append(taints, corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)})
	}
	return taints
}

func of(text string) []v1beta1.NodeTaint {
	var taints []v1beta1.NodeTaint
	for _, t := range on(text) {
		taints = append(taints, v1beta1.NodeTaint{Key: t.Key, Value: t.Value, Effect: t.Effect})
	}
	return taints
}

const system = "node.kubernetes.io/unreachable:NoExecute"

func TestDecideTaints(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		node, wanted, claimed   string
		want, claims, unclaimed string
		conflicts               []string
	}{
		{name: "no taints in spec and status", node: system, want: system},
		{name: "a new taint is recorded and added after the existing ones", node: system, wanted: "a=1:NoSchedule",
			want: system + " a=1:NoSchedule", claims: "a=1:NoSchedule", unclaimed: "a=1:NoSchedule"},
		{name: "a recorded taint that is missing on the Node is added again", wanted: "a=1:NoSchedule", claimed: "a=1:NoSchedule",
			want: "a=1:NoSchedule", claims: "a=1:NoSchedule"},
		{name: "a recorded taint that is up to date is not changed", node: "a=1:NoSchedule", wanted: "a=1:NoSchedule", claimed: "a=1:NoSchedule",
			want: "a=1:NoSchedule", claims: "a=1:NoSchedule"},
		{name: "a recorded taint whose value was changed on the Node is corrected", node: "a=x:NoSchedule", wanted: "a=1:NoSchedule", claimed: "a=1:NoSchedule",
			want: "a=1:NoSchedule", claims: "a=1:NoSchedule"},
		{name: "a recorded taint gets the new value of the spec", node: "a=1:NoSchedule " + system, wanted: "a=2:NoSchedule", claimed: "a=1:NoSchedule",
			want: "a=2:NoSchedule " + system, claims: "a=2:NoSchedule"},
		{name: "an equal taint of an administrator is not recorded", node: "a=1:NoSchedule", wanted: "a=1:NoSchedule",
			want: "a=1:NoSchedule"},
		{name: "a taint of an administrator with another value is a conflict", node: "a=x:NoSchedule", wanted: "a=1:NoSchedule",
			want: "a=x:NoSchedule", conflicts: []string{`a:NoSchedule is "x" on the Node and "1" in spec.nodeTaints`}},
		{name: "a taint without value conflicts with one that has a value", node: "a:NoSchedule", wanted: "a=1:NoSchedule",
			want: "a:NoSchedule", conflicts: []string{`a:NoSchedule is "" on the Node and "1" in spec.nodeTaints`}},
		{name: "after a conflict the other taints are applied", node: "a=x:NoSchedule", wanted: "a=1:NoSchedule b:NoSchedule",
			want: "a=x:NoSchedule b:NoSchedule", claims: "b:NoSchedule", unclaimed: "b:NoSchedule",
			conflicts: []string{`a:NoSchedule is "x" on the Node and "1" in spec.nodeTaints`}},
		{name: "taints with the same key and different effects are independent", node: "a=x:NoExecute", wanted: "a=1:NoSchedule",
			want: "a=x:NoExecute a=1:NoSchedule", claims: "a=1:NoSchedule", unclaimed: "a=1:NoSchedule"},
		{name: "a recorded taint that is no longer in the spec is removed", node: "a=1:NoSchedule " + system, claimed: "a=1:NoSchedule",
			want: system},
		{name: "a taint of an administrator that is no longer in the spec is kept", node: "a=1:NoSchedule",
			want: "a=1:NoSchedule"},
		{name: "a record without a taint on the Node is removed", claimed: "a=1:NoSchedule"},
		{name: "a taint with a recorded key and another effect is kept", node: "a=1:NoExecute", claimed: "a=1:NoSchedule",
			want: "a=1:NoExecute"},
		{name: "a new effect in the spec replaces the recorded taint", node: "a=1:NoSchedule", wanted: "a=1:NoExecute", claimed: "a=1:NoSchedule",
			want: "a=1:NoExecute", claims: "a=1:NoExecute", unclaimed: "a=1:NoExecute"},
		{name: "a duplicate record has no effect", node: "a=1:NoSchedule", claimed: "a=1:NoSchedule a=2:NoSchedule"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := decideTaints(on(tt.node), of(tt.wanted), of(tt.claimed))
			require.ElementsMatch(t, on(tt.want), p.Taints)
			require.Equal(t, !slices.Equal(on(tt.node), p.Taints), p.Change)
			require.Equal(t, of(tt.claims), p.Claims)
			require.Equal(t, of(tt.unclaimed), p.Unclaimed)
			var conflicts []string
			for _, c := range p.Conflicts {
				conflicts = append(conflicts, c.String())
			}
			require.Equal(t, tt.conflicts, conflicts)
		})
	}
}

func TestDecideTaints_KeepsTimeAdded(t *testing.T) {
	added := metav1.Now()
	node := on(system)
	node[0].TimeAdded = &added
	require.Equal(t, &added, decideTaints(node, of("a:NoSchedule"), nil).Taints[0].TimeAdded)
}

func TestDecideTaints_DoesNotModifyArguments(t *testing.T) {
	node, claimed := on("a=x:NoSchedule b:NoSchedule c:NoSchedule"), of("a=1:NoSchedule b:NoSchedule")
	decideTaints(node, of("a=1:NoSchedule"), claimed)
	require.Equal(t, on("a=x:NoSchedule b:NoSchedule c:NoSchedule"), node)
	require.Equal(t, of("a=1:NoSchedule b:NoSchedule"), claimed)
}

// After any sequence of changes and crashes, a taint of an administrator keeps its value until the
// administrator changes it. When the spec has no taints, only taints of administrators remain.
func TestDecideTaints_OwnsOnlyItsTaintsAfterCrash(t *testing.T) {
	for seed := range uint64(2000) {
		w := &simulation{Rand: rand.New(rand.NewPCG(seed, 1)), admins: map[slot]string{}}
		for range 30 {
			w.changeTaints()
			w.reconcile(w.IntN(4))
			w.requireAdminsTaints(t, seed)
		}
		w.wanted = nil
		for range 3 {
			w.reconcile(3)
		}
		require.Len(t, w.node, len(w.admins), "seed %d: node %v, admins %v", seed, w.node, w.admins)
		require.Empty(t, w.claimed)
		w.requireAdminsTaints(t, seed)
	}
}

type simulation struct {
	*rand.Rand
	node            []corev1.Taint
	wanted, claimed []v1beta1.NodeTaint
	// admins has the values of the taints that an administrator added.
	admins map[slot]string
}

// changeTaints simulates one change by the owner or an administrator.
func (w *simulation) changeTaints() {
	key, value := string(rune('a'+w.IntN(3))), fmt.Sprint(w.IntN(2))
	taint := corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffectNoSchedule}
	s := slot{taint.Key, taint.Effect}
	at := slices.IndexFunc(w.node, func(t corev1.Taint) bool { return t.Key == key })
	want := v1beta1.NodeTaint{Key: key, Value: value, Effect: taint.Effect}
	switch there := find(w.wanted, s); w.IntN(4) {
	case 0: // added to the spec, or with another value
		w.wanted = slices.DeleteFunc(w.wanted, func(t v1beta1.NodeTaint) bool { return t.Key == key })
		w.wanted = append(w.wanted, want)
	case 1: // removed from the spec
		if there >= 0 {
			w.wanted = slices.Delete(w.wanted, there, there+1)
		}
	case 2: // set by an administrator; a taint of the controller still belongs to the controller
		if at >= 0 {
			w.node[at].Value = value
			if _, his := w.admins[s]; his {
				w.admins[s] = value
			}
		} else if find(w.claimed, s) < 0 {
			w.node = append(w.node, taint)
			w.admins[s] = value
		}
	case 3: // removed by an administrator
		if at >= 0 {
			w.node = slices.Delete(w.node, at, at+1)
			delete(w.admins, s)
		}
	}
}

// reconcile simulates a reconcile that ends after some steps: 0 none, 1 the record, 2 the Node, 3
// all.
func (w *simulation) reconcile(steps int) {
	p := decideTaints(w.node, w.wanted, w.claimed)
	if steps >= 1 {
		w.claimed = append(w.claimed, p.Unclaimed...)
	}
	if steps >= 2 {
		w.node = p.Taints
	}
	if steps >= 3 {
		w.claimed = p.Claims
	}
}

func (w *simulation) requireAdminsTaints(t *testing.T, seed uint64) {
	t.Helper()
	for s, value := range w.admins {
		at := slices.IndexFunc(w.node, func(t corev1.Taint) bool { return slot{t.Key, t.Effect} == s })
		require.GreaterOrEqual(t, at, 0, "seed %d: an admin's taint %s is gone", seed, s.key)
		require.Equal(t, value, w.node[at].Value, "seed %d: an admin's taint %s was overwritten", seed, s.key)
	}
}
