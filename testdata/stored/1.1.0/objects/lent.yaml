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
  appliedNodeTaints:
  - effect: PreferNoSchedule
    key: batch
    value: night
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-2
    namespace: team-a
  conditions:
  - lastTransitionTime: '2027-01-04T22:48:56Z'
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
  - lastTransitionTime: '2027-01-04T22:49:00Z'
    message: ''
    observedGeneration: 1
    reason: TaintsApplied
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2027-01-04T22:49:00Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2027-01-04T22:49:00Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2027-01-04T22:49:02Z'
    message: Agent v0, proc-connector. ["java"] also match any process that has them in its arguments, for example "man java"
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-2
    namespace: team-a
  lastScheduledTime: '2027-01-04T22:48:56Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-2
    namespace: team-a
    uid: 1ed197ad-e4f5-4f89-819e-7f51cf6e587e
  nodeRef:
    name: ws-2
    uid: 9f2f4dd7-8c85-410d-b0a4-a2e1bbd82851
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://127.1.0.2:22
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/cleans-pods: 'true'
    5spot.finos.org/join-check: 2373b52873d1cf0e
    5spot.finos.org/scheduled-machine-uid: 2b66d782-307b-4b66-8df1-aa5d42271125
    5spot.finos.org/system-hostname: 'false'
    cluster.x-k8s.io/skip-remediation: 'true'
    machine.cluster.x-k8s.io/exclude-node-draining: 'true'
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: 'true'
  creationTimestamp: '2027-01-04T22:48:56Z'
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 3
  labels:
    5spot.finos.org/scheduled-machine: ws-2
    cluster.x-k8s.io/cluster-name: team-a-child
    pool: desks
  name: ws-2
  namespace: team-a
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1alpha1
    kind: ScheduledMachine
    name: ws-2
    uid: 2b66d782-307b-4b66-8df1-aa5d42271125
  - apiVersion: cluster.x-k8s.io/v1beta2
    kind: Cluster
    name: team-a-child
    uid: 68bf5fbd-ec74-40be-8a2b-f7e4bce19682
  uid: 1ed197ad-e4f5-4f89-819e-7f51cf6e587e
spec:
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: ws-2
    dataSecretName: ws-2
  clusterName: team-a-child
  deletion:
    nodeDeletionTimeoutSeconds: 10
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: ws-2
  providerID: remote-machine://127.1.0.2:22
status:
  conditions:
  - lastTransitionTime: '2027-01-04T22:48:58Z'
    message: ''
    observedGeneration: 3
    reason: NotReady
    status: 'False'
    type: Available
  - lastTransitionTime: '2027-01-04T22:49:00Z'
    message: |-
      * NodeHealthy:
        * Node.MemoryPressure: Condition not yet reported
        * Node.DiskPressure: Condition not yet reported
        * Node.PIDPressure: Condition not yet reported
    observedGeneration: 3
    reason: ReadyUnknown
    status: Unknown
    type: Ready
  - lastTransitionTime: '2027-01-04T22:48:59Z'
    message: ''
    observedGeneration: 3
    reason: Ready
    status: 'True'
    type: BootstrapConfigReady
  - lastTransitionTime: '2027-01-04T22:49:00Z'
    message: ''
    observedGeneration: 3
    reason: Ready
    status: 'True'
    type: InfrastructureReady
  - lastTransitionTime: '2027-01-04T22:48:58Z'
    message: |-
      * Node.MemoryPressure: Condition not yet reported
      * Node.DiskPressure: Condition not yet reported
      * Node.PIDPressure: Condition not yet reported
    observedGeneration: 3
    reason: NodeHealthyUnknown
    status: Unknown
    type: NodeHealthy
  - lastTransitionTime: '2027-01-04T22:48:59Z'
    message: ''
    observedGeneration: 3
    reason: NodeReady
    status: 'True'
    type: NodeReady
  - lastTransitionTime: '2027-01-04T22:48:58Z'
    message: ''
    observedGeneration: 3
    reason: NotUpdating
    status: 'False'
    type: Updating
  - lastTransitionTime: '2027-01-04T22:48:57Z'
    message: ''
    observedGeneration: 3
    reason: NotPaused
    status: 'False'
    type: Paused
  - lastTransitionTime: '2027-01-04T22:48:58Z'
    message: ''
    observedGeneration: 3
    reason: NotDeleting
    status: 'False'
    type: Deleting
  deprecated:
    v1beta1:
      conditions:
      - lastTransitionTime: '2027-01-04T22:49:00Z'
        status: 'True'
        type: Ready
      - lastTransitionTime: '2027-01-04T22:48:59Z'
        status: 'True'
        type: BootstrapReady
      - lastTransitionTime: '2027-01-04T22:49:00Z'
        status: 'True'
        type: InfrastructureReady
      - lastTransitionTime: '2027-01-04T22:49:00Z'
        status: 'True'
        type: NodeHealthy
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  lastUpdated: '2027-01-04T22:49:00Z'
  nodeInfo:
    architecture: ''
    bootID: ''
    containerRuntimeVersion: ''
    kernelVersion: ''
    kubeProxyVersion: ''
    kubeletVersion: v1.37.2
    machineID: c1dab76c4439a741cf94014be62cae98
    operatingSystem: ''
    osImage: ''
    systemUUID: ''
  nodeRef:
    name: ws-2
  observedGeneration: 3
  phase: Running
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: 2b66d782-307b-4b66-8df1-aa5d42271125
    5spot.finos.org/template-hash: de1f86b01f10b7bfa32aced063ad547b
  creationTimestamp: '2027-01-04T22:48:56Z'
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-2
    cluster.x-k8s.io/cluster-name: team-a-child
  name: ws-2
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-2
    uid: 1ed197ad-e4f5-4f89-819e-7f51cf6e587e
  uid: 2c622182-56bd-426f-b608-d7a56f0d5f95
spec:
  files:
  - content: |
      # omitted
    path: /run/5spot-join/clean.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/join.sh
    permissions: '0700'
  - content: |
      machine ws-2
      command java
      argv java
    path: /run/5spot-join/data
    permissions: '0700'
  preStartCommands:
  - sh /run/5spot-join/join.sh
  version: v1.37.2+k0s.0
status:
  dataSecretName: ws-2
  initialization:
    dataSecretCreated: true
  ready: true
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: 2b66d782-307b-4b66-8df1-aa5d42271125
    5spot.finos.org/template-hash: 72f927c0619c42ef1cda9ca0d342b1d0
  creationTimestamp: '2027-01-04T22:48:56Z'
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 2
  labels:
    5spot.finos.org/scheduled-machine: ws-2
    cluster.x-k8s.io/cluster-name: team-a-child
  name: ws-2
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-2
    uid: 1ed197ad-e4f5-4f89-819e-7f51cf6e587e
  uid: 42af6ab6-b87f-4d6c-a3a7-a4fc6fae4062
spec:
  address: 127.1.0.2
  customCleanUpCommands:
  - |-
    sh -c 'limit() {
    # omitted
    rm -rf "$root/run/5spot-join"' 5spot-clean-up ws-2
  port: 22
  providerID: remote-machine://127.1.0.2:22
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
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","mode":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}'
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
---
apiVersion: v1
data:
  reclaim.toml: |
    # spec.killIfCommands of ScheduledMachine team-a/ws-2. Change it there: an edit here is overwritten.
    match_commands = [
      'java'
    ]
    match_argv_substrings = [
      'java'
    ]
    poll_interval_ms = 250
kind: ConfigMap
metadata:
  creationTimestamp: '2027-01-04T22:49:01Z'
  labels:
    5spot.finos.org/projected-by: 9bc95e06f32a89c6
    5spot.finos.org/scheduled-machine: ws-2
  name: reclaim-agent-ws-2
  namespace: 5spot-system
  uid: f7bdec00-f907-446a-8e9f-6664b68c8200
