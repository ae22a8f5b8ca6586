etc/.pip.conf.5spot:
  content: etc/pip.conf
  type: original
etc/pip.conf:
  content: |
    of the cluster
etc/registry:
  type: directory
etc/registry/auth.json:
  content: |
    {}
etc/systemd/system/5spot-guard.service:
  content: |
    [Unit]
    Description=Removes the cluster of 5-Spot from this machine when its Node is gone
    [Service]
    ExecStart=/bin/sh @ROOT@/var/lib/5spot-host/guard.sh watch
    SyslogIdentifier=5spot-guard
    Restart=on-failure
    RestartSec=30
    TimeoutStopSec=5
    [Install]
    WantedBy=multi-user.target
var/lib/5spot-host:
  type: directory
var/lib/5spot-host/agent-expected: {}
var/lib/5spot-host/armed: {}
var/lib/5spot-host/clean.sh:
  content: |
    # omitted
var/lib/5spot-host/containers:
  content: |
    5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d
var/lib/5spot-host/data:
  content: |
    cluster team-a/lab
    token /etc/k0s.token
    file /etc/pip.conf
    file /etc/registry/auth.json
    created /usr/local/bin/k0s
    reserve 6Gi
    isolation Full
    program /usr/local/bin/k0s
    download https://get.k0s.sh
    skip-check ip6-filter
    port 10250
    free-port 10250
    clean-up controller
    owner present
    agent needed
    command idea
    command blender --background
    command steam
    argv idea
    argv blender --background
    reserved 6144Mi
    hostname ws-1
    directory /var/lib/k0s
    machine ws-1
    slice kubepods.slice
    mounts private
    hostname ws-1
var/lib/5spot-host/desk.sh:
  content: |
    # omitted
var/lib/5spot-host/directories: {}
var/lib/5spot-host/disks:
  content: |
    @DISK@ /etc/pip.conf
    @DISK@ /etc/registry/auth.json
    @DISK@ /usr/local/bin/k0s
var/lib/5spot-host/files.sh:
  script: 2.0.1/scripts/files.sh.txt
var/lib/5spot-host/forwarding: {}
var/lib/5spot-host/guard.sh:
  content: |
    # omitted
var/lib/5spot-host/ipv6-links: {}
var/lib/5spot-host/join.sh:
  content: |
    # omitted
var/lib/5spot-host/kept:
  type: directory
var/lib/5spot-host/kept/etc:
  type: directory
var/lib/5spot-host/kept/etc/cni:
  type: directory
var/lib/5spot-host/kept/etc/cni/net.d:
  type: directory
var/lib/5spot-host/kept/etc/cni/net.d/10-calico.conflist: {}
var/lib/5spot-host/leaving: {}
var/lib/5spot-host/links:
  content: |
    eth0
var/lib/5spot-host/modules: {}
var/lib/5spot-host/network.sh:
  script: 2.0.1/scripts/network.sh.txt
var/lib/5spot-host/nftables: {}
var/lib/5spot-host/node:
  content: |
    a
var/lib/5spot-host/node-deleted:
  type: pipe
var/lib/5spot-host/paths:
  content: |
    /etc/cni/net.d
    /etc/cni
    /run/netns
    /usr/local/bin/k0s
    /usr/local/bin/k0s
    /run/netns/cni-podman
var/lib/5spot-host/protect.sh:
  content: |
    # omitted
var/lib/5spot-host/reclaim:
  type: pipe
var/lib/5spot-host/replaced:
  content: |
    old 2758057932-15 /etc/pip.conf
    new 3586053867-3 /etc/registry/auth.json
    old unknown /usr/local/bin/k0s
var/lib/5spot-host/settings:
  content: |
    @ROOT@/proc/sys/kernel/panic:0
    @ROOT@/proc/sys/net/ipv4/conf/all/forwarding:0
var/lib/5spot-host/start.sh:
  content: |
    # omitted
var/lib/5spot-host/token-removed: {}
var/lib/5spot-host/unit:
  content: |
    ExecStart=@ROOT@/usr/local/bin/k0s worker --kubelet-extra-args=--hostname-override=ws-1\x20--cgroup-root=/kubepods.slice\x20--kubelet-cgroups=/kubepods.slice/k0sworker.service\x20--runtime-cgroups=/kubepods.slice/k0sworker.service\x20--eviction-soft=nodefs.available<12050Mi\x20--eviction-soft-grace-period=nodefs.available=0s\x20--system-reserved=memory=6144Mi --labels=k0smotron.io/machine-name=ws-1
var/lib/5spot-host/units.sh:
  script: 2.0.1/scripts/units.sh.txt
var/lib/5spot-host/unrestored:
  content: |
    new 3586053867-3 /etc/registry/auth.json
    old 2758057932-15 /etc/pip.conf
var/lib/5spot-host/uploads:
  content: |
    directory /etc/registry
