apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/host-key: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
  creationTimestamp: "2026-04-20T19:00:00Z"
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 3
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
  gracefulShutdownTimeout: 0s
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
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 3
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: ""
    observedGeneration: 3
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:04:00Z"
    message: In schedule until 2026-04-22T00:00:00Z
    observedGeneration: 3
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:00Z"
    message: spec.nodeTaints is empty
    observedGeneration: 3
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:02:03Z"
    message: There is no Machine
    observedGeneration: 3
    reason: NoMachine
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:04:00Z"
    message: 'Host ws-1:22 has the SSH host key ssh-ed25519 SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA,
      but the recorded key is ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM.
      Another computer may have its address, so it gets no join token. If the host
      was reinstalled, check the new fingerprint at its console, and accept it: kubectl
      -n team-a annotate --overwrite sm ws-1 ''5spot.finos.org/host-key=ws-1:22 ssh-ed25519
      SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA'' --field-manager=5spot.
      If its manifest in Git has this annotation, change it there. See docs/on-call.md#hostkeymismatch'
    observedGeneration: 3
    reason: HostKeyMismatch
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:02:06Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 3
    reason: NoNode
    status: "False"
    type: AgentReady
  - lastTransitionTime: "2026-04-20T19:04:00Z"
    message: 'Host ws-1:22 has the SSH host key ssh-ed25519 SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA,
      but the recorded key is ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM.
      Another computer may have its address, so it gets no join token. If the host
      was reinstalled, check the new fingerprint at its console, and accept it: kubectl
      -n team-a annotate --overwrite sm ws-1 ''5spot.finos.org/host-key=ws-1:22 ssh-ed25519
      SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA'' --field-manager=5spot.
      If its manifest in Git has this annotation, change it there. See docs/on-call.md#hostkeymismatch'
    observedGeneration: 3
    reason: HostKeyMismatch
    status: "True"
    type: HostUnfit
  - lastTransitionTime: "2026-04-20T19:04:00Z"
    message: 'Host ws-1:22 has the SSH host key ssh-ed25519 SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA,
      but the recorded key is ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM.
      Another computer may have its address, so it gets no join token. If the host
      was reinstalled, check the new fingerprint at its console, and accept it: kubectl
      -n team-a annotate --overwrite sm ws-1 ''5spot.finos.org/host-key=ws-1:22 ssh-ed25519
      SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA'' --field-manager=5spot.
      If its manifest in Git has this annotation, change it there. See docs/on-call.md#hostkeymismatch'
    observedGeneration: 3
    reason: HostKeyMismatch
    status: "True"
    type: Stalled
  inSchedule: true
  lastKubeletPort: "10250"
  lastScheduledTime: "2026-04-20T19:00:00Z"
  message: 'Host ws-1:22 has the SSH host key ssh-ed25519 SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA,
    but the recorded key is ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM.
    Another computer may have its address, so it gets no join token. If the host was
    reinstalled, check the new fingerprint at its console, and accept it: kubectl
    -n team-a annotate --overwrite sm ws-1 ''5spot.finos.org/host-key=ws-1:22 ssh-ed25519
    SHA256:yjKR7A74QgTxKoP8VHhnAmKAHD7kTVrFGc2pHO7ivEA'' --field-manager=5spot. If
    its manifest in Git has this annotation, change it there. See docs/on-call.md#hostkeymismatch'
  nextActivation: "2026-04-27T00:00:00Z"
  nextCleanup: "2026-04-22T00:00:00Z"
  observedGeneration: 3
  phase: Error
  refusal:
    address: ws-1:22
    hostKey: ws-1:22 ssh-ed25519 SHA256:vI/aiKAU4g2tIJmZ8RnbOZdwYVUtQX0sAXfl5FRAYkM
    reason: HostKeyMismatch
    since: "2026-04-20T19:04:00Z"
