# A workstation that leaves the cluster at every login or unlock, which suits hosts with a GPU.
# Install owner-at-desk.service on the host: docs/guides/screen-lock.md#leave-when-a-user-sits-down.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: gpu-1
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule: {daysOfWeek: [mon-sun], hoursOfDay: ["19-6"], timezone: Europe/Zurich}
  killIfCommands: [/5spot/owner-at-desk]
  lendWhileLocked: true
  # With the default of 12h, a brief unlock in the evening would keep the machine out all night.
  returnAfter: 1h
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
      address: gpu-1.example.org
      user: root
      sshKeyRef:
        name: gpu-1-ssh
