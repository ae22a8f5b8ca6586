# A server that has no owner. It is lent by schedule alone, with all its memory and at normal
# priority. Without killIfCommands it gets no agent, so do not use this sample for a workstation.
# See docs/start/scheduledmachine.md#lend-a-server.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: server-1
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule:
    windows:
      - {daysOfWeek: [mon-fri], hoursOfDay: ["19-6"]}
      - {daysOfWeek: [sat-sun], hoursOfDay: ["0-23"]}
    timezone: Europe/Zurich
  # Normal without killIfCommands marks a server. Otherwise the host is assumed to have an owner: it
  # is isolated, and pods get only idle CPU and disk time.
  hostPriority: Normal
  # By default, part of the memory is kept from pods.
  memoryReserve: "0%"
  nodeDrainTimeout: 10m
  machineTemplate:
    version: v1.37.4+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec: {}
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 192.0.2.41
      user: root
      sshKeyRef:
        name: server-1-ssh
