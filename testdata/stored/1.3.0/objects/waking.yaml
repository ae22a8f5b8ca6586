apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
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
  wakeOnLAN:
    address: 192.0.2.255
    macAddress: 02:76:94:46:04:4a
    port: 9
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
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
  - lastTransitionTime: '2026-04-20T19:14:07Z'
    message: The Node is not Ready; check that the host is on, and `kubectl describe node` in the child cluster
    observedGeneration: 1
    reason: NodeNotReady
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:14:07Z'
    message: The Node is not Ready; check that the host is on, and `kubectl describe node` in the child cluster
    observedGeneration: 1
    reason: NodeNotReady
    status: 'False'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:14:07Z'
    message: Node ws-1 is not Ready; the agent last reported "armed". ["idea"] also match any process that has them in its arguments, for example "man idea"
    observedGeneration: 1
    reason: Stale
    status: Unknown
    type: AgentReady
  - lastTransitionTime: '2026-04-20T19:24:07Z'
    message: 'Host ws-1:22 does not answer over SSH, so Machine ws-1 stays until it does, for 7 days at most. If the address is wrong, correct it in RemoteMachine ws-1. To abandon the host with k0s on it: kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/abandon=ws-1-5 --field-manager=5spot'
    observedGeneration: 1
    reason: HostAway
    status: 'True'
    type: HostAway
  - lastTransitionTime: '2026-04-20T19:58:11Z'
    message: The host does not answer over SSH after Wake-on-LAN packets for 02:76:94:46:04:4a to 192.0.2.255. Check that this is its wired network card, that Wake-on-LAN is on in the firmware and for that card, that the router and network policies pass UDP port 9 to that address, and that the host boots without a passphrase
    observedGeneration: 1
    reason: HostStaysSilent
    status: 'True'
    type: WakeFailed
  inSchedule: true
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
  message: The Node is not Ready; check that the host is on, and `kubectl describe node` in the child cluster
  nodeRef:
    name: ws-1
    uid: ws-1-3
  observedGeneration: 1
  phase: Pending
  providerID: remote-machine://ws-1:22
  shutdown:
    cordonedNodeUID: ws-1-3
    machineUID: ws-1-5
    startedAt: '2026-04-20T19:24:07.010588Z'
  wake:
    attempts: 4
    nextAt: '2026-04-20T20:14:11Z'
    woken: 1
