# shellcheck shell=sh disable=SC2154,SC2034
# Functions that all scripts use. On a host, this file and pods.sh are the beginning of clean.sh. The
# caller sets machine, the name of the Machine, and root, which is empty except in tests.
#
# The clean-up command puts these three files between apostrophes, for the login shell of the host.
# So their code has no apostrophe, and no two backslashes in a row, which fish would turn into one.
export LC_ALL=C PATH="$PATH:/usr/local/bin:/usr/sbin:/sbin"
umask 022
# record has the scripts, and the state of the host before the join. It exists while the host is lent.
record=$root/var/lib/5spot-host units=$root/etc/systemd/system
backslash=$(printf "\134")

# limit SECONDS COMMAND... runs a command with a timeout, because k0smotron waits for it and has few
# workers.
limit() { timeout "$@"; }

# system PROGRAM ARGUMENT... runs a program of the host for at most 100 s; systemd kills a service
# that has not stopped after 90 s. It returns 127 if the host does not have the program.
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

# recorded KEY prints the values of a key in the data of the join.
recorded() { sed -n "s/^$1 //p" "$record/data" 2>/dev/null; }

# resolved PATH prints a path without symbolic links.
resolved() { readlink -f "$1" || printf "%s\n" "$1"; }

# existing PATH prints the innermost directory of a path that exists.
existing() {
  path=$root$1
  while [ ! -d "$path/" ]; do
    path=${path%/*}
  done
  printf "%s/\n" "$path"
}

# disk_of PATH prints the mount point of the file system that a path is, or would be, on.
disk_of() { df -P "$(existing "/$1")" | sed -n "2s/^[^%]*% *//p"; }

# flush PATH... writes those files and directories that exist to the disk.
flush() { limit 60 find "$@" -maxdepth 0 ! -type l -exec sync {} + 2>/dev/null || true; }

# mount_name PATH prints a path as /proc/mounts has it.
mount_name() { resolved "$1" | sed "s/[\]/&134/g; s/ /$backslash${backslash}040/g"; }

# mounts_at PATH prints the mount points at and below a path.
mounts_at() {
  top=$(mount_name "$1")
  cut -d " " -f 2 "$root/proc/mounts" 2>/dev/null | while IFS= read -r point; do
    case $point/ in "$top"/*) printf "%s\n" "$point" ;; esac
  done
}

# read_unit reads the options of k0s from its service of systemd or OpenRC, or from the copy that an
# interrupted clean-up has left in a valid record. It fails if there is neither.
read_unit() {
  owner="" k0s=k0s cgroup_root="" data_dir=/var/lib/k0s kubelet_option="" unit=$units/k0sworker.service
  if [ ! -e "$unit" ]; then
    unit=$root/etc/init.d/k0sworker
  fi
  words=$(grep -s . "$unit")
  if [ -z "$words" ] && [ -e "$record/data" ]; then
    words=$(grep -s . "$record/unit")
  fi
  if [ -z "$words" ] && [ ! -e "$unit" ]; then
    return 1
  fi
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
  kubelet_dir=$root${kubelet_option:-$data_dir/kubelet}
  data_dir=$root$data_dir
  sandboxes=$data_dir/containerd/io.containerd.metadata.v1.bolt/meta.db
  cgroup_root=${cgroup_root:-$(profile | sed -n "s/^cgroupRoot: //p")}
  cgroup_root=${cgroup_root#/} cgroup_root=${cgroup_root%/}
}

# path_in OPTION prints the value of an option in the unit of k0s, which has \x20 for a space.
path_in() { printf "%s\n" "${1#*=}" | sed "s/[\]x20/ /g"; }

# profile prints the configuration that k0s has written for the kubelet from its worker profile.
profile() { cat "$root/run/k0s/kubelet/config.yaml" || cat "$data_dir/kubelet-config.yaml"; } 2>/dev/null

# has_credential reports whether the kubelet has exchanged the join token for a credential.
has_credential() { [ -s "$data_dir/kubelet.conf" ]; }

# server_in TOKEN prints the URL of the API server in the file of a join token.
server_in() { base64 -d <"$root$1" | gunzip | sed -n "s/^ *server: *//p"; } 2>/dev/null

# owner_has_kubernetes reports whether another Kubernetes is installed directly on the host. It uses
# the same names for cgroups, firewall rules and directories.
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

# ask_owner repeats the check for /etc/5spot/keep and the listed programs. If that refuses, k0s must
# not start, and the file "leaving" has the status.
ask_owner() {
  sh "$record/join.sh" "$root" check-owner >/dev/null
  status=$?
  if [ $status != 0 ]; then
    echo $status >"$record/leaving"
    return 1
  fi
}

# write_existing VALUE FILE... writes a value into those files of the kernel that exist.
write_existing() {
  value=$1
  shift
  for file; do
    if [ -e "$file" ]; then
      echo "$value" >"$file"
    fi
  done
}
