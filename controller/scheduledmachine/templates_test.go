package scheduledmachine

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const unquotedPermissions = "cannot unmarshal number into Go struct field File.spec.files.permissions of type string"

var (
	errMistypedV1beta2 = apierrors.NewBadRequest("admission webhook denied the request: json: " + unquotedPermissions)
	errMistypedV1beta1 = apierrors.NewInternalError(errors.New("conversion webhook failed: json: " + unquotedPermissions))
	errWebhookDown     = apierrors.NewInternalError(errors.New("failed calling webhook: connection refused"))
	errQuotedPort      = apierrors.NewInvalid(schema.GroupKind{Kind: "RemoteMachine"}, "ws-1",
		field.ErrorList{field.TypeInvalid(field.NewPath("spec", "port"), "string", "must be of type integer")})
)

// dryRunClient returns the same answer to every dry run.
type dryRunClient struct {
	client.Client
	answer error
}

func (c dryRunClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(options).DryRun) > 0 {
		return c.answer
	}
	return c.Client.Create(ctx, object, options...)
}

// editSpec reconciles a new generation of the spec, whose dry run gets the answer.
func (d *fixture) editSpec(answer error) v1beta1.ScheduledMachineStatus {
	d.t.Helper()
	sm := d.stored()
	sm.Spec.KillIfCommands = append(sm.Spec.KillIfCommands, "steam")
	require.NoError(d.t, d.management.Update(d.t.Context(), sm))
	d.reconciler.Client = dryRunClient{d.management, answer}
	d.reconcile()
	return d.stored().Status
}

func TestTemplates_WrongTypeIsNamedWhileTheScheduleIsClosed(t *testing.T) {
	for _, answer := range []error{errMistypedV1beta1, errMistypedV1beta2} {
		d := newFixture(t)
		d.now = monday.Add(-8 * time.Hour)
		status := d.editSpec(answer)
		require.True(t, meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionTemplatesValid), answer)
		require.Equal(t, v1beta1.PhaseError, status.Phase)
		require.Contains(t, status.Message, "spec.bootstrapSpec: "+unquotedPermissions)
		require.Equal(t, v1beta1.PhaseInactive, d.editSpec(nil).Phase)
	}
}

func TestTemplates_BrokenWebhookIsTemporary(t *testing.T) {
	garbled := apierrors.NewInternalError(errors.New("failed calling webhook: json: cannot unmarshal string into Go struct field " +
		"AdmissionReview.response of type v1.AdmissionResponse"))
	for _, answer := range []error{errWebhookDown, garbled} {
		d := newFixture(t)
		d.now = monday.Add(-8 * time.Hour)
		status := d.editSpec(answer)
		require.Nil(t, meta.FindStatusCondition(status.Conditions, v1beta1.ConditionTemplatesValid), answer)
		require.Equal(t, v1beta1.PhaseInactive, status.Phase)
	}
}

func TestTemplates_RefusalDoesNotBlameTheHost(t *testing.T) {
	for name, afterCorrection := range map[string]error{"the next dry run passes": nil, "the next dry run has no result": errWebhookDown} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t)
			d.up = false
			require.Contains(t, d.editSpec(nil).Message, "firewall")

			status := d.editSpec(errQuotedPort)
			require.Equal(t, v1beta1.PhaseError, status.Phase)
			require.Equal(t, errQuotedPort.Error(), status.Message)
			require.Nil(t, meta.FindStatusCondition(status.Conditions, v1beta1.ConditionHostAway))

			d.up = true
			d.editSpec(afterCorrection)
			require.NotNil(t, d.machine())
		})
	}
}

func TestTemplates_RefusalLeavesAMachineToItsSchedule(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	status := d.editSpec(errMistypedV1beta2)
	require.True(t, meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionTemplatesValid))
	require.Equal(t, v1beta1.PhasePending, status.Phase)
	require.Nil(t, d.machine().GetDeletionTimestamp())

	d.now = monday.Add(12 * time.Hour)
	d.reconcile()
	require.Equal(t, v1beta1.PhaseShuttingDown, d.stored().Status.Phase)
}

func TestTemplates_RefusalWakesNoHost(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.WakeOnLAN = &v1beta1.WakeOnLAN{MACAddress: "02:00:00:00:00:01", Address: "192.0.2.255"}
	})
	packets := 0
	d.up, d.reconciler.Hosts.Send = false, func(context.Context, netip.AddrPort, []byte) error { packets++; return nil }
	d.editSpec(errQuotedPort)
	require.Zero(t, packets)
	d.editSpec(nil)
	require.Positive(t, packets)
}

func TestExplainFailure_NamesARefusedTemplate(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	s := newScope(d.stored(), d.now)
	s.machine, s.host.Answers = d.machine(), true
	s.infrastructure = &unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"failureMessage": "failed to connect to host: dial tcp: i/o timeout"}}}
	require.Contains(t, explainFailure(s), "firewall")
	d.editSpec(errQuotedPort)
	s.sm = d.stored()
	require.Equal(t, errQuotedPort.Error(), explainFailure(s))
}
