package agentconfig

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// desired is the desired state of one ScheduledMachine in its child cluster.
type desired struct {
	sm *v1beta1.ScheduledMachine
	// list is nil when spec.killIfCommands is empty.
	list *list
	// node is the machine's, or nil while it is not in the cluster.
	node *childcluster.Node
	// unmapped is true while the Node is known by its name only, and not yet by Cluster API.
	unmapped bool
	// expired is true if the agent has stopped renewing its state.
	expired bool
	// yields is true while the Node is left to another controller.
	yields bool
	// doubtful is the name of a Node that Cluster API mapped to the machine and that may belong to
	// another one.
	doubtful string
}

// wantsAgent reports whether the agent should be installed on the machine's Node.
func (d desired) wantsAgent() bool { return d.list != nil && d.node != nil && !beingRemoved(d.sm) }

// optedOut reports whether an administrator has given the agent's label another value.
func (d desired) optedOut() bool {
	return d.node.Labelled && d.node.AgentLabel != reclaim.LabelAgentEnabled
}

// keeps returns the names of Nodes that are not cleaned up for now: one that may belong to another
// machine, and those of a machine that is being removed. The end of the removal enqueues the
// cluster again.
func (d desired) keeps() []string {
	names := []string{d.doubtful}
	if !beingRemoved(d.sm) {
		return names
	}
	names = append(names, d.sm.Name)
	if d.node != nil {
		names = append(names, d.node.Name)
	}
	if d.sm.Status.Reclaim != nil {
		names = append(names, d.sm.Status.Reclaim.NodeName)
	}
	if d.sm.Status.Termination != nil {
		names = append(names, d.sm.Status.Termination.NodeName)
	}
	return names
}

// observed is the current state of a child cluster.
type observed struct {
	// ownerID is the value of reclaim.LabelProjectedBy on the objects of this controller.
	ownerID string
	// suspended is the desired state of reclaim.AnnotationSuspended.
	suspended bool
	namespace *corev1.Namespace
	nodes     map[string]*childcluster.Node
	// configs are the ConfigMaps with the mark of any controller, by name.
	configs map[string]*corev1.ConfigMap
	// configOf has the names of this controller's ConfigMaps, by ScheduledMachine.
	configOf map[string]string
	// machines are the Machines of the namespace, by Node; nil if the cluster has no ScheduledMachine.
	machines map[string][]unstructured.Unstructured
	// noInstaller is true if a machine waits for its agent, and the installer's DaemonSet does not exist.
	noInstaller bool
	// failed has the writes that the child cluster refused, by Node; under "" the one that concerns
	// all Nodes.
	failed map[string]failure
}

func newObserved(ownerID string, namespaces []corev1.Namespace, nodes []*childcluster.Node, configs []corev1.ConfigMap) *observed {
	o := &observed{
		ownerID: ownerID, nodes: make(map[string]*childcluster.Node, len(nodes)), configs: make(map[string]*corev1.ConfigMap, len(configs)),
		configOf: map[string]string{}, failed: map[string]failure{},
	}
	for i := range namespaces {
		if namespaces[i].Name == reclaim.Namespace {
			o.namespace = &namespaces[i]
		}
	}
	for _, node := range nodes {
		o.nodes[node.Name] = node
	}
	for i := range configs {
		o.configs[configs[i].Name] = &configs[i]
		if o.ours(&configs[i]) {
			o.configOf[configs[i].Labels[v1beta1.ScheduledMachineLabel]] = configs[i].Name
		}
	}
	return o
}

// foreign reports whether the machine's Node carries the mark of another controller.
func (o *observed) foreign(d desired) bool {
	return d.node.Marked && d.node.ProjectedBy != o.ownerID
}

func (o *observed) ours(configMap *corev1.ConfigMap) bool {
	return configMap.Labels[reclaim.LabelProjectedBy] == o.ownerID
}

// verb is a kind of action. Its text is for conditions and logs.
type verb string

const (
	ensureNamespace verb = "ensuring the Namespace"
	applyConfig     verb = "applying the ConfigMap"
	applyLabel      verb = "labelling the Node"
	takeOver        verb = "taking over the Node"
	addTaint        verb = "tainting the Node"
	removeTaint     verb = "removing the taint from the Node"
	releaseLabel    verb = "releasing the label of the Node"
	clearState      verb = "clearing the agent's state on the Node"
	releaseNode     verb = "removing the controller's annotation from the Node"
	deleteConfig    verb = "deleting the ConfigMap"
)

// action is one write to a child cluster.
type action struct {
	verb verb
	// node is the Node's name; uid is that of the object that is written to, empty for one that is
	// not there.
	node string
	uid  types.UID
	// machine and text are what a ConfigMap gets.
	machine, text string
	// state is the agent's state on which a change of the taint was decided.
	state reclaim.AgentState
	// suspended adds reclaim.AnnotationSuspended to the label.
	suspended bool
}

// plan returns the writes that lead to the desired state, as sequences: a failure ends its own
// sequence, and the others go on.
func (o *observed) plan(machines []desired) [][]action {
	var all [][]action
	wanted, kept := map[string]bool{}, map[string]bool{}
	for _, d := range machines {
		for _, name := range d.keeps() {
			kept[name] = true
		}
		if d.wantsAgent() {
			wanted[d.node.Name] = true
			all = append(all, o.planApply(d))
		}
	}
	if len(wanted) > 0 {
		all = slices.Insert(all, 0, o.planNamespace())
	}
	for _, name := range o.ownedNodes() {
		if !wanted[name] && !kept[name] && !o.unclaimed(name) {
			all = append(all, o.planCleanup(name))
		}
	}
	return slices.DeleteFunc(all, func(sequence []action) bool { return len(sequence) == 0 })
}

// unclaimed reports whether a Node is lent and has no Machine, as after a restore. It keeps its
// agent, because pods run there until it is deleted. In a cluster without ScheduledMachines no
// request would be seen, so that is cleaned up.
func (o *observed) unclaimed(name string) bool {
	node := o.nodes[name]
	return node != nil && o.machines != nil && node.LentTo != "" && o.machines[name] == nil
}

func (o *observed) planNamespace() []action {
	if o.namespace == nil {
		return []action{{verb: ensureNamespace}}
	}
	if _, chosen := o.namespace.Labels[reclaim.PodSecurityLabel]; chosen {
		return nil
	}
	return []action{{verb: ensureNamespace, uid: o.namespace.UID}}
}

// planApply returns the missing writes for a Node with the agent. The ConfigMap is first, because
// an agent without configuration does nothing.
func (o *observed) planApply(d desired) []action {
	if d.yields {
		return nil
	}
	var actions []action
	there := o.configs[reclaim.ConfigMapName(d.node.Name)]
	if d.optedOut() && there != nil && !o.ours(there) {
		return nil // without a mark on the Node, two controllers would not yield to each other
	}
	if !o.current(there, d) {
		actions = append(actions, action{verb: applyConfig, node: d.node.Name, uid: uidOf(there), machine: d.sm.Name, text: d.list.text})
	}
	switch {
	case d.optedOut():
	case o.foreign(d):
		actions = append(actions, action{verb: takeOver, node: d.node.Name, uid: d.node.UID, suspended: o.suspended})
	case !d.node.Labelled || d.node.ProjectedBy != o.ownerID || d.node.Suspended != o.suspended:
		actions = append(actions, action{verb: applyLabel, node: d.node.Name, uid: d.node.UID, suspended: o.suspended})
	}
	return actions
}

func (o *observed) current(configMap *corev1.ConfigMap, d desired) bool {
	return configMap != nil && o.ours(configMap) && configMap.Data[reclaim.ConfigKey] == d.list.textHash &&
		configMap.Labels[v1beta1.ScheduledMachineLabel] == d.sm.Name
}

// ownedNodes returns the names of the Nodes that this controller has labelled, or for which it has
// left a ConfigMap.
func (o *observed) ownedNodes() []string {
	names := map[string]bool{}
	for name, node := range o.nodes {
		configMap := o.configs[reclaim.ConfigMapName(name)]
		ownsConfig := configMap != nil && o.ours(configMap)
		if node.ProjectedBy == o.ownerID || ownsConfig {
			names[name] = true
		}
	}
	for name, configMap := range o.configs {
		if node, found := strings.CutPrefix(name, reclaim.ConfigMapName("")); found && node != "" && o.ours(configMap) {
			names[node] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// planCleanup returns the writes that remove everything of this controller from a Node. The mark on
// the Node is removed last, so that an interrupted cleanup is resumed. The agent's state is removed
// after the label, because an agent that still sees the label would write it again.
func (o *observed) planCleanup(name string) []action {
	var actions []action
	there := o.configs[reclaim.ConfigMapName(name)]
	if node := o.nodes[name]; node != nil {
		for _, v := range o.released(node, there) {
			actions = append(actions, action{verb: v, node: name, uid: node.UID})
		}
	}
	if there != nil && o.ours(there) {
		actions = append(actions, action{verb: deleteConfig, node: name, uid: there.UID})
	}
	return actions
}

// released returns the writes to the Node itself. If an administrator has removed or replaced the
// mark, the ConfigMap still shows that the Node was labelled here; server-side apply then removes
// the label only if this controller still owns that field.
func (o *observed) released(node *childcluster.Node, configMap *corev1.ConfigMap) []verb {
	labelled, stated := node.AgentLabel != "", node.AgentState != ""
	var verbs []verb
	switch {
	case node.ProjectedBy == o.ownerID && labelled:
		verbs = []verb{releaseLabel, clearState, releaseNode}
	case node.ProjectedBy == o.ownerID:
		verbs = []verb{clearState, releaseNode}
	case configMap != nil && o.ours(configMap) && labelled:
		verbs = []verb{releaseNode, clearState}
	}
	return slices.DeleteFunc(verbs, func(v verb) bool { return v == clearState && !stated })
}

func uidOf(configMap *corev1.ConfigMap) types.UID {
	if configMap == nil {
		return ""
	}
	return configMap.UID
}
