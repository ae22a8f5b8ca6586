package capi

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestIdentify(t *testing.T) {
	sm := scheduledMachine(t)
	sm.UID = "sm-1"
	machine := func(name, hostname, mapped string) unstructured.Unstructured {
		m := Machine(sm)
		m.SetName(name)
		m.SetAnnotations(merge(m.GetAnnotations(), map[string]string{v1beta1.SystemHostnameAnnotation: hostname}))
		require.NoError(t, unstructured.SetNestedField(m.Object, mapped, "status", "nodeRef", "name"))
		return *m
	}
	elsewhere := machine("ws-2", "true", "desk")
	require.NoError(t, unstructured.SetNestedField(elsewhere.Object, "another", "spec", "clusterName"))
	for name, tt := range map[string]struct {
		own, other       unstructured.Unstructured
		mapped, expected string
		mismatch         bool
	}{
		"mapped by its name":               {own: machine("ws-1", "false", "ws-1"), other: machine("ws-2", "true", "ws-1"), mapped: "ws-1"},
		"not mapped yet":                   {own: machine("ws-1", "false", ""), expected: "ws-1"},
		"mapped to another Node":           {own: machine("ws-1", "false", "ws-2"), expected: "ws-1", mismatch: true},
		"another is mapped to it in error": {own: machine("ws-1", "false", ""), other: machine("ws-2", "false", "ws-1"), expected: "ws-1"},
		"another host has its name":        {own: machine("ws-1", "false", ""), other: machine("ws-2", "true", "ws-1")},
		"host name":                        {own: machine("ws-1", "true", "desk"), other: elsewhere, mapped: "desk"},
		"host name, not mapped yet":        {own: machine("ws-1", "true", ""), other: machine("ws-2", "true", "")},
		"host name, claimed twice":         {own: machine("ws-1", "true", "desk"), other: machine("ws-2", "true", "desk"), mismatch: true},
		"host name of another Machine":     {own: machine("ws-1", "true", "ws-2"), other: machine("ws-2", "false", "ws-2"), mismatch: true},
	} {
		all := []unstructured.Unstructured{tt.own, tt.other}
		id := Identify(sm, &tt.own, all)
		require.Equal(t, tt.mismatch, id.Mismatch != "", name)
		require.Equal(t, Identity{tt.mapped, tt.expected, id.Mismatch}, id, name)
		require.Equal(t, tt.mapped == "desk", MayOwn(sm, "desk", all), name)
		require.False(t, MayOwn(sm, "ws-2", all), name)
	}
}
