# shellcheck shell=sh disable=SC2154
# The functions of join.sh that refuse a host whose pods would have no network. They change nothing.

firewalld_listing() {
  system firewall-cmd --list-all-zones || return
  system firewall-cmd --list-all-policies
}

# may_be_pod_cidr reports whether a source of firewalld in its input may contain the pods of all Nodes.
# Podman adds its own ranges to a zone, and each Node needs a /24. An IP set, a MAC address or a range
# with a netmask may stand for anything. The awk of BusyBox may lack the operator ^.
may_be_pod_cidr() {
  awk -v pods="$(values pod-cidr)" '
    function length_of(range,  part) { return (split(range, part, "/") == 2) ? part[2] + 0 : 32 }
    function prefix(range, bits,  byte, number) {
      split(range, byte, "[./]")
      number = ((byte[1] * 256 + byte[2]) * 256 + byte[3]) * 256 + byte[4]
      for (; bits < 32; bits++) number = int(number / 2)
      return number
    }
    function may_be(source,  bits) {
      if (source ~ /^[0-9a-fA-F:]+\/[0-9]+$/) return pods == ""
      if (source !~ /^[0-9.]+(\/[0-9]+)?$/) return 1
      bits = length_of(source)
      if (pods != "" && bits <= length_of(pods) && prefix(source, bits) == prefix(pods, bits)) return 1
      if (source ~ /^10\.8[89]\./ && bits >= 16) return 0
      return bits < 24
    }
    { for (i = 1; i <= NF; i++) if (may_be($i)) found = 1 }
    END { exit !found }'
}

# firewalld_blocks_pods reports whether firewalld is known to reject the traffic between pods. Without a
# source, pods are in the default zone, to which the policies of Docker and libvirt do not apply. With
# the backend iptables, the rules of kube-router come first.
firewalld_blocks_pods() {
  if grep -q '^FirewallBackend=iptables' "$root/etc/firewalld/firewalld.conf"; then
    return 1
  fi
  zone=$(system firewall-cmd --get-default-zone) || return 1
  listing=$(firewalld_listing)
  if printf '%s\n' "$listing" | sed -n 's/^  sources: //p' | may_be_pod_cidr; then
    return 1
  fi
  printf '%s\n' "$listing" | awk -v zone="$zone" -v version="$(system firewall-cmd --version)" '
    /^[^ \t]/ { name = $1 }
    /^  target: / { target[name] = $2 }
    /^  interfaces: .*(kube-bridge|cni0|[+*])/ { may_pass = 1 }
    /^  masquerade: yes/ && name == zone && version ~ /^0/ { may_pass = 1 }
    /^  (in|e)gress-zones: / && ($2 == "ANY" || index($0 " ", " " zone " ")) { sides[name]++ }
    sides[name] == 2 && (target[name] == "ACCEPT" || /^\trule .* accept/) { may_pass = 1 }
    END { exit (may_pass || target[zone] !~ /default|REJECT|DROP/) }'
} 2>/dev/null </dev/null

# drops_port PORT reports whether the output of iptables-save in its input drops every new TCP connection
# from another computer to a port. A rule counts as matching unless one of its conditions is known to
# exclude that connection. The rules of Kubernetes only accept the traffic of pods and Services.
drops_port() {
  awk -v port="$1" '
    function has_port(list,  items, ends, n, i) {
      for (i = split(list, items, ","); i > 0; i--) {
        n = split(items[i], ends, ":")
        if (ends[1] + 0 <= port + 0 && port + 0 <= ends[n] + 0) return 1
      }
      return 0
    }
    function excludes(option, value, negated) {
      if (option == "-p") return (value ~ /^(tcp|6)$/) == negated
      if (option ~ /^--dports?$/) return has_port(value) == negated
      if (negated) return 0
      if (option == "-i") return value == "lo"
      if (option == "-s") return value ~ /^(127\.|::1\/)/
      if (option ~ /^--(ct)?state$/) return value !~ /NEW|UNTRACKED|NAT/
      if (option == "--mark") return value == "0x20000/0x20000"
      return option == "-j" && value ~ /^KUBE-/
    }
    function may_accept(target,  next_targets, i) {
      if (target ~ /^(ACCEPT|QUEUE|NFQUEUE)$/) return 1
      for (i = split(targets[target], next_targets, " "); i > 0; i--) if (may_accept(next_targets[i])) return 1
      return 0
    }
    $1 == ":INPUT" { policy = $2 }
    $1 == "-A" {
      gsub(/\\./, "")
      gsub(/"[^"]*"/, "text")
      for (i = 3; i < NF; i++) {
        if (excludes($i, $(i + 1), $(i - 1) == "!")) next
        if ($i == "-j" || $i == "-g") targets[$2] = targets[$2] " " $(i + 1)
      }
    }
    END { exit (policy != "DROP" || may_accept("INPUT")) }'
}

ufw_is_enabled() { grep -qsiE "^ENABLED=.?yes" "$root/etc/ufw/ufw.conf"; }

# ufw_blocks PORT reports whether ufw is known to block a port in each IP family of kube-router. It reads
# the loaded rules, which include application profiles, before.rules and after.rules. The policies deny
# and reject are both loaded as DROP.
ufw_blocks() {
  ufw_is_enabled || return 1
  system iptables-save -t filter | grep -q '^-A INPUT -j ufw-' || return 1
  for family in ip ip6; do
    if ! skips "$family-filter"; then
      rules=$(system "${family}tables-save" -t filter) || return 1
      printf '%s\n' "$rules" | drops_port "$1" || return 1
    fi
  done
} 2>/dev/null </dev/null

check_pod_network() {
  if ! skips firewalld && firewalld_blocks_pods; then
    refuse "$FIREWALL_AT_RISK" "firewalld would block connections to its pods; run the firewall-cmd commands in docs/start/workstation.md#firewalld-and-ufw, or set spec.hostNetworking to Dedicated"
  fi
  port=$(values bgp-port)
  if [ -n "$port" ] && ! skips ufw && ufw_blocks "$port"; then
    refuse "$FIREWALL_AT_RISK" "ufw blocks port $port, at which kube-router learns the routes to other Nodes; set spec.hostNetworking to Dedicated, or run: sudo ufw allow $port,$(values port)/tcp"
  fi
}

# report_firewalls logs what the firewall of the owner does to the cluster. Only the owner may open it.
report_firewalls() {
  ports="the ports of kube-router (179) and the kubelet ($(values port))"
  if system firewall-cmd --state >/dev/null; then
    say "firewalld is active. Unless it is set up as in docs/start/workstation.md, it blocks connections to pods, and $ports"
  fi
  if ufw_is_enabled; then
    say "ufw is active. Unless it is set up as in docs/start/workstation.md, it blocks $ports"
  fi
} </dev/null
