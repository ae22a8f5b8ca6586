apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  creationTimestamp: '2027-01-04T22:48:30Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-1
  namespace: team-a
  uid: 3e2d1a0a-0ad5-4948-9ce7-d9fbaf097985
spec:
  afterReclaim: DisableSchedule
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
      address: 127.1.0.1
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
  appliedNodeTaints:
  - effect: PreferNoSchedule
    key: batch
    value: night
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2027-01-04T22:48:30Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2027-01-04T22:48:30Z'
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2027-01-04T22:48:34Z'
    message: ''
    observedGeneration: 1
    reason: TaintsApplied
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2027-01-04T22:48:34Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2027-01-04T22:48:34Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2027-01-04T22:48:35Z'
    message: Agent v0, proc-connector. ["java"] also match whatever has them in its arguments, as in "man java"
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: '2027-01-04T22:48:30Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: e6d27d91-4fba-4435-9df4-8663584ef391
  nodeRef:
    name: ws-1
    uid: b121b416-99ff-4b78-9ae0-bc89c46194ce
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://127.1.0.1:22
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: 3e2d1a0a-0ad5-4948-9ce7-d9fbaf097985
    5spot.finos.org/system-hostname: 'false'
    machine.cluster.x-k8s.io/exclude-node-draining: 'true'
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: 'true'
  creationTimestamp: '2027-01-04T22:48:30Z'
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 3
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: team-a-child
    pool: desks
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1alpha1
    kind: ScheduledMachine
    name: ws-1
    uid: 3e2d1a0a-0ad5-4948-9ce7-d9fbaf097985
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: team-a-child
    uid: 68bf5fbd-ec74-40be-8a2b-f7e4bce19682
  uid: e6d27d91-4fba-4435-9df4-8663584ef391
spec:
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: ws-1
    dataSecretName: ws-1
  clusterName: team-a-child
  deletion:
    nodeDeletionTimeoutSeconds: 10
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: ws-1
  providerID: remote-machine://127.1.0.1:22
status:
  conditions:
  - lastTransitionTime: '2027-01-04T22:48:32Z'
    message: ''
    observedGeneration: 3
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2027-01-04T22:48:34Z'
    message: |-
      * NodeHealthy:
        * Node.MemoryPressure: Condition not yet reported
        * Node.DiskPressure: Condition not yet reported
        * Node.PIDPressure: Condition not yet reported
    observedGeneration: 3
    reason: ReadyUnknown
    status: Unknown
    type: Ready
  - lastTransitionTime: '2027-01-04T22:48:33Z'
    message: ''
    observedGeneration: 3
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2027-01-04T22:48:34Z'
    message: ''
    observedGeneration: 3
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2027-01-04T22:48:32Z'
    message: |-
      * Node.MemoryPressure: Condition not yet reported
      * Node.DiskPressure: Condition not yet reported
      * Node.PIDPressure: Condition not yet reported
    observedGeneration: 3
    reason: NodeHealthyUnknown
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2027-01-04T22:48:33Z'
    message: ''
    observedGeneration: 3
    reason: NodeReady
    status: 'True'
    type: NodeReady
  - lastTransitionTime: '2027-01-04T22:48:32Z'
    message: ''
    observedGeneration: 3
    reason: NotUpdating
    status: 'False'
    type: Updating
  - lastTransitionTime: '2027-01-04T22:48:31Z'
    message: ''
    observedGeneration: 3
    reason: NotPaused
    status: 'False'
    type: Paused
  - lastTransitionTime: '2027-01-04T22:48:32Z'
    message: ''
    observedGeneration: 3
    reason: NotDeleting
    status: 'False'
    type: Deleting
  deprecated:
    v1beta1:
      conditions:
      - lastTransitionTime: '2027-01-04T22:48:34Z'
        status: 'True'
        type: Ready
      - lastTransitionTime: '2027-01-04T22:48:33Z'
        status: 'True'
        type: BootstrapReady
      - lastTransitionTime: '2027-01-04T22:48:34Z'
        status: 'True'
        type: InfrastructureReady
      - lastTransitionTime: '2027-01-04T22:48:34Z'
        status: 'True'
        type: NodeHealthy
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  lastUpdated: '2027-01-04T22:48:34Z'
  nodeInfo:
    architecture: ''
    bootID: ''
    containerRuntimeVersion: ''
    kernelVersion: ''
    kubeProxyVersion: ''
    kubeletVersion: v1.37.2
    machineID: 2e85c948d72afa2f99a3fc027cc0f3a8
    operatingSystem: ''
    osImage: ''
    systemUUID: ''
  nodeRef:
    name: ws-1
  observedGeneration: 3
  phase: Running
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: 3e2d1a0a-0ad5-4948-9ce7-d9fbaf097985
    5spot.finos.org/template-hash: de1f86b01f10b7bfa32aced063ad547b
  creationTimestamp: '2027-01-04T22:48:30Z'
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: team-a-child
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: e6d27d91-4fba-4435-9df4-8663584ef391
  uid: 4649bc4c-c981-4ef5-b540-083cff70cca2
spec:
  version: v1.37.2+k0s.0
status:
  dataSecretName: ws-1
  initialization:
    dataSecretCreated: true
  ready: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: 3e2d1a0a-0ad5-4948-9ce7-d9fbaf097985
    5spot.finos.org/template-hash: c9dbc573f0c0e14f35797db3330b4e8c
  creationTimestamp: '2027-01-04T22:48:30Z'
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 2
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: team-a-child
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: e6d27d91-4fba-4435-9df4-8663584ef391
  uid: 9c3656b3-5fb5-486b-b9aa-f55c5b1d36ab
spec:
  address: 127.1.0.1
  port: 22
  providerID: remote-machine://127.1.0.1:22
  user: root
status:
  initialization:
    provisioned: true
  ready: true
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/projected-by: 9bc95e06f32a89c6
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","rung":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}'
    cluster.x-k8s.io/annotations-from-machine: ''
    cluster.x-k8s.io/cluster-name: team-a-child
    cluster.x-k8s.io/cluster-namespace: team-a
    cluster.x-k8s.io/labels-from-machine: ''
    cluster.x-k8s.io/machine: ws-1
  creationTimestamp: '2027-01-04T22:48:33Z'
  labels:
    5spot.finos.org/reclaim-agent: enabled
    k0smotron.io/machine-name: ws-1
    kubernetes.io/hostname: ws-1
    kubernetes.io/os: linux
  name: ws-1
  uid: b121b416-99ff-4b78-9ae0-bc89c46194ce
spec:
  providerID: remote-machine://127.1.0.1:22
  taints:
  - effect: NoSchedule
    key: node.kubernetes.io/not-ready
  - effect: PreferNoSchedule
    key: batch
    value: night
---
apiVersion: v1
data:
  reclaim.toml: |
    # spec.killIfCommands of ScheduledMachine team-a/ws-1. Change it there: an edit here is put back at once.
    match_commands = [
      'java'
    ]
    match_argv_substrings = [
      'java'
    ]
    poll_interval_ms = 250
kind: ConfigMap
metadata:
  creationTimestamp: '2027-01-04T22:48:35Z'
  labels:
    5spot.finos.org/projected-by: 9bc95e06f32a89c6
    5spot.finos.org/scheduled-machine: ws-1
  name: reclaim-agent-ws-1
  namespace: 5spot-system
  uid: 00283ef7-8961-49ad-8a6b-799d87b1c869
