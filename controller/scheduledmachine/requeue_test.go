package scheduledmachine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestRequeueAfter(t *testing.T) {
	ahead, far, past := metav1.NewTime(dusk.Add(time.Minute)), metav1.NewTime(dusk.Add(time.Hour)), metav1.NewTime(dusk.Add(-time.Hour))
	deleting := func(s *scope) { s.sm.DeletionTimestamp = new(metav1.NewTime(dusk)) }
	for name, tt := range map[string]struct {
		change func(*scope)
		want   time.Duration
	}{
		"at the next edge":                       {func(s *scope) { s.sm.Status.NextCleanup = &ahead }, time.Minute},
		"at the latest after the check interval": {func(s *scope) { s.sm.Status.NextCleanup = &far }, 5 * time.Minute},
		"when a step requests it":                {func(s *scope) { s.sm.Status.NextCleanup = &ahead; s.requeue = s.after(time.Second) }, time.Second},
		"never":                                  {func(*scope) {}, 0},
		"deleted, past the last known edge":      {func(s *scope) { s.sm.Status.NextCleanup = &past; deleting(s) }, 0},
		"deleted, and a step waits":              {func(s *scope) { s.sm.Status.NextActivation = &past; deleting(s); s.requeue = s.after(time.Second) }, time.Second},
		"a fault":                                {func(s *scope) { s.fault = &Fault{Reason: v1beta1.ReasonInvalidSchedule} }, faultRetryInterval},
		"a fault, and a step that waits for it":  {func(s *scope) { s.fault = &Fault{}; s.requeue = s.after(time.Second) }, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, 0)
			tt.change(s)
			require.Equal(t, tt.want, s.requeueAfter())
		})
	}
}
