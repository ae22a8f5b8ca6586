# shellcheck shell=sh disable=SC2154
# The functions of protect.sh that pass the host's name servers on to the cluster's CoreDNS. A pod keeps
# the resolv.conf with which it was created, so CoreDNS would resolve no outside name after the owner's
# VPN has dropped. They change that file of CoreDNS, and no other.

# resolver_file prints the file from which the kubelet takes the name servers. A flag overrides the profile.
resolver_file() {
  {
    echo /etc/resolv.conf
    profile | sed -n 's|^resolvConf: /|/|p'
    printf '%s\n' "$words" | sed -n 's|.*--resolv-conf=\(/[^\\ "]*\).*|\1|p'
  } | tail -n 1
}

# servers_in FILE prints the name servers of a resolv.conf.
servers_in() { tr -d '\r' <"$1" | awk '$1 == "nameserver" { print $2 }'; } 2>/dev/null

# name_servers prints the addresses to which CoreDNS forwards. nft would reject all rules for one
# that is malformed.
name_servers() {
  byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])' group='[0-9a-fA-F]{1,4}'
  groups="($group(:$group){0,5})?"
  servers_in "$root$(resolver_file)" | grep -xE "$byte(\.$byte){3}|$group(:$group){7}|$groups::$groups"
}

# servers_for_pods prints at most three, like the kubelet. In a pod, a loopback address would lead
# CoreDNS to itself, and it would exit.
servers_for_pods() { name_servers | grep -vxE '127\..*|0\.0\.0\.0|::1?' | head -n 3; }

# coredns_bundles prints the config.json of each sandbox and container of CoreDNS. containerd writes
# these annotations, so a tenant cannot pass a pod off as CoreDNS.
coredns_bundles() {
  for bundle in "$root"/run/k0s/containerd/io.containerd.runtime.v2.task/k8s.io/*; do
    printf '%s\n' "$bundle/config.json"
  done | xargs grep -lsF '"io.kubernetes.cri.sandbox-namespace":"kube-system"' |
    xargs grep -lsF '"io.kubernetes.cri.sandbox-name":"coredns-' /dev/null
}

coredns_sandboxes() {
  coredns_bundles | while IFS= read -r config; do
    grep -o '"io.kubernetes.cri.sandbox-id":"[0-9a-f]*"' "$config" | cut -d '"' -f 4
  done | sort -u
}

# has_own_servers FILE reports whether a pod has a name server that the host has never had. The
# cluster's administrator has then chosen it.
has_own_servers() { servers_in "$1" | grep -qvxFf "$record/name-servers"; }

# write_servers FILE SERVERS writes in place, because the file is mounted in the pod.
# shellcheck disable=SC2086 # one line for each address
write_servers() {
  content=$(
    grep -v '^nameserver' "$1"
    printf 'nameserver %s\n' $2
  )
  printf '%s\n' "$content" >"$1"
}

# reload_coredns makes CoreDNS read its configuration again. It keeps running, and answering.
reload_coredns() {
  coredns_bundles | while IFS= read -r config; do
    pid=$(cat "${config%/*}/init.pid")
    if grep -qsx coredns "$root/proc/$pid/comm"; then
      kill -USR1 "$pid"
    fi
  done
} 2>/dev/null

# remember_servers adds the host's current name servers to the list of all that it has had.
remember_servers() {
  for server in $(servers_in "$root$(resolver_file)"); do
    if ! grep -qsxF -e "$server" "$record/name-servers"; then
      printf '%s\n' "$server" >>"$record/name-servers"
    fi
  done
}

follow_name_servers() {
  remember_servers
  servers=$(servers_for_pods)
  if [ -z "$servers" ]; then
    return 0
  fi
  for sandbox in $(coredns_sandboxes); do
    file=$data_dir/containerd/io.containerd.grpc.v1.cri/sandboxes/$sandbox/resolv.conf
    if [ ! -f "$file" ] || [ "$(servers_in "$file")" = "$servers" ] || has_own_servers "$file"; then
      continue
    fi
    echo "Giving CoreDNS the new name servers of this machine"
    write_servers "$file" "$servers" || continue
    reload_coredns
  done
}
