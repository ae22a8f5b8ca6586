apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/agent-seen: cluster
    5spot.finos.org/release: 04b82bac1a
    5spot.finos.org/schedule-disabled-for: 04b82bac1a
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 3
  name: ws-1
  namespace: team-a
  uid: ws-1-2
spec:
  afterReclaim: DisableSchedule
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
    cron: '* 19-23 * * *'
    enabled: true
    timezone: UTC
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 3
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 3
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:01:38Z'
    message: In schedule until 2026-04-21T00:00:00Z
    observedGeneration: 3
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 3
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:01:53Z'
    message: ''
    observedGeneration: 3
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:01:53Z'
    message: ''
    observedGeneration: 3
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:02:09Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea". To match the command name only, write comm:NAME
    observedGeneration: 3
    reason: Armed
    status: 'True'
    type: AgentReady
  - lastTransitionTime: '2026-04-20T19:01:38Z'
    message: The machine follows its schedule again
    observedGeneration: 3
    reason: Released
    status: 'False'
    type: Reclaimed
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:01:38Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-9
  nextActivation: '2026-04-21T19:00:00Z'
  nextCleanup: '2026-04-21T00:00:00Z'
  nodeRef:
    name: ws-1
    uid: ws-1-9
  observedGeneration: 3
  phase: Active
  providerID: remote-machine://ws-1:22
  ready: true
  reclaim:
    annotationsClearedAt: '2026-04-20T19:00:35.883546Z'
    cordonedAt: '2026-04-20T19:00:35.880278Z'
    eventRecordedAt: '2026-04-20T19:00:38.460497Z'
    id: 04b82bac1a
    machineDeletedAt: '2026-04-20T19:00:35.883382Z'
    machineGoneAt: '2026-04-20T19:00:38.460497Z'
    machineUID: ws-1-5
    nodeDeletedAt: '2026-04-20T19:00:35.883546Z'
    nodeName: ws-1
    nodeUID: ws-1-3
    observedAt: '2026-04-20T19:00:35.878184Z'
    podsDeleted: 3
    podsDeletedAt: '2026-04-20T19:00:35.890035Z'
    podsGoneAt: '2026-04-20T19:00:38.460497Z'
    reason: 'process-match: idea'
    releasedAt: '2026-04-20T19:01:38.480440Z'
    requestedAt: '2026-04-20T19:00:35.872320Z'
    scheduleDisabledAt: '2026-04-20T19:00:38.470903Z'
    scheduleDisabledGeneration: 2
