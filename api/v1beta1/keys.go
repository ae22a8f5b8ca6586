package v1beta1

// Labels, annotations and the finalizer that the controller uses on objects of the management
// cluster.
const (
	// Finalizer keeps a ScheduledMachine until its Machine is deleted.
	Finalizer = "5spot.finos.org/scheduledmachine"
	// ScheduledMachineLabel is on the Machine, bootstrap and infrastructure objects; its value is the
	// ScheduledMachine's name.
	ScheduledMachineLabel = "5spot.finos.org/scheduled-machine"
	// OwnerUIDAnnotation is on the same objects; its value is the ScheduledMachine's UID. The
	// controller never adopts an object without it.
	OwnerUIDAnnotation = "5spot.finos.org/scheduled-machine-uid"
	// TemplateHashAnnotation is on the bootstrap and infrastructure objects; its value is a hash of
	// the template they were created from. If spec.bootstrapSpec or spec.infrastructureSpec has
	// changed since, and no Machine exists yet, the objects are created again. Objects without the
	// annotation are kept.
	TemplateHashAnnotation = "5spot.finos.org/template-hash"
	// SystemHostnameAnnotation is on the Machine; it is "true" if the Machine was created with
	// useSystemHostname, so that its Node has the host's name. Later changes of the spec apply to the
	// next Machine.
	SystemHostnameAnnotation = "5spot.finos.org/system-hostname"
	// CleansPodsAnnotation is on the Machine; it is "true" if the host's clean-up kills the processes
	// of the pods. The Machine can then be deleted without waiting for the kubelet.
	CleansPodsAnnotation = "5spot.finos.org/cleans-pods"
	// JoinCheckAnnotation is on the Machine; its value is a hash of the spec.killIfCommands that the
	// host is checked for before it joins. If the list changes before the host has joined, the Machine
	// is created again.
	JoinCheckAnnotation = "5spot.finos.org/join-check"
	// JoinSpecAnnotation is on the Machine; its value is a hash of the fields with which its host is set
	// up. If they change before the Machine has had a Node, it is created again. On the bootstrap and
	// infrastructure objects it is a hash of their spec as it was created.
	JoinSpecAnnotation = "5spot.finos.org/join-spec"
	// HostScriptsAnnotation is on the Machine; its value is a hash of the scripts that its host gets. A
	// Machine whose join fails is created again if it has another hash, or none.
	HostScriptsAnnotation = "5spot.finos.org/host-scripts"
	// RegisteredTaintsAnnotation is on the Machine and its bootstrap object; it lists those of
	// spec.nodeTaints with which the Node registers. The controller owns them on the Node.
	RegisteredTaintsAnnotation = "5spot.finos.org/registered-taints"
	// ScheduleDisabledForAnnotation on a ScheduledMachine is the id of the reclaim for which the
	// controller has disabled the schedule.
	ScheduleDisabledForAnnotation = "5spot.finos.org/schedule-disabled-for"
	// AbandonAnnotation on a ScheduledMachine is the UID of a Machine to delete although its host does
	// not answer. k0s stays installed on that host.
	AbandonAnnotation = "5spot.finos.org/abandon"
	// JoinAttemptAnnotation on the infrastructure object is the time at which the controller last
	// requested another attempt to join, after the host had refused.
	JoinAttemptAnnotation = "5spot.finos.org/join-attempt"
	// AdoptedAnnotation is on a Machine that was restored from a backup or moved to this management
	// cluster; its value is the previous UID of the ScheduledMachine.
	AdoptedAnnotation = "5spot.finos.org/adopted"
	// HoldAnnotation on a ScheduledMachine is a copy of status.reclaim while the machine is held out
	// of its cluster. Backups and `clusterctl move` drop the status.
	HoldAnnotation = "5spot.finos.org/hold"
	// ReleaseAnnotation on a ScheduledMachine ends the hold after a reclaim when its value is
	// status.reclaim.id. It resumes the waking when its value is that of WakeSuspension.
	ReleaseAnnotation = "5spot.finos.org/release"
)
