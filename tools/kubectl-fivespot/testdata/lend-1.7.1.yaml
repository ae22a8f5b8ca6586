apiVersion: v1
items:
- apiVersion: 5spot.finos.org/v1alpha1
  kind: ScheduledMachine
  metadata:
    name: ws-1
    namespace: team-a
  spec:
    afterReclaim: Return
    bootstrapSpec:
      apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
      kind: K0sWorkerConfig
      spec:
        version: v1.34.1+k0s.0
    clusterName: c
    gracefulShutdownTimeout: 5m
    hostIsolation: Full
    infrastructureSpec:
      apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
      kind: RemoteMachine
      spec:
        address: ws-1.test
        port: 22
        sshKeyRef:
          name: key
        user: root
    killIfCommands:
    - idea
    - steam
    nodeDrainTimeout: 10m
    returnAfter: 12h
    schedule:
      timezone: UTC
      windows:
      - daysOfWeek:
        - mon-fri
        hoursOfDay:
        - 19-6
      - daysOfWeek:
        - sat-sun
        hoursOfDay:
        - 0-23
kind: List
