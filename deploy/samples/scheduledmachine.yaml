# A workstation that joins a cluster at night and on weekends, and leaves it at once when its owner
# starts IntelliJ IDEA or Steam. docs/reference/api.md describes every field.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  # Machine, bootstrap and infrastructure objects get this name, and so does the Node.
  name: ws-1
  # The namespace of the Cluster.
  namespace: team-a
  annotations:
    # The Node takes no pods without an armed agent, even if its cluster lacks the installer.
    5spot.finos.org/agent-check: strict
spec:
  clusterName: team-a-child
  schedule:
    windows:
      - {daysOfWeek: [mon-fri], hoursOfDay: ["19-6"]}
      - {daysOfWeek: [sat-sun], hoursOfDay: ["0-23"]}
    # Dates on which the machine is not lent:
    # except: ["2027-12-24", "2027-12-31/2028-01-02"]
    timezone: Europe/Zurich
  # If empty, no agent is installed and requests are ignored. Use names of programs, not of
  # runtimes: "java" matches any JVM. The arguments are searched, too, so "idea" also matches
  # "less ideas.md". "comm:idea" matches the command name only. Case matters.
  killIfCommands: [idea, steam]
  # After a reclaim, the owner keeps the machine for this time. Then it joins again when the
  # schedule is open and the host allows it.
  afterReclaim: Return
  returnAfter: 12h
  # Pods see no home directory and do not reach the owner's networks. The host needs nft for that.
  hostIsolation: Full
  gracefulShutdownTimeout: 5m
  nodeDrainTimeout: 10m
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.36.3+k0s.2
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: 192.0.2.21
      port: 22
      user: root
      sshKeyRef:
        name: ws-1-ssh
