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
  afterReclaim: Hold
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
  kubeconfigSecretRef:
    key: config
    name: limited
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
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: connecting
    observedGeneration: 1
    reason: NotConnected
    status: 'False'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: Out of schedule until 2026-04-26T00:00:00Z
    observedGeneration: 1
    reason: OutOfSchedule
    status: 'False'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: There is no Machine
    observedGeneration: 1
    reason: NoMachine
    status: 'False'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: Out of schedule until 2026-04-26T00:00:00Z
    observedGeneration: 1
    reason: OutOfSchedule
    status: 'True'
    type: Ready
  inSchedule: false
  message: Out of schedule until 2026-04-26T00:00:00Z
  nextActivation: '2026-04-26T00:00:00Z'
  nextCleanup: '2026-04-27T00:00:00Z'
  observedGeneration: 1
  phase: Inactive
