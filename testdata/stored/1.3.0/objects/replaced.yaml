apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: '2026-04-20T19:00:45Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-1
  namespace: team-a
  uid: ws-1-6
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
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: 'Waiting for the Node to join its cluster. If that lasts, on the host: journalctl -u k0sworker'
    observedGeneration: 1
    reason: WaitingForNode
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:45Z'
    message: 'Waiting for the Node to join its cluster. If that lasts, on the host: journalctl -u k0sworker'
    observedGeneration: 1
    reason: WaitingForNode
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:00:46Z'
    message: The machine is not in its cluster. ["idea"] also match any process that has them in its arguments, for example "man idea"
    observedGeneration: 1
    reason: NoNode
    status: 'False'
    type: AgentReady
  - lastTransitionTime: '2026-04-20T19:15:47Z'
    message: 'The machine had no Ready Node for 15 minutes, so it is removed and joins again at once. Read `journalctl -u k0sworker` on the host, and the provider''s log. Last state: Waiting for the Node to join its cluster. If that lasts, on the host: journalctl -u k0sworker'
    observedGeneration: 1
    reason: Retrying
    status: 'True'
    type: Replacement
  - lastTransitionTime: '2026-04-20T19:15:50Z'
    message: The machine has no Ready Node, so it takes no new pods, and is replaced at 19:30:50Z if that lasts
    observedGeneration: 1
    reason: NodeNotReady
    status: 'True'
    type: AwaitingNode
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:15:48Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-12
  message: 'Waiting for the Node to join its cluster. If that lasts, on the host: journalctl -u k0sworker'
  observedGeneration: 1
  phase: Pending
  replacement:
    attempts: 1
    failedAt: '2026-04-20T19:15:47Z'
    reason: NodeNotReady
