# shellcheck shell=sh disable=SC2154
# Functions that record the files of a host before it joins, and restore them. A path is removed only
# if it did not exist before and is known to be the cluster's, because the owner keeps working.

# Only a Kubernetes node writes to these paths. They are removed with their content.
NODE_PATHS='/var/log/pods /var/log/containers /var/lib/kubelet/device-plugins /usr/libexec/k0s
  /var/lib/kube-router /var/lib/calico /var/log/calico /run/calico /run/nodeagent /run/cluster-api
  /etc/k0s/containerd.toml'
# Other programs use these directories, too. They are removed if they are empty, in this order.
SHARED_DIRECTORIES='/var/lib/kubelet /etc/k0s/containerd.d /etc/k0s /etc/cni/net.d /etc/cni /opt/cni/bin /opt/cni
  /var/lib/cni/results /var/lib/cni/networks /var/lib/cni /opt/containerd/bin /opt/containerd/lib /opt/containerd
  /run/containerd/runc/k8s.io /run/containerd/runc /run/containerd/s /run/containerd /run/netns /usr/libexec
  /etc/5spot /var/lib/5spot-reclaim-agent /etc/systemd/system/k0sworker.service.d'

# taken_by_reset ROOT prints the files that k0s reset deletes, even if k0s has not created them.
taken_by_reset() {
  printf '/etc/cni/net.d/%s\n' 10-calico.conflist calico-kubeconfig 10-kuberouter.conflist
  for bundle in "$1"/var/lib/k0s/images/*; do printf '%s\n' "${bundle#"$1"}"; done
}

# copy_files FROM TO copies the files named on its input that exist in FROM but not in TO. Image
# bundles are large, so it links them where possible.
copy_files() {
  while IFS= read -r file; do
    { [ -f "$1$file" ] && [ ! -e "$2$file" ]; } || continue
    mkdir -p "$2${file%/*}"
    case $file in */images/*) ln "$1$file" "$2$file" 2>/dev/null && continue ;; esac
    cp -p "$1$file" "$2$file" || return 1
  done
}

# born_since NANOSECONDS PATH reports whether a file was created at that time or later. It fails if
# stat or the file system does not know.
born_since() { [ "$(stat -c %.9W "$2" | tr -d .)" -ge "$1" ]; } 2>/dev/null

# list_uploads TOKEN prints those of the files named on its input that k0smotron has created rather
# than overwritten, with their checksums and new directories. It writes the token first, and the
# token's directory just before.
list_uploads() {
  since=$(stat -c %.9Y "$root$1" 2>/dev/null | tr -d .)
  [ "${#since}" -gt 18 ] || return 0
  list_directories "$1" $((since - 2000000000))
  while IFS= read -r file; do
    born_since "$since" "$root$file" || continue
    printf '%s %s\n' "$(checksum "$file")" "$file"
    list_directories "$file" $((since - 2000000000))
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
    recorded created
    for path in "$root"/opt/cni/bin/* "$root"/var/lib/cni/networks/* "$root"/run/netns/*; do printf '%s\n' "${path#"$root"}"; done
  } | while IFS= read -r path; do
    [ ! -e "$root$path" ] || printf '%s\n' "$path"
  done >"$record/paths" || return 1
  taken_by_reset "$root" | copy_files "$root" "$record/kept"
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
  [ -z "$token" ] || [ -e "$record/token-removed" ] || { rm -f "$root$token" && touch "$record/token-removed"; }
}

# remove_pod_files removes files outside the directories of k0s that only its data can attribute to
# the cluster, so it runs before k0s reset.
remove_pod_files() {
  in_sandboxes '[0-9a-f]{64,}' | grep -xE '.{64}' >>"$record/containers"
  for pod in "$kubelet_dir"/pods/*; do
    [ ! -d "$pod" ] || remove_tree "$root"/var/log/pods/*_"${pod##*/}"
  done
  owner_has_kubernetes || remove_cni_programs
  [ ! -s "$record/containers" ] || remove_container_files
  remove_cni_network
}

remove_container_files() {
  for address in "$root"/var/lib/cni/networks/*/*; do
    [ -f "$address" ] && grep -qFf "$record/containers" "$address" && rm -f "$address"
  done
  {
    printf '%s\n' "$root"/var/log/containers/* "$root"/var/lib/cni/results/* "$root"/run/containerd/runc/k8s.io/* |
      grep -Ff "$record/containers"
    cat "$root"/run/k0s/containerd/*.task/*/*/address "$root"/run/k0s/containerd/*.task/*/*/bootstrap.json 2>/dev/null |
      grep -oE '/run/containerd/s/[0-9a-f]{64}' | sed "s|^|$root|"
  } | while IFS= read -r path; do remove_tree "$path"; done
}

# remove_cni_network removes the directory of the pods' network if it is new and has no addresses.
# containerd uses the first configuration.
remove_cni_network() {
  set -- "$root"/etc/cni/net.d/*.conf*
  for network in "$root"/var/lib/cni/networks/*; do
    grep -qsF "\"${network##*/}\"" "$1" && is_new paths "${network#"$root"}" &&
      [ -z "$(find "$network" -type f ! -name lock ! -name 'last_reserved_ip.*')" ] && remove_tree "$network"
  done
}

# remove_cni_programs removes the new plugins that a pod has copied from its image. Any pod can
# give the name of a plugin to a pipe, or to a link to a file of the host.
remove_cni_programs() {
  set --
  for plugin in "$root"/opt/cni/bin/*; do
    [ -f "$plugin" ] && is_new paths "${plugin#"$root"}" && set -- "$@" -o -name "${plugin##*/}"
  done
  [ $# -gt 0 ] && shift || return 0
  images=$(readlink -f "$data_dir/containerd") || return 0
  limit 30 find "$images" -maxdepth 9 \( "$@" \) 2>/dev/null | while IFS= read -r original; do
    case $(readlink -f -- "$original") in "$images"/*) [ -f "$original" ] ;; *) false ;; esac || continue
    ! cmp -s "$original" "$root/opt/cni/bin/${original##*/}" || rm -f "$root/opt/cni/bin/${original##*/}"
  done
}

# remove_tree removes a path with its content, unless something is mounted there.
remove_tree() { grep -qsF -e " $1 " -e " $1/" "$root/proc/mounts" || rm -rf "$1"; }

# shellcheck disable=SC2086 # lists of paths
restore_files() {
  if ! owner_has_kubernetes; then
    ! is_new paths /run/calico || system umount "$root/run/calico/cgroup" 2>/dev/null
    for path in $NODE_PATHS; do ! is_new paths "$path" || remove_tree "$root$path"; done
  fi
  owner_has_k0s_controller || recorded created | while IFS= read -r path; do
    ! is_new paths "$path" || rm -f "$root$path"
  done
  taken_by_reset "$record/kept" | copy_files "$record/kept" "$root"
  for path in $SHARED_DIRECTORIES; do
    [ ! -d "$root$path" ] || ! is_new paths "$path" || rmdir "$root$path" 2>/dev/null
  done
  # k0smotron derives this file from a key that it uploads for a control plane behind an ingress.
  ! grep -q ' /etc/haproxy/certs/server.key$' "$record/uploads" || rm -f "$root/etc/haproxy/certs/server.pem"
  remove_uploads <"$record/uploads"
}
