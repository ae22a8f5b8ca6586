// Package node connects the agent to its own Node: it finds the credential and the Node's name,
// checks the machine id, and reads and writes annotations. It only reads metadata, which needs half
// the memory of a typed client.
package node

import (
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"
)

// Node is the metadata of this machine's Node.
type Node struct {
	Name            string
	UID             string
	ResourceVersion string
	Labels          map[string]string
	Annotations     map[string]string
}

func fromMetadata(m *metav1.PartialObjectMetadata) Node {
	return Node{
		Name:            m.Name,
		UID:             string(m.UID),
		ResourceVersion: m.ResourceVersion,
		Labels:          m.Labels,
		Annotations:     m.Annotations,
	}
}

// Older reports whether n is an earlier state of the same Node than other.
func (n Node) Older(other Node) bool {
	order, err := resourceversion.CompareResourceVersion(n.ResourceVersion, other.ResourceVersion)
	return n.UID == other.UID && err == nil && order < 0
}

// Standing is the state of this machine's Node.
type Standing string

const (
	// Present means that the Node exists and is this machine.
	Present Standing = "present"
	// Away means that the API server does not answer. The last known state of the Node still
	// counts.
	Away Standing = "away"
	// Gone means that the Node does not exist.
	Gone Standing = "gone"
	// NoCredential means that the kubeconfig is missing, unusable, expired or refused.
	NoCredential Standing = "no credential"
	// Foreign means that the Node of that name is another machine.
	Foreign Standing = "foreign"
)

// View is the last known state of the Node.
type View struct {
	Standing Standing
	// Node is empty until the Node was read, and while it is Gone or Foreign.
	Node Node
	// Deleted is the last state of the Node if that has just become Gone.
	Deleted Node
	// Detail is why the Standing is not Present.
	Detail string
	// Denied reports whether the Standing is NoCredential because this user may not read the credential.
	Denied bool
	// Stale reports whether the API server has stopped answering since the Standing became Gone,
	// Foreign or NoCredential.
	Stale bool
}

// Errors of a write. Any other error means that the API server does not answer.
var (
	// ErrConflict: the Node has changed since it was read.
	ErrConflict = errors.New("the Node has changed in the meantime")
	// ErrGone: the Node does not exist.
	ErrGone = errors.New("there is no such Node")
	// ErrForbidden: the authorizer or an admission policy denies the request.
	ErrForbidden = errors.New("forbidden by the API server")
	// ErrRefused: the API server does not accept the credential.
	ErrRefused = errors.New("credential refused by the API server")
	// ErrNoCredential: this machine has no usable credential.
	ErrNoCredential = errors.New("no usable credential")
)

// classify wraps an API error in one of the errors above.
func classify(doing string, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsConflict(err):
		return fmt.Errorf("%s: %w: %w", doing, ErrConflict, err)
	case apierrors.IsNotFound(err):
		return fmt.Errorf("%s: %w: %w", doing, ErrGone, err)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%s: %w: %w", doing, ErrForbidden, err)
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("%s: %w: %w", doing, ErrRefused, err)
	}
	return fmt.Errorf("%s: %w", doing, err)
}
