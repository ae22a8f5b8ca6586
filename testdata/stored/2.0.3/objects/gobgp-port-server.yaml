apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: "2026-04-20T19:00:00Z"
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 2
  name: ws-1
  namespace: team-a
  uid: ws-1-2
spec:
  afterReclaim: Return
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    spec:
      version: v1.37.0+k0s.0
  clusterName: lab
  gracefulShutdownTimeout: 5m
  hostPriority: Normal
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: ws-1
      port: 22
      sshKeyRef:
        name: ssh
      user: root
  killSwitch: false
  nodeDrainTimeout: 5m
  priority: 50
  schedule:
    daysOfWeek:
    - mon
    - tue
    enabled: true
    hoursOfDay:
    - 0-23
    timezone: UTC
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 2
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 2
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: In schedule until 2026-04-22T00:00:00Z
    observedGeneration: 2
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.nodeTaints is empty
    observedGeneration: 2
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: 'A program on the host uses the kubelet''s port, or a port of kube-router.
      For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For
      port 8080, set spec.network.kuberouter.metricsPort to 0 in the cluster''s k0sConfig.
      For port 50051, upgrade the cluster to k0s 1.35 or later. Or ask the host''s
      owner to free the port. On the host, the details are in: sudo journalctl -t
      5spot-join'
    observedGeneration: 2
    reason: HostRefuses
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: 'A program on the host uses the kubelet''s port, or a port of kube-router.
      For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For
      port 8080, set spec.network.kuberouter.metricsPort to 0 in the cluster''s k0sConfig.
      For port 50051, upgrade the cluster to k0s 1.35 or later. Or ask the host''s
      owner to free the port. On the host, the details are in: sudo journalctl -t
      5spot-join'
    observedGeneration: 2
    reason: HostRefuses
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:15Z"
    message: 'A program on the host uses the kubelet''s port, or a port of kube-router.
      For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For
      port 8080, set spec.network.kuberouter.metricsPort to 0 in the cluster''s k0sConfig.
      For port 50051, upgrade the cluster to k0s 1.35 or later. Or ask the host''s
      owner to free the port. On the host, the details are in: sudo journalctl -t
      5spot-join'
    observedGeneration: 2
    reason: HostRefuses
    status: "True"
    type: HostUnfit
  - lastTransitionTime: "2026-04-20T19:00:15Z"
    message: 'A program on the host uses the kubelet''s port, or a port of kube-router.
      For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For
      port 8080, set spec.network.kuberouter.metricsPort to 0 in the cluster''s k0sConfig.
      For port 50051, upgrade the cluster to k0s 1.35 or later. Or ask the host''s
      owner to free the port. On the host, the details are in: sudo journalctl -t
      5spot-join'
    observedGeneration: 2
    reason: HostUnfit
    status: "True"
    type: AwaitingProgress
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:08Z"
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-8
  message: 'A program on the host uses the kubelet''s port, or a port of kube-router.
    For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For
    port 8080, set spec.network.kuberouter.metricsPort to 0 in the cluster''s k0sConfig.
    For port 50051, upgrade the cluster to k0s 1.35 or later. Or ask the host''s owner
    to free the port. On the host, the details are in: sudo journalctl -t 5spot-join'
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 2
  phase: Pending
  refusal:
    address: ws-1:22
    reason: PortInUse
    since: "2026-04-20T19:00:15Z"
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: "true"
    5spot.finos.org/guard-takes-deletions: "true"
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
    5spot.finos.org/join-check: cf9facd7970968aa
    5spot.finos.org/join-spec: 2a94a9679d393181708a0ef5d91bd0ad
    5spot.finos.org/kubelet-port: "10250"
    5spot.finos.org/pod-network: bgp-port=179 gobgp-port=50051
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/skipped-checks: ip6-filter
    5spot.finos.org/system-hostname: "false"
    cluster.x-k8s.io/skip-remediation: "true"
    machine.cluster.x-k8s.io/exclude-node-draining: "true"
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: "true"
  creationTimestamp: "2026-04-20T19:00:08Z"
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 2
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1beta1
    kind: ScheduledMachine
    name: ws-1
    uid: ws-1-2
  uid: ws-1-8
spec:
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: ws-1
    dataSecretName: ws-1-bootstrap
  clusterName: lab
  deletion:
    nodeDeletionTimeoutSeconds: 10
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: ws-1
status:
  initialization:
    bootstrapDataSecretCreated: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/join-spec: 43a3bc2399c3490a2d6d01d5a414212c
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/skipped-checks: ip6-filter
    5spot.finos.org/template-hash: 946157ca3fc4adcd259d0c8d4d50c281
  creationTimestamp: "2026-04-20T19:00:08Z"
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: ws-1-8
  uid: ws-1-6
spec:
  args:
  - --kubelet-extra-args="--system-reserved=memory=$(cat /run/5spot-join/reserved-memory)"
  files:
  - content: |
      # omitted
    path: /run/5spot-join/clean.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/files.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/network.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/units.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/guard.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/protect.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/start.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/join.sh
    permissions: "0700"
  - content: |
      machine ws-1
      cluster team-a/lab
      token /etc/k0s.token
      uploaded /etc/k0smotron/k0s_install.sh
      uploaded /etc/haproxy/certs/ca.crt
      uploaded /etc/haproxy/certs/server.crt
      uploaded /etc/haproxy/certs/server.key
      created /usr/local/bin/k0s
      overwritten /usr/local/bin/k0s
      program /usr/local/bin/k0s
      download https://get.k0s.sh
      k0s-directory /var/lib/k0s
      skip-check ip6-filter
      bgp-port 179
      gobgp-port 50051
      port 10250
      free-port 10250
      clean-up controller
    path: /run/5spot-join/data
    permissions: "0700"
  postStartCommands:
  - sh /var/lib/5spot-host/start.sh k0s
  preStartCommands:
  - sh /run/5spot-join/join.sh
  - sh /var/lib/5spot-host/start.sh download
  version: v1.37.0+k0s.0
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/join-attempt: "2026-04-20T19:02:15Z"
    5spot.finos.org/join-spec: 6e1e2e20548a0d8bc4417becaa0af9db
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 958f92303648bba98ed69bec74ad9190
  creationTimestamp: "2026-04-20T19:00:08Z"
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: ws-1-8
  uid: ws-1-7
spec:
  address: ws-1
  customCleanUpCommands:
  - |-
    sh -c 'machine=$1 root=${2-} cluster=team-a/lab
    # omitted
    rm -f "$root/run/5spot-join-failed"' 5spot-clean-up ws-1
  port: 22
  sshKeyRef:
    name: ssh
  user: root
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:11Z"
    message: See the controller's log
    status: "False"
    type: BootstrapExecSucceeded
  deprecated:
    v1beta1:
      failureMessage: Process exited with status 108
