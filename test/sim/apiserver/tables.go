package apiserver

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Tables hold shared objects by kind. The zero value is not usable; see NewTables.
type Tables struct{ kinds map[schema.GroupKind]*table }

// table keeps its keys sorted, so that every list has the same order in every run.
type table struct {
	objects map[types.NamespacedName]client.Object
	keys    []types.NamespacedName
}

// NewTables returns empty Tables.
func NewTables() Tables { return Tables{map[schema.GroupKind]*table{}} }

// Clone returns Tables that hold the same objects and change independently.
func (t Tables) Clone() Tables {
	clone := NewTables()
	for kind, from := range t.kinds {
		for _, key := range from.keys {
			clone.Set(kind, from.objects[key])
		}
	}
	return clone
}

// Get returns an object, or nil.
func (t Tables) Get(kind schema.GroupKind, key types.NamespacedName) client.Object {
	if in := t.kinds[kind]; in != nil {
		return in.objects[key]
	}
	return nil
}

// All returns the objects of a kind, sorted by namespace and name.
func (t Tables) All(kind schema.GroupKind) []client.Object {
	in := t.kinds[kind]
	if in == nil {
		return nil
	}
	all := make([]client.Object, len(in.keys))
	for i, key := range in.keys {
		all[i] = in.objects[key]
	}
	return all
}

// Set adds or replaces an object.
func (t Tables) Set(kind schema.GroupKind, object client.Object) {
	in := t.kinds[kind]
	if in == nil {
		in = &table{objects: map[types.NamespacedName]client.Object{}}
		t.kinds[kind] = in
	}
	key := client.ObjectKeyFromObject(object)
	if _, there := in.objects[key]; !there {
		at, _ := slices.BinarySearchFunc(in.keys, key, compareKeys)
		in.keys = slices.Insert(in.keys, at, key)
	}
	in.objects[key] = object
}

// Remove removes an object, if it is there.
func (t Tables) Remove(kind schema.GroupKind, key types.NamespacedName) {
	in := t.kinds[kind]
	if in == nil || in.objects[key] == nil {
		return
	}
	at, _ := slices.BinarySearchFunc(in.keys, key, compareKeys)
	in.keys = slices.Delete(in.keys, at, at+1)
	delete(in.objects, key)
}

func compareKeys(a, b types.NamespacedName) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}
