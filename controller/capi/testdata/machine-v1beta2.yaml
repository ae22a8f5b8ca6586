apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  name: ws-1
  namespace: team-a
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: child
    node-role.kubernetes.io/worker: ""
  annotations:
    5spot.finos.org/scheduled-by: team-a
    5spot.finos.org/scheduled-machine-uid: 3f0c9a52-6d0e-4a55-9f43-5a3c2f1f7d11
    5spot.finos.org/system-hostname: "false"
    5spot.finos.org/cleans-pods: "true"
    5spot.finos.org/guard-takes-deletions: "true"
    5spot.finos.org/join-check: cf9facd7970968aa
    cluster.x-k8s.io/skip-remediation: "true"
    machine.cluster.x-k8s.io/exclude-node-draining: "true"
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: "true"
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1beta1
    kind: ScheduledMachine
    name: ws-1
    uid: 3f0c9a52-6d0e-4a55-9f43-5a3c2f1f7d11
spec:
  clusterName: child
  version: v1.34.1
  deletion:
    nodeDeletionTimeoutSeconds: 10
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: ws-1
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: ws-1
