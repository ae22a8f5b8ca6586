apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: "2026-04-20T19:00:00Z"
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
    enabled: false
    hoursOfDay:
    - 0-23
    timezone: UTC
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 2
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 2
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.schedule.enabled is false
    observedGeneration: 2
    reason: ScheduleDisabled
    status: "False"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.nodeTaints is empty
    observedGeneration: 2
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: There is no Machine
    observedGeneration: 2
    reason: NoMachine
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.schedule.enabled is false
    observedGeneration: 2
    reason: ScheduleDisabled
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 2
    reason: NoNode
    status: "False"
    type: AgentReady
  inSchedule: true
  message: spec.schedule.enabled is false
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 2
  phase: Disabled
