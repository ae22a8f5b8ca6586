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

# ssh_connection prints the address and port of k0smotron, and those at which it has logged in. sudo
# removes this variable from the environment of its command, but not from its own.
ssh_connection() {
  for pid in $started_by; do
    tr '\0' '\n' <"/proc/$pid/environ"
  done | sed -n 's/^SSH_CONNECTION=//p' | head -n 1
}

# link_with ADDRESS prints the interface that has an address. It fails if there is none.
link_with() {
  system ip -o address show | awk -v address="$1" 'index($4 "/", address "/") == 1 { print $2 }' | grep .
}

# links_of_routes prints the interfaces of the routes in its input. It fails if there are none.
links_of_routes() { grep -oE ' dev [^ ]+' | cut -d ' ' -f 3 | grep .; }

# default_routes includes those of VPNs, which use another table or split the route into halves.
default_routes() {
  for version in 4 6; do
    system ip -o -$version route show table all
  done | grep -E '^(default |0\.0\.0\.0/|::/)'
}

# node_name_addresses prints the addresses of the Node's name. The name server of a VPN may know it.
node_name_addresses() {
  lookup=$machine
  if [ -n "$(values node-name)" ]; then
    lookup=$(uname -n)
  fi
  system getent ahosts "$lookup" | cut -d ' ' -f 1 | sort -u
}

# kubelet_links prints the interfaces that may have the Node's address. The kubelet takes --node-ip, or
# else an address of the Node's name, or else that of an interface with a default route.
kubelet_links() {
  if [ -n "$(values node-ip)" ]; then
    for address in $(values node-ip); do
      link_with "$address" || return 1
    done
  else
    for address in $(node_name_addresses); do
      link_with "$address"
    done
  fi
  default_routes | links_of_routes
}

# node_links prints the interfaces at which other Nodes may connect: those of the kubelet, and those that
# lead to k0smotron and to the API server. It fails if there may be others.
node_links() {
  kubelet_links || return 1
  client=$(ssh_connection | cut -d ' ' -f 1)
  login=$(ssh_connection | cut -d ' ' -f 3)
  link_with "$login" || return 1
  for address in "$client" $(api_addresses); do
    system ip route get "$address" | links_of_routes
  done
  return 0
}

# drops_port PORT LINK reports whether the output of iptables-save in its input drops every TCP connection
# that another computer opens to a port. LINK is the interface at which it arrives, or "unknown".
# A rule counts as accepting if it may match, but as dropping only if it certainly matches.
drops_port() {
  awk -v port="$1" -v link="$2" '
    BEGIN { NO = 0; MAYBE = 1; YES = 2 }
    function known(is_true, negated) { return (is_true != negated) ? YES : NO }
    function has_port(list,  items, ends, n, i) {
      for (i = split(list, items, ","); i > 0; i--) {
        n = split(items[i], ends, ":")
        if (ends[1] + 0 <= port + 0 && port + 0 <= ends[n] + 0) return 1
      }
      return 0
    }
    function is_link(name) {
      if (sub(/[+]$/, "", name)) return substr(link, 1, length(name)) == name
      return link == name
    }
    # condition returns whether the connection meets one condition of a rule.
    function condition(option, value, negated) {
      if (option == "-p") return known(value ~ /^(tcp|6)$/, negated)
      if (option ~ /^--dports?$/) return known(has_port(value), negated)
      if (option == "-i" && link != "unknown") return known(is_link(value), negated)
      if (option == "-m" && value ~ /^(tcp|multiport)$/) return YES
      if (negated) return MAYBE
      if (option == "-i" && value == "lo") return NO
      if (option == "-s" && value ~ /^(127\.|::1\/)/) return NO
      if (option ~ /^--(ct)?state$/ && value !~ /NEW|UNTRACKED|NAT/) return NO
      # kube-router sets this mark only on the traffic of pods.
      if (option == "--mark" && value == "0x20000/0x20000") return NO
      return MAYBE
    }
    # verdict follows the rules of a chain in order. It returns "accept" if one may accept the connection,
    # "drop" if it is certainly dropped, and otherwise "return".
    function verdict(chain,  i, result, may_have_returned) {
      if (chain ~ /^(ACCEPT|QUEUE|NFQUEUE)$/) return "accept"
      if (chain ~ /^(DROP|REJECT)$/) return "drop"
      for (i = 1; i <= rule_count[chain]; i++) {
        result = verdict(target[chain, i])
        if (result == "accept") return "accept"
        if (result == "drop" && is_certain[chain, i]) return may_have_returned ? "return" : "drop"
        if (leaves_chain[chain, i]) may_have_returned = 1
      }
      return "return"
    }
    $1 == ":INPUT" { policy = $2 }
    $1 == "-A" {
      gsub(/\\./, "")
      gsub(/"[^"]*"/, "text")
      gsub(/ -m comment --comment [^ ]+/, "")
      # iptables 1.8.7 omits a port that a later version has stored.
      matches = (/ -p / && !/ --dport/) ? MAYBE : YES
      for (i = 3; i < NF && $i != "-j" && $i != "-g"; i++) {
        met = ($i ~ /^-/) ? condition($i, $(i + 1), $(i - 1) == "!") : YES
        if (met < matches) matches = met
      }
      # The chains of Kubernetes only accept the traffic of pods and Services.
      if (matches == NO || $(i + 1) ~ /^KUBE-/) next
      rule = $2 SUBSEP (++rule_count[$2])
      target[rule] = $(i + 1)
      is_certain[rule] = (matches == YES)
      leaves_chain[rule] = ($i == "-g" || target[rule] == "RETURN")
    }
    END {
      result = verdict("INPUT")
      if (result == "return") result = tolower(policy)
      exit (result != "drop")
    }'
}

ufw_is_enabled() { grep -qsiE "^ENABLED=.?yes" "$root/etc/ufw/ufw.conf"; }

# ufw_blocks PORT reports whether ufw is known to block a port in each IP family of kube-router, and on
# each interface at which other Nodes may connect. It reads the loaded rules, which include application
# profiles, before.rules and after.rules. The policies deny and reject are both loaded as DROP.
ufw_blocks() {
  ufw_is_enabled || return 1
  system iptables-save -t filter | grep -q '^-A INPUT -j ufw-' || return 1
  if links=$(node_links); then
    links=$(printf '%s\n' "$links" | sort -u | grep -vx lo)
  else
    links=''
  fi
  for family in ip ip6; do
    if ! skips "$family-filter"; then
      rules=$(system "${family}tables-save" -t filter) || return 1
      for link in ${links:-unknown}; do
        printf '%s\n' "$rules" | drops_port "$1" "$link" || return 1
      done
    fi
  done
} 2>/dev/null </dev/null

check_pod_network() {
  if ! skips firewalld && firewalld_blocks_pods; then
    refuse "$FIREWALL_AT_RISK" "firewalld would block connections to its pods; run the firewall-cmd commands in docs/start/workstation.md#firewalld-and-ufw, or set spec.hostNetworking to Dedicated"
  fi
  port=$(values bgp-port)
  if [ -n "$port" ] && ! skips ufw && ufw_blocks "$port"; then
    refuse "$FIREWALL_AT_RISK" "ufw blocks port $port, at which kube-router learns the routes to other Nodes; set spec.hostNetworking to Dedicated, or delete any rule that denies this port and run: sudo ufw allow $port,$(values port)/tcp"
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
