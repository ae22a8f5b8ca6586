apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  creationTimestamp: "2026-04-20T19:00:00Z"
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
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
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: ws-1
      port: 22
      sshKeyRef:
        name: ssh
      user: root
  killIfCommands:
  - idea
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
    observedGeneration: 1
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 1
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: In schedule until 2026-04-22T00:00:00Z
    observedGeneration: 1
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: A program of spec.killIfCommands runs on the host. The machine joins
      when the program exits. On the host, sudo journalctl -t 5spot-join names the
      process
    observedGeneration: 1
    reason: HostRefuses
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: A program of spec.killIfCommands runs on the host. The machine joins
      when the program exits. On the host, sudo journalctl -t 5spot-join names the
      process
    observedGeneration: 1
    reason: HostRefuses
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 1
    reason: NoNode
    status: "False"
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:00Z"
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  message: A program of spec.killIfCommands runs on the host. The machine joins when
    the program exits. On the host, sudo journalctl -t 5spot-join names the process
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 1
  phase: Pending
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: "true"
    5spot.finos.org/guard-takes-deletions: "true"
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
    5spot.finos.org/host-scripts: 0a6403ea27a820a4d0edb3e6e3a8df66
    5spot.finos.org/join-check: 8817495f99503e34
    5spot.finos.org/join-spec: 8e10949a276200a360306f8e5ba647bb
    5spot.finos.org/kubelet-port: "10250"
    5spot.finos.org/pod-network: bgp-port=179
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/skipped-checks: ip6-filter
    5spot.finos.org/system-hostname: "false"
    cluster.x-k8s.io/skip-remediation: "true"
    machine.cluster.x-k8s.io/exclude-node-draining: "true"
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: "true"
  creationTimestamp: "2026-04-20T19:00:00Z"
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
  uid: ws-1-5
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
    5spot.finos.org/join-spec: 4b67871eb733a34dab63ebe904e7fae4
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/skipped-checks: ip6-filter
    5spot.finos.org/template-hash: 946157ca3fc4adcd259d0c8d4d50c281
  creationTimestamp: "2026-04-20T19:00:00Z"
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
    uid: ws-1-5
  uid: ws-1-3
spec:
  args:
  - --taints=5spot.finos.org/agent-not-armed:NoSchedule
  - --kubelet-extra-args="$(cat /run/5spot-join/cgroup-flags) $(cat /run/5spot-join/eviction-flags)
    --system-reserved=memory=$(cat /run/5spot-join/reserved-memory)"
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
      uploaded /etc/k0smotron/bootstrap.sh
      uploaded /etc/haproxy/certs/ca.crt
      uploaded /etc/haproxy/certs/server.crt
      uploaded /etc/haproxy/certs/server.key
      created /usr/local/bin/k0s
      overwritten /usr/local/bin/k0s
      isolation Full
      program /usr/local/bin/k0s
      download https://get.k0s.sh
      k0s-directory /var/lib/k0s
      skip-check ip6-filter
      bgp-port 179
      port 10250
      free-port 10250
      clean-up controller
      owner present
      agent needed
      priority idle
      command idea
      argv idea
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
    5spot.finos.org/join-attempt: "2026-04-20T19:02:07Z"
    5spot.finos.org/join-spec: f49c18369f92cdff4013711590c4a96e
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 958f92303648bba98ed69bec74ad9190
  creationTimestamp: "2026-04-20T19:00:00Z"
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
    uid: ws-1-5
  uid: ws-1-4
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
  - lastTransitionTime: "2026-04-20T19:00:03Z"
    message: See the controller's log
    status: "False"
    type: BootstrapExecSucceeded
  deprecated:
    v1beta1:
      failureMessage: 'Process exited with status 75 (This machine does not join its
        cluster: text of the host)'
