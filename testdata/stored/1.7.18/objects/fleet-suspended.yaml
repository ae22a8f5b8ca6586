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
    - mon-sun
    enabled: true
    hoursOfDay:
    - 0-23
    timezone: UTC
  wakeOnLAN:
    address: 192.0.2.255
    macAddress: 02:76:94:46:04:4a
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: The machine is not in its cluster. ["idea"] also match any process that
      has them in its arguments, for example "man idea". To match the command name
      only, write comm:NAME
    observedGeneration: 1
    reason: NoNode
    status: "False"
    type: AgentReady
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: ""
    observedGeneration: 1
    reason: Connected
    status: "True"
    type: ChildClusterReachable
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: ""
    observedGeneration: 1
    reason: Accepted
    status: "True"
    type: TemplatesValid
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: "True"
    type: Scheduled
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: "True"
    type: NodeTainted
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: Waiting for the infrastructure provider to set up the host
    observedGeneration: 1
    reason: WaitingForInfrastructure
    status: "False"
    type: MachineReady
  - lastTransitionTime: "2026-04-20T19:00:01Z"
    message: Waiting for the infrastructure provider to set up the host
    observedGeneration: 1
    reason: WaitingForInfrastructure
    status: "False"
    type: Ready
  - lastTransitionTime: "2026-04-20T19:00:09Z"
    message: 'The host is not woken: it refused to join because /etc/5spot/keep exists.
      When its owner has deleted that file: kubectl fivespot return ws-1 -n team-a'
    observedGeneration: 1
    reason: KeptByOwner
    status: "True"
    type: WakeSuspended
  - lastTransitionTime: "2026-04-20T19:05:09Z"
    message: 'Host ws-1:22 does not answer over SSH, so Machine ws-1 stays until it
      does, or for 7 days. That time can start again if its Node is Ready. If the
      address is wrong, correct it in RemoteMachine ws-1. To abandon the host with
      k0s on it: kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/abandon=ws-1-5
      --field-manager=5spot'
    observedGeneration: 1
    reason: HostAway
    status: "True"
    type: HostAway
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: "2026-04-20T19:00:02Z"
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  message: 'The host is not woken: it refused to join because /etc/5spot/keep exists.
    When its owner has deleted that file: kubectl fivespot return ws-1 -n team-a'
  observedGeneration: 1
  phase: Pending
  wake:
    refused: true
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: "true"
    5spot.finos.org/join-check: 8817495f99503e34
    5spot.finos.org/join-spec: a6258e62139ae702959c8d4bac02f9e6
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/system-hostname: "false"
    cluster.x-k8s.io/skip-remediation: "true"
    machine.cluster.x-k8s.io/exclude-node-draining: "true"
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: "true"
  creationTimestamp: "2026-04-20T19:00:02Z"
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 2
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
status:
  initialization:
    bootstrapDataSecretCreated: true
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta1
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/join-spec: 65972ac14a3c87357e4ca207424ab820
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 946157ca3fc4adcd259d0c8d4d50c281
  creationTimestamp: "2026-04-20T19:00:02Z"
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
  - --kubelet-extra-args="$(cat /run/5spot-join/cgroup-flags) --system-reserved=memory=$(cat
    /run/5spot-join/reserved-memory)"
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
    path: /run/5spot-join/isolation.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/firewall.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/checks.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/prepare.sh
    permissions: "0700"
  - content: |
      # omitted
    path: /run/5spot-join/desk.sh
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
    5spot.finos.org/join-attempt: "2026-04-20T19:04:09Z"
    5spot.finos.org/join-spec: eece02d5392e065c685510fc2161049e
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 958f92303648bba98ed69bec74ad9190
  creationTimestamp: "2026-04-20T19:00:02Z"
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
    sh -c 'machine=$1 root=${2-}
    export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/sbin:/sbin"
    record=$root/var/lib/5spot-host units=$root/etc/systemd/system
    backslash=$(printf "\134")
    limit() {
    if command -v timeout >/dev/null; then
    timeout "$@"
    else
    shift
    "$@"
    fi
    }
    system() (
    name=$1 IFS=:
    shift
    for directory in $PATH; do
    if [ -x "$root$directory/$name" ]; then
    limit 100 "$root$directory/$name" "$@"
    return
    fi
    done
    return 127
    )
    recorded() { sed -n "s/^$1 //p" "$record/data" 2>/dev/null; }
    resolved() { readlink -f "$1" || printf "%s\n" "$1"; }
    mount_name() { resolved "$1" | sed "s/[\]/&134/g; s/ /$backslash${backslash}040/g"; }
    mounts_at() {
    top=$(mount_name "$1")
    cut -d " " -f 2 "$root/proc/mounts" 2>/dev/null | while IFS= read -r point; do
    case $point/ in "$top"/*) printf "%s\n" "$point" ;; esac
    done
    }
    read_unit() {
    owner="" k0s=k0s cgroup_root="" data_dir=/var/lib/k0s kubelet_option="" unit=$units/k0sworker.service
    if [ ! -e "$unit" ]; then
    unit=$root/etc/init.d/k0sworker
    fi
    words=$(cat "$unit" 2>/dev/null || cat "$record/unit" 2>/dev/null) || return 1
    set -f
    for word in $(printf %s "$words" | tr -d \"); do
    case $word in
    ExecStart=*) k0s=${word#ExecStart=} ;;
    Environment=*_PROXY=* | Environment=*_proxy=*) export "${word#*=}" ;;
    --data-dir=/?*) data_dir=$(path_in "$word") ;;
    --kubelet-root-dir=/?*) kubelet_option=$(path_in "$word") ;;
    --labels=*k0smotron.io/machine-name=*) owner=${word#*k0smotron.io/machine-name=} owner=${owner%%,*} ;;
    *--cgroup-root=*) cgroup_root=${word##*--cgroup-root=} cgroup_root=${cgroup_root%%"$backslash"*} ;;
    esac
    done
    set +f
    kubelet_dir=$root${kubelet_option:-$data_dir/kubelet} data_dir=$root$data_dir
    sandboxes=$data_dir/containerd/io.containerd.metadata.v1.bolt/meta.db
    cgroup_root=${cgroup_root:-$(profile | sed -n "s/^cgroupRoot: //p")}
    cgroup_root=${cgroup_root#/} cgroup_root=${cgroup_root%/}
    }
    path_in() { printf "%s\n" "${1#*=}" | sed "s/[\]x20/ /g"; }
    profile() { cat "$root/run/k0s/kubelet/config.yaml" || cat "$data_dir/kubelet-config.yaml"; } 2>/dev/null
    owner_has_kubernetes() {
    for service in kubelet k3s k3s-agent rke2-server rke2-agent snap.k8s.kubelet snap.microk8s.daemon-kubelite; do
    for prefix in etc lib usr/lib usr/local/lib; do
    if [ -e "$root/$prefix/systemd/system/$service.service" ]; then
    return 0
    fi
    done
    done
    owner_has_k0s_controller
    }
    owner_has_k0s_controller() { [ -e "$units/k0scontroller.service" ] || [ -e "$root/var/lib/k0s/pki/ca.key" ]; }
    write_existing() {
    value=$1
    shift
    for file; do
    if [ -e "$file" ]; then
    echo "$value" >"$file"
    fi
    done
    }
    each_pod_cgroup() {
    top=$root/sys/fs/cgroup slices="" stem=""
    if [ ! -e "$top/cgroup.controllers" ]; then
    top=$top/${2-*}
    fi
    for part in $(printf %s "$cgroup_root" | tr /- " _") kubepods; do
    slices=$slices/$stem$part.slice stem=$stem$part-
    done
    for pods in $top/"$cgroup_root"/kubepods $top"$slices"; do
    if [ ! -d "$pods" ]; then
    continue
    elif [ -z "$cgroup_root" ] && owner_has_kubernetes; then
    each_own_pod "$1"
    else
    "$1" "$pods"
    fi
    done
    }
    each_own_pod() {
    for pod in "$kubelet_dir"/pods/*; do
    if [ -d "$pod" ]; then
    find "$pods" -maxdepth 2 -name "*pod$(printf %s "${pod##*/}" | tr - "?")*" | while read -r group; do
    "$1" "$group"
    done
    fi
    done
    }
    raise_priority() {
    if [ "$cgroup_root" = kubepods.slice ] || [ "$cgroup_root" = 5spot.slice ]; then
    write_existing 0 "${1%/*}/cpu.idle"
    write_existing 10000 "$1/cpu.weight"
    write_existing 262144 "$1/cpu.shares"
    fi
    }
    kill_cgroup() {
    if [ -e "$1/cgroup.kill" ]; then
    raise_priority "$1" # the write needs a lock of the kernel that an idle process may hold
    echo 1 >"$1/cgroup.kill" && return
    fi
    cgroup=$1
    set -- -e 0
    for _ in 1 2 3 4 5; do
    pids=$(find "$cgroup" -name cgroup.procs -exec cat {} + | grep -vxF "$@") || return 0
    kill -9 $pids
    raise_priority "$cgroup"
    [ ${#pids} -gt 100000 ] || set -- "$@" -e "$pids"
    done 2>/dev/null
    }
    kill_with_children() {
    lists=
    for pid; do lists="$lists $root/proc/$pid/task/*/children"; done
    kill -9 "$@" $(cat $lists </dev/null)
    }
    kill_shims() {
    if owner_has_k0s_controller; then
    return
    fi
    for process in "$root"/proc/[0-9]*; do
    comm=
    IFS= read -r comm <"$process/comm"
    if [ "$comm" = containerd-shim ] && ! grep -q "^NSpid:.*[0-9][[:blank:]][0-9]" "$process/status"; then
    case $(tr "\000" " " <"$process/cmdline") in *" /run/k0s/"*) kill_with_children "${process##*/}" ;; esac
    fi
    done 2>/dev/null
    }
    kill_kubelet() {
    if owner_has_k0s_controller; then
    return
    fi
    read -r pid <"$root/run/k0s/kubelet.pid" || return 0
    arguments=
    read -r arguments <"$root/proc/$pid/cmdline"
    case $arguments in *kubelet--*"=/run/k0s/"*) kill -9 "$pid" ;; esac
    } 2>/dev/null
    kill_runtime() {
    set --
    for pid in $(cat "$root"/sys/fs/cgroup/*.slice/k0sworker.service/cgroup.procs "$root"/sys/fs/cgroup/systemd/*.slice/k0sworker.service/cgroup.procs); do
    comm=
    read -r comm <"$root/proc/$pid/comm"
    case $comm in containerd | containerd-shim) set -- "$@" "$pid" ;; esac
    done
    if [ -d "$root/sys/fs/cgroup/$cgroup_root/kubepods" ] || [ -d "$root/sys/fs/cgroup/cpu/$cgroup_root/kubepods" ]; then
    kill -9 "$@" # kill_cgroup finds the containers faster
    else
    kill_with_children "$@"
    fi
    } 2>/dev/null
    kill_pods() {
    each_pod_cgroup kill_cgroup cpu
    each_pod_cgroup kill_cgroup
    kill_shims
    }
    stop_k0s() {
    if ! system systemctl stop k0sworker && [ -e "$unit" ]; then
    limit 100 "$k0s" stop
    fi
    kill_pods
    }
    in_sandboxes() { tr "\000" "\n" <"$sandboxes" | grep -aoE "$1" | sort -u; } 2>/dev/null
    uninstall_agent() {
    agent=$root/usr/local/bin/5spot-reclaim-agent
    for _ in 1 2 3; do
    if [ ! -x "$agent" ] || limit 60 "$agent" uninstall; then
    return
    fi
    done
    }
    remove_pod_networks() {
    for namespace in $(in_sandboxes "/run/netns/cni-[0-9a-z-]{1,36}"); do
    if [ -e "$root$namespace" ] && ! grep -qsxF "$namespace" "$record/paths"; then
    system umount -l "$root$namespace"
    rm -f "$root$namespace"
    fi
    done
    }
    mounts_in_k0s() {
    for directory in "$data_dir" ${kubelet_option:+"$kubelet_dir"} "$root/run/k0s"; do
    mounts_at "$directory"
    done | grep -vxF "$(mount_name "$data_dir")" | sort -r
    }
    unmount_volumes() {
    mounts_in_k0s | sed "s/[\]/&0/g" | while IFS= read -r point; do
    system umount -l "$(printf %b "$point")" 2>/dev/null
    done
    remaining=$(mounts_in_k0s | head -n 1)
    if [ -n "$remaining" ]; then
    printf "k0s is not reset, because that would delete the files in %s; unmount it\n" "$remaining" >&2
    return 1
    fi
    }
    reset_path() {
    path=$(resolved "$1")
    if ! grep -qsxF "directory ${path#"$root"}" "$record/data"; then
    path=$1
    fi
    printf "%s\n" "${path#"$root"}"
    }
    reset_k0s() {
    if owner_has_k0s_controller; then
    rm -f "$unit" "$units/multi-user.target.wants/k0sworker.service" "$data_dir/kubelet.conf" "$kubelet_dir"/pki/kubelet-client-*
    return
    fi
    unmount_volumes || return 1
    if [ "$(recorded mounts)" != private ]; then
    remove_pod_networks
    fi
    rm -f "$sandboxes"
    if [ ! -e "$unit" ] && ! command -v "$k0s" >/dev/null; then
    return 0
    fi
    set -- "--data-dir=$(reset_path "$data_dir")"
    if [ -n "$kubelet_option" ]; then
    set -- "$@" "--kubelet-root-dir=$(reset_path "$kubelet_dir")"
    fi
    stubs=$root/run/5spot-reset
    mkdir -p "$stubs"
    ln -sf /bin/true "$stubs/userdel" || return 1
    limit 180 env PATH="$stubs:$PATH" "$k0s" reset "$@"
    rm -rf "$stubs"
    [ ! -e "$unit" ] && [ ! -e "$data_dir/kubelet.conf" ]
    }
    has_record() { [ "$(recorded machine)" = "$machine" ]; }
    load_record() { . "$record/files.sh" && . "$record/network.sh" && . "$record/units.sh"; }
    lock_record() {
    if command -v flock >/dev/null; then
    exec 9<"$record"
    limit 300 flock 9 || exit 1
    fi
    }
    begin_restore() {
    lock_record
    has_record || return 1
    touch "$record/leaving"
    if [ -e "$unit" ]; then
    cp "$unit" "$record/unit"
    fi
    limit 5 sync "$record" "$record/leaving" "$record/unit" 2>/dev/null
    load_record
    }
    restore_host() {
    begin_restore || return 0
    end_idle
    if $installed; then
    stop_k0s
    fi
    uninstall_agent
    remove_token
    if $installed; then
    remove_pod_files
    restore_network
    restore_firewall
    reset_k0s || return 1
    fi
    remove_units
    restore_files
    remove_guard
    }
    clean_up() (
    installed=true
    if ! read_unit || [ -z "$words" ]; then
    installed=false owner=$(recorded machine) owner=${owner:-$machine}
    fi
    if [ "$owner" != "$machine" ]; then
    echo "k0s on this host belongs to ${owner:-its owner}, not to Machine $machine: it is not removed" >&2
    if has_record && load_record; then
    remove_units
    remove_guard
    fi
    return 0
    fi
    if $installed; then
    kill_kubelet
    each_pod_cgroup kill_cgroup cpu
    fi
    if has_record; then
    restore_host
    elif $installed; then
    stop_k0s
    uninstall_agent
    reset_k0s
    else
    uninstall_agent
    fi
    ) </dev/null
    clean_up
    if ! read_unit && [ ! -d "$record" ]; then rm -rf "$root/etc/k0s.token" "$root/run/5spot-join"; fi
    rm -f "$root/run/5spot-join-failed"' 5spot-clean-up ws-1
  port: 22
  sshKeyRef:
    name: ssh
  user: root
status:
  conditions:
  - lastTransitionTime: "2026-04-20T19:00:05Z"
    message: See the controller's log
    status: "False"
    type: BootstrapExecSucceeded
  deprecated:
    v1beta1:
      failureMessage: Process exited with status 76
