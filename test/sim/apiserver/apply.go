package apiserver

import (
	"cmp"
	"errors"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// entry is a label, an annotation or a key of data: the fields that can be applied.
type entry struct{ section, key string }

func (e entry) path() []string { return append(strings.Split(e.section, "."), e.key) }

// claim is a field manager's claim to an entry. It holds while the entry has that value.
type claim struct {
	value string
	// shared is true if another client had set the same value before.
	shared bool
}

type claims map[entry]claim

func entriesOf(content map[string]any) map[entry]string {
	entries := map[entry]string{}
	for _, section := range []string{"metadata.labels", "metadata.annotations", "data"} {
		values, _, _ := unstructured.NestedStringMap(content, strings.Split(section, ".")...)
		for key, value := range values {
			entries[entry{section, key}] = value
		}
	}
	return entries
}

// apply is server-side apply.
func (s *Server) apply(wanted *unstructured.Unstructured, options *client.ApplyOptions) error {
	kind := wanted.GroupVersionKind().GroupKind()
	current := s.Tables.Get(kind, client.ObjectKeyFromObject(wanted))
	switch {
	case wanted.Object["spec"] != nil:
		return apierrors.NewBadRequest("applying a spec is not served")
	case current == nil && wanted.GetUID() != "":
		return apierrors.NewConflict(resourceOf(kind), wanted.GetName(), errors.New("uid mismatch: the object does not exist"))
	case current == nil:
		created, err := s.Create(wanted)
		if err == nil {
			s.applied[applier{created.GetUID(), options.FieldManager}], _ = claims{}.renew(map[string]any{}, wanted)
		}
		return err
	}
	next, by := &unstructured.Unstructured{Object: encode(current)}, applier{current.GetUID(), options.FieldManager}
	renewed, conflicts := s.applied[by].renew(next.Object, wanted)
	if len(conflicts) > 0 && (options.Force == nil || !*options.Force) {
		return apierrors.NewApplyConflict(conflicts, "Apply failed with a conflict")
	}
	next.SetUID(cmp.Or(wanted.GetUID(), current.GetUID()))
	next.SetResourceVersion(cmp.Or(wanted.GetResourceVersion(), current.GetResourceVersion()))
	_, err := s.replace(kind, current, next.Object, false)
	if err == nil {
		s.applied[by] = renewed
	}
	return err
}

// applier is a field manager of an object.
type applier struct {
	object  types.UID
	manager string
}

// renew writes the wanted entries into content, and removes those that are no longer claimed. It
// returns the new claims, and the entries that it took from other clients.
func (c claims) renew(content map[string]any, wanted *unstructured.Unstructured) (claims, []metav1.StatusCause) {
	there, renewed := entriesOf(content), claims{}
	alone := func(e entry) bool {
		old, claimed := c[e]
		return claimed && old == claim{value: there[e]}
	}
	for e := range c {
		if alone(e) {
			unstructured.RemoveNestedField(content, e.path()...)
		}
	}
	var conflicts []metav1.StatusCause
	for e, value := range entriesOf(wanted.Object) {
		old, exists := there[e]
		foreign := exists && !alone(e)
		if foreign && old != value {
			conflicts = append(conflicts, metav1.StatusCause{Type: metav1.CauseTypeFieldManagerConflict, Field: "." + e.section + "." + e.key})
		}
		renewed[e] = claim{value, foreign && old == value}
		_ = unstructured.SetNestedField(content, value, e.path()...) // sections are maps
	}
	return renewed, conflicts
}
