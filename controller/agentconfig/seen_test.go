package agentconfig

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// A write would cause a conflict in the removal, for which the owner waits.
func TestStoreSeen_DoesNotWriteOnceARemovalHasBegun(t *testing.T) {
	node := nodeNamed("ws-1", func(n *corev1.Node) { n.Annotations[reclaim.AnnotationAgentState] = `{"state":"armed"}` })
	for _, removal := range []*v1alpha1.Removal{nil, {}} {
		d := desiredFor(t, observe(node), "ws-1", "java")
		f := newFixture(t, d.sm)
		f.update("ws-1", func(sm *v1alpha1.ScheduledMachine) { sm.Status.Termination = removal })
		require.NoError(t, f.storeSeen(t.Context(), d))
		require.NoError(t, f.management.Get(t.Context(), client.ObjectKeyFromObject(d.sm), d.sm))
		require.Equal(t, removal == nil, d.sm.Annotations[v1alpha1.AgentSeenAnnotation] != "")
	}
}

func TestExemption_NeedsProofThatThereIsNoInstaller(t *testing.T) {
	for _, answer := range []error{nil, errors.New("timeout")} {
		f := newFixture(t)
		f.child = fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return answer },
		}).Build()
		f.connect()
		connection, err := f.children.Get(childKey("child"))
		require.NoError(t, err)
		machines := []desired{desiredFor(t, observe(nodeNamed("ws-1")), "ws-1", "java")}
		exemptWithoutInstaller(t.Context(), connection, machines)
		require.Equal(t, answer == nil, machines[0].noInstaller)
	}
}
