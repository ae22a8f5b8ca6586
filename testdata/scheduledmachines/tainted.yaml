# Written for the Rust version: windows that wrap around midnight, taints and killIfCommands.
apiVersion: 5spot.finos.org/v1alpha1
kind: ScheduledMachine
metadata:
  name: tainted
  namespace: default
spec:
  schedule:
    daysOfWeek: [fri-mon, wed]
    hoursOfDay: [22-6, "12"]
    timezone: Europe/Zurich
    enabled: false
  clusterName: team-b
  bootstrapSpec:
    apiVersion: k0smotron.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      useSystemHostname: true
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
    kind: PooledRemoteMachine
    spec:
      pool: desks
  priority: 0
  killSwitch: true
  nodeTaints:
    - key: workload
      value: batch
      effect: NoSchedule
    - key: workload
      effect: NoExecute
    - key: example.org/shared
      effect: PreferNoSchedule
  killIfCommands: [java, victoria-metrics-prod, /opt/idea/, "my app", 'C:\Games']
