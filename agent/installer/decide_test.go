package installer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/installer/cluster"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

var now = time.Date(2026, 4, 19, 21, 30, 0, 0, time.UTC)

const (
	thisMachine = "3d1219c7c4c5404aaa1f6d2a48adfda4"
	otherID     = "00000000000000000000000000000000"
)

// node returns the Node as read now.
func node(change ...func(*cluster.Node)) cluster.Node {
	n := cluster.Node{Presence: cluster.Present, At: now, UID: "uid-1", MachineID: thisMachine,
		Labels: map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled}}
	for _, c := range change {
		c(&n)
	}
	return n
}

func label(value string) func(*cluster.Node) {
	return func(n *cluster.Node) { n.Labels = map[string]string{reclaim.LabelAgent: value} }
}

func unlabelled(n *cluster.Node) { n.Labels = nil }

func seen(ago time.Duration) func(*cluster.Node) {
	return func(n *cluster.Node) { n.At = now.Add(-ago) }
}

// missed returns a Node that has not existed for a time, and was last read lastAsked ago.
func missed(since, lastAsked time.Duration) cluster.Node {
	return cluster.Node{Presence: cluster.Absent, At: now.Add(-lastAsked), AbsentSince: now.Add(-since)}
}

func set(change ...func(*cluster.DaemonSet)) cluster.DaemonSet {
	d := cluster.DaemonSet{Presence: cluster.Present, At: now, UID: "set-1",
		NodeSelector: map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled}}
	for _, c := range change {
		c(&d)
	}
	return d
}

func deleting(d *cluster.DaemonSet)  { d.Deleting = true }
func elsewhere(d *cluster.DaemonSet) { d.NodeSelector = map[string]string{"disk": "ssd"} }

func setSeen(ago time.Duration) func(*cluster.DaemonSet) {
	return func(d *cluster.DaemonSet) { d.At = now.Add(-ago) }
}

func record(nodeUID, machineID string) *Record {
	return &Record{Schema: recordSchema, NodeName: "ws-1", NodeUID: nodeUID, MachineID: machineID}
}

func TestDecide(t *testing.T) {
	recorded := record("uid-1", thisMachine)
	gone := cluster.DaemonSet{Presence: cluster.Absent, At: now}
	for name, tt := range map[string]struct {
		node   cluster.Node
		set    cluster.DaemonSet
		record *Record
		want   Answer
	}{
		"Node there, label enabled, DaemonSet there": {node(), set(), recorded, Keep},
		"the same, nothing installed yet":            {node(), set(), nil, Keep},

		"label gone":                                 {node(unlabelled), set(), recorded, Uninstall},
		"label gone, DaemonSet gone":                 {node(unlabelled), gone, recorded, Uninstall},
		"label gone, DaemonSet unknown":              {node(unlabelled), cluster.DaemonSet{}, recorded, Uninstall},
		"label has another value":                    {node(label("disabled")), set(), recorded, Uninstall},
		"label gone, nothing installed":              {node(unlabelled), set(), nil, Uninstall},
		"label enabled, DaemonSet gone":              {node(), gone, recorded, Uninstall},
		"label enabled, DaemonSet being deleted":     {node(), set(deleting), recorded, Uninstall},
		"label enabled, DaemonSet selects others":    {node(), set(elsewhere), recorded, Uninstall},
		"Node absent once":                           {missed(0, 0), set(), recorded, Wait},
		"Node absent twice within 5 s":               {missed(5*time.Second-1, 0), set(), recorded, Wait},
		"Node absent once, then no answer":           {missed(20*time.Second, 20*time.Second), set(), recorded, Wait},
		"Node absent twice, 5 s apart":               {missed(5*time.Second, 0), set(), recorded, Uninstall},
		"Node absent twice, DaemonSet gone":          {missed(5*time.Second, 0), gone, recorded, Uninstall},
		"Node absent twice, then no answer for 59 s": {missed(64*time.Second, 59*time.Second), set(), recorded, Uninstall},
		"Node absent twice, then no answer for 60 s": {missed(65*time.Second, 60*time.Second), set(), recorded, Wait},

		"no answer yet":                         {cluster.Node{}, cluster.DaemonSet{}, recorded, Wait},
		"no answer for 59 s, label was enabled": {node(seen(59 * time.Second)), set(setSeen(59 * time.Second)), recorded, Keep},
		"no answer for 59 s, label was gone":    {node(unlabelled, seen(59*time.Second)), set(), recorded, Uninstall},
		"no answer for 60 s, label was gone":    {node(unlabelled, seen(60*time.Second)), set(), recorded, Wait},
		"DaemonSet unknown for 60 s":            {node(), set(setSeen(time.Minute)), recorded, Wait},
		"DaemonSet unknown, was being deleted":  {node(), set(deleting, setSeen(59*time.Second)), recorded, Uninstall},

		"Node has another machine id":                    {node(func(n *cluster.Node) { n.MachineID = otherID }), set(), recorded, HandsOff},
		"Node has another machine id, label gone":        {node(unlabelled, func(n *cluster.Node) { n.MachineID = otherID }), gone, recorded, HandsOff},
		"Node has not reported its machine id yet":       {node(func(n *cluster.Node) { n.MachineID = "" }), set(), nil, HandsOff},
		"record of another machine":                      {node(), set(), record("uid-1", otherID), HandsOff},
		"record of another machine, label gone":          {node(unlabelled), set(), record("uid-1", otherID), HandsOff},
		"record of another Node, label gone":             {node(unlabelled), set(), record("uid-0", thisMachine), HandsOff},
		"record of another Node, DaemonSet gone":         {node(), gone, record("uid-0", thisMachine), HandsOff},
		"record of an earlier Node, and the label is on": {node(), set(), record("uid-0", thisMachine), Keep},
	} {
		t.Run(name, func(t *testing.T) {
			v := Decide(Facts{Now: now, Node: tt.node, DaemonSet: tt.set, MachineID: thisMachine, Record: tt.record})
			require.Equal(t, tt.want, v.Answer, v.Why)
			require.Equal(t, tt.want == Keep, v.Why == "", "whatever is not kept is explained")
		})
	}
}

// Many images have an empty machine id, which does not identify a machine.
func TestDecide_WithoutAMachineID(t *testing.T) {
	v := Decide(Facts{Now: now, Node: node(func(n *cluster.Node) { n.MachineID = "" }), DaemonSet: set()})
	require.Equal(t, HandsOff, v.Answer)
	require.Contains(t, v.Why, "systemd-machine-id-setup")
}

func TestDecide_ReadsAMissingNodeTwice(t *testing.T) {
	v := Decide(Facts{Now: now, Node: missed(2*time.Second, 0), DaemonSet: set(), MachineID: thisMachine})
	require.Equal(t, 3*time.Second, v.Again)
}
