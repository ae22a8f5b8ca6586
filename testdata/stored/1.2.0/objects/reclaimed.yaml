apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/hold: '{"id":"3171f13b19","nodeName":"ws-1","nodeUID":"ws-1-2","machineUID":"ws-1-5","podsDeleted":3,"observedAt":"2026-04-20T19:00:42.012851Z","cordonedAt":"2026-04-20T19:00:42.014361Z","podsDeletedAt":"2026-04-20T19:00:42.024272Z","nodeDeletedAt":"2026-04-20T19:00:42.015680Z","podsGoneAt":"2026-04-20T19:00:44.589788Z","machineDeletedAt":"2026-04-20T19:00:42.016471Z","machineGoneAt":"2026-04-20T19:00:44.593363Z","reason":"process-match: idea","requestedAt":"2026-04-20T19:00:42.006999Z","returnsAt":"2026-04-21T07:00:42Z","eventRecordedAt":"2026-04-20T19:00:44.593363Z","annotationsClearedAt":"2026-04-20T19:00:42.015680Z"}'
  creationTimestamp: '2026-04-20T19:00:00Z'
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
status:
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:44Z'
    message: There is no Machine
    observedGeneration: 1
    reason: NoMachine
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:44Z'
    message: 'Reclaimed: idea was started on the host. Rejoins on Tuesday at 07:00 UTC if idea is not running'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:00:44Z'
    message: The machine is not in its cluster. ["idea"] also match any process that has them in its arguments, for example "man idea"
    observedGeneration: 1
    reason: NoNode
    status: 'False'
    type: AgentReady
  - lastTransitionTime: '2026-04-20T19:00:42Z'
    message: 'Reclaimed: idea was started on the host. Rejoins on Tuesday at 07:00 UTC if idea is not running'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: 'True'
    type: Reclaimed
  inSchedule: true
  lastScheduledTime: '2026-04-20T19:00:00Z'
  message: 'Reclaimed: idea was started on the host. Rejoins on Tuesday at 07:00 UTC if idea is not running'
  observedGeneration: 1
  phase: Disabled
  reclaim:
    annotationsClearedAt: '2026-04-20T19:00:42.015680Z'
    cordonedAt: '2026-04-20T19:00:42.014361Z'
    eventRecordedAt: '2026-04-20T19:00:44.593363Z'
    id: 3171f13b19
    machineDeletedAt: '2026-04-20T19:00:42.016471Z'
    machineGoneAt: '2026-04-20T19:00:44.593363Z'
    machineUID: ws-1-5
    nodeDeletedAt: '2026-04-20T19:00:42.015680Z'
    nodeName: ws-1
    nodeUID: ws-1-2
    observedAt: '2026-04-20T19:00:42.012851Z'
    podsDeleted: 3
    podsDeletedAt: '2026-04-20T19:00:42.024272Z'
    podsGoneAt: '2026-04-20T19:00:44.589788Z'
    reason: 'process-match: idea'
    requestedAt: '2026-04-20T19:00:42.006999Z'
    returnsAt: '2026-04-21T07:00:42Z'
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/lent-to: team-a/lab
    5spot.finos.org/projected-by: d28032c13aad4b37
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","configHash":"8817495f99503e34","renewedAt":"2026-04-20T19:00:33Z"}'
    5spot.finos.org/reclaim-reason: 'process-match: idea'
    5spot.finos.org/reclaim-requested: 'true'
    5spot.finos.org/reclaim-requested-at: '2026-04-20T19:00:42.00699972Z'
  creationTimestamp: '2026-04-20T19:00:12Z'
  labels:
    5spot.finos.org/reclaim-agent: enabled
    k0smotron.io/machine-name: ws-1
  name: ws-1
  uid: ws-1-2
spec:
  providerID: remote-machine://ws-1:22
