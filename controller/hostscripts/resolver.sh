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

# servers_for_pods leaves out loopback addresses. In a pod, they would lead CoreDNS to itself, and it
# would exit.
servers_for_pods() { name_servers | grep -vxE '127\..*|0\.0\.0\.0|::1?'; }

# has_ipv4 PID reports whether the pod of a process has a default route for IPv4.
has_ipv4() { grep -qsE '^[^[:space:]]+[[:space:]]+00000000[[:space:]]' "$root/proc/$1/net/route"; }

# has_ipv6 PID reports whether the pod of a process has a global IPv6 address (scope 00).
has_ipv6() { grep -qsE '^([0-9a-f]+ ){3}00 ' "$root/proc/$1/net/if_inet6"; }

# reachable_from PID prints the addresses on its input whose IP family the pod of a process has.
reachable_from() {
  while read -r address; do
    case $address in
      *:*) has_ipv6 "$1" || continue ;;
      *) has_ipv4 "$1" || continue ;;
    esac
    printf '%s\n' "$address"
  done
}

# coredns_bundles prints the config.json of each sandbox and container of CoreDNS. containerd writes
# these annotations, so a tenant cannot pass a pod off as CoreDNS.
coredns_bundles() {
  for bundle in "$root"/run/k0s/containerd/io.containerd.runtime.v2.task/k8s.io/*; do
    printf '%s\n' "$bundle/config.json"
  done | xargs grep -lsF '"io.kubernetes.cri.sandbox-namespace":"kube-system"' |
    xargs grep -lsF '"io.kubernetes.cri.sandbox-name":"coredns-' /dev/null
}

# sandbox_of CONFIG prints the ID of the sandbox to which a config.json belongs.
sandbox_of() { grep -so '"io.kubernetes.cri.sandbox-id":"[0-9a-f]*"' "$1" | cut -d '"' -f 4; }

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

# update_pod FILE PID gives a pod at most three of the host's name servers, like the kubelet. If the
# pod can reach none, as when a VPN lists only IPv6 servers, it keeps those that it has.
update_pod() {
  wanted=$(servers_for_pods | reachable_from "$2" | head -n 3)
  current=$(servers_in "$1" | reachable_from "$2")
  if [ -z "$wanted" ] || [ "$wanted" = "$current" ] || has_own_servers "$1"; then
    return 0
  fi
  echo "Giving CoreDNS the new name servers of this machine"
  write_servers "$1" "$wanted" || return
  reload_coredns
}

follow_name_servers() {
  remember_servers
  coredns_bundles | while IFS= read -r config; do
    file=$data_dir/containerd/io.containerd.grpc.v1.cri/sandboxes/$(sandbox_of "$config")/resolv.conf
    pid=$(cat "${config%/*}/init.pid" 2>/dev/null) # missing while containerd creates the container
    if [ -f "$file" ] && [ -n "$pid" ]; then
      update_pod "$file" "$pid"
    fi
  done
}
