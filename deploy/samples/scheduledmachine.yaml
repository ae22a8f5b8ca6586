# A workstation that joins a cluster at night and on weekends, and leaves it at once when its owner
# starts IntelliJ IDEA or a Steam game. docs/reference/api.md describes every field.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  # The Machine, its provider objects and the Node all get this name.
  name: ws-1
  # The namespace of the Cluster.
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule:
    windows:
      - {daysOfWeek: [mon-fri], hoursOfDay: ["19-6"]}
      - {daysOfWeek: [sat-sun], hoursOfDay: ["0-23"]}
    # Dates on which the machine is not lent:
    # except: ["2027-12-24", "2027-12-31/2028-01-02"]
    timezone: Europe/Zurich
  # The programs that reclaim the machine. List applications, not runtimes such as "java". An entry
  # with "comm:" matches the command name only; the others are also searched for in the arguments.
  # docs/reference/matching.md has entries for common programs. Entries are case-sensitive. Without
  # any entry, no agent is installed. fsnotifier is a helper that every JetBrains IDE starts.
  killIfCommands: ["comm:idea", "comm:fsnotifier", "com.intellij.idea.Main", "/reaper SteamLaunch"]
  # After a reclaim, the owner keeps the machine for this long. The machine then rejoins once the
  # schedule is open and no listed program is running.
  afterReclaim: Return
  returnAfter: 12h
  # The default. Hides home directories and the owner's networks from pods. Requires nft on the host.
  hostIsolation: Full
  gracefulShutdownTimeout: 5m
  nodeDrainTimeout: 10m
  machineTemplate:
    # The k0s version of the cluster. With another minor version, the host may never join.
    version: v1.37.4+k0s.0
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec: {}
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: RemoteMachine
    spec:
      address: 192.0.2.21
      port: 22
      user: root
      sshKeyRef:
        name: ws-1-ssh
