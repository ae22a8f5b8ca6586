package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/spotschedule"
	"5spot.finos.org/node-reclaim/test/sim"
)

func followsProvider(kind string) sim.Edit {
	return func(sm *v1alpha1.ScheduledMachine) {
		sm.Spec.Schedule = v1alpha1.Schedule{APIVersion: spotschedule.Group + "/v1alpha1", Kind: kind, Name: "fleet"}
	}
}

// setProvider replaces the provider "fleet". Without content it deletes it.
func setProvider(t *testing.T, w *sim.World, kind, content string) {
	t.Helper()
	provider := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("{apiVersion: "+spotschedule.Group+"/v1alpha1, kind: "+kind+
		", metadata: {name: fleet, namespace: "+sim.Namespace+"}, "+content+"}"), provider))
	require.NoError(t, client.IgnoreNotFound(w.Management.Delete(t.Context(), provider.DeepCopy())))
	if status := provider.Object["status"]; content != "" {
		require.NoError(t, w.Management.Create(t.Context(), provider))
		provider.Object["status"] = status
		require.NoError(t, w.Management.Status().Update(t.Context(), provider))
	}
}

func TestProvider_LastAnswerCounts(t *testing.T) {
	for reason, tt := range map[string]struct {
		content string
		refusal error
	}{
		v1alpha1.ReasonProviderNotFound:        {},
		v1alpha1.ReasonStatusActiveMissing:     {content: "status: {active: 'false'}"},
		v1alpha1.ReasonProviderNotReady:        {content: "status: {active: false, conditions: [{type: Ready, status: Unknown}]}"},
		v1alpha1.ReasonProviderCRDNotInstalled: {refusal: &meta.NoKindMatchError{}},
		v1alpha1.ReasonProviderForbidden:       {refusal: apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("an earlier role"))},
		v1alpha1.ReasonResolved:                {refusal: apierrors.NewServiceUnavailable("an error of the API server is no answer")},
	} {
		t.Run(reason, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				setProvider(t, w, "Price", "status: {active: true}")
				lent := w.Lent("ws-1", followsProvider("Price"))

				setProvider(t, w, "Price", tt.content)
				stop := w.Intercept(func(r sim.Request) (a sim.Answer) {
					if r.String() == "get Price" {
						a.Refuse = tt.refusal
					}
					return a
				})
				added := w.Add("ws-2", followsProvider("Price"))
				w.Always("one stays in, the other out", 10*time.Minute, func() bool { return lent.Schedulable() && added.Machine() == nil })
				require.Equal(t, reason, lent.Condition(v1alpha1.ConditionSpotScheduleResolved).Reason)
				require.Contains(t, added.SM().Status.Message, "Price fleet")

				lent.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Enabled = new(false) })
				lent.AwaitPhase(v1alpha1.PhaseDisabled, 15*time.Minute)
				require.Equal(t, "spec.enabled is false", lent.SM().Status.Message)

				stop()
				setProvider(t, w, "Price", "status: {active: true}")
				added.AwaitLent(5 * time.Minute)
			})
		})
	}
}

func TestProvider_CalendarNeedsNoController(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		const kind = "CapitalMarketsSchedule"
		setProvider(t, w, kind, `status: {active: false}, spec: {timezone: America/New_York, holidays: ["2026-04-21"],
			sessions: [{daysOfWeek: [mon-fri], hoursOfDay: [9-17]}], earlyCloses: [{date: "2026-04-20", closeHour: 15}]}`)
		h := w.Lent("ws-1", followsProvider(kind))
		require.Equal(t, "In schedule until 2026-04-20T20:00:00Z. "+kind+" fleet is active", h.Condition(v1alpha1.ConditionScheduled).Message)
		h.AwaitPhase(v1alpha1.PhaseInactive, 75*time.Minute)
		require.Contains(t, h.SM().Status.Message, "until 2026-04-22T13:00:00Z")

		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Schedule.Except = []string{"2026-04-22T00:00:00Z"} })
		w.Pass(time.Second)
		require.Contains(t, h.SM().Status.Message, "until 2026-04-23T13:00:00Z, because spec.schedule.except lists 2026-04-22. ")

		setProvider(t, w, kind, "status: {active: true}, spec: {timezone: New York}")
		w.Pass(time.Minute)
		require.Contains(t, h.SM().Status.Message, `is invalid: spec.timezone: "New York"`)
		require.Nil(t, h.Machine())
	})
}

func TestProvider_OverdueChangeIsReported(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		setProvider(t, w, "Price", "status: {active: true, nextTransitionTime: '2026-04-20T19:10:00Z'}")
		h := w.Lent("ws-1", followsProvider("Price"))
		w.Always("status.active decides", 20*time.Minute, h.Schedulable)
		require.Contains(t, h.Condition(v1alpha1.ConditionSpotScheduleResolved).Message, "announced a change for 2026-04-20T19:10:00Z")
	})
}

func TestRelease_EnablesWhatTheControllerDisabled(t *testing.T) {
	annotate := func(sm *v1alpha1.ScheduledMachine) {
		metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1alpha1.ReleaseAnnotation, sm.Status.Reclaim.ID)
	}
	inline := func(*v1alpha1.ScheduledMachine) {}
	for name, tt := range map[string]struct {
		form, release sim.Edit
		field         string
	}{
		"annotation":            {inline, annotate, "spec.schedule.enabled"},
		"annotation, reference": {followsProvider("Price"), annotate, "spec.enabled"},
		"field, reference":      {followsProvider("Price"), func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Enabled = new(true) }, "spec.enabled"},
		"Return, as the first release left it": {inline, func(sm *v1alpha1.ScheduledMachine) {
			sm.Annotations, sm.Spec.AfterReclaim, sm.Spec.ReturnAfter = nil, v1alpha1.Return, "5m"
		}, "spec.schedule.enabled"},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				setProvider(t, w, "Price", "status: {active: true}")
				h := w.Lent("ws-1", tt.form, func(sm *v1alpha1.ScheduledMachine) { sm.Spec.AfterReclaim = v1alpha1.DisableSchedule })
				h.Start(sim.Program)
				h.AwaitPhase(v1alpha1.PhaseDisabled, time.Minute)
				h.Close(sim.Program)
				require.Equal(t, tt.field, h.SM().Spec.DisabledBy())
				record := h.SM().Status.Reclaim
				require.Equal(t, h.SM().Generation, record.ScheduleDisabledGeneration)
				require.True(t, record.EventRecordedAt != nil && record.AnnotationsClearedAt != nil, "the deprecated fields are set")

				h.Edit(tt.release)
				h.AwaitLent(10 * time.Minute)
				h.Edit(func(sm *v1alpha1.ScheduledMachine) {
					sm.Spec.Enabled, sm.Spec.Schedule.Enabled = new(false), new(false)
				})
				w.Always("a user's later choice stays", time.Minute, func() bool { return !*h.SM().Spec.Enabled && !*h.SM().Spec.Schedule.Enabled })
			})
		})
	}
}
