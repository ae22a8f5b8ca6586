apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: '2026-04-20T19:00:39Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-timebased
  namespace: team-a
  uid: ws-timebased-8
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
      address: ws-timebased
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
    apiVersion: spotschedules.5spot.finos.org/v1alpha1
    kind: TimeBasedSpotSchedule
    name: timebased
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-timebased
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:39Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:39Z'
    message: In schedule until 2026-04-21T00:00:00Z. TimeBasedSpotSchedule timebased is active
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:39Z'
    message: TimeBasedSpotSchedule timebased is active
    observedGeneration: 1
    reason: Resolved
    status: 'True'
    type: SpotScheduleResolved
  - lastTransitionTime: '2026-04-20T19:00:39Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:58Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:58Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:01:20Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea"
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-timebased
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:00:39Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-timebased
    namespace: team-a
    uid: ws-timebased-11
  nextActivation: '2026-04-21T19:00:00Z'
  nextCleanup: '2026-04-21T00:00:00Z'
  nodeRef:
    name: ws-timebased
    uid: ws-timebased-8
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://ws-timebased:22
  ready: true
  spotSchedule:
    active: true
    lastTransitionTime: '2026-04-20T19:00:39Z'
    message: TimeBasedSpotSchedule timebased is active
    providerGeneration: 1
    reason: Resolved
    resolved: true
---
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata:
  creationTimestamp: '2026-04-20T19:00:39Z'
  generation: 1
  name: timebased
  namespace: team-a
  uid: timebased-7
spec:
  daysOfWeek:
  - mon-fri
  enabled: true
  hoursOfDay:
  - 19-23
  timezone: UTC
