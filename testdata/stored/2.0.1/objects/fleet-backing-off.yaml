apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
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
  - lastTransitionTime: "2026-04-20T19:10:17Z"
    message: There is no Machine
    observedGeneration: 1
    reason: NoMachine
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:02:15Z"
    message: 'The machine had no armed agent for 10 minutes, so it is removed and
      joins again from 2026-04-20T19:15:00Z, or after a change of the spec. Node ws-1
      is labelled, and no agent has reported yet. If this lasts, check that the pod
      of DaemonSet 5spot-system/5spot-reclaim-agent on ws-1 can pull its image and
      is ready. For a program that reports no state instead: `kubectl -n team-a annotate
      --overwrite sm ws-1 5spot.finos.org/agent-check=off --field-manager=5spot`.
      ["idea"] also match any process that has them in its arguments, for example
      "man idea". To match the command name only, write comm:NAME'
    observedGeneration: 1
    reason: Pending
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 1
    reason: NoNode
    status: "False"
    type: AgentReady
  - lastTransitionTime: "2026-04-20T19:10:17Z"
    message: 'The machine had no armed agent for 10 minutes, so it is removed and
      joins again from 2026-04-20T19:15:00Z, or after a change of the spec. Node ws-1
      is labelled, and no agent has reported yet. If this lasts, check that the pod
      of DaemonSet 5spot-system/5spot-reclaim-agent on ws-1 can pull its image and
      is ready. For a program that reports no state instead: `kubectl -n team-a annotate
      --overwrite sm ws-1 5spot.finos.org/agent-check=off --field-manager=5spot`.
      ["idea"] also match any process that has them in its arguments, for example
      "man idea". To match the command name only, write comm:NAME'
    observedGeneration: 1
    reason: BackingOff
    status: "True"
    type: Replacement
  - lastTransitionTime: "2026-04-20T19:10:17Z"
    message: 'The machine had no armed agent for 10 minutes, so it is removed and
      joins again from 2026-04-20T19:15:00Z, or after a change of the spec. Node ws-1
      is labelled, and no agent has reported yet. If this lasts, check that the pod
      of DaemonSet 5spot-system/5spot-reclaim-agent on ws-1 can pull its image and
      is ready. For a program that reports no state instead: `kubectl -n team-a annotate
      --overwrite sm ws-1 5spot.finos.org/agent-check=off --field-manager=5spot`.
      ["idea"] also match any process that has them in its arguments, for example
      "man idea". To match the command name only, write comm:NAME'
    observedGeneration: 1
    reason: Pending
    status: "True"
    type: AwaitingProgress
  inSchedule: true
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:00Z"
  message: 'The machine had no armed agent for 10 minutes, so it is removed and joins
    again from 2026-04-20T19:15:00Z, or after a change of the spec. Node ws-1 is labelled,
    and no agent has reported yet. If this lasts, check that the pod of DaemonSet
    5spot-system/5spot-reclaim-agent on ws-1 can pull its image and is ready. For
    a program that reports no state instead: `kubectl -n team-a annotate --overwrite
    sm ws-1 5spot.finos.org/agent-check=off --field-manager=5spot`. ["idea"] also
    match any process that has them in its arguments, for example "man idea". To match
    the command name only, write comm:NAME'
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 1
  phase: Pending
  replacement:
    attempts: 1
    failedAt: "2026-04-20T19:10:17Z"
    reason: AgentNotArmed
