# shellcheck shell=sh disable=SC2154
# The functions of join.sh for spec.hostIsolation. They write only to the record and the units, apart
# from empty directories to mount on.
isolation=$(values isolation)

hides_files() { [ "$isolation" = Files ] || [ "$isolation" = Full ]; }

# systemd_version prints a number, which is 0 without systemd.
systemd_version() { system systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p' | grep . || echo 0; }

# namespace_obstacle prints why the cluster cannot have a mount namespace of its own, if so.
namespace_obstacle() {
  if [ -n "$(values runtime)" ]; then
    echo "the external runtime (--cri-socket) needs access to the mounts of the kubelet"
  elif [ ! -d "$root/run/systemd/system" ] || [ "$(systemd_version)" -lt 239 ]; then
    echo "the host does not run systemd 239 or later"
  elif [ ! -d "$root/opt/cni" ] && [ ! -w "$root/opt" ]; then
    echo "/opt/cni cannot be created"
  elif grep -qsE '^[^ ]+ /var(/lib)? [^ ]+ [^ ]*noexec' "$root/proc/mounts"; then
    echo "the copy of /opt/cni cannot run, because /var is mounted with noexec"
  fi
}

# accounts prints the local accounts, and those of a directory service that have logged in here. Such
# a service usually answers only for a given name.
accounts() {
  cat "$root/etc/passwd"
  users=$({
    system loginctl list-users --no-legend
    system last -w
    ls "$root/var/lib/AccountsService/users"
  } | awk '{ print $1 }' | sort -u)
  # shellcheck disable=SC2086 # one argument for each user
  system getent passwd root $users
} 2>/dev/null </dev/null

# homes prints the home directories of persons, and the targets of links in /home. It does not enter
# the others in /home, which an automounter would mount.
homes() {
  {
    accounts | awk -F: '$3 >= 1000 && ($3 < 60000 || $7 !~ /(nologin|false)$/) { print $6 }' | grep -vx '/home/[^/]*'
    find "$root/home/" -maxdepth 1 -type l 2>/dev/null | sed 's|.*/|/home/|'
  } | real_directories | sort -u
}

# real_directories prints those paths of its input that are directories, without symbolic links. Of
# one on a file server that does not answer, it follows only one link. The timeout of BusyBox gives 143.
real_directories() {
  grep '^/.' | sort -u | while IFS= read -r path; do
    real=$(limit 5 readlink -f "$root$path")
    status=$?
    if [ $status -ge 124 ]; then
      link_target "$path"
    elif [ -d "$real" ] || [ "$path" = /media ] || [ "$path" = /run/media ]; then
      printf '%s\n' "${real#"$root"}"
    fi
  done
}

# link_target PATH prints the target of a symbolic link without visiting it, or else the path.
link_target() {
  target=$(limit 5 readlink "$root$1")
  case $target in
    '') printf '%s\n' "$1" ;;
    /*) printf '%s\n' "${target%/}" ;;
    *) realpath -ms "${1%/*}/$target" ;;
  esac
}

# hidden_directories prints the outermost directories with homes, sessions and removable disks. It
# leaves out those that k0s needs, and names that a unit cannot contain.
hidden_directories() {
  {
    printf '%s\n' /home /root /run/user /media /run/media /mnt | real_directories
    printf '%s\n' "$homes" | grep -vE '^/(bin|dev|etc|proc|run|sys|tmp|usr|var/(lib|log|run|tmp))(/|$)|^/(opt|var)?$'
  } | grep -xE "/[^[:cntrl:]\"'\\:%]+" | sort -u |
    awk '{ for (outer in printed) if (index($0, outer "/") == 1) next; printed[$0]; print }'
}

# is_below PATH DIRECTORIES reports whether a path is in one of some directories, one on each line.
is_below() {
  while IFS= read -r directory; do
    case $1/ in "${directory:-none}"/*) return 0 ;; esac
  done <<LIST
$2
LIST
  return 1
}

# is_hidden PATH reports whether the cluster does not see a path of the host.
is_hidden() { is_below "$1" "$hidden" || is_below "$1" /tmp || is_below "$1" /var/tmp; }

# check_isolation refuses if the host cannot do what spec.hostIsolation demands.
check_isolation() {
  obstacle=$(namespace_obstacle)
  if ! hides_files; then
    return
  fi
  if [ -n "$obstacle" ]; then
    refuse "$NO_MOUNT_NAMESPACE" "spec.hostIsolation $isolation needs a mount namespace, but $obstacle; correct that, or lower spec.hostIsolation to Mounts"
  fi
  homes=$(homes)
  hidden=$(hidden_directories)
  for needed in "$(values token)" "$(values program)"; do
    if is_hidden "$needed"; then
      refuse "$PATH_HIDDEN" "spec.hostIsolation $isolation hides $needed from k0s; choose another directory in spec.bootstrapSpec"
    fi
  done
  printf '%s\n' "$homes" | grep . | while IFS= read -r home; do
    if ! is_hidden "$home"; then
      say "spec.hostIsolation $isolation cannot hide the home directory $home; move it to /home"
    fi
  done
}

# install_namespace gives k0s a mount namespace. It still receives the mounts of the host. It has CNI
# directories of its own, which protect.sh fills. Beside an owner it also has its own logs, because a
# kubelet deletes those of pods that it does not know.
install_namespace() {
  if [ "$isolation" = None ]; then
    return
  elif [ -n "$obstacle" ]; then
    say "The cluster has no mount namespace of its own, so its CNI files will remain: $obstacle"
    return 0
  fi
  set -- /etc/cni /opt/cni
  if [ -n "$(values owner)" ]; then
    set -- "$@" /var/log/pods /var/log/containers
  fi
  if [ -n "$(values priority)" ] && mkdir -p "$root/opt/containerd/bin"; then
    set -- "$@" /opt/containerd/bin
    install_runc_wrapper "$record/private/opt/containerd/bin" || return 1
  fi
  echo "mounts private" >>"$record/data"
  {
    printf '%s\n' '[Service]' PrivateMounts=yes 'TemporaryFileSystem=/run/netns /run/containerd /run/nri /var/lib/cni'
    for directory; do
      mkdir -p "$record/private$directory" || return 1
      echo "BindPaths=$record/private$directory:$directory"
    done
    if hides_files; then
      hide_files
    fi
  } >"$drop_ins/10-5spot-mounts.conf"
}

# install_runc_wrapper DIRECTORY makes the kernel kill pods first when memory runs out. containerd
# searches /opt/containerd/bin before the programs of k0s, whatever its version. Critical and Guaranteed
# pods (-997) stay behind the others, and sandboxes (-998), which use no memory, keep their score.
install_runc_wrapper() {
  mkdir -p "$1" || return 1
  echo '#!/bin/sh' >"$1/runc" || return 1
  chmod 700 "$1/runc" || return 1
  cat >>"$1/runc"
} <<'SCRIPT'
scores='s/"oomScoreAdj":[0-9]+/"oomScoreAdj":1000/; s/"oomScoreAdj":-997/"oomScoreAdj":990/'
for argument; do
  case ${previous-} in --bundle) sed -i -E "$scores" "$argument/config.json" || exit ;; esac
  previous=$argument
done
exec env PATH="${PATH#*:}" runc "$@"
SCRIPT

# is_hidden_file PATH also reports a file that a symbolic link leads into a hidden directory.
is_hidden_file() {
  real=$(resolved "$(existing "$1")")
  is_hidden "$1" || is_hidden "${real#"$root"}"
}

# hidden_user_files prints those of the user's files that k0s would not see. It sees all of its own
# directories. A unit cannot name a path with a control character.
hidden_user_files() {
  user_files | grep -v '[[:cntrl:]]' | while IFS= read -r file; do
    if is_hidden_file "$file" && ! is_below "$file" "$(values k0s-directory)"; then
      printf '%s\n' "$file"
    fi
  done
}

# escape_for_unit turns its input into text that can stand between double quotes in a unit.
escape_for_unit() { sed 's/["\]/\\&/g; s/%/%%/g'; }

# show_user_files prints the settings that let k0s read the user's files in hidden directories. k0s gets
# the copies that protect.sh makes at its first start, because the owner may later store his own login
# in such a file. With the "-", k0s also starts if a command of the user has deleted one.
show_user_files() {
  hidden_user_files | sed 's/^/shown /' >>"$record/data"
  hidden_user_files | escape_for_unit | while IFS= read -r file; do
    printf 'BindReadOnlyPaths="-%s":"%s"\n' "$record/private/shown$file" "$file"
  done
}

# show_k0s_directories prints the settings that let k0s use its directories if they are in hidden
# ones, by their given and their real names.
show_k0s_directories() {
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

# hide_files prints the settings that make the hidden directories empty and read-only, except for the
# directories of k0s and the user's files in them. /tmp has the sockets of X11 and ssh-agent.
hide_files() {
  echo PrivateTmp=yes
  printf '%s\n' "$hidden" | sed 's/$/:ro/; s/.* .*/"&"/; s/^/TemporaryFileSystem=/'
  show_k0s_directories
  show_user_files
}

# host_of_url removes everything but the name or address from the URL on its input.
host_of_url() { sed -n 's|^https://\([^/]*\).*|\1|p' | sed 's/:[0-9]*$//; s/[][]//g'; }

# api_addresses prints the addresses of the API server in the join token. They are looked up now,
# because after a boot the name server may be behind a VPN that is not yet connected.
api_addresses() {
  server_in "$(values token)" | host_of_url | while read -r name; do
    printf '%s\n' "$name"
    system getent ahosts "$name"
  done | awk '$1 ~ /^[0-9.]+$/ || $1 ~ /^[0-9a-f]*:[0-9a-f:]+$/ { print $1 }' | sort -u
} 2>/dev/null

# prepare_firewall fails if the host cannot load the rules of protect.sh. Before Linux 5.5 they would
# match nothing.
prepare_firewall() {
  if [ "$isolation" != Full ]; then
    return 0
  fi
  case $(uname -r) in [2-4].* | 5.[0-4].*) return 1 ;; esac
  sh "$record/protect.sh" check "$root"
}

# eviction_flags makes the kubelet evict pods when half of the disk space that is free now is used.
# The threshold is a soft one, which leaves the hard ones of k0s and of a worker profile in force.
eviction_flags() {
  if hides_files; then
    df -Pk "$(existing "$(k0s_directories | head -n 1)")" |
      awk 'NR == 2 && $4 > 0 { printf "--eviction-soft=nodefs.available<%dMi --eviction-soft-grace-period=nodefs.available=0s\n", $4 / 2048 }'
  fi
}
