# shellcheck shell=sh disable=SC2154,SC2034,SC2030
# Functions that record the files of a host before it joins, and restore them. A path is removed only
# if it did not exist before and is known to be the cluster's, because the owner keeps working.

# Only a Kubernetes node writes to these paths. They are removed with their content.
NODE_PATHS='/var/log/pods /var/log/containers /var/lib/kubelet/device-plugins /usr/libexec/k0s
  /var/lib/kube-router /var/lib/calico /var/log/calico /run/calico /run/nodeagent /run/cluster-api
  /etc/k0s/containerd.toml /run/xtables.lock /run/nri/nri.sock'
# Other programs use these directories, too. They are removed if they are empty, in this order.
SHARED_DIRECTORIES='/var/lib/kubelet /etc/k0s/containerd.d /etc/k0s /etc/cni/net.d /etc/cni /opt/cni/bin /opt/cni /var/lib/cni
  /opt/containerd/bin /opt/containerd/lib /opt/containerd /run/containerd/runc/k8s.io /run/containerd/runc /run/containerd
  /run/netns /run/nri /run/media /media
  /usr/libexec /etc/5spot /var/lib/5spot-reclaim-agent /etc/systemd/system/k0sworker.service.d'

# taken_by_reset prints the files that k0s reset may delete although the host has them before the join.
taken_by_reset() {
  printf '/etc/cni/net.d/%s\n' 10-calico.conflist calico-kubeconfig 10-kuberouter.conflist
  for bundle in "$root"/var/lib/k0s/images/*; do printf '%s\n' "${bundle#"$root"}"; done
}

# is_there PATH also reports a link whose target is missing.
is_there() { [ -e "$1" ] || [ -L "$1" ]; }

# copy_files FROM TO copies the files and links named on its input that exist in FROM but not in TO.
# Image bundles are large, so it links them where possible. A copy gets its name once it is complete.
copy_files() {
  while IFS= read -r file; do
    if { [ ! -f "$1$file" ] && [ ! -L "$1$file" ]; } || is_there "$2$file"; then
      continue
    fi
    mkdir -p "$2${file%/*}"
    copy=$(aside "$2$file")-new
    case $file in
      */images/*) ln -f "$1$file" "$copy" 2>/dev/null || cp -pP "$1$file" "$copy" ;;
      *) cp -pP "$1$file" "$copy" ;;
    esac && flush "$copy" && mv "$copy" "$2$file" || return 1
  done
}

# nanoseconds FORMAT PATH prints a time of a file, or nothing if stat or the file system does not know
# it. FORMAT names it in seconds and as text, because uutils has the fraction only in the text.
nanoseconds() { stat -c "$1" "$2" 2>/dev/null | sed -n 's/^\([0-9]*\).*:[0-9]*\.\([0-9]\{9\}\).*/\1\2/p'; }

# born_since NANOSECONDS PATH reports whether a file is known to be created at that time or later.
born_since() { [ "$(nanoseconds '%W %w' "$2")" -ge "$1" ]; } 2>/dev/null

# list_uploads TOKEN prints those of k0smotron's own files, named on its input, that it has created
# rather than overwritten, with their checksums and new directories. It writes the token first, and
# the token's directory just before.
list_uploads() {
  since=$(nanoseconds '%Y %y' "$root$1")
  if [ -z "$since" ]; then
    return
  fi
  list_directories "$1" $((since - 2000000000))
  while IFS= read -r file; do
    if born_since "$since" "$root$file"; then
      printf '%s %s\n' "$(checksum "$file")" "$file"
      list_directories "$file" $((since - 2000000000))
    fi
  done
}

list_directories() {
  directory=${1%/*}
  while [ "${directory%/*}" != "$directory" ] && born_since "$2" "$root$directory"; do
    printf 'directory %s\n' "$directory"
    directory=${directory%/*}
  done
}

checksum() { cksum <"$root$1" | tr ' ' -; } 2>/dev/null

# remove_uploads removes what list_uploads has printed, except for files that have changed since.
remove_uploads() {
  while read -r sum file; do
    if [ "$sum" = directory ]; then
      rmdir "$root$file" 2>/dev/null
    elif [ "$sum" = "$(checksum "$file")" ]; then
      rm -f "$root$file"
    fi
  done
}

# shellcheck disable=SC2086 # lists of paths
record_files() {
  {
    printf '%s\n' $NODE_PATHS $SHARED_DIRECTORIES
    recorded created && recorded program
    for path in "$root"/run/netns/*; do printf '%s\n' "${path#"$root"}"; done
  } | while IFS= read -r path; do
    if [ -e "$root$path" ]; then
      printf '%s\n' "$path"
    fi
  done >"$record/paths" || return 1
  recorded directory | while IFS= read -r path; do
    find "$root$path" -type d -exec stat -c '%a %u:%g %n' {} + 2>/dev/null
  done >"$record/directories"
  { user_files && values overwritten; } | while IFS= read -r path; do
    printf '%s %s\n' "$(disk_of "$path")" "$path"
  done >"$record/disks"
  taken_by_reset | copy_files "$root" "$record/kept"
}

# aside PATH prints the name of the earlier file during the loan.
aside() { printf '%s\n' "${1%/*}/.${1##*/}.5spot"; }

# user_files prints the paths of the user's files. k0smotron has uploaded the first one as file-1.
user_files() {
  values file | awk -v directory="$PWD" '{ print (/^\// ? "" : directory "/") $0 }'
}

# place SOURCE PATH CHECKSUM only renames an earlier file or link, which so keeps its owner and attributes.
# The content and a line "old|new CHECKSUM PATH" in the list "replaced" are on the disk before that.
place() {
  target=$root$2 original=$(aside "$root$2") mode=0$(stat -Lc %a "$1") user='' age=new
  if is_there "$original" || [ -d "$target" ] || [ -c "$target" ]; then
    return 1
  elif is_there "$target"; then
    age=old
  fi
  if [ -f "$target" ] && [ ! -L "$target" ] && [ "$3" != unknown ]; then # k0s stays root's
    user=$(stat -c %u:%g "$target") allowed=0$(stat -c %a "$target")
    case $(ls -ld "$target") in ??????????+*) allowed=$((allowed & ~070)) ;; esac # the mask of an ACL
    mode=$(printf %o $((mode & (allowed | 0111))))
  fi
  list_missing "$2" >>"$record/uploads"
  printf '%s %s %s\n' $age "$3" "$2" >>"$record/replaced" || return 1
  flush "$record/uploads" "$record/replaced"
  [ -d "${target%/*}/" ] || install -d -m 700 "${target%/*}" || return 1
  open_directories "$2" $((0$mode & 044))
  install -m "$mode" ${user:+-o "${user%:*}" -g "${user#*:}"} "$1" "$original-new" || return 1
  flush "$original-new"
  [ $age = new ] || mv "$target" "$original" || return 1
  mv "$original-new" "$target"
}

# open_directories PATH BITS lets those with these read bits also enter the new directories of a path.
open_directories() {
  while set -- "${1%/*}" "$2" && grep -qxF "directory $1" "$record/uploads"; do
    chmod "$(printf %o $((0$(stat -c %a "$root$1") | $2 | $2 >> 2)))" "$root$1"
  done
}

# list_missing PATH prints the directories that a new file needs, for remove_uploads.
list_missing() {
  while set -- "${1%/*}" && [ ! -d "$root$1/" ]; do printf 'directory %s\n' "$1"; done
}

# place_files leaves the path at which it fails in file. The download overwrites only a copy of the
# host's own k0s, which the join uses if the download server does not answer.
place_files() {
  staged=$root/run/5spot-join/file
  : >"$record/replaced"
  for number in $(user_files | awk '{ print NR }'); do
    file=$(user_files | sed -n "${number}p")
    place "$staged-$number" "$file" "$(cksum <"$staged-$number" | tr ' ' -)" || return 1
  done
  file=$(values overwritten)
  if [ -f "$root$file" ]; then
    place "$root$file" "$file" unknown
  elif [ -n "$file" ] && [ -L "$root$file" ]; then
    : >"$staged-0" && place "$staged-0" "$file" unknown
  fi
}

# note_download completes the line of a k0s that the download has replaced.
note_download() {
  file=$(recorded program)
  if grep -qxF "old unknown $file" "$record/replaced"; then
    flush "$root$file"
    printf 'old %s %s\n' "$(checksum "$file")" "$file" >>"$record/replaced"
  fi
}

# restore_file AGE CHECKSUM PATH can run twice. A file that was edited during the loan stays, or is
# renamed if there was an earlier one. It fails while the file system is read-only or not mounted.
restore_file() {
  target=$root$3 original=$(aside "$root$3") now=$(checksum "$3")
  rm -f "$original-new"
  if [ "$1" = kept ]; then
    printf '%s\n' "$3" | copy_files "$record/kept" "$root"
  elif [ "$1" = new ] && [ "$2" = "$now" ]; then
    rm -f "$target"
  elif [ "$1" = new ] || ! is_there "$original"; then # /run/user is gone for good after a logout
    [ "${3#/run/user/}" != "$3" ] || ! is_new disks "$(disk_of "$3") $3"
  else
    if [ "$2" != unknown ] && [ "$2" != "$now" ] && is_there "$target"; then
      mv "$target" "$target.5spot-$now" || return
      logger -t 5spot-join -- "$3 is restored; the version that was edited during the loan is $3.5spot-$now"
    fi
    mv -f "$original" "$target"
  fi
} 2>/dev/null

# restore_each calls restore_file for the lines of its input, and prints those for which it fails.
restore_each() {
  while IFS= read -r line; do
    sum=${line#* }
    restore_file "${line%% *}" "${sum%% *}" "${sum#* }" || printf '%s\n' "$line"
  done
}

restore_replaced() { sed '1!G;h;$!d' "$record/replaced" 2>/dev/null | restore_each; }
restore_kept() (cd "$record/kept" 2>/dev/null && find . ! -type d | sed 's/^./kept - /' | restore_each)

# restore_rest tries the files again that a clean-up could not restore, and fails if nothing changes.
restore_rest() {
  unrestored=$(restore_each <"$record/unrestored")
  [ -n "$unrestored" ] || grep '^directory ' "$record/uploads" | sort -r | remove_uploads
  [ -z "$unrestored" ] || [ "$unrestored" != "$(cat "$record/unrestored")" ]
}

# is_new LIST LINE reports whether a line is missing from a list of the record. It fails without that
# list, so that nothing is removed on a guess.
is_new() {
  grep -qsxF -e "$2" "$record/$1"
  [ $? = 1 ]
}

# remove_token removes the join token once. A later file at that path belongs to the next join.
remove_token() {
  token=$(recorded token)
  if [ -n "$token" ] && [ ! -e "$record/token-removed" ] && rm -f "$root$token"; then
    flush "$root${token%/*}/"
    touch "$record/token-removed"
  fi
}

# remove_pod_files removes the logs of the pods, and notes the IDs of their containers for
# restore_firewall. Only the data of k0s attributes them to the cluster, so it runs before k0s reset.
remove_pod_files() {
  in_sandboxes '[0-9a-f]{64,}' | grep -xE '.{64}' >>"$record/containers"
  for pod in "$kubelet_dir"/pods/*; do
    for logs in "$root"/var/log/pods/*_"${pod##*/}"; do
      if [ -d "$pod" ] && [ -d "$logs" ]; then
        remove_tree "$logs"
      fi
    done
  done
  if [ -s "$record/containers" ]; then
    find "$root/var/log/containers" ! -type d 2>/dev/null | grep -Ff "$record/containers" | while IFS= read -r link; do
      case $link in "$root"/var/log/containers/*) rm -f "$link" ;; esac
    done
  fi
}

# remove_tree removes a path with its content, unless something is mounted there.
remove_tree() {
  path=$(readlink -f "$1")
  if ! grep -qsF -e " $path " -e " $path/" "$root/proc/mounts"; then
    rm -rf "$1"
  fi
}

# remove_new COMMAND PATH... removes those paths that did not exist before the join.
remove_new() {
  remove=$1
  shift
  for path; do
    if [ -e "$root$path" ] && is_new paths "$path"; then
      $remove "$root$path" 2>/dev/null
    fi
  done
}

# empty_directories deletes what the user's commands or a failed k0s reset have left or mounted in the
# directories of k0s. The join has found nothing else in them, and the next one would refuse.
empty_directories() {
  recorded directory | while IFS= read -r path; do
    data_dir=$root$(recorded directory | head -n 1) kubelet_option=$path kubelet_dir=$root$path
    if [ "$path" != /var/lib/kubelet ] || ! owner_has_kubernetes; then
      [ ! -e "$root/run/k0s/status.sock" ] && unmount_volumes && rm -rf "$root$path" 2>/dev/null
    fi
  done
}

# restore_directories creates the directories for k0s again that the host had before the join.
restore_directories() {
  while read -r mode user path; do
    if mkdir -m "$mode" "$path" 2>/dev/null; then
      chown "$user" "$path"
    fi
  done <"$record/directories"
}

# shellcheck disable=SC2086 # lists of paths
restore_files() {
  if ! owner_has_kubernetes; then
    if is_new paths /run/calico; then
      system umount "$root/run/calico/cgroup" 2>/dev/null
    fi
    remove_new remove_tree $NODE_PATHS
  fi
  if ! owner_has_k0s_controller; then
    recorded created | while IFS= read -r file; do remove_new "rm -f" "$file"; done
    empty_directories
  fi
  [ -s "$root$(recorded program)" ] || remove_new "rm -f" "$(recorded program)" # the download has failed
  restore_directories
  unrestored=$(restore_replaced && restore_kept)
  # An installer that is killed at its start leaves this, and no agent that could uninstall it.
  rm -f "$root/var/lib/5spot-reclaim-agent/servers"
  # k0smotron derives this file from a key that it uploads for a control plane behind an ingress.
  if grep -q ' /etc/haproxy/certs/server.key$' "$record/uploads"; then
    rm -f "$root/etc/haproxy/certs/server.pem"
  fi
  sort -r -k 2 "$record/uploads" | remove_uploads # a directory follows its content
  remove_new rmdir $SHARED_DIRECTORIES
}
