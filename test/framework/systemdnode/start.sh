#!/usr/bin/env bash
# Executes systemd-nspawn on the image LOWER with the overlay LAYER/upper. It creates cgroups for
# the node, because two nodes would otherwise share them. The caller creates the mount and PID
# namespaces.
#
#   start.sh LOWER LAYER ARGUMENT...    arguments of systemd-nspawn
set -euo pipefail
lower=$1 layer=$2
shift 2

for root in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
  if [[ -e $root/cgroup.procs ]]; then
    mkdir -p "$root/5spot-${layer##*/}"
    echo $$ >"$root/5spot-${layer##*/}/cgroup.procs"
  fi
done
# On cgroup v1, the node's pods and priorities would otherwise be at the top of this machine's hierarchies.
memberships=$(</proc/self/cgroup)
while IFS=: read -r _ controllers path; do
  parent=/sys/fs/cgroup/$controllers$path
  [[ -n $controllers && -d $parent ]] || continue
  own=$parent/5spot-${layer##*/}
  mkdir -p "$own"
  for file in cpuset.cpus cpuset.mems; do [[ ! -e $own/$file ]] || cat "$parent/$file" >"$own/$file"; done
  echo $$ >"$own/cgroup.procs"
done <<<"$memberships"
mount -t overlay overlay -o "lowerdir=$lower,upperdir=$layer/upper,workdir=$layer/work" "$layer/root"
exec systemd-nspawn --directory="$layer/root" "$@" </dev/null
