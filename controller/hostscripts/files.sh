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
# certs has the files of k0smotron's proxy; see ingress.sh.
certs=$root/etc/haproxy/certs

# taken_by_reset prints the files that k0s reset may delete although the host has them before the join.
taken_by_reset() {
  printf '/etc/cni/net.d/%s\n' 10-calico.conflist calico-kubeconfig 10-kuberouter.conflist
  for bundle in "$root"/var/lib/k0s/images/*; do
    printf '%s\n' "${bundle#"$root"}"
  done
}

# is_there PATH also reports a link whose target is missing.
is_there() { [ -e "$1" ] || [ -L "$1" ]; }

is_file_or_link() { [ -f "$1" ] || [ -L "$1" ]; }

# copy_file SOURCE TARGET gives the copy its name once it is on the disk. Image bundles are large, so
# it links them where possible.
copy_file() {
  copy=$(aside "$2")-new
  mkdir -p "${2%/*}"
  case $1 in
    */images/*) ln -f "$1" "$copy" 2>/dev/null || cp -pP "$1" "$copy" ;;
    *) cp -pP "$1" "$copy" ;;
  esac || return 1
  if [ ! -L "$copy" ]; then
    limit 60 sync "$copy" || return 1
  fi
  mv "$copy" "$2"
}

# copy_files FROM TO copies the files and links named on its input that exist in FROM but not in TO.
copy_files() {
  while IFS= read -r file; do
    if is_file_or_link "$1$file" && ! is_there "$2$file"; then
      copy_file "$1$file" "$2$file" || return 1
    fi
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

# paths_of_cluster prints the paths that the clean-up removes, unless the host has them before the join.
# shellcheck disable=SC2086 # lists of paths
paths_of_cluster() {
  printf '%s\n' $NODE_PATHS $SHARED_DIRECTORIES
  recorded created
  recorded program
  for path in "$root"/run/netns/*; do
    printf '%s\n' "${path#"$root"}"
  done
}

record_files() {
  paths_of_cluster | while IFS= read -r path; do
    if [ -e "$root$path" ]; then
      printf '%s\n' "$path"
    fi
  done >"$record/paths" || return 1
  recorded directory | while IFS= read -r path; do
    find "$root$path" -type d -exec stat -c '%a %u:%g %n' {} + 2>/dev/null
  done >"$record/directories"
  taken_by_reset | copy_files "$root" "$record/kept"
}

# aside PATH prints the name of the earlier file during the loan.
aside() { printf '%s\n' "${1%/*}/.${1##*/}.5spot"; }

# is_on_its_disk PATH reports whether the file system that had a path at the join is mounted there. If
# it is not, a missing file may just be out of sight. /run/user is gone for good after a logout.
is_on_its_disk() {
  case $1 in /run/user/*) return 0 ;; esac
  if [ ! -e "$record/disks" ]; then
    return 0
  fi
  grep -qxF -e "any $1" -e "$(disk_of "$1") $1" "$record/disks"
}

# remove_new_file CHECKSUM PATH removes a file that the join has created, unless it has been edited.
remove_new_file() {
  if [ "$(checksum "$2")" = "$1" ]; then
    rm -f "$root$2"
  else
    is_on_its_disk "$2"
  fi
}

# save_edits CHECKSUM PATH renames a file that has been edited during the loan.
save_edits() {
  current=$(checksum "$2")
  if is_there "$root$2" && [ "$1" != unknown ] && [ "$1" != "$current" ]; then
    mv "$root$2" "$root$2.5spot-$current" || return 1
    logger -t 5spot-join -- "$2 is restored; the version that was edited during the loan is $2.5spot-$current"
  fi
  return 0
}

# restore_original CHECKSUM PATH gives the owner's file its name back. If it is missing, it has that
# name already, or its disk is not mounted.
restore_original() {
  original=$(aside "$root$2")
  if is_there "$original"; then
    save_edits "$1" "$2" || return 1
    mv -f "$original" "$root$2"
  else
    is_on_its_disk "$2"
  fi
}

# restore_copy PATH fails until the file and its name are on the disk, because the record has its only backup.
restore_copy() {
  if ! is_there "$root$1"; then
    copy_file "$record/kept$1" "$root$1" || return 1
  fi
  limit 60 sync "$root${1%/*}/"
}

# restore_file AGE CHECKSUM PATH undoes what the loan has done to a file, and can run twice. It fails
# while the file system is read-only or not mounted. CHECKSUM is that of the content which the join has
# put there. AGE says what the host had before:
#   new   no file
#   old   a file, which the join has renamed
#   kept  a file that k0s reset deletes, of which the record has a copy
restore_file() {
  rm -f "$(aside "$root$3")-new" # a copy that a power cut has interrupted
  case $1 in
    new) remove_new_file "$2" "$3" ;;
    old) restore_original "$2" "$3" ;;
    kept) restore_copy "$3" ;;
  esac
} 2>/dev/null

# restore_each calls restore_file for the lines of its input, and prints those for which it fails.
restore_each() {
  while IFS= read -r line; do
    after_age=${line#* }
    if ! restore_file "${line%% *}" "${after_age%% *}" "${after_age#* }"; then
      printf '%s\n' "$line"
    fi
  done
}

reverse_lines() { sed '1!G;h;$!d' "$1"; } 2>/dev/null

# list_kept prints a line for restore_each for each copy in the record.
list_kept() (
  cd "$record/kept" 2>/dev/null || exit 0
  find . ! -type d | sed 's/^./kept - /'
)

# restore_replaced begins with the last line, because note_download corrects an earlier one.
restore_replaced() { reverse_lines "$record/replaced" | restore_each; }

# restore_all restores the files of both kinds, and prints the lines of those for which it fails.
restore_all() {
  restore_replaced
  list_kept | restore_each
}
# restore_rest tries the files again that a clean-up could not restore, and sets unrestored to those
# that remain. It fails if it has restored none.
restore_rest() {
  unrestored=$(restore_each <"$record/unrestored")
  if [ -z "$unrestored" ]; then
    grep '^directory ' "$record/uploads" | sort -r | remove_uploads
    return 0
  fi
  [ "$unrestored" != "$(cat "$record/unrestored")" ]
}

# is_new LIST LINE reports whether a line is missing from a list of the record. It fails without that
# list, so that nothing is removed on a guess.
is_new() {
  grep -qsxF -e "$2" "$record/$1"
  found=$? # 0 for a match, 1 for none, and 2 without the list
  [ $found = 1 ]
}

# is_new_directory PATH reports whether k0smotron or the join has created a directory.
is_new_directory() { grep -qxF "directory $1" "$record/uploads"; }

# remove_proxy_copy removes the copy of the key that k0smotron makes for its proxy, and undoes
# redirect_proxy_copy. It can run twice.
remove_proxy_copy() {
  if [ -d "$certs/.5spot" ]; then
    if [ "$(readlink "$certs/server.pem")" = .5spot/server.pem ]; then
      rm -f "$certs/server.pem"
    fi
    if is_there "$(aside "$certs/server.pem")" && ! is_there "$certs/server.pem"; then
      mv "$(aside "$certs/server.pem")" "$certs/server.pem"
    fi
    rm -rf "$certs/.5spot"
  elif is_new_directory /etc/haproxy/certs && grep -q ' /etc/haproxy/certs/server.key$' "$record/uploads"; then
    rm -f "$certs/server.pem"
  fi
}

# remove_token removes the join token once. A later file at that path belongs to the next join.
remove_token() {
  token=$(recorded token)
  if [ -z "$token" ] || [ -e "$record/token-removed" ]; then
    return
  fi
  rm -f "$root$token" || return 0
  flush "$root${token%/*}/"
  touch "$record/token-removed"
}

# note_containers records the IDs of the cluster's containers, by which undo_rules recognizes their rules.
note_containers() {
  in_sandboxes '[0-9a-f]{64,}' | awk -v list="$record/containers" '
    BEGIN { while ((getline id <list) > 0) known[id] }
    length($0) == 64 && !($0 in known)' >>"$record/containers"
}

# remove_pod_files removes the logs of the pods. Only the data of k0s attributes them to the cluster, so it
# runs before k0s reset.
remove_pod_files() {
  note_containers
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

# unmount_below DIRECTORY applies unmount_volumes to a directory of the record, as if k0s' unit named it.
unmount_below() (
  data_dir=$root$(recorded directory | head -n 1)
  kubelet_option=$1
  unmount_volumes
)

# empty_directories deletes what the user's commands or a failed k0s reset have left or mounted in the
# directories of k0s. The join has found nothing else in them, and the next one would refuse.
empty_directories() {
  recorded directory | while IFS= read -r path; do
    if [ "$path" = /var/lib/kubelet ] && owner_has_kubernetes; then
      continue
    elif [ -e "$root/run/k0s/status.sock" ]; then
      continue
    elif unmount_below "$path"; then
      rm -rf "$root$path" 2>/dev/null
    fi
  done
}

# recreate_directory MODE PATH fails if the path exists. A subvolume of Btrfs becomes one again.
recreate_directory() {
  if recorded subvolume | grep -qxF "${2#"$root"}" && system btrfs subvolume create "$2"; then
    chmod "$1" "$2"
  else
    mkdir -m "$1" "$2"
  fi
} >/dev/null 2>&1

# restore_directories creates the directories for k0s again that the host had before the join.
restore_directories() {
  while read -r mode user path; do
    if recreate_directory "$mode" "$path"; then
      chown "$user" "$path"
    fi
  done <"$record/directories"
}

# restore_files sets unrestored to the lines of the files that it cannot restore.
# shellcheck disable=SC2086 # lists of paths
restore_files() {
  if ! owner_has_kubernetes; then
    if is_new paths /run/calico; then
      system umount "$root/run/calico/cgroup" 2>/dev/null
    fi
    remove_new remove_tree $NODE_PATHS
  fi
  if ! owner_has_k0s_controller; then
    recorded created | while IFS= read -r file; do
      remove_new "rm -f" "$file"
    done
    empty_directories
  fi
  if [ ! -s "$root$(recorded program)" ]; then # the download has failed
    remove_new "rm -f" "$(recorded program)"
  fi
  restore_directories
  unrestored=$(restore_all)
  # An installer that is killed at its start leaves this, and no agent that could uninstall it.
  rm -f "$root/var/lib/5spot-reclaim-agent/servers"
  remove_proxy_copy
  sort -r -k 2 "$record/uploads" | remove_uploads # a directory follows its content
  remove_new rmdir $SHARED_DIRECTORIES
}
