package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func TestRequestChanged(t *testing.T) {
	type node = childcluster.Node
	for name, tt := range map[string]struct {
		old, now *node
		want     bool
	}{
		"a new Node":          {nil, &node{UID: "a"}, true},
		"a deleted Node":      {&node{UID: "a"}, nil, true},
		"a new request":       {&node{UID: "a"}, &node{UID: "a", Requested: true}, true},
		"a cleared request":   {&node{UID: "a", Requested: true}, &node{UID: "a"}, true},
		"an unrelated change": {&node{UID: "a", Requested: true}, &node{UID: "a", Requested: true, Unschedulable: true}, false},
		// After a broken watch, the informer reports the new Node as an update of the old one.
		"a replaced Node": {&node{UID: "a", Requested: true}, &node{UID: "b", Requested: true}, true},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, tt.want, RequestChanged(tt.old, tt.now)) })
	}
}
