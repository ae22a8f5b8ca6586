package apiserver

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Tables hold shared objects by kind. They are sorted, so that a list has the same order in every run.
type Tables map[schema.GroupKind][]row

type row struct {
	key    types.NamespacedName
	object client.Object
}

func (t Tables) find(kind schema.GroupKind, key types.NamespacedName) (int, bool) {
	return slices.BinarySearchFunc(t[kind], key, func(r row, key types.NamespacedName) int {
		return cmp.Or(strings.Compare(r.key.Namespace, key.Namespace), strings.Compare(r.key.Name, key.Name))
	})
}

// Clone returns Tables that hold the same objects and change independently.
func (t Tables) Clone() Tables {
	clone := Tables{}
	for kind, rows := range t {
		clone[kind] = slices.Clone(rows)
	}
	return clone
}

// Get returns an object, or nil.
func (t Tables) Get(kind schema.GroupKind, key types.NamespacedName) client.Object {
	if at, found := t.find(kind, key); found {
		return t[kind][at].object
	}
	return nil
}

// All returns the objects of a kind, sorted by namespace and name.
func (t Tables) All(kind schema.GroupKind) []client.Object {
	all := make([]client.Object, len(t[kind]))
	for i, r := range t[kind] {
		all[i] = r.object
	}
	return all
}

// Set adds or replaces an object. Nil removes it.
func (t Tables) Set(kind schema.GroupKind, key types.NamespacedName, object client.Object) {
	switch at, found := t.find(kind, key); {
	case found && object == nil:
		t[kind] = slices.Delete(t[kind], at, at+1)
	case found:
		t[kind][at].object = object
	case object != nil:
		t[kind] = slices.Insert(t[kind], at, row{key, object})
	}
}

// BackUp takes a snapshot. restore brings its objects and its resourceVersion back, and reports
// every difference as a Change.
func (s *Server) BackUp() (restore func()) {
	saved, version := s.Tables.Clone(), s.version
	return func() {
		lost := s.Tables
		s.Tables, s.version = saved.Clone(), version
		byName := func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) }
		for _, kind := range slices.SortedFunc(maps.Keys(lost), byName) {
			for _, old := range lost.All(kind) {
				key := client.ObjectKeyFromObject(old)
				if back := saved.Get(kind, key); back == nil || back.GetUID() != old.GetUID() {
					lost.Set(kind, key, nil)
					s.changed(Change{Kind: kind, Old: old})
				}
			}
			for _, back := range saved.All(kind) {
				if old := lost.Get(kind, client.ObjectKeyFromObject(back)); old != back {
					s.changed(Change{Kind: kind, Old: old, New: back})
				}
			}
		}
	}
}
