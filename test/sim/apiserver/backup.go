package apiserver

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// BackUp takes a snapshot. restore brings its objects and its resourceVersion back, and reports
// every difference as a Change.
func (s *Server) BackUp() (restore func()) {
	saved, version := s.Tables.Clone(), s.version
	return func() {
		lost := s.Tables
		s.Tables, s.version = saved.Clone(), version
		byName := func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) }
		for _, kind := range slices.SortedFunc(maps.Keys(lost.kinds), byName) {
			for _, old := range lost.All(kind) {
				key := client.ObjectKeyFromObject(old)
				if back := saved.Get(kind, key); back == nil || back.GetUID() != old.GetUID() {
					lost.Remove(kind, key)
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
