apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  creationTimestamp: '2027-01-04T22:48:30Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 2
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
    enabled: false
    hoursOfDay:
    - 0-23
    timezone: UTC
status:
  conditions:
  - lastTransitionTime: '2027-01-04T22:48:43Z'
    message: ''
    observedGeneration: 2
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2027-01-04T22:48:48Z'
    message: spec.schedule.enabled is false
    observedGeneration: 2
    reason: ScheduleDisabled
    status: 'False'
    type: Scheduled
  - lastTransitionTime: '2027-01-04T22:48:48Z'
    message: There is no Node to put them on
    observedGeneration: 2
    reason: NoNode
    status: 'False'
    type: NodeTainted
  - lastTransitionTime: '2027-01-04T22:48:48Z'
    message: There is no Machine
    observedGeneration: 2
    reason: NoMachine
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2027-01-04T22:48:48Z'
    message: 'process-match: java. To give it back: kubectl -n team-a patch sm ws-1 --type=merge -p ''{"spec":{"schedule":{"enabled":true}}}'''
    observedGeneration: 2
    reason: EmergencyReclaim
    status: 'True'
    type: Ready
  - lastTransitionTime: '2027-01-04T22:48:48Z'
    message: The machine is not in its cluster. ["java"] also match whatever has them in its arguments, as in "man java"
    observedGeneration: 2
    reason: NoNode
    status: 'False'
    type: AgentReady
  - lastTransitionTime: '2027-01-04T22:48:43Z'
    message: 'process-match: java. To give it back: kubectl -n team-a patch sm ws-1 --type=merge -p ''{"spec":{"schedule":{"enabled":true}}}'''
    observedGeneration: 2
    reason: EmergencyReclaim
    status: 'True'
    type: Reclaimed
  inSchedule: true
  lastScheduledTime: '2027-01-04T22:48:30Z'
  message: 'Taken back by its owner (process-match: java). To give it back: kubectl -n team-a patch sm ws-1 --type=merge -p ''{"spec":{"schedule":{"enabled":true}}}'''
  observedGeneration: 2
  phase: Disabled
  reclaim:
    annotationsClearedAt: '2027-01-04T22:48:45.631180Z'
    cordonedAt: '2027-01-04T22:48:43.465250Z'
    eventRecordedAt: '2027-01-04T22:48:43.488294Z'
    id: '1943421858'
    machineDeletedAt: '2027-01-04T22:48:45.621793Z'
    machineGoneAt: '2027-01-04T22:48:48.070990Z'
    machineUID: e6d27d91-4fba-4435-9df4-8663584ef391
    nodeDeletedAt: '2027-01-04T22:48:43.477511Z'
    nodeName: ws-1
    nodeUID: b121b416-99ff-4b78-9ae0-bc89c46194ce
    observedAt: '2027-01-04T22:48:43.449317Z'
    podsDeleted: 3
    podsDeletedAt: '2027-01-04T22:48:43.465359Z'
    podsGoneAt: '2027-01-04T22:48:45.605651Z'
    reason: 'process-match: java'
    requestedAt: '2027-01-04T22:47:57.643839Z'
    scheduleDisabledAt: '2027-01-04T22:48:43.508892Z'
    scheduleDisabledGeneration: 2
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/projected-by: 9bc95e06f32a89c6
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","rung":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}'
    5spot.finos.org/reclaim-reason: 'process-match: java'
    5spot.finos.org/reclaim-requested: 'true'
    5spot.finos.org/reclaim-requested-at: '2027-01-04T22:47:57.643839196Z'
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
