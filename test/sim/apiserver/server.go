package apiserver

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Change is one write that took effect. Old is nil for a new object, New for one that is gone.
type Change struct {
	Kind     schema.GroupKind
	Old, New client.Object
}

// Object returns the object as it is now, or as it was last.
func (c Change) Object() client.Object { return cmp.Or(c.New, c.Old) }

// Server is an API server. Its methods are called from one goroutine.
type Server struct {
	Tables Tables
	Scheme *runtime.Scheme

	changed func(Change)
	version int64
	// alone is true without a simulation, so without kubelets, caches and a shared clock.
	alone bool
	// created numbers UIDs. Unlike version, a restore does not set it back.
	created int
	// applied are the fields that each field manager applied last.
	applied map[applier]claims
}

// NewScheme returns a scheme with the kinds that the product has types for.
func NewScheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(admissionv1.AddToScheme, appsv1.AddToScheme, corev1.AddToScheme, eventsv1.AddToScheme, policyv1.AddToScheme, coordinationv1.AddToScheme, v1beta1.AddToScheme)
	utilruntime.Must(builder.AddToScheme(scheme))
	return scheme
}

// New returns an empty Server. It calls changed after every write that had an effect.
func New(scheme *runtime.Scheme, changed func(Change)) *Server {
	return &Server{Tables: Tables{}, Scheme: scheme, changed: changed, applied: map[applier]claims{}}
}

// Create stores a new object, with its status, and returns it as stored.
func (s *Server) Create(object client.Object) (client.Object, error) {
	kind := kindOf(object, s.Scheme)
	if object.GetName() == "" {
		object.SetName(object.GetGenerateName() + strconv.FormatInt(s.version+1, 36))
	}
	if s.Tables.Get(kind, client.ObjectKeyFromObject(object)) != nil {
		return nil, apierrors.NewAlreadyExists(resourceOf(kind), object.GetName())
	}
	created, err := s.normalize(object)
	if err != nil {
		return nil, err
	}
	s.created++
	created.SetUID(cmp.Or(created.GetUID(), types.UID(fmt.Sprintf("%s-%d", object.GetName(), s.created))))
	if !s.alone {
		created.SetCreationTimestamp(metav1.NewTime(time.Now().Truncate(time.Second)))
	}
	if custom(kind) {
		created.SetGeneration(max(1, created.GetGeneration()))
	}
	return s.store(kind, nil, created), nil
}

// update replaces an object, all but its status, or with status nothing else. It returns the object
// as stored.
func (s *Server) update(kind schema.GroupKind, current, wanted client.Object, status bool) (client.Object, error) {
	if err := cmp.Or(conflict(kind, current, wanted.GetUID(), wanted.GetResourceVersion()), validate(kind, current, wanted)); err != nil {
		return nil, err
	}
	next := wanted
	if status {
		next = current.DeepCopyObject().(client.Object)
		copyField(next, wanted, "Status")
	} else {
		copyField(next, current, "Status")
		keepSystemFields(next, current)
	}
	return s.store(kind, current, next), nil
}

// Mutate changes an object as a part of the cluster that is not simulated call by call: metadata,
// spec and status at once, without conflicts. It does nothing when there is no such object.
func (s *Server) Mutate(kind schema.GroupKind, key types.NamespacedName, change func(client.Object)) {
	current := s.Tables.Get(kind, key)
	if current == nil {
		return
	}
	next := current.DeepCopyObject().(client.Object)
	change(next)
	s.store(kind, current, next)
}

// conflict returns an error if a UID or a resourceVersion is given, and is not that of current.
func conflict(kind schema.GroupKind, current client.Object, uid types.UID, version string) error {
	if uid != "" && uid != current.GetUID() {
		return apierrors.NewConflict(resourceOf(kind), current.GetName(),
			fmt.Errorf("precondition failed: UID in precondition: %s, UID in object meta: %s", uid, current.GetUID()))
	}
	if version != "" && version != current.GetResourceVersion() {
		return apierrors.NewConflict(resourceOf(kind), current.GetName(), errors.New("the object has been modified"))
	}
	return nil
}

// store replaces current by next, unless they are equal. An object that is being deleted goes with
// its last finalizer, a pod only without a grace period.
func (s *Server) store(kind schema.GroupKind, current, next client.Object) client.Object {
	if current != nil {
		next.SetResourceVersion(current.GetResourceVersion())
		if equal(field(current, "Status"), field(next, "Status")) && equal(current, next) { // most writes change the status
			return current
		}
		deleted := current.GetDeletionTimestamp() == nil && next.GetDeletionTimestamp() != nil
		if custom(kind) && (deleted || !equal(field(current, "Spec"), field(next, "Spec"))) {
			next.SetGeneration(current.GetGeneration() + 1)
		}
	}
	s.version++
	next.SetResourceVersion(strconv.FormatInt(s.version, 10))
	if next.GetDeletionTimestamp() != nil && len(next.GetFinalizers()) == 0 && (s.alone || ptr.Deref(next.GetDeletionGracePeriodSeconds(), 0) == 0) {
		s.Tables.Set(kind, client.ObjectKeyFromObject(next), nil)
		s.changed(Change{Kind: kind, Old: next})
		return next
	}
	s.Tables.Set(kind, client.ObjectKeyFromObject(next), next)
	s.changed(Change{Kind: kind, Old: current, New: next})
	return next
}

// equal avoids the slow semantic comparison where it can.
func equal(a, b any) bool {
	switch a.(type) {
	case map[string]any, *unstructured.Unstructured:
		return reflect.DeepEqual(a, b)
	}
	return reflect.DeepEqual(a, b) || equality.Semantic.DeepEqual(a, b)
}
