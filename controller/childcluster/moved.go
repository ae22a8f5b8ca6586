package childcluster

import (
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Moved reports whether a call failed because its object is gone, has changed, or was replaced by
// another one of the same name. The API server answers a patch with the UID of an earlier object as
// an invalid change of metadata.uid, and a delete as a conflict.
func Moved(err error) bool {
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return true
	}
	cause, ok := apierrors.StatusCause(err, metav1.CauseTypeFieldValueInvalid)
	return ok && cause.Field == "metadata.uid"
}

// IgnoreMoved returns nil if Moved is true, and otherwise err.
func IgnoreMoved(err error) error {
	if Moved(err) {
		return nil
	}
	return err
}
