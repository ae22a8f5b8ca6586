package emergency

import (
	"context"
	"encoding/json"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// holdRetryInterval is the least time between two attempts to copy a hold.
const holdRetryInterval = 30 * time.Second

// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines,verbs=patch

// copyHold writes HoldAnnotation, because a restore or a move drops the status, and a removal can
// take days. A failure stops nothing: package scheduledmachine also writes it after the removal.
func (r *Reconciler) copyHold(ctx context.Context, s *scope) {
	if s.reclaim == nil || r.within(s.known.holdFailedAt, holdRetryInterval) || s.sm.HoldIsCopied() {
		return
	}
	text, _ := json.Marshal(s.sm.Status.Reclaim) // strings and times always encode
	changed := s.sm.DeepCopy()
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, v1beta1.HoldAnnotation, string(text))
	switch err := r.Client.Patch(ctx, changed, client.MergeFromWithOptions(s.sm, client.MergeFromWithOptimisticLock{})); {
	case err == nil:
		s.sm, s.known.written = changed, changed.DeepCopy()
	case !apierrors.IsConflict(err):
		s.known.holdFailedAt = *r.now()
		ctrl.LoggerFrom(ctx).Info("Copying the hold to its annotation failed", "reason", err.Error())
	}
}
