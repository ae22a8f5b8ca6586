apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/agent-seen: cluster
  creationTimestamp: '2026-04-20T19:00:42Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-provider
  namespace: team-a
  uid: ws-provider-8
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
      address: ws-provider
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
    kind: CapitalMarketsSchedule
    name: provider
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-provider
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: In schedule until 2026-04-20T20:00:00Z. CapitalMarketsSchedule provider is active
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: CapitalMarketsSchedule provider is active
    observedGeneration: 1
    reason: Resolved
    status: 'True'
    type: SpotScheduleResolved
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:01:01Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:01:01Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:01:16Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea". To match the command name only, write comm:NAME
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-provider
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:00:42Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-provider
    namespace: team-a
    uid: ws-provider-11
  nextActivation: '2026-04-22T13:00:00Z'
  nextCleanup: '2026-04-20T20:00:00Z'
  nodeRef:
    name: ws-provider
    uid: ws-provider-9
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://ws-provider:22
  ready: true
  spotSchedule:
    active: true
    activeUntil: '2026-04-20T20:00:00Z'
    lastTransitionTime: '2026-04-20T19:00:42Z'
    message: CapitalMarketsSchedule provider is active
    providerGeneration: 1
    reason: Resolved
    resolved: true
---
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: CapitalMarketsSchedule
metadata:
  creationTimestamp: '2026-04-20T19:00:42Z'
  generation: 1
  name: provider
  namespace: team-a
  uid: provider-7
spec:
  earlyCloses:
  - closeHour: 15
    date: '2026-04-20'
  holidays:
  - '2026-04-21'
  sessions:
  - daysOfWeek:
    - mon-fri
    hoursOfDay:
    - 9-17
  timezone: America/New_York
