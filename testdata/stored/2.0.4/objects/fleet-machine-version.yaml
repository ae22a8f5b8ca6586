apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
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
    spec: {}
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
  machineTemplate:
    version: v1.37.4+k0s.0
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
  - lastTransitionTime: "2026-04-20T19:00:19Z"
    message: ""
    observedGeneration: 2
    reason: NodeReady
    status: "True"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:19Z"
    message: ""
    observedGeneration: 2
    reason: NodeReady
    status: "True"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:44Z"
    message: Agent , . ["idea"] also match any process that has them in its arguments,
      for example "man idea". To match the command name only, write comm:NAME
    observedGeneration: 2
    reason: Armed
    status: "True"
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
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  nodeRef:
    name: ws-1
    uid: ws-1-10
  observedGeneration: 2
  phase: Active
  providerID: remote-machine://ws-1:22
  ready: true
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: "true"
    5spot.finos.org/guard-takes-deletions: "true"
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
    5spot.finos.org/host-scripts: b5dd21279391c3f903371fe0b1a6335a
    5spot.finos.org/join-check: 8817495f99503e34
    5spot.finos.org/join-spec: 91711e631b91dd91c6a44eebde4bf6df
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
  generation: 3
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
  providerID: remote-machine://ws-1:22
  version: v1.37.4+k0s.0
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:08Z"
    status: "True"
    type: InfrastructureReady
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  nodeRef:
    name: ws-1
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/join-spec: 2362faee55a83b0bd0fd563eeb5e6264
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/skipped-checks: ip6-filter
    5spot.finos.org/template-hash: 686a6db04dd2c0ebf376bc075b4b7222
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
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/join-spec: 6e1e2e20548a0d8bc4417becaa0af9db
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 958f92303648bba98ed69bec74ad9190
  creationTimestamp: "2026-04-20T19:00:00Z"
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 2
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
  providerID: remote-machine://ws-1:22
  sshKeyRef:
    name: ssh
  user: root
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:08Z"
    message: ""
    status: "True"
    type: BootstrapExecSucceeded
  initialization:
    provisioned: true
---
apiVersion: v1
kind: Node
metadata:
  annotations:
    5spot.finos.org/lent-to: team-a/lab
    5spot.finos.org/projected-by: d28032c13aad4b37
    5spot.finos.org/reclaim-agent-state: '{"state":"armed","configHash":"8817495f99503e34","renewedAt":"2026-04-20T19:00:43Z","slowRenewal":true}'
  creationTimestamp: "2026-04-20T19:00:17Z"
  labels:
    5spot.finos.org/reclaim-agent: enabled
    k0smotron.io/machine-name: ws-1
  name: ws-1
  uid: ws-1-10
spec:
  providerID: remote-machine://ws-1:22
---
apiVersion: v1
data:
  reclaim.toml: |
    # spec.killIfCommands of ScheduledMachine team-a/ws-1. Change it there: an edit here is overwritten.
    match_commands = [
      'idea'
    ]
    match_argv_substrings = [
      'idea'
    ]
    poll_interval_ms = 250
kind: ConfigMap
metadata:
  creationTimestamp: "2026-04-20T19:00:18Z"
  labels:
    5spot.finos.org/projected-by: d28032c13aad4b37
    5spot.finos.org/scheduled-machine: ws-1
  name: reclaim-agent-ws-1
  namespace: 5spot-system
  uid: reclaim-agent-ws-1-12
