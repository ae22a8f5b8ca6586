# A workstation whose Node has a dedicated IP address, so that the cluster does not touch the owner's
# network. The host needs Ethernet, DHCP and busybox. See docs/guides/dedicated-ip.md.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: ws-own-address
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule: {daysOfWeek: [mon-fri], hoursOfDay: ["19-6"], timezone: Europe/Zurich}
  killIfCommands: ["comm:idea", "comm:fsnotifier", "com.intellij.idea.Main", "/reaper SteamLaunch"]
  hostNetworking: Dedicated
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 192.0.2.25
      user: root
      sshKeyRef:
        name: ws-own-address-ssh
  machineTemplate:
    version: v1.37.4+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec: {}
