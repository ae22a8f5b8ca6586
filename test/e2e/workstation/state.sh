#!/bin/sh
# Prints the state of a workstation, one fact per line. Without an argument it omits what a reboot
# changes; with "all" it includes that.
set -eu
section() { sed "s/^/$1 /"; }
# wtmp.db is the log of logins. A power cut during a login leaves its SQLite journal.
find / -xdev \( -path /var/log/journal -o -path '/var/log/wtmp.db*' -o -path /var/lib/containers -o -path /var/lib/systemd -o -path '/var/tmp/systemd-private-*' \) -prune \
  -o -printf 'file %p %M %U:%G %l\n'
find /etc /opt/cni /usr/local -type f -exec cksum {} + | section content
section user </etc/passwd
section group </etc/group
systemctl list-units --all --plain --no-legend '*5spot*' '*k0s*' '*kube*' | section unit
find /sys/fs/cgroup -maxdepth 2 \( -name '*5spot*' -o -name '*k0s*' -o -name '*kube*' \) | section cgroup
pgrep --list-name 'k0s|kubelet|containerd|5spot|idler|stubborn' | section process
[ "${1-}" = all ] || exit 0

find /run /tmp -xdev \( -path /run/systemd -o -path /run/udev \) -prune -o -printf 'file %p %M %U:%G %l\n'
ip netns list | section netns
ip -brief link | section link
ip rule | section rule
nft --stateless list ruleset | section firewall
# The omitted values are counters.
sysctl --all 2>/dev/null | grep -vE '^(fs\.(dentry|file-nr|inode|quota)|kernel\.(ns_last_pid|random|pty\.nr)|net\.netfilter\.nf_conntrack_count)' | section sysctl
cut -d' ' -f2,3 /proc/mounts | section mount # after sysctl, which mounts binfmt_misc
podman ps --format '{{.Names}} {{.State}}' | section podman
