package scheduledmachine

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// restore replaces the ScheduledMachine by a copy with another UID and without status, like a
// restored backup.
func (d *fixture) restore(changes ...func(*v1beta1.ScheduledMachine)) {
	d.t.Helper()
	sm := d.stored()
	sm.ObjectMeta = metav1.ObjectMeta{Namespace: sm.Namespace, Name: sm.Name, UID: "sm-2", Annotations: sm.Annotations, Finalizers: []string{v1beta1.Finalizer}}
	sm.Status = v1beta1.ScheduledMachineStatus{}
	for _, change := range changes {
		change(sm)
	}
	d.management.Put(sm)
}

func TestAdopt_RestoredMachine(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	uid := d.machine().GetUID()
	d.restore()
	recorded(d.recorder)
	d.reconcileUntilStable()
	machine := d.machine()
	require.Equal(t, uid, machine.GetUID())
	require.True(t, capi.OwnedBy(machine, d.stored()))
	require.Equal(t, "sm-1", machine.GetAnnotations()[v1beta1.AdoptedAnnotation])
	require.Len(t, machine.GetOwnerReferences(), 1)
	require.Equal(t, v1beta1.PhaseActive, d.stored().Status.Phase)
	adopted := 0
	for _, event := range recorded(d.recorder) {
		if strings.Contains(event, v1beta1.ReasonMachineAdopted) {
			adopted++
		}
	}
	require.Equal(t, 1, adopted)

	d.now = monday.Add(12 * time.Hour)
	d.reconcile()
	d.now = d.now.Add(time.Hour)
	d.reconcileUntilStable()
	require.Nil(t, d.machine(), "its schedule is closed")
}

// Otherwise the owner could not reclaim a machine whose template was changed before the move.
func TestAdopt_AfterTemplateChanged(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	d.restore(func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.InfrastructureSpec.Spec = runtime.RawExtension{Raw: []byte(`{"address":"10.0.0.1","port":23}`)}
	})
	d.reconcileUntilStable()
	require.True(t, capi.OwnedBy(d.machine(), d.stored()))
	require.Equal(t, v1beta1.PhaseActive, d.stored().Status.Phase)
}

func TestAdopt_IgnoresOtherMachines(t *testing.T) {
	unchanged := func(*v1beta1.ScheduledMachine) {}
	for name, tt := range map[string]struct {
		change func(*v1beta1.ScheduledMachine)
		mark   func(*fixture)
		want   string
	}{
		"with an infrastructure object of another ScheduledMachine": {change: unchanged, mark: func(d *fixture) {
			remote := d.remoteMachine()
			remote.SetAnnotations(map[string]string{v1beta1.OwnerUIDAnnotation: "sm-9"})
			require.NoError(t, d.management.Update(t.Context(), remote))
		}, want: "To replace it: kubectl -n team-a delete machine ws-1"},
		"without the owner annotation": {change: unchanged, mark: func(d *fixture) {
			machine := d.machine()
			machine.SetAnnotations(nil)
			require.NoError(t, d.management.Update(t.Context(), machine))
		}, want: "does not belong to this ScheduledMachine"},
		"with another controller": {change: unchanged, mark: func(d *fixture) {
			machine := d.machine()
			machine.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: "MachineSet", Name: "x", UID: "x", Controller: new(true)}})
			require.NoError(t, d.management.Update(t.Context(), machine))
		}, want: "does not belong to this ScheduledMachine"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t)
			d.reconcile()
			d.join()
			if tt.mark != nil {
				tt.mark(d)
			}
			d.restore(tt.change)
			d.reconcileUntilStable()
			require.Equal(t, v1beta1.PhaseError, d.stored().Status.Phase)
			require.Contains(t, d.stored().Status.Message, tt.want)
			require.False(t, capi.OwnedBy(d.machine(), d.stored()))
		})
	}
}

func TestHold_SurvivesRestore(t *testing.T) {
	d := newFixture(t, reclaimed(monday, new(monday.Add(25*time.Hour))))
	d.reconcile()
	d.restore()
	d.reconcile()
	require.Nil(t, d.machine())
	status := d.stored().Status
	require.True(t, status.Reclaim.Holds())
	require.Equal(t, "r-1", status.Reclaim.ID)
	require.Equal(t, monday.Add(25*time.Hour), status.Reclaim.ReturnsAt.UTC())

	d.now = monday.Add(25 * time.Hour)
	d.reconcileUntilStable()
	require.NotNil(t, d.machine())
	require.NotContains(t, d.stored().Annotations, v1beta1.HoldAnnotation)
	d.restore()
	d.reconcile()
	require.Nil(t, d.stored().Status.Reclaim, "the hold was over before the backup")
}

func TestReconcile_KeepsMachineAfterMove(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	d.restore(func(sm *v1beta1.ScheduledMachine) {
		sm.Annotations = map[string]string{capi.DeleteForMoveAnnotation: ""}
	})
	require.NoError(t, d.management.Delete(t.Context(), d.stored()))
	d.writes = nil
	d.reconcileUntilStable()
	require.Empty(t, d.writes)
	require.NotNil(t, d.machine())
}
