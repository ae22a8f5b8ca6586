apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: ws-1
  namespace: team-a
  uid: 3f0c9a52-6d0e-4a55-9f43-5a3c2f1f7d11
spec:
  schedule:
    daysOfWeek: [mon-fri]
    hoursOfDay: ["9-17"]
  clusterName: child
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.34.1+k0s.0
      args: ["--labels=team=a"]
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 192.0.2.17
      port: 22
      sshKeyRef: {name: ws-1-ssh}
  machineTemplate:
    labels:
      node-role.kubernetes.io/worker: ""
    annotations:
      5spot.finos.org/scheduled-by: team-a
    version: v1.34.1
