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
etc/systemd/system/k0sworker.service:
  content: |
    ExecStart=@ROOT@/usr/local/bin/k0s worker --kubelet-extra-args=cat:\x20@ROOT@/run/5spot-join/eviction-flags:\x20No\x20such\x20file\x20or\x20directory
    --hostname-override=ws-1\x20--cgroup-root=/kubepods.slice\x20--kubelet-cgroups=/kubepods.slice/k0sworker.service\x20--runtime-cgroups=/kubepods.slice/k0sworker.service\x20--system-reserved=memory=6144Mi --labels=k0smotron.io/machine-name=ws-1
etc/systemd/system/k0sworker.service.d:
  type: directory
etc/systemd/system/k0sworker.service.d/10-5spot-priority.conf:
  content: |
    [Unit]
    Wants=kubepods.slice.slice
    After=kubepods.slice.slice
    [Service]
    Slice=kubepods.slice
    CPUWeight=10000
    IOSchedulingClass=idle
etc/systemd/system/k0sworker.service.d/10-5spot.conf:
  content: |
    [Unit]
    ConditionPathExists=!@ROOT@/var/lib/5spot-host/leaving
    [Service]
    ExecCondition=/bin/sh @ROOT@/var/lib/5spot-host/guard.sh before-k0s
etc/systemd/system/kubepods.slice:
  content: |
    [Unit]
    Description=Cluster to which 5-Spot has lent this machine
    [Slice]
    CPUWeight=1
    CPUWeight=idle
    IOWeight=1
    MemoryAccounting=yes
etc/systemd/system/kubepods.slice.slice:
  content: |
    [Unit]
    Description=Cluster to which 5-Spot has lent this machine
    [Slice]
    CPUWeight=1
    CPUWeight=idle
    IOWeight=1
    MemoryAccounting=yes
var/lib/5spot-host:
  type: directory
var/lib/5spot-host/clean.sh:
  content: |
    # omitted
var/lib/5spot-host/data:
  content: |
    token /etc/k0s.token
    created /usr/local/bin/k0s
    reserve 6Gi
    reserved 6144Mi
    hostname ws-1
    machine ws-1
    slice kubepods.slice
    hostname ws-1
var/lib/5spot-host/files.sh:
  script: 1.2.0/scripts/files.sh.txt
var/lib/5spot-host/forwarding: {}
var/lib/5spot-host/guard.sh:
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
var/lib/5spot-host/links:
  content: |
    eth0
var/lib/5spot-host/modules: {}
var/lib/5spot-host/network.sh:
  script: 1.2.0/scripts/network.sh.txt
var/lib/5spot-host/node:
  content: |
    a
var/lib/5spot-host/paths:
  content: |
    /etc/cni/net.d
    /etc/cni
    /run/netns
    /usr/local/bin/k0s
    /run/netns/cni-podman
var/lib/5spot-host/settings:
  content: |
    @ROOT@/proc/sys/kernel/panic:0
    @ROOT@/proc/sys/net/ipv4/conf/all/forwarding:0
var/lib/5spot-host/token-removed: {}
var/lib/5spot-host/unit:
  content: |
    ExecStart=@ROOT@/usr/local/bin/k0s worker --kubelet-extra-args=cat:\x20@ROOT@/run/5spot-join/eviction-flags:\x20No\x20such\x20file\x20or\x20directory
    --hostname-override=ws-1\x20--cgroup-root=/kubepods.slice\x20--kubelet-cgroups=/kubepods.slice/k0sworker.service\x20--runtime-cgroups=/kubepods.slice/k0sworker.service\x20--system-reserved=memory=6144Mi --labels=k0smotron.io/machine-name=ws-1
var/lib/5spot-host/units.sh:
  script: 1.2.0/scripts/units.sh.txt
var/lib/5spot-host/uploads:
  content: |
    directory /etc
var/lib/k0s:
  type: directory
var/lib/k0s/containerd:
  type: directory
var/lib/k0s/containerd/io.containerd.metadata.v1.bolt:
  type: directory
var/lib/k0s/containerd/io.containerd.metadata.v1.bolt/meta.db:
  content: "\0\"5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d\"\0/var/run/netns/cni-pod\0"
var/lib/k0s/kubelet.conf:
  content: |2
        server: https://127.0.0.1:1
        client-certificate: kubelet.pem
        client-key: kubelet.pem
