# shellcheck shell=sh disable=SC2154,SC2034
# Functions that remove the child cluster from a workstation: first the processes of its pods, then
# k0s, then what both leave behind. The clean-up command of a RemoteMachine, guard.sh and join.sh
# use them. The caller sets machine, the name of the Machine, and root, which is empty except in
# tests. The code must not contain an apostrophe, because the clean-up command quotes it with them.
export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/sbin:/sbin"
# record has the scripts, and the state of the host before the join. It exists while the host is lent.
record=$root/var/lib/5spot-host units=$root/etc/systemd/system

# limit SECONDS COMMAND... runs a command with a timeout, because k0smotron waits for it and has few
# workers.
limit() {
  if command -v timeout >/dev/null; then timeout "$@"; else shift && "$@"; fi
}

# system PROGRAM ARGUMENT... runs a program of the host for at most 100 s; systemd kills a service
# that has not stopped after 90 s. It returns 127 if the host does not have the program.
system() (
  name=$1 IFS=:
  shift
  for directory in $PATH; do
    [ ! -x "$root$directory/$name" ] || {
      limit 100 "$root$directory/$name" "$@"
      return
    }
  done
  return 127
)

# recorded KEY prints the values of a key in the data of the join.
recorded() { sed -n "s/^$1 //p" "$record/data" 2>/dev/null; }

# read_unit reads the options of k0s from its service of systemd or OpenRC, or from the copy that an
# interrupted clean-up has left. It fails if there is neither.
read_unit() {
  owner="" k0s=k0s reset_flags="" cgroup_root="" data_dir=/var/lib/k0s kubelet_dir="" unit=$units/k0sworker.service
  [ -e "$unit" ] || unit=$root/etc/init.d/k0sworker
  words=$(cat "$unit" 2>/dev/null || cat "$record/unit" 2>/dev/null) || return 1
  set -f
  for word in $(printf %s "$words" | tr -d \"); do
    case $word in
      ExecStart=*) k0s=${word#ExecStart=} ;;
      Environment=*_PROXY=* | Environment=*_proxy=*) export "${word#*=}" ;;
      --data-dir=/?*) data_dir=${word#*=} reset_flags="$reset_flags $word" ;;
      --kubelet-root-dir=/?*) kubelet_dir=${word#*=} reset_flags="$reset_flags $word" ;;
      --labels=*k0smotron.io/machine-name=*) owner=${word#*k0smotron.io/machine-name=} owner=${owner%%,*} ;;
      *--cgroup-root=*) cgroup_root=${word##*--cgroup-root=} cgroup_root=${cgroup_root%%\\*} ;;
    esac
  done
  set +f
  kubelet_dir=$root${kubelet_dir:-$data_dir/kubelet} data_dir=$root$data_dir
  sandboxes=$data_dir/containerd/io.containerd.metadata.v1.bolt/meta.db
  [ -n "$cgroup_root" ] || cgroup_root=$(profile | sed -n "s/^cgroupRoot: //p")
  cgroup_root=${cgroup_root#/} cgroup_root=${cgroup_root%/}
}

# profile prints the configuration that k0s has written for the kubelet from its worker profile.
profile() { cat "$root/run/k0s/kubelet/config.yaml" || cat "$data_dir/kubelet-config.yaml"; } 2>/dev/null

# owner_has_kubernetes reports whether another Kubernetes is installed directly on the host. It uses
# the same names for cgroups, firewall rules and directories.
owner_has_kubernetes() {
  for service in kubelet k3s k3s-agent rke2-server rke2-agent snap.k8s.kubelet snap.microk8s.daemon-kubelite; do
    for prefix in etc lib usr/lib usr/local/lib; do
      [ ! -e "$root/$prefix/systemd/system/$service.service" ] || return 0
    done
  done
  owner_has_k0s_controller
}

owner_has_k0s_controller() { [ -e "$units/k0scontroller.service" ] || [ -e "$root/var/lib/k0s/pki/ca.key" ]; }

# each_pod_cgroup FUNCTION calls a function for the cgroups of the pods of the child cluster, as the
# cgroupfs and the systemd driver name them. Cgroups with these names elsewhere belong to clusters of
# the owner, for example kind. On cgroup v1, each controller has its own hierarchy.
each_pod_cgroup() {
  top=$root/sys/fs/cgroup slices="" stem=""
  [ -e "$top/cgroup.controllers" ] || top="$top/*"
  for part in $(printf %s "$cgroup_root" | tr /- " _") kubepods; do
    slices=$slices/$stem$part.slice stem=$stem$part-
  done
  for pods in $top/"$cgroup_root"/kubepods $top"$slices"; do
    [ -d "$pods" ] || continue
    if [ -n "$cgroup_root" ] || ! owner_has_kubernetes; then "$1" "$pods"; else each_own_pod "$1"; fi
  done
}

# each_own_pod selects pods by their UIDs in a cgroup that another kubelet may share.
each_own_pod() {
  for pod in "$kubelet_dir"/pods/*; do
    [ -d "$pod" ] || continue
    find "$pods" -maxdepth 2 -name "*pod$(printf %s "${pod##*/}" | tr - "?")*" | while read -r group; do "$1" "$group"; done
  done
}

# kill_cgroup kills all processes in a cgroup. Without cgroup.kill it reads them several times,
# because they can fork before they are killed. They need the processor to end, and would otherwise
# wait behind the container runtime. A weight within the slice of 5-Spot does not affect the owner.
kill_cgroup() {
  if [ "$cgroup_root" = kubepods.slice ] || [ "$cgroup_root" = 5spot.slice ]; then
    [ ! -e "$1/cpu.weight" ] || echo 10000 >"$1/cpu.weight"
    [ ! -e "$1/cpu.shares" ] || echo 262144 >"$1/cpu.shares"
  fi
  [ ! -e "$1/cgroup.kill" ] || { echo 1 >"$1/cgroup.kill" && return; }
  for _ in 1 2 3 4 5; do
    pids=$(find "$1" -name cgroup.procs -exec cat {} + | grep -vx 0)
    [ -n "$pids" ] || return 0
    # shellcheck disable=SC2086 # one argument for each process
    kill -9 $pids
  done 2>/dev/null
}

# kill_shims kills the container shims of k0s. Other runtimes on the host use another socket, and
# the shims of a k0s in a container of the owner have a second PID there.
kill_shims() {
  ! owner_has_k0s_controller || return 0
  for process in "$root"/proc/[0-9]*; do
    comm=
    IFS= read -r comm <"$process/comm"
    [ "$comm" = containerd-shim ] || continue
    ! grep -q "^NSpid:.*[0-9][[:blank:]][0-9]" "$process/status" || continue
    case $(tr "\000" " " <"$process/cmdline") in *" /run/k0s/"*) kill -9 "${process##*/}" ;; esac
  done 2>/dev/null
}

stop_k0s() {
  system systemctl stop k0sworker || [ ! -e "$unit" ] || limit 100 "$k0s" stop
  each_pod_cgroup kill_cgroup
  kill_shims
}

# in_sandboxes PATTERN prints the matches in the database of containerd.
in_sandboxes() { tr "\000" "\n" <"$sandboxes" | grep -aoE "$1" | sort -u; } 2>/dev/null

# uninstall_agent tries again, because systemd can be slow to answer during a boot.
uninstall_agent() {
  agent=$root/usr/local/bin/5spot-reclaim-agent
  for _ in 1 2 3; do
    if [ ! -x "$agent" ] || limit 60 "$agent" uninstall; then return; fi
  done
}

# forget_sandboxes removes the network namespaces of the pods, and the database in which containerd
# lists them. If k0s reset finds a sandbox, it removes every network namespace of the host.
forget_sandboxes() {
  for namespace in $(in_sandboxes "/run/netns/cni-[0-9a-z-]{1,36}"); do
    # The database also has text that the authors of pods have chosen.
    ! grep -qsxF "$namespace" "$record/paths" || continue
    [ ! -e "$root$namespace" ] || system umount -l "$root$namespace"
    rm -f "$root$namespace"
  done
  rm -f "$sandboxes"
}

# reset_k0s fails if k0s is still installed. k0s reset deletes users such as etcd, although a worker
# creates none, so it gets a userdel that does nothing. It would also uninstall a controller that the
# owner has installed since the join.
reset_k0s() {
  if owner_has_k0s_controller; then
    rm -f "$unit" "$units/multi-user.target.wants/k0sworker.service" "$data_dir/kubelet.conf" "$kubelet_dir"/pki/kubelet-client-*
    return
  fi
  forget_sandboxes
  [ -e "$unit" ] || command -v "$k0s" >/dev/null || return 0
  stubs=$root/run/5spot-reset
  mkdir -p "$stubs" && ln -sf /bin/true "$stubs/userdel" || return 1
  # shellcheck disable=SC2086 # one argument for each flag
  limit 180 env PATH="$stubs:$PATH" "$k0s" reset $reset_flags
  rm -rf "$stubs"
  [ ! -e "$unit" ] && [ ! -e "$data_dir/kubelet.conf" ]
}

# begin_restore waits for another clean-up, and marks this one on the disk, so that guard.sh completes
# it after a power cut. It fails if the other one has left nothing to do.
begin_restore() {
  ! command -v flock >/dev/null || { exec 9<"$record" && limit 300 flock 9; } || exit 1
  [ "$(recorded machine)" = "$machine" ] || return 1
  touch "$record/leaving"
  [ ! -e "$unit" ] || cp "$unit" "$record/unit"
  limit 5 sync "$record" "$record/leaving" "$record/unit" 2>/dev/null
  # shellcheck source=/dev/null
  . "$record/files.sh" && . "$record/network.sh" && . "$record/units.sh"
}

# clean_up restores the host to its state before it joined, and fails if k0s remains. It removes only
# a k0s that was installed for this Machine: the owner can have a k0s worker, and several Machines
# can have the same address. A host that joined under an earlier version has no record.
clean_up() (
  installed=true lent_as=$(recorded machine)
  read_unit && [ -n "$words" ] || installed=false owner=${lent_as:-$machine}
  if [ "$owner" != "$machine" ]; then
    echo "k0s on this host belongs to ${owner:-its owner}, not to Machine $machine: it is not removed" >&2
    # shellcheck source=/dev/null
    [ "$lent_as" != "$machine" ] || { . "$record/units.sh" && remove_units && remove_guard; }
    return 0
  fi
  ! $installed || each_pod_cgroup kill_cgroup
  [ "$lent_as" = "$machine" ] || lent_as=
  [ -z "$lent_as" ] || begin_restore || return 0
  [ -z "$lent_as" ] || end_idle
  ! $installed || stop_k0s
  uninstall_agent
  [ -z "$lent_as" ] || remove_token
  if $installed; then
    [ -z "$lent_as" ] || {
      remove_pod_files
      restore_firewall
    }
    reset_k0s || return 1
    [ -z "$lent_as" ] || restore_network
  fi
  [ -z "$lent_as" ] || {
    remove_units
    restore_files
    remove_guard
  }
) </dev/null
