# An artist's workstation that renders at night. Only pods that tolerate the taint run there. After
# a reclaim, the machine stays out until you run `kubectl fivespot return render-1`.
apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  name: render-1
  namespace: team-a
spec:
  clusterName: team-a-child
  schedule:
    # The schedule is open in every minute that matches: from 22:00 to 6:00.
    cron: "* 22-5 * * *"
    except: ["2027-12-24", "2027-12-31/2028-01-02"]
    timezone: America/New_York
  killIfCommands: ["comm:blender", "comm:.blender-wrappe"] # the second is Blender from Nix
  afterReclaim: Hold
  nodeTaints:
    - {key: example.org/workload, value: render, effect: NoSchedule}
  nodeDrainTimeout: 30m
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
      address: render-1.example.org
      user: lender
      useSudo: true
      sshKeyRef:
        name: render-1-ssh
