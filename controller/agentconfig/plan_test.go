package agentconfig

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

const ownerID = "0123456789abcdef"

func nodeNamed(name string, edit ...func(*corev1.Node)) *corev1.Node {
	node := &corev1.Node{
		Name: name, UID: types.UID("uid-of-" + name), Labels: map[string]string{}, Annotations: map[string]string{},
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
	for _, e := range edit {
		e(node)
	}
	return node
}

func label(value string) func(*corev1.Node) {
	return func(n *corev1.Node) { n.Labels[reclaim.LabelAgent] = value }
}

func annotated(key, value string) func(*corev1.Node) {
	return func(n *corev1.Node) { n.Annotations[key] = value }
}

func markedBy(by string) func(*corev1.Node) { return annotated(reclaim.LabelProjectedBy, by) }

// labelled returns a Node with the label and annotation of this controller.
func labelled(name string, edit ...func(*corev1.Node)) *corev1.Node {
	return nodeNamed(name, append([]func(*corev1.Node){label("enabled"), markedBy(ownerID)}, edit...)...)
}

func configFor(node, by, text string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Name: reclaim.ConfigMapName(node), UID: types.UID("uid-of-config-" + node),
		Labels: map[string]string{reclaim.LabelProjectedBy: by, v1beta1.ScheduledMachineLabel: node},
		Data:   map[string]string{reclaim.ConfigKey: childcluster.HashText(text)}, // the cache only stores the hash
	}
}

func observe(objects ...any) *observed {
	namespace := corev1.Namespace{
		Name: reclaim.Namespace, UID: "uid-of-namespace", Labels: map[string]string{reclaim.PodSecurityLabel: "privileged"},
	}
	var nodes []*childcluster.Node
	var configs []corev1.ConfigMap
	for _, object := range objects {
		switch object := object.(type) {
		case *corev1.Node:
			nodes = append(nodes, childcluster.NodeOf(object))
		case *corev1.ConfigMap:
			configs = append(configs, *object)
		}
	}
	return newObserved(ownerID, []corev1.Namespace{namespace}, nodes, configs)
}

func machineNamed(name string, killIfCommands ...string) *v1beta1.ScheduledMachine {
	return &v1beta1.ScheduledMachine{
		Namespace: "team-a", Name: name, Generation: 7,
		Spec: v1beta1.ScheduledMachineSpec{KillIfCommands: killIfCommands},
	}
}

// desiredFor returns the desired state for a machine whose Node has the same name.
func desiredFor(t *testing.T, o *observed, name string, killIfCommands ...string) desired {
	t.Helper()
	w := desired{sm: machineNamed(name, killIfCommands...), node: o.nodes[name]}
	if len(killIfCommands) > 0 {
		l, err := newList(w.sm)
		require.NoError(t, err)
		w.list = &l
	}
	return w
}

func textOf(t *testing.T, name string, killIfCommands ...string) string {
	t.Helper()
	l, err := newList(machineNamed(name, killIfCommands...))
	require.NoError(t, err)
	return l.text
}

// planText returns a plan as text, with one line for each sequence.
func planText(plan [][]action) []string {
	lines := []string{}
	for _, sequence := range plan {
		line := ""
		for _, a := range sequence {
			line += fmt.Sprintf("%s %s (%s). ", a.verb, a.node, a.uid)
		}
		lines = append(lines, line[:len(line)-1])
	}
	return lines
}

func TestPlan_Apply(t *testing.T) {
	java := textOf(t, "ws-1", "java")
	for name, tt := range map[string]struct {
		seen *observed
		want []string
	}{
		"no objects":                 {observe(nodeNamed("ws-1")), []string{"applying the ConfigMap ws-1 (). labelling the Node ws-1 (uid-of-ws-1)."}},
		"all objects are up to date": {observe(labelled("ws-1"), configFor("ws-1", ownerID, java)), []string{}},
		"outdated configuration":     {observe(labelled("ws-1"), configFor("ws-1", ownerID, "")), []string{"applying the ConfigMap ws-1 (uid-of-config-ws-1)."}},
		"no ConfigMap":               {observe(labelled("ws-1")), []string{"applying the ConfigMap ws-1 ()."}},
		"no label": {observe(nodeNamed("ws-1", markedBy(ownerID)), configFor("ws-1", ownerID, java)),
			[]string{"labelling the Node ws-1 (uid-of-ws-1)."}},
		"an administrator's label": {observe(nodeNamed("ws-1", label("enabled")), configFor("ws-1", ownerID, java)),
			[]string{"labelling the Node ws-1 (uid-of-ws-1)."}},
		"an administrator's opt-out": {observe(nodeNamed("ws-1", label("never")), configFor("ws-1", ownerID, java)), []string{}},
		"ConfigMap of another controller": {observe(nodeNamed("ws-1"), configFor("ws-1", "another", java)),
			[]string{"applying the ConfigMap ws-1 (uid-of-config-ws-1). labelling the Node ws-1 (uid-of-ws-1)."}},
		"Node of another controller": {observe(nodeNamed("ws-1", markedBy("another"))),
			[]string{"applying the ConfigMap ws-1 (). taking over the Node ws-1 (uid-of-ws-1)."}},
		"no Node": {observe(), []string{}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.want, planText(tt.seen.plan([]desired{desiredFor(t, tt.seen, "ws-1", "java")})))
		})
	}
}

func TestPlan_Namespace(t *testing.T) {
	for name, tt := range map[string]struct {
		namespace *corev1.Namespace
		want      []string
	}{
		"missing":                  {nil, []string{"ensuring the Namespace  ()."}},
		"unlabelled":               {&corev1.Namespace{UID: "u"}, []string{"ensuring the Namespace  (u)."}},
		"another client's opt-out": {&corev1.Namespace{Labels: map[string]string{reclaim.PodSecurityLabel: "restricted"}}, []string{}},
	} {
		t.Run(name, func(t *testing.T) {
			seen := observe(labelled("ws-1"), configFor("ws-1", ownerID, textOf(t, "ws-1", "java")))
			seen.namespace = tt.namespace
			require.Equal(t, tt.want, planText(seen.plan([]desired{desiredFor(t, seen, "ws-1", "java")})))
			require.Empty(t, seen.plan([]desired{desiredFor(t, seen, "ws-2", "java")})[1:], "without a Node for the agent, the Namespace is not changed")
		})
	}
}

func TestPlan_Cleanup(t *testing.T) {
	whole := "releasing the label of the Node ws-1 (uid-of-ws-1). clearing the agent's state on the Node ws-1 (uid-of-ws-1). " +
		"removing the controller's annotation from the Node ws-1 (uid-of-ws-1). deleting the ConfigMap ws-1 (uid-of-config-ws-1)."
	for name, tt := range map[string]struct {
		seen *observed
		want []string
	}{
		"all objects":                   {observe(labelled("ws-1", annotated(reclaim.AnnotationAgentState, "{}")), configFor("ws-1", ownerID, "")), []string{whole}},
		"the Node is gone":              {observe(configFor("ws-1", ownerID, "")), []string{"deleting the ConfigMap ws-1 (uid-of-config-ws-1)."}},
		"only the annotation":           {observe(nodeNamed("ws-1", markedBy(ownerID))), []string{"removing the controller's annotation from the Node ws-1 (uid-of-ws-1)."}},
		"a Node without the annotation": {observe(nodeNamed("ws-1", label("enabled"), annotated(reclaim.AnnotationAgentState, "{}"))), []string{}},
		"the annotation was removed": {observe(nodeNamed("ws-1", label("enabled")), configFor("ws-1", ownerID, "")),
			[]string{"removing the controller's annotation from the Node ws-1 (uid-of-ws-1). deleting the ConfigMap ws-1 (uid-of-config-ws-1)."}},
		"annotation of another controller, ConfigMap of this one": {observe(nodeNamed("ws-1", label("enabled"), markedBy("another"), annotated(reclaim.AnnotationAgentState, "{}")),
			configFor("ws-1", ownerID, "")), []string{"removing the controller's annotation from the Node ws-1 (uid-of-ws-1). clearing the agent's state on the Node ws-1 (uid-of-ws-1). " +
			"deleting the ConfigMap ws-1 (uid-of-config-ws-1)."}},
		"Node of another controller":      {observe(nodeNamed("ws-1", label("enabled"), markedBy("another"))), []string{}},
		"ConfigMap of another controller": {observe(configFor("ws-1", "another", "")), []string{}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, tt.want, planText(tt.seen.plan([]desired{desiredFor(t, tt.seen, "ws-1"), desiredFor(t, tt.seen, "ws-2", "java")})))
			require.Equal(t, tt.want, planText(tt.seen.plan(nil)), "after the ScheduledMachine was deleted")
		})
	}
}

// A node can get another machine's Node reference with forged labels. That must not remove the
// other machine's agent.
func TestPlan_SkipsNodeOfUnclearOwner(t *testing.T) {
	seen := observe(labelled("host-1"), configFor("host-1", ownerID, ""))
	w := desiredFor(t, seen, "ws-1", "java")
	w.doubtful = "host-1"
	require.Empty(t, seen.plan([]desired{w}))
}

func TestOwnerID_DiffersByManagementClusterAndChild(t *testing.T) {
	marks := map[string]bool{}
	for _, r := range []*Reconciler{{Management: "one"}, {Management: "other"}} {
		for _, name := range []string{"a", "b", "a"} {
			marks[r.ownerID(childKey(name))] = true
		}
	}
	require.Len(t, marks, 4)
}
