# shellcheck shell=sh disable=SC2154
# The functions of join.sh that refuse a host whose pods would have no network. They change nothing.

firewalld_listing() {
  system firewall-cmd --list-all-zones || return
  system firewall-cmd --list-all-policies
}

# firewalld_blocks_pods reports whether firewalld is known to reject the traffic between pods. Any source
# may be the pod CIDR. Otherwise pods are in the default zone, to which the policies of Docker and libvirt
# do not apply. With the backend iptables, the rules of kube-router come first.
firewalld_blocks_pods() {
  if grep -q '^FirewallBackend=iptables' "$root/etc/firewalld/firewalld.conf"; then
    return 1
  fi
  zone=$(system firewall-cmd --get-default-zone) || return 1
  firewalld_listing | awk -v zone="$zone" -v version="$(system firewall-cmd --version)" '
    /^[^ \t]/ { name = $1 }
    /^  target: / { target[name] = $2 }
    /^  sources: [^ ]/ || /^  interfaces: .*(kube-bridge|cni0|[+*])/ { may_pass = 1 }
    /^  masquerade: yes/ && name == zone && version ~ /^0/ { may_pass = 1 }
    /^  (in|e)gress-zones: / && ($2 == "ANY" || index($0 " ", " " zone " ")) { sides[name]++ }
    sides[name] == 2 && (target[name] == "ACCEPT" || /^\trule .* accept/) { may_pass = 1 }
    END { exit (may_pass || target[zone] !~ /default|REJECT|DROP/) }'
} 2>/dev/null </dev/null

check_pod_network() {
  if firewalld_blocks_pods; then
    refuse "$FIREWALL_AT_RISK" "firewalld would cut pods off from the network; run the firewall-cmd commands in docs/start/workstation.md#firewalld-and-ufw, or set spec.hostNetworking to Dedicated"
  fi
}

# report_firewalls logs what the firewall of the owner does to the cluster. Only the owner may open it.
report_firewalls() {
  ports="the ports of kube-router (179) and the kubelet ($(values port))"
  if system firewall-cmd --state >/dev/null; then
    say "firewalld is active. Unless it is set up as in docs/start/workstation.md, it blocks the traffic of pods, and $ports"
  fi
  if grep -qsiE "^ENABLED=.?yes" "$root/etc/ufw/ufw.conf"; then
    say "ufw is active. Unless it is set up as in docs/start/workstation.md, it blocks $ports"
  fi
} </dev/null
