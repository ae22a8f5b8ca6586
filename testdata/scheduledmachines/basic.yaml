# Written for the Rust version: office hours in New York, without killIfCommands.
apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  name: basic
  namespace: default
spec:
  schedule:
    daysOfWeek:
      - mon-fri
    hoursOfDay:
      - "9-17"
    timezone: America/New_York
    enabled: true
  clusterName: team-a
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.37.2+k0s.0
      args:
        - --labels=team=a
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: 192.0.2.10
      port: 22
      user: root
      sshKeyRef:
        name: ssh-key
  machineTemplate:
    labels:
      node-role.kubernetes.io/worker: ""
    annotations:
      5spot.finos.org/scheduled-by: 5spot
  priority: 50
  gracefulShutdownTimeout: 5m
  nodeDrainTimeout: 10m
  killSwitch: false
