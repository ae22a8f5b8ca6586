# shellcheck shell=sh disable=SC2154
# Functions that end the processes of the child cluster. They delete nothing. See common.sh for the
# rules of quoting.

# each_pod_cgroup FUNCTION [CONTROLLER] calls a function for the cgroups of the pods of the child
# cluster, as the cgroupfs and the systemd driver name them. Cgroups with these names elsewhere belong
# to clusters of the owner, for example kind. On cgroup v1, each controller has its own hierarchy.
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

# each_own_pod selects pods by their UIDs in a cgroup that another kubelet may share.
each_own_pod() {
  for pod in "$kubelet_dir"/pods/*; do
    if [ -d "$pod" ]; then
      find "$pods" -maxdepth 2 -name "*pod$(printf %s "${pod##*/}" | tr - "?")*" | while read -r group; do
        "$1" "$group"
      done
    fi
  done
}

# raise_priority raises the CPU priority of a cgroup. Killed processes need the processor to end, and
# would wait behind the container runtime and the program of the owner. The next start of k0s makes
# the slice idle again.
raise_priority() {
  if [ "$cgroup_root" = kubepods.slice ] || [ "$cgroup_root" = 5spot.slice ]; then
    write_existing 0 "${1%/*}/cpu.idle"
    write_existing 10000 "$1/cpu.weight"
    write_existing 262144 "$1/cpu.shares"
  fi
}

# kill_cgroup kills all processes in a cgroup. Without cgroup.kill it reads them until it finds no new
# one, because they can fork before they are killed. They stay idle until they have the signal, or
# they would take the processor from this script.
kill_cgroup() {
  if [ -e "$1/cgroup.kill" ]; then
    raise_priority "$1" # the write needs a lock of the kernel that an idle process may hold
    if echo 1 >"$1/cgroup.kill"; then
      return
    fi
  fi
  cgroup=$1
  # The patterns for grep: the PIDs killed so far, and 0, which stands for a process of another PID
  # namespace. A list near the limit of 128 KiB for one argument is left out, and killed again.
  set -- -e 0
  for _ in 1 2 3 4 5; do
    pids=$(find "$cgroup" -name cgroup.procs -exec cat {} + | grep -vxF "$@") || return 0
    # shellcheck disable=SC2086 # one argument for each process
    kill -9 $pids
    raise_priority "$cgroup"
    if [ ${#pids} -le 100000 ]; then
      set -- "$@" -e "$pids"
    fi
  done 2>/dev/null
}

# kill_with_children PID... kills shims and their containers, which are in no cgroup for pods if the
# kubelet has cgroupsPerQOS turned off.
kill_with_children() {
  lists=
  for pid; do
    lists="$lists $root/proc/$pid/task/*/children"
  done
  # shellcheck disable=SC2046,SC2086 # one argument for each file and process
  kill -9 "$@" $(cat $lists </dev/null)
}

# kill_shims kills the container shims of k0s. Other runtimes on the host use another socket, and
# the shims of a k0s in a container of the owner have a second PID there.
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

# kill_kubelet keeps the kubelet from starting killed pods again, and from reporting them as failed
# before they have the condition DisruptionTarget. k0s waits five seconds until it starts another.
# A k0s controller of the owner would use the same file for the PID of its kubelet.
kill_kubelet() {
  if owner_has_k0s_controller; then
    return
  fi
  read -r pid <"$root/run/k0s/kubelet.pid" || return 0
  arguments=
  # read drops the NUL bytes between the arguments.
  read -r arguments <"$root/proc/$pid/cmdline"
  case $arguments in *kubelet--*"=/run/k0s/"*) kill -9 "$pid" ;; esac
} 2>/dev/null

# kill_runtime kills containerd and its shims in the service of k0s. They would answer the end of each
# container with several runs of runc, which take the processors for seconds. The read of bash would
# skip processes, because it seeks in a list that changes.
kill_runtime() {
  set --
  # shellcheck disable=SC2013 # one word on each line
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

# kill_pods begins with the hierarchy in which kill_cgroup raises the priority.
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
