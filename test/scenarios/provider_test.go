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

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/spotschedule"
	"5spot.finos.org/node-reclaim/test/sim"
)

func followsProvider(kind string) sim.Edit {
	return func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.Schedule = v1beta1.Schedule{APIVersion: spotschedule.Group + "/v1alpha1", Kind: kind, Name: "fleet"}
	}
}

// setProvider replaces the provider "fleet". Without content it deletes it.
func (d hostFixture) setProvider(kind, content string) {
	d.t.Helper()
	provider := &unstructured.Unstructured{}
	require.NoError(d.t, yaml.Unmarshal([]byte("{apiVersion: "+spotschedule.Group+"/v1alpha1, kind: "+kind+
		", metadata: {name: fleet, namespace: "+sim.Namespace+"}, "+content+"}"), provider))
	require.NoError(d.t, client.IgnoreNotFound(d.w.Management.Delete(d.t.Context(), provider.DeepCopy())))
	if status := provider.Object["status"]; content != "" {
		require.NoError(d.t, d.w.Management.Create(d.t.Context(), provider))
		provider.Object["status"] = status
		require.NoError(d.t, d.w.Management.Status().Update(d.t.Context(), provider))
	}
}

func TestProvider_LastAnswerCounts(t *testing.T) {
	type row struct {
		content string
		refusal error
	}
	each(t, map[string]row{
		v1beta1.ReasonProviderNotFound:        {},
		v1beta1.ReasonStatusActiveMissing:     {content: "status: {active: 'false'}"},
		v1beta1.ReasonProviderNotReady:        {content: "status: {active: false, conditions: [{type: Ready, status: Unknown}]}"},
		v1beta1.ReasonProviderCRDNotInstalled: {refusal: &meta.NoKindMatchError{}},
		v1beta1.ReasonProviderForbidden:       {refusal: apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("an earlier role"))},
		v1beta1.ReasonResolved:                {refusal: apierrors.NewServiceUnavailable("an error of the API server is no answer")},
	}, func(t *testing.T, d hostFixture, reason string, tt row) {
		d.setProvider("Price", "status: {active: true}")
		d.w.Lent(d.Name, followsProvider("Price"))

		d.setProvider("Price", tt.content)
		stop := d.answer("get Price", sim.Answer{Refuse: tt.refusal})
		added := d.w.Add("ws-2", followsProvider("Price"))
		d.w.Always("one stays in, the other out", 10*time.Minute, func() bool { return d.Schedulable() && added.Machine() == nil })
		require.Equal(t, reason, d.Condition(v1beta1.ConditionSpotScheduleResolved).Reason)
		require.Contains(t, added.SM().Status.Message, "Price fleet")

		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Enabled = new(false) })
		d.AwaitPhase(v1beta1.PhaseDisabled, 15*time.Minute)
		require.Equal(t, "spec.enabled is false", d.SM().Status.Message)

		stop()
		d.setProvider("Price", "status: {active: true}")
		added.AwaitLent(5 * time.Minute)
	})
}

// The world begins on Monday at 19:00.
func TestProvider_WithoutAnswerClosesWhenItWouldHave(t *testing.T) {
	const timeBased, nights = "TimeBasedSpotSchedule", "spec: {daysOfWeek: [mon-sun], hoursOfDay: ['19-6'], timezone: UTC}"
	type row struct {
		kind, good, bad string
		refusal         error
	}
	each(t, map[string]row{
		v1beta1.ReasonProviderNotFound:    {kind: timeBased, good: nights},
		v1beta1.ReasonProviderInvalid:     {kind: timeBased, good: nights, bad: "spec: {timezone: Zurich}"},
		v1beta1.ReasonProviderUnreadable:  {kind: timeBased, good: nights, bad: nights, refusal: apierrors.NewServiceUnavailable("down")},
		v1beta1.ReasonStatusActiveMissing: {kind: "Price", good: "status: {active: true, nextTransitionTime: '2026-04-21T07:00:00Z'}", bad: "status: {}"},
	}, func(t *testing.T, d hostFixture, reason string, tt row) {
		d.setProvider(tt.kind, tt.good)
		d.w.Lent(d.Name, followsProvider(tt.kind))
		d.w.StopController()
		d.setProvider(tt.kind, tt.bad)
		stop := d.answer("get "+tt.kind, sim.Answer{Refuse: tt.refusal})
		d.w.StartController(sim.Flags{})
		d.w.Pass(time.Hour)
		d.w.StartController(sim.Flags{})
		morning := time.Date(2026, 4, 21, 7, 0, 0, 0, time.UTC)
		d.w.Always("it stays for the night", time.Until(morning)-time.Second, d.Schedulable)
		d.w.Await("it closes", 2*time.Second, func() bool { return !d.Schedulable() })
		d.AwaitPhase(v1beta1.PhaseInactive, 20*time.Minute)
		require.Zero(t, d.Containers())
		d.w.Always("it stays out in the next night", 13*time.Hour, func() bool { return d.Machine() == nil })
		require.Len(t, d.Events()[reason], 1)
		require.Equal(t, reason, d.Condition(v1beta1.ConditionSpotScheduleResolved).Reason)

		stop()
		d.setProvider(tt.kind, tt.good)
		d.AwaitLent(5 * time.Minute)
	})
}

func TestOffice_DeletedProviderDoesNotLendForever(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.setProvider("TimeBasedSpotSchedule", "spec: {daysOfWeek: [mon-sun], hoursOfDay: ['19-6'], timezone: UTC}")
		d.w.Lent(d.Name, followsProvider("TimeBasedSpotSchedule"))
		d.setProvider("TimeBasedSpotSchedule", "")
		d.w.Pass(20 * time.Hour) // Tuesday 15:00
		require.Zero(t, d.Containers(), "at 15:00; Ready is %s", d.Condition(v1beta1.ConditionReady).Status)
	})
}

func TestProvider_CalendarNeedsNoController(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		const kind = "CapitalMarketsSchedule"
		d.setProvider(kind, `status: {active: false}, spec: {timezone: America/New_York, holidays: ["2026-04-21"],
			sessions: [{daysOfWeek: [mon-fri], hoursOfDay: [9-17]}], earlyCloses: [{date: "2026-04-20", closeHour: 15}]}`)
		d.w.Lent(d.Name, followsProvider(kind))
		require.Equal(t, "In schedule until 2026-04-20T20:00:00Z. "+kind+" fleet is active", d.Condition(v1beta1.ConditionScheduled).Message)
		d.AwaitPhase(v1beta1.PhaseInactive, 75*time.Minute)
		require.Contains(t, d.SM().Status.Message, "until 2026-04-22T13:00:00Z")

		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Except = []string{"2026-04-22T00:00:00Z"} })
		d.w.Pass(time.Second)
		require.Contains(t, d.SM().Status.Message, "until 2026-04-23T13:00:00Z, because spec.schedule.except lists 2026-04-22. ")

		d.setProvider(kind, "status: {active: true}, spec: {timezone: New York}")
		d.w.Pass(time.Minute)
		require.Contains(t, d.SM().Status.Message, `is invalid: spec.timezone: "New York"`)
		require.Nil(t, d.Machine())
	})
}

func TestProvider_OverdueChangeIsReported(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.setProvider("Price", "status: {active: true, nextTransitionTime: '2026-04-20T19:10:00Z'}")
		d.w.Lent(d.Name, followsProvider("Price"))
		d.w.Always("status.active decides", 20*time.Minute, d.Schedulable)
		require.Contains(t, d.Condition(v1beta1.ConditionSpotScheduleResolved).Message, "announced a change for 2026-04-20T19:10:00Z")
	})
}

func TestRelease_EnablesWhatTheControllerDisabled(t *testing.T) {
	annotate := func(sm *v1beta1.ScheduledMachine) {
		metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1beta1.ReleaseAnnotation, sm.Status.Reclaim.ID)
	}
	inline := func(*v1beta1.ScheduledMachine) {}
	type row struct {
		form, release sim.Edit
		field         string
	}
	each(t, map[string]row{
		"annotation":            {inline, annotate, "spec.schedule.enabled"},
		"annotation, reference": {followsProvider("Price"), annotate, "spec.enabled"},
		"field, reference":      {followsProvider("Price"), func(sm *v1beta1.ScheduledMachine) { sm.Spec.Enabled = new(true) }, "spec.enabled"},
		"Return, as the first release left it": {inline, func(sm *v1beta1.ScheduledMachine) {
			sm.Annotations, sm.Spec.AfterReclaim, sm.Spec.ReturnAfter = nil, v1beta1.Return, "5m"
		}, "spec.schedule.enabled"},
	}, func(t *testing.T, d hostFixture, _ string, tt row) {
		d.setProvider("Price", "status: {active: true}")
		d.w.Lent(d.Name, tt.form, func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.DisableSchedule })
		d.Start(sim.Program)
		d.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		d.Close(sim.Program)
		require.Equal(t, tt.field, d.SM().Spec.DisabledBy())

		d.Edit(tt.release)
		d.AwaitLent(10 * time.Minute)
		d.spec(`"enabled":false,` + specDisabled)
		d.w.Always("a user's later choice stays", time.Minute, func() bool { return !*d.SM().Spec.Enabled && !*d.SM().Spec.Schedule.Enabled })
	})
}
