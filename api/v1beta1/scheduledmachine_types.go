package v1beta1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ScheduledMachine lends a physical machine to a child cluster on a schedule.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:storageversion
// +kubebuilder:resource:shortName=sm,categories=cluster-api
// +kubebuilder:metadata:annotations={"argocd.argoproj.io/sync-options=Prune=false,Delete=false","kustomize.toolkit.fluxcd.io/prune=disabled"}
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Node",type=string,JSONPath=`.status.nodeRef.name`
// +kubebuilder:printcolumn:name="Scheduled",type=string,JSONPath=`.status.conditions[?(@.type=="Scheduled")].status`
// +kubebuilder:printcolumn:name="Opens",type=string,JSONPath=`.status.nextActivation`
// +kubebuilder:printcolumn:name="Returns",type=string,JSONPath=`.status.reclaim.returnsAt`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 63",message="metadata.name: must be at most 63 characters, because the Machine and its Node carry the same name, for example ws-1"
type ScheduledMachine struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the machine.
	// +required
	Spec ScheduledMachineSpec `json:"spec"`
	// status is the observed state of the machine.
	// +optional
	Status ScheduledMachineStatus `json:"status,omitempty"`
}

// ScheduledMachineList is a list of ScheduledMachines.
//
// +kubebuilder:object:root=true
type ScheduledMachineList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ScheduledMachine `json:"items"`
}

// ScheduledMachineSpec defines which machine is lent, to which cluster, and when.
// +kubebuilder:validation:XValidation:rule="!has(self.returnAfter) || !has(self.afterReclaim) || self.afterReclaim == 'Return'",message="spec.returnAfter: requires afterReclaim: Return; set spec.afterReclaim to Return in the same change (earlier versions stored DisableSchedule by default), or remove spec.returnAfter"
type ScheduledMachineSpec struct {
	// schedule defines when the machine is in the cluster.
	// +required
	Schedule Schedule `json:"schedule"`

	// enabled controls whether the machine may be lent. If false, the machine is drained, removed and
	// kept out of the cluster. spec.schedule.enabled has the same effect. Default: true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// clusterName is the name of the Cluster API Cluster that the machine joins. The Cluster and its
	// Secret <clusterName>-kubeconfig must be in the same namespace. The field is immutable.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')",message="spec.clusterName: must consist of letters, digits, '-', '.' and '_', starting with a letter or digit, for example team-a"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="spec.clusterName: cannot be changed, because the machine would be left behind in the old cluster; create another ScheduledMachine"
	ClusterName string `json:"clusterName"`

	// bootstrapSpec is the template of the bootstrap object, for example a K0sWorkerConfig.
	// +required
	BootstrapSpec ObjectTemplate `json:"bootstrapSpec"`

	// infrastructureSpec is the template of the infrastructure object, for example a RemoteMachine.
	// +required
	InfrastructureSpec ObjectTemplate `json:"infrastructureSpec"`

	// machineTemplate adds labels, annotations and a version to the Cluster API Machine.
	// +optional
	MachineTemplate *MachineTemplate `json:"machineTemplate,omitempty"`

	// priority orders machines that are due to join at the same time. The machine with the highest
	// value, from 0 to 255, goes first. Default: 50.
	// +optional
	// +kubebuilder:default=50
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=255
	Priority *int32 `json:"priority,omitempty"`

	// gracefulShutdownTimeout is the time between the end of the schedule and the start of the drain,
	// for example 90s, 5m or 1h (at most 24h). If the schedule reopens during this time, the machine
	// stays in the cluster. Emergency removals do not wait.
	// +optional
	// +kubebuilder:default="5m"
	GracefulShutdownTimeout Timeout `json:"gracefulShutdownTimeout,omitempty"`

	// nodeDrainTimeout limits the drain at the end of the schedule, for example to 10m (at most 24h).
	// After the timeout, the remaining pods are deleted even if a PodDisruptionBudget protects them.
	// With 0s the drain has no limit, but the controller waits at most ten minutes for an unreachable
	// child cluster. For a broken machine the timeout is one minute, even if this value is shorter.
	// Emergency removals do not drain.
	// +optional
	// +kubebuilder:default="5m"
	NodeDrainTimeout Timeout `json:"nodeDrainTimeout,omitempty"`

	// killSwitch removes the machine immediately, without a drain, when set to true. The machine stays
	// out of the cluster until the field is false again.
	// +optional
	// +kubebuilder:default=false
	KillSwitch bool `json:"killSwitch"`

	// nodeTaints are the taints that the controller keeps on the Node. Where possible, the Node
	// registers with these taints. Otherwise they are added once the Node is Ready.
	// +optional
	// +kubebuilder:validation:MaxItems=50
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	NodeTaints []NodeTaint `json:"nodeTaints,omitempty"`

	// killIfCommands lists the programs that reclaim the machine. When one starts on the host, the pods
	// are killed and the machine leaves the cluster. A plain entry, such as idea, matches the command
	// name or any part of the arguments. A plain entry with a slash is only searched for in
	// the arguments. An entry of the form comm:NAME, such as comm:code or comm:Web Content, matches the
	// command name only. An entry that cannot match keeps the machine from joining. If the
	// list is empty, no agent is installed and reclaim requests are ignored.
	// +optional
	// +kubebuilder:validation:MaxItems=100
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=256
	// +kubebuilder:validation:items:XValidation:rule="!self.contains('\\n') && !self.contains('\\u0000')",message="spec.killIfCommands: an entry must be one line without NUL, for example java"
	// +kubebuilder:validation:items:XValidation:rule="self.matches('[^ ]') && (size(self) >= 3 || !self.matches('[ /]'))",message="spec.killIfCommands: an entry with '/' or a space is searched for in every process's arguments and needs at least 3 characters, for example /opt/idea/"
	// +listType=atomic
	KillIfCommands []string `json:"killIfCommands,omitzero"`

	// lendWhileLocked lets the host join while its screen is locked, even if a program in
	// killIfCommands is running. All local sessions must be locked, and their user must not be logged
	// in remotely. Unlocking or logging in while such a program runs reclaims the machine, and so does
	// starting a listed program. Default: false.
	// +optional
	LendWhileLocked bool `json:"lendWhileLocked,omitempty"`

	// wakeOnLAN enables Wake-on-LAN for a host that should be lent but does not answer over SSH. A
	// host that is held out or disabled is never woken. A host that refuses to join after being woken
	// is not woken again for 12 hours. If the host refuses because of /etc/5spot/keep, waking is
	// suspended until its next join or `kubectl fivespot return`.
	// +optional
	WakeOnLAN *WakeOnLAN `json:"wakeOnLAN,omitempty"`

	// afterReclaim selects how long the machine stays out of the cluster after a reclaim. Return waits
	// for spec.returnAfter. Hold waits indefinitely. The annotation 5spot.finos.org/release ends
	// either wait. DisableSchedule sets spec.schedule.enabled to false (spec.enabled if the schedule
	// is a reference), and waits until a user sets that field to true.
	// +optional
	// +kubebuilder:default=Return
	AfterReclaim AfterReclaim `json:"afterReclaim,omitempty"`

	// returnAfter is how long a reclaimed machine stays out if afterReclaim is Return, for example
	// 30m, 12h or 2d (at most 7d). The machine then rejoins once its schedule is open and no listed
	// program is running. A repeated reclaim is held for longer, and one for a shortage of memory
	// usually for less; see docs/start/scheduledmachine.md#after-a-reclaim. Default: 12h.
	// +optional
	// +kubebuilder:validation:MaxLength=8
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]{1,6}[smhd]$') && (self.endsWith('d') ? int(self.substring(0, size(self) - 1)) <= 7 : duration(self) <= duration('168h'))",message="spec.returnAfter: must be a whole number with unit s, m, h or d, at most 7d, for example 12h"
	ReturnAfter string `json:"returnAfter,omitempty"`

	// hostPriority is the CPU and disk priority of pods, the kubelet and containerd. With Idle, they
	// get only what the owner leaves unused. With Normal, they compete with the owner's programs. A
	// change applies from the next join, and only to hosts that k0smotron provisions over SSH.
	// Default: Idle.
	// +optional
	HostPriority HostPriority `json:"hostPriority,omitempty"`

	// memoryReserve is the memory that pods cannot use, as a size (8Gi) or a percentage of the host's
	// memory (50%). 0% reserves nothing. If unset, the reserve is 25%, but at least 4Gi and at most
	// 75%, and is raised if more memory is in use when the host joins. With hostPriority Idle, a value
	// that you set must cover the owner's programs, mapped files, k0s and up to 512Mi more. Otherwise
	// pods that fill their share end the loan. A change applies from the next join, and only to hosts
	// that k0smotron provisions over SSH.
	// +optional
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:XValidation:rule="self.matches('^(0|[0-9]{1,2}%|[0-9]{1,6}([.][0-9]{1,3})?[MG]i?)$')",message="spec.memoryReserve: must be a size with unit Mi or Gi, or a percentage below 100, for example 8Gi or 25%"
	MemoryReserve string `json:"memoryReserve,omitempty"`

	// hostIsolation selects how far the cluster is isolated from the host. With None, the cluster
	// shares the host's mounts. Mounts gives the cluster its own mount namespace, if the host supports
	// that. Files also hides home directories, sessions and removable disks, and keeps half of the
	// free disk space for the owner. Full also blocks traffic from the host's pods to the owner's VPN,
	// containers, VMs and servers, and to NFS servers outside the cluster. Pods on other hosts can
	// still reach a server that listens on the LAN. A host that cannot provide Files or Full refuses
	// to join. A change applies from the next join. A machine has an owner unless it has no
	// killIfCommands and the hostPriority Normal. With an owner, every value but None requires Pod
	// Security in the child cluster and a host that k0smotron provisions over SSH, and Full requires
	// kube-router or a dedicated IP. Default: Full with an owner, and Mounts without one.
	// +optional
	HostIsolation HostIsolation `json:"hostIsolation,omitempty"`

	// hostNetworking selects the Node's network. With Shared, the Node uses the host's interfaces and
	// IP address. With Dedicated, the Node gets a network namespace with a macvlan interface and an IP
	// address from DHCP, and the host does not join without them. Dedicated requires a K0sWorkerConfig
	// and a RemoteMachine without a pool or provisionJob. A change applies from the next join.
	// Default: Shared.
	// +optional
	HostNetworking HostNetworking `json:"hostNetworking,omitempty"`

	// kubeconfigSecretRef selects the kubeconfig with which the controller manages this machine's
	// Node. If that kubeconfig fails, the controller does not try another. If unset, the controller
	// reads the key "value" of the Secret <clusterName>-kubeconfig.
	// +optional
	KubeconfigSecretRef *SecretKeyReference `json:"kubeconfigSecretRef,omitempty"`

	// kata exists only for compatibility with the Rust version. The controller ignores the field, and
	// reports that in the condition NotActedUpon.
	// +optional
	Kata *KataConfig `json:"kata,omitempty"`
}

// AfterReclaim selects how a machine is kept out of its cluster after a reclaim.
// +kubebuilder:validation:Enum=Return;Hold;DisableSchedule
type AfterReclaim string

// Values of spec.afterReclaim.
const (
	// Return holds the machine out for spec.returnAfter.
	Return AfterReclaim = "Return"
	// DisableSchedule sets spec.schedule.enabled, or spec.enabled if the schedule is a reference, to
	// false. Setting it to true again releases the machine.
	DisableSchedule AfterReclaim = "DisableSchedule"
	// Hold holds the machine out until the annotation 5spot.finos.org/release is set.
	Hold AfterReclaim = "Hold"
)

// Timeout is a whole number with unit s, m or h, at most 24h.
// +kubebuilder:validation:MaxLength=8
// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')",message="a timeout must be a whole number with unit s, m or h, at most 24h, for example 5m"
type Timeout string

// NodeTaint is a taint that the controller keeps on the Node.
type NodeTaint struct {
	// key is the key of the taint, for example example.org/workload.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && self.indexOf('/') <= 253",message="spec.nodeTaints.key: must be an optional DNS prefix and '/', then at most 63 letters, digits, '-', '_' and '.', for example example.org/workload"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(5spot\\\\.finos\\\\.org|kubernetes\\\\.io|node\\\\.kubernetes\\\\.io|node-role\\\\.kubernetes\\\\.io)/')",message="spec.nodeTaints.key: the prefixes 5spot.finos.org/, kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/ are reserved; use your own, for example workload"
	Key string `json:"key"`
	// value is the value of the taint.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')",message="spec.nodeTaints.value: must consist of letters, digits, '-', '_' and '.', beginning and ending with a letter or digit, for example batch"
	Value string `json:"value,omitempty"`
	// effect is the effect of the taint on pods that do not tolerate it.
	// +required
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule;NoExecute
	Effect corev1.TaintEffect `json:"effect"`
}
