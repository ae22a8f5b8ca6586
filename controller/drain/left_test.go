package drain

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

func pod(name string, s state, why string) Pod {
	return Pod{Name: types.NamespacedName{Namespace: "shop", Name: name}, state: s, Why: why}
}

func TestLeft_StringGroupsPodsByReason(t *testing.T) {
	for name, tt := range map[string]struct {
		left Left
		want string
	}{
		"none":        {nil, ""},
		"terminating": {Left{pod("b", leaving, ""), pod("a", leaving, "")}, "terminating: shop/a, shop/b"},
		"refused first, by reason": {
			Left{pod("z", leaving, ""), pod("c", refused, "y"), pod("b", refused, "x"), pod("a", refused, "y")},
			"x: shop/b; y: shop/a, shop/c; terminating: shop/z",
		},
		"not evicted now": {
			Left{pod("c", later, ""), pod("b", completing, ""), pod("a", leaving, "")},
			"terminating: shop/a; not evicted, waiting for completion: shop/b; evicted after the others: shop/c",
		},
		"ten":  {many(10), "x: shop/00, shop/01, shop/02, shop/03, shop/04, shop/05, shop/06, shop/07, shop/08, shop/09"},
		"more": {many(13), "x: shop/00, shop/01, shop/02, shop/03, shop/04, shop/05, shop/06, shop/07, shop/08, shop/09 and 3 more"},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.want, tt.left.String())
			rand.Shuffle(len(tt.left), func(i, j int) { tt.left[i], tt.left[j] = tt.left[j], tt.left[i] })
			require.Equal(t, tt.want, tt.left.String(), "in another order")
		})
	}
}

func many(n int) Left {
	var left Left
	for i := range n {
		left = append(left, pod(fmt.Sprintf("%02d", i), refused, "x"))
	}
	return left
}

func TestAnswered(t *testing.T) {
	resource := schema.GroupResource{Resource: "pods"}
	budget := apierrors.NewTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0)
	budget.ErrStatus.Details.Causes = []metav1.StatusCause{{
		Type: policyv1.DisruptionBudgetCause, Message: "The disruption budget web needs 3 healthy pods and has 3 currently",
	}}
	for name, tt := range map[string]struct {
		err   error
		state state
		why   string
	}{
		"accepted":                   {nil, leaving, ""},
		"gone":                       {apierrors.NewNotFound(resource, "a"), gone, ""},
		"another pod with that name": {apierrors.NewConflict(resource, "a", errors.New("uid")), gone, ""},
		"a budget":                   {fmt.Errorf("wrapped: %w", budget), refused, "The disruption budget web needs 3 healthy pods and has 3 currently"},
		"two budgets":                {apierrors.NewInternalError(errors.New("this pod has more than one PodDisruptionBudget")), refused, "Internal error occurred: this pod has more than one PodDisruptionBudget"},
		"forbidden":                  {apierrors.NewForbidden(resource, "a", errors.New("no")), refused, `pods "a" is forbidden: no`},
		"timeout":                    {fmt.Errorf("posting: %w", context.DeadlineExceeded), refused, "the API server did not answer in time"},
		"connection refused":         {errors.New("connection refused"), refused, "connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			got := answered(types.NamespacedName{Namespace: "shop", Name: "a"}, tt.err)
			require.Equal(t, pod("a", tt.state, tt.why), got)
		})
	}
}

func TestLeft_WaitedFor(t *testing.T) {
	all := func() Left { return Left{pod("a", refused, "x"), pod("b", leaving, ""), pod("c", gone, "")} }
	require.Equal(t, Left{pod("a", refused, "x"), pod("b", leaving, "")}, all().waitedFor(false))
	require.Equal(t, Left{pod("a", refused, "x")}, all().waitedFor(true), "without a kubelet, b keeps terminating")
}

func TestLeft_RequeueAfter(t *testing.T) {
	require.Equal(t, 5*time.Second, Left{pod("a", refused, "x")}.RequeueAfter())
	require.Equal(t, time.Second, Left{pod("a", refused, "x"), pod("b", leaving, "")}.RequeueAfter())
}
