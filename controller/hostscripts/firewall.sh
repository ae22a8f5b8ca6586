# shellcheck shell=sh disable=SC2154
# The functions of join.sh that examine the firewall of the owner. They do not change it.

# native_filter prints a table in which nft has made what iptables cannot show. kube-router replaces
# these tables by what iptables shows, or exits if iptables refuses to.
native_filter() {
  system nft list chains | awk '$1 == "table" { table = $2 " " $3 } $1 == "chain" { chain = $2 }
    table ~ /^ip6? filter$/ && / hook / && (chain !~ /^(INPUT|FORWARD|OUTPUT)$/ || !/ priority (filter|0);/) { print table }'
  if saved=$(system iptables-save -t filter); then
    printf '%s\n' "$saved" | sed -n 's/^# Table .*incompatible.*/ip filter/p'
  elif system nft list table ip filter | grep -qvE '[{}]$| hook |counter packets|^#|^$'; then
    echo ip filter # each rule of iptables has a counter
  fi
} 2>/dev/null

# report_firewalls logs what the firewall of the owner does to the cluster. Only he may open it.
report_firewalls() {
  ports="the ports of kube-router (179) and the kubelet ($(values port))"
  if system firewall-cmd --state >/dev/null; then
    say "firewalld is active. Unless it is set up as in docs/concepts/hosts.md, it blocks the traffic of pods, and $ports"
  fi
  if grep -qsiE "^ENABLED=.?yes" "$root/etc/ufw/ufw.conf"; then
    say "ufw is active. Unless it is set up as in docs/concepts/hosts.md, it blocks $ports"
  fi
  if has_old_iptables; then
    say "Do not save the firewall while this machine is lent: its iptables is older than 1.8.9, and shows rules without their ports"
  fi
} </dev/null
