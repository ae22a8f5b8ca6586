# shellcheck shell=sh disable=SC2154
# The functions of join.sh for spec.hostIsolation. They write only to the record and the units, apart
# from empty directories to mount on.
isolation=$(values isolation)

hides_files() { [ "$isolation" = Files ] || [ "$isolation" = Full ]; }

# namespace_obstacle prints why the cluster cannot have a mount namespace of its own, if so.
namespace_obstacle() {
  version=$(system systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
  if [ -n "$(values runtime)" ]; then
    echo "the runtime of --cri-socket has to see the mounts of the kubelet"
  elif [ ! -d "$root/run/systemd/system" ] || [ "${version:-0}" -lt 239 ]; then
    echo "the host does not run systemd 239 or later"
  elif [ ! -d "$root/opt/cni" ] && [ ! -w "$root/opt" ]; then
    echo "/opt/cni cannot be created"
  elif grep -qsE '^[^ ]+ /var(/lib)? [^ ]+ [^ ]*noexec' "$root/proc/mounts"; then
    echo "the copy of /opt/cni cannot run, because /var is mounted with noexec"
  fi
}

# hidden_directories prints the directories with homes, sessions and removable disks. It leaves out
# the homes of services, and directories that k0s needs.
hidden_directories() {
  {
    printf '%s\n' /home /root /run/user /media /run/media /mnt
    awk -F: '$3 >= 1000 && $3 < 60000 { print $6 }' "$root/etc/passwd" | grep -xE '/[A-Za-z0-9_.@/-]+' |
      grep -vE '^/(home|bin|dev|etc|run|tmp|usr|var/(lib|log|run))(/|$)|^/(opt|var)/?$'
  } | while IFS= read -r path; do
    if [ -d "$root$path" ] || [ "$path" = /media ] || [ "$path" = /run/media ]; then
      path=$(resolved "$root$path")
      printf '%s\n' "${path#"$root"}"
    fi
  done | sort -u
}

# is_hidden PATH reports whether the cluster does not see a path of the host.
is_hidden() {
  for directory in $hidden /tmp /var/tmp; do
    case $1/ in "$directory"/*) return 0 ;; esac
  done
  return 1
}

# check_isolation refuses if the host cannot do what spec.hostIsolation demands.
check_isolation() {
  obstacle=$(namespace_obstacle)
  if ! hides_files; then
    return
  fi
  if [ -n "$obstacle" ]; then
    refuse "$UNCHECKED" "spec.hostIsolation $isolation needs a mount namespace, but $obstacle; change that, or set Mounts"
  fi
  hidden=$(hidden_directories)
  for needed in "$(values token)" "$(values program)"; do
    if is_hidden "$needed"; then
      refuse "$UNCHECKED" "spec.hostIsolation $isolation hides $needed from k0s; choose another directory in spec.bootstrapSpec"
    fi
  done
}

# install_namespace gives k0s a mount namespace. It still receives the mounts of the host. Its CNI
# files are a copy of those of the host, which protect.sh makes.
install_namespace() {
  if [ "$isolation" = None ]; then
    return
  elif [ -n "$obstacle" ]; then
    say "The cluster has no mount namespace of its own, so its CNI files will remain: $obstacle"
    return 0
  fi
  mkdir -p "$record/private/etc/cni" "$record/private/opt/cni" || return 1
  echo "mounts private" >>"$record/data"
  {
    cat <<UNIT
[Service]
PrivateMounts=yes
TemporaryFileSystem=/run/netns /run/containerd /run/nri /var/lib/cni
BindPaths=$record/private/etc/cni:/etc/cni $record/private/opt/cni:/opt/cni
UNIT
    if hides_files; then
      hide_files
    fi
  } >"$drop_ins/10-5spot-mounts.conf"
}

# hide_files prints the settings that make the hidden directories empty and read-only, except for the
# directories of k0s in them. /tmp has the sockets of X11 and ssh-agent.
hide_files() {
  echo PrivateTmp=yes
  for directory in $hidden; do
    printf 'TemporaryFileSystem=%s:ro\n' "$directory"
  done
  {
    values k0s-directory
    k0s_directories
  } | sort -u | while IFS= read -r path; do
    if is_hidden "$path"; then
      mkdir -p "$root$path"
      printf 'BindPaths="%s"\n' "$path"
    fi
  done
}

# api_addresses prints the addresses of the API server in the join token. They are looked up now,
# because after a boot the name server may be behind a VPN that is not yet connected.
api_addresses() {
  base64 -d <"$root$(values token)" | gunzip | sed -n 's|^ *server: *https://\([^/]*\).*|\1|p' | sed 's/:[0-9]*$//; s/[][]//g' | while read -r name; do
    printf '%s\n' "$name"
    system getent ahosts "$name"
  done | awk '$1 ~ /^[0-9.]+$/ || $1 ~ /^[0-9a-f]*:[0-9a-f:]+$/ { print $1 }' | sort -u
} 2>/dev/null

# prepare_firewall fails if the host cannot load the rules of protect.sh. Before Linux 5.5 they would
# match nothing.
prepare_firewall() {
  if [ "$isolation" != Full ]; then
    return
  fi
  case $(uname -r) in [2-4].* | 5.[0-4].*) return 1 ;; esac
  api_addresses | sed 's/^/api /' >>"$record/data"
  sh "$record/protect.sh" check "$root"
}

# disk_flags prints the flags by which the kubelet evicts pods when half of the disk space that is
# free now is used. A soft threshold leaves the hard ones of k0s and of a worker profile in force.
disk_flags() {
  path=$root$(k0s_directories | head -n 1)
  while [ ! -d "$path/" ]; do path=${path%/*}; done
  df -Pk "$path/" | awk 'NR == 2 && $4 > 0 {
    printf "--eviction-soft=nodefs.available<%dMi --eviction-soft-grace-period=nodefs.available=0s\n", $4 / 2048
  }'
}
