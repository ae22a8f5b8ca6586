package drain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// state is the state of a pod during a drain.
type state int

const (
	refused state = iota
	leaving
	// completing: the pod is not evicted, because it ends by itself.
	completing
	// later: the pod is evicted when those with a lower order are gone.
	later
	gone
)

// Pod is a pod that the drain waits for.
type Pod struct {
	Name types.NamespacedName
	// Why is the API server's reason for rejecting the eviction, or "".
	Why string

	state state
}

// Left are the pods that a drain still waits for.
type Left []Pod

// answered returns the state of a pod after the request for its eviction.
func answered(name types.NamespacedName, err error) Pod {
	switch {
	case err == nil:
		return Pod{Name: name, state: leaving}
	case apierrors.IsNotFound(err), apierrors.IsConflict(err): // on a conflict, another pod has that name; the next pass handles it
		return Pod{Name: name, state: gone}
	}
	return Pod{Name: name, Why: reason(err)}
}

// reason returns the message of the PodDisruptionBudget, which includes its name, or otherwise the
// error. Both are untrusted text of the child cluster.
func reason(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "the API server did not answer in time"
	}
	var status apierrors.APIStatus
	if errors.As(err, &status) && status.Status().Details != nil {
		for _, cause := range status.Status().Details.Causes {
			if cause.Type == policyv1.DisruptionBudgetCause {
				return reclaim.CleanReason(strings.TrimSuffix(cause.Message, "."))
			}
		}
	}
	return reclaim.CleanReason(err.Error())
}

func (l Left) waitedFor(kubeletSilent bool) Left {
	return slices.DeleteFunc(l, func(p Pod) bool {
		cannotEnd := kubeletSilent && p.state == leaving
		return p.state == gone || cannotEnd
	})
}

// Intervals between two passes: while pods terminate, and after a rejected eviction, as in kubectl.
const (
	terminatingInterval = time.Second
	rejectedInterval    = 5 * time.Second
)

// RequeueAfter returns the delay until the next pass.
func (l Left) RequeueAfter() time.Duration {
	if slices.ContainsFunc(l, func(p Pod) bool { return p.state == leaving }) {
		return terminatingInterval
	}
	return rejectedInterval
}

// named is the maximum number of pods in a message.
const named = 10

// String lists the pods by the reason why they remain, rejected evictions first. The text does not
// depend on the order of the pods.
func (l Left) String() string {
	sorted := slices.SortedFunc(slices.Values(l), func(a, b Pod) int {
		return cmp.Or(cmp.Compare(a.state, b.state), cmp.Compare(a.Why, b.Why), cmp.Compare(a.Name.String(), b.Name.String()))
	})
	var text strings.Builder
	for i, pod := range sorted[:min(len(sorted), named)] {
		switch {
		case i > 0 && pod.Why == sorted[i-1].Why && pod.state == sorted[i-1].state:
			text.WriteString(", ")
		case i > 0:
			text.WriteString("; " + pod.heading())
		default:
			text.WriteString(pod.heading())
		}
		text.WriteString(pod.Name.String())
	}
	if more := len(sorted) - named; more > 0 {
		fmt.Fprintf(&text, " and %d more", more)
	}
	return text.String()
}

func (p Pod) heading() string {
	switch p.state {
	case leaving:
		return "terminating: "
	case completing:
		return "not evicted, waiting for completion: "
	case later:
		return "evicted after the others: "
	}
	return p.Why + ": "
}
