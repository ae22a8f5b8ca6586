apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/agent-seen: cluster
  creationTimestamp: '2026-04-20T19:00:00Z'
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
    metadata:
      annotations:
        example.org/room: '4.12'
      labels:
        pool: desks
    spec:
      useSystemHostname: true
      version: v1.37.0+k0s.0
  clusterName: lab
  gracefulShutdownTimeout: 5m
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    metadata:
      annotations:
        example.org/room: '4.12'
      labels:
        pool: desks
    spec:
      address: ws-1
      port: 22
      sshKeyRef:
        name: ssh
      user: root
  kata:
    key: kata.toml
    kind: Secret
    name: kata
    namespace: team-a
    restartService: k0sworker.service
  killIfCommands:
  - idea
  killSwitch: false
  nodeDrainTimeout: 5m
  priority: 50
  schedule:
    enabled: true
    except:
    - '2026-12-24'
    openUntil: '2026-04-21T06:00:00Z'
    timezone: Europe/Zurich
    windows:
    - daysOfWeek:
      - mon-fri
      hoursOfDay:
      - 19-6
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: In schedule until 2026-04-21T06:00:00Z
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: 'spec.kata is ignored: no containerd configuration is written to the host. Deliver it with spec.bootstrapSpec, and remove spec.kata'
    observedGeneration: 1
    reason: KataNotSupported
    status: 'True'
    type: NotActedUpon
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:14Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:14Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:00:32Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea". To match the command name only, write comm:NAME
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastHost:
    machineID: id-of-ws-1
    nodeName: ws-1-host
  lastScheduledTime: '2026-04-20T19:00:00Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  nextActivation: '2026-04-21T17:00:00Z'
  nextCleanup: '2026-04-21T06:00:00Z'
  nodeRef:
    name: ws-1-host
    uid: ws-1-host-3
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://ws-1:22
  ready: true
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: 'true'
    5spot.finos.org/join-check: 8817495f99503e34
    5spot.finos.org/join-spec: 3372a6db282212dfe9de6154338a0a28
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/system-hostname: 'true'
    cluster.x-k8s.io/skip-remediation: 'true'
    machine.cluster.x-k8s.io/exclude-node-draining: 'true'
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: 'true'
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 3
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1alpha1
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
status:
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:08Z'
    status: 'True'
    type: InfrastructureReady
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  nodeRef:
    name: ws-1-host
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/join-spec: de02df310c59d92fb30e12e6348abe42
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: dfd2463abb1e6de09c6fe25778380ad0
    example.org/room: '4.12'
  creationTimestamp: '2026-04-20T19:00:00Z'
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
    pool: desks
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
  - --kubelet-extra-args="$(cat /run/5spot-join/cgroup-flags) --system-reserved=memory=$(cat /run/5spot-join/reserved-memory)"
  files:
  - content: |
      # omitted
    path: /run/5spot-join/clean.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/files.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/network.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/units.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/guard.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/protect.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/isolation.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/firewall.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/checks.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/prepare.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/desk.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/start.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/join.sh
    permissions: '0700'
  - content: |
      machine ws-1
      token /etc/k0s.token
      uploaded /etc/k0smotron/k0s_install.sh
      uploaded /etc/haproxy/certs/ca.crt
      uploaded /etc/haproxy/certs/server.crt
      uploaded /etc/haproxy/certs/server.key
      created /usr/local/bin/k0s
      program /usr/local/bin/k0s
      download https://get.k0s.sh
      k0s-directory /var/lib/k0s
      port 10250
      free-port 10250
      clean-up controller
      priority idle
      command idea
      argv idea
    path: /run/5spot-join/data
    permissions: '0700'
  postStartCommands:
  - sh /var/lib/5spot-host/start.sh k0s
  preStartCommands:
  - sh /run/5spot-join/join.sh
  - sh /var/lib/5spot-host/start.sh download
  useSystemHostname: true
  version: v1.37.0+k0s.0
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/join-spec: eece02d5392e065c685510fc2161049e
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: b743fe8835cf5076d613316a2c051c84
    example.org/room: '4.12'
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 2
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
    pool: desks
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
    sh -c 'machine=$1 root=${2-}
    # omitted
    rm -f "$root/run/5spot-join-failed"' 5spot-clean-up ws-1
  port: 22
  providerID: remote-machine://ws-1:22
  sshKeyRef:
    name: ssh
  user: root
status:
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:08Z'
    message: ''
    status: 'True'
    type: BootstrapExecSucceeded
  initialization:
    provisioned: true
