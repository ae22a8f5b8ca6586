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
# the copies that protect.sh makes at its first start, because the owner may later store a personal login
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
  printf '%s\n' "$hidden" | while IFS= read -r directory; do
    case $directory in
      *" "*) printf 'TemporaryFileSystem="%s:ro"\n' "$directory" ;;
      *) printf 'TemporaryFileSystem=%s:ro\n' "$directory" ;;
    esac
  done
  show_k0s_directories
  show_user_files
}
