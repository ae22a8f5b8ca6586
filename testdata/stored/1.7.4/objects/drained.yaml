apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/agent-seen: cluster
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 2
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
  gracefulShutdownTimeout: 0s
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
    - sun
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
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 2
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 2
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:35Z'
    message: Out of schedule until 2026-04-26T00:00:00Z
    observedGeneration: 2
    reason: OutOfSchedule
    status: 'False'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 2
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:14Z'
    message: ''
    observedGeneration: 2
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:35Z'
    message: 'Host ws-1:22 cannot be cleaned: its kubelet reports, but it does not answer over SSH. Check its SSH server and its firewall. If the host has a new address, set it in spec.infrastructureSpec and in the RemoteMachine: kubectl -n team-a edit remotemachine ws-1'
    observedGeneration: 2
    reason: ShuttingDown
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:00:29Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea". To match the command name only, write comm:NAME
    observedGeneration: 2
    reason: Armed
    status: 'True'
    type: AgentReady
  - lastTransitionTime: '2026-04-20T19:00:35Z'
    message: 'Host ws-1:22 does not answer over SSH, so Machine ws-1 stays until it does, or for 7 days. That time can start again if its Node is Ready. If the address is wrong, correct it in RemoteMachine ws-1. To abandon the host with k0s on it: kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/abandon=ws-1-5 --field-manager=5spot'
    observedGeneration: 2
    reason: HostAway
    status: 'True'
    type: ShuttingDown
  - lastTransitionTime: '2026-04-20T19:00:38Z'
    message: 'Host ws-1:22 does not answer over SSH, so Machine ws-1 stays until it does, or for 7 days. That time can start again if its Node is Ready. If the address is wrong, correct it in RemoteMachine ws-1. To abandon the host with k0s on it: kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/abandon=ws-1-5 --field-manager=5spot'
    observedGeneration: 2
    reason: HostAway
    status: 'True'
    type: HostAway
  - lastTransitionTime: '2026-04-20T19:00:38Z'
    message: 'Host ws-1:22 cannot be cleaned: its kubelet reports, but it does not answer over SSH. Check its SSH server and its firewall. If the host has a new address, set it in spec.infrastructureSpec and in the RemoteMachine: kubectl -n team-a edit remotemachine ws-1'
    observedGeneration: 2
    reason: HostAway
    status: 'True'
    type: AwaitingProgress
  inSchedule: false
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:00:00Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  message: 'Host ws-1:22 does not answer over SSH, so Machine ws-1 stays until it does, or for 7 days. That time can start again if its Node is Ready. If the address is wrong, correct it in RemoteMachine ws-1. To abandon the host with k0s on it: kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/abandon=ws-1-5 --field-manager=5spot'
  nextActivation: '2026-04-26T00:00:00Z'
  nextCleanup: '2026-04-27T00:00:00Z'
  nodeRef:
    name: ws-1
    uid: ws-1-3
  observedGeneration: 2
  phase: ShuttingDown
  providerID: remote-machine://ws-1:22
  shutdown:
    cordonedNodeUID: ws-1-3
    drainStartedAt: '2026-04-20T19:00:35.866637Z'
    drainedAt: '2026-04-20T19:00:38.877652Z'
    machineUID: ws-1-5
    startedAt: '2026-04-20T19:00:35.866637Z'
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/cordoned: 'true'
    5spot.finos.org/lent-to: team-a/lab
    5spot.finos.org/projected-by: d28032c13aad4b37
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","configHash":"8817495f99503e34","renewedAt":"2026-04-20T19:00:28Z","slowRenewal":true}'
  creationTimestamp: '2026-04-20T19:00:12Z'
  labels:
    5spot.finos.org/reclaim-agent: enabled
    k0smotron.io/machine-name: ws-1
  name: ws-1
  uid: ws-1-3
spec:
  providerID: remote-machine://ws-1:22
  unschedulable: true
