# A workstation that is lent around the clock, whenever IntelliJ IDEA is not running.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: spare-1
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule:
    daysOfWeek: [mon-sun]
    hoursOfDay: ["0-23"]
    timezone: Europe/Zurich
  killIfCommands: ["comm:idea", "comm:fsnotifier", "com.intellij.idea.Main"]
  returnAfter: 10m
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
      address: 192.0.2.31
      user: root
      sshKeyRef:
        name: spare-1-ssh
