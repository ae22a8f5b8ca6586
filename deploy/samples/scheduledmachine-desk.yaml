# A workstation that leaves as soon as a user sits down at it, as one with a GPU should. It needs
# owner-at-desk.service on the host: docs/guides/night.md#leave-when-a-user-sits-down.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: gpu-1
  namespace: team-a
  annotations:
    5spot.finos.org/agent-check: strict
spec:
  clusterName: team-a-child
  schedule: {daysOfWeek: [mon-sun], hoursOfDay: ["19-6"], timezone: Europe/Zurich}
  killIfCommands: [/5spot/owner-at-desk]
  lendWhileLocked: true
  # With the default, a short unlock in the evening would cost the whole night.
  returnAfter: 1h
  hostIsolation: Full
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      version: v1.36.3+k0s.2
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: gpu-1.example.org
      user: root
      sshKeyRef:
        name: gpu-1-ssh
