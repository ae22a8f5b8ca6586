package scheduledmachine

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Package emergency tells a waiting owner from these reasons why nothing was removed.
func TestAPIError_KeepsTheReasonOfAForeignMachine(t *testing.T) {
	for stored, want := range map[string]string{
		v1beta1.ReasonNameTaken:   v1beta1.ReasonNameTaken,
		v1beta1.ReasonOtherName:   v1beta1.ReasonOtherName,
		v1beta1.ReasonInvalidSpec: v1beta1.ReasonAPIError,
	} {
		d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
			sm.Status.Conditions = []metav1.Condition{{Type: v1beta1.ConditionReady, Status: metav1.ConditionFalse, Reason: stored}}
		})
		for attempt := range time.Duration(5) {
			s := newScope(d.stored(), monday.Add(attempt*time.Minute))
			s.fault = errors.New("failed calling webhook")
			require.Error(t, d.reconciler.conclude(t.Context(), s, row{}))
		}
		require.Equal(t, want, meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionReady).Reason)
	}
}
