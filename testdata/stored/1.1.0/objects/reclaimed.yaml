apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  creationTimestamp: '2027-01-04T22:48:56Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-2
  namespace: team-a
  uid: 2b66d782-307b-4b66-8df1-aa5d42271125
spec:
  afterReclaim: Return
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.37.2+k0s.0
  clusterName: team-a-child
  gracefulShutdownTimeout: 5m
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: 127.1.0.2
      port: 22
      user: root
  killIfCommands:
  - java
  killSwitch: false
  machineTemplate:
    labels:
      pool: desks
  nodeDrainTimeout: 5m
  nodeTaints:
  - effect: PreferNoSchedule
    key: batch
    value: night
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
  - lastTransitionTime: '2027-01-04T22:49:09Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2027-01-04T22:48:56Z'
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2027-01-04T22:49:10Z'
    message: There is no Node to apply the taints to
    observedGeneration: 1
    reason: NoNode
    status: 'False'
    type: NodeTainted
  - lastTransitionTime: '2027-01-04T22:49:10Z'
    message: There is no Machine
    observedGeneration: 1
    reason: NoMachine
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2027-01-04T22:49:10Z'
    message: 'Reclaimed: java was started on the host. Rejoins on Tuesday at 10:49 UTC if java is not running'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: 'True'
    type: Ready
  - lastTransitionTime: '2027-01-04T22:49:10Z'
    message: The machine is not in its cluster. ["java"] also match any process that has them in its arguments, for example "man java"
    observedGeneration: 1
    reason: NoNode
    status: 'False'
    type: AgentReady
  - lastTransitionTime: '2027-01-04T22:49:09Z'
    message: 'Reclaimed: java was started on the host. Rejoins on Tuesday at 10:49 UTC if java is not running'
    observedGeneration: 1
    reason: EmergencyReclaim
    status: 'True'
    type: Reclaimed
  inSchedule: true
  lastScheduledTime: '2027-01-04T22:48:56Z'
  message: 'Reclaimed: java was started on the host. Rejoins on Tuesday at 10:49 UTC if java is not running'
  observedGeneration: 1
  phase: Disabled
  reclaim:
    cordonedAt: '2027-01-04T22:49:09.129627Z'
    id: c481bdc09b
    machineDeletedAt: '2027-01-04T22:49:09.178941Z'
    machineGoneAt: '2027-01-04T22:49:10.792869Z'
    machineUID: 1ed197ad-e4f5-4f89-819e-7f51cf6e587e
    nodeDeletedAt: '2027-01-04T22:49:09.165204Z'
    nodeName: ws-2
    nodeUID: 9f2f4dd7-8c85-410d-b0a4-a2e1bbd82851
    observedAt: '2027-01-04T22:49:09.095269Z'
    podsDeleted: 3
    podsDeletedAt: '2027-01-04T22:49:09.137556Z'
    podsGoneAt: '2027-01-04T22:49:10.768859Z'
    reason: 'process-match: java'
    requestedAt: '2027-01-04T22:46:08.896125Z'
    returnsAt: '2027-01-05T10:49:09Z'
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/projected-by: 9bc95e06f32a89c6
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","mode":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}'
    5spot.finos.org/reclaim-reason: 'process-match: java'
    5spot.finos.org/reclaim-requested: 'true'
    5spot.finos.org/reclaim-requested-at: '2027-01-04T22:46:08.896125123Z'
    cluster.x-k8s.io/annotations-from-machine: ''
    cluster.x-k8s.io/cluster-name: team-a-child
    cluster.x-k8s.io/cluster-namespace: team-a
    cluster.x-k8s.io/labels-from-machine: ''
    cluster.x-k8s.io/machine: ws-2
  creationTimestamp: '2027-01-04T22:48:59Z'
  labels:
    5spot.finos.org/reclaim-agent: enabled
    k0smotron.io/machine-name: ws-2
    kubernetes.io/hostname: ws-2
    kubernetes.io/os: linux
  name: ws-2
  uid: 9f2f4dd7-8c85-410d-b0a4-a2e1bbd82851
spec:
  providerID: remote-machine://127.1.0.2:22
  taints:
  - effect: NoSchedule
    key: node.kubernetes.io/not-ready
  - effect: PreferNoSchedule
    key: batch
    value: night
