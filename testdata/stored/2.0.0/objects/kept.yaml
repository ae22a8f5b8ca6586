apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: "2026-04-20T19:00:00Z"
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-1
  namespace: team-a
  uid: ws-1-2
spec:
  afterReclaim: Return
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.37.0+k0s.0
  clusterName: lab
  gracefulShutdownTimeout: 5m
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: ws-1
      port: 22
      sshKeyRef:
        name: ssh
      user: root
  killIfCommands:
  - idea
  killSwitch: false
  nodeDrainTimeout: 5m
  priority: 50
  schedule:
    daysOfWeek:
    - mon-sun
    enabled: true
    hoursOfDay:
    - 0-23
    timezone: UTC
  wakeOnLAN:
    address: 192.0.2.255
    macAddress: 02:76:94:46:04:4a
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 1
    reason: NoNode
    status: "False"
    type: AgentReady
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: ""
    observedGeneration: 1
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: ""
    observedGeneration: 1
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The owner has created /etc/5spot/keep on the host. The machine joins
      when that file is deleted
    observedGeneration: 1
    reason: HostRefuses
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The owner has created /etc/5spot/keep on the host. The machine joins
      when that file is deleted
    observedGeneration: 1
    reason: HostRefuses
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:09Z"
    message: 'The host is not woken: it refused to join because /etc/5spot/keep exists.
      When its owner has deleted that file: kubectl fivespot return ws-1 -n team-a'
    observedGeneration: 1
    reason: KeptByOwner
    status: "True"
    type: WakeSuspended
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:02Z"
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  message: The owner has created /etc/5spot/keep on the host. The machine joins when
    that file is deleted
  observedGeneration: 1
  phase: Pending
  wake:
    refused: true
    suspendedBy: KeptByOwner
