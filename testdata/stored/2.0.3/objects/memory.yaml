apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/hold: '{"id":"4c4e7b2172","nodeName":"ws-1","nodeUID":"ws-1-10","machineUID":"ws-1-5","observedAt":"2026-04-20T19:02:44.875513Z","reason":"memory:
      612 MiB were available (400 MiB mapped, 0 MiB newly swapped), and pods held
      2268 MiB","requestedAt":"2026-04-20T19:02:44.718117Z","returnsAt":"2026-04-20T19:32:44Z"}'
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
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
    - mon
    - tue
    enabled: true
    hoursOfDay:
    - 0-23
    timezone: UTC
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 1
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 1
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: In schedule until 2026-04-22T00:00:00Z
    observedGeneration: 1
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:02:47Z"
    message: There is no Machine
    observedGeneration: 1
    reason: NoMachine
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:02:47Z"
    message: 'Reclaimed because the host was short of memory (memory: 612 MiB were
      available (400 MiB mapped, 0 MiB newly swapped), and pods held 2268 MiB). Rejoins
      on Monday at 19:32 UTC'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:02:47Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 1
    reason: NoNode
    status: "False"
    type: AgentReady
  - lastTransitionTime: "2026-04-20T19:02:44Z"
    message: 'Reclaimed because the host was short of memory (memory: 612 MiB were
      available (400 MiB mapped, 0 MiB newly swapped), and pods held 2268 MiB). Rejoins
      on Monday at 19:32 UTC'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: "True"
    type: Reclaimed
  inSchedule: true
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:00Z"
  message: 'Reclaimed because the host was short of memory (memory: 612 MiB were available
    (400 MiB mapped, 0 MiB newly swapped), and pods held 2268 MiB). Rejoins on Monday
    at 19:32 UTC'
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 1
  phase: Disabled
  reclaim:
    cordonedAt: "2026-04-20T19:02:44.876483Z"
    id: 4c4e7b2172
    machineDeletedAt: "2026-04-20T19:02:44.879058Z"
    machineGoneAt: "2026-04-20T19:02:47.456937Z"
    machineUID: ws-1-5
    nodeDeletedAt: "2026-04-20T19:02:44.879441Z"
    nodeName: ws-1
    nodeUID: ws-1-10
    observedAt: "2026-04-20T19:02:44.875513Z"
    podsDeleted: 3
    podsDeletedAt: "2026-04-20T19:02:44.886943Z"
    podsGoneAt: "2026-04-20T19:02:47.456937Z"
    reason: 'memory: 612 MiB were available (400 MiB mapped, 0 MiB newly swapped),
      and pods held 2268 MiB'
    requestedAt: "2026-04-20T19:02:44.718117Z"
    returnsAt: "2026-04-20T19:32:44Z"
