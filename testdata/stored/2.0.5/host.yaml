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
etc/systemd/system/5spot-protect.service:
  content: |
    [Unit]
    Description=Protects the networks and settings of this machine from the cluster of 5-Spot
    ConditionPathExists=!@ROOT@/var/lib/5spot-host/leaving
    PartOf=k0sworker.service
    [Service]
    ExecStartPre=/bin/sh @ROOT@/var/lib/5spot-host/protect.sh once
    ExecStart=/bin/sh @ROOT@/var/lib/5spot-host/protect.sh repeat
    ExecStopPost=-/bin/sh @ROOT@/var/lib/5spot-host/protect.sh stopped
    Slice=kubepods.slice
    SyslogIdentifier=5spot-protect
    Restart=always
    RestartSec=3
    TimeoutStopSec=5
etc/systemd/system/k0sworker.service:
  content: |
    ExecStart=@ROOT@/usr/local/bin/k0s worker --kubelet-extra-args=--hostname-override=ws-1\x20--cgroup-root=/kubepods.slice\x20--kubelet-cgroups=/kubepods.slice/k0sworker.service\x20--runtime-cgroups=/kubepods.slice/k0sworker.service\x20--eviction-soft=nodefs.available<12050Mi\x20--eviction-soft-grace-period=nodefs.available=0s\x20--system-reserved=memory=6144Mi --labels=k0smotron.io/machine-name=ws-1
etc/systemd/system/k0sworker.service.d:
  type: directory
etc/systemd/system/k0sworker.service.d/10-5spot-home.conf:
  content: |
    [Service]
    Environment=HOME=/root
etc/systemd/system/k0sworker.service.d/10-5spot-mounts.conf:
  content: |
    [Service]
    PrivateMounts=yes
    TemporaryFileSystem=/run/netns /run/containerd /run/nri /var/lib/cni
    BindPaths=@ROOT@/var/lib/5spot-host/private/etc/cni:/etc/cni
    BindPaths=@ROOT@/var/lib/5spot-host/private/opt/cni:/opt/cni
    BindPaths=@ROOT@/var/lib/5spot-host/private/var/log/pods:/var/log/pods
    BindPaths=@ROOT@/var/lib/5spot-host/private/var/log/containers:/var/log/containers
    BindPaths=@ROOT@/var/lib/5spot-host/private/opt/containerd/bin:/opt/containerd/bin
    PrivateTmp=yes
    TemporaryFileSystem=/media:ro
    TemporaryFileSystem=/root:ro
    TemporaryFileSystem=/run/media:ro
    BindReadOnlyPaths="-@ROOT@/var/lib/5spot-host/private/shown/root/.docker/config.json":"/root/.docker/config.json"
etc/systemd/system/k0sworker.service.d/10-5spot-priority.conf:
  content: |
    [Unit]
    Wants=kubepods.slice.slice
    After=kubepods.slice.slice
    [Service]
    Slice=kubepods.slice
    CPUWeight=10000
    IOSchedulingClass=idle
etc/systemd/system/k0sworker.service.d/10-5spot-protect.conf:
  content: |
    [Unit]
    Wants=5spot-protect.service
    After=5spot-protect.service
    [Service]
    ExecStartPre=/bin/sh @ROOT@/var/lib/5spot-host/protect.sh before-k0s
    ExecStopPost=-/bin/sh @ROOT@/var/lib/5spot-host/protect.sh kill-pods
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
    TasksMax=25%
etc/systemd/system/kubepods.slice.slice:
  content: |
    [Unit]
    Description=Cluster to which 5-Spot has lent this machine
    [Slice]
    CPUWeight=1
    CPUWeight=idle
    IOWeight=1
    MemoryAccounting=yes
    TasksMax=25%
opt/containerd:
  type: directory
opt/containerd/bin:
  type: directory
root/.docker:
  type: directory
root/.docker/config.json:
  content: |
    {}
usr/local/bin/.k0s.5spot:
  content: usr/local/bin/k0s
  type: original
var/lib/5spot-host:
  type: directory
var/lib/5spot-host/agent-expected: {}
var/lib/5spot-host/armed: {}
var/lib/5spot-host/clean.sh:
  content: |
    # omitted
var/lib/5spot-host/cni:
  content: |
    @ROOT@/etc/cni:
    total 0
    drwxr-x--- 2 0 0 60 Jan 10 09:09 net.d

    @ROOT@/etc/cni/net.d:
    total 0
    -rw------- 1 0 0 0 Jan 10 09:09 10-calico.conflist
var/lib/5spot-host/data:
  content: |
    cluster team-a/lab
    token /etc/k0s.token
    file /etc/pip.conf
    file /etc/registry/auth.json
    file /root/.docker/config.json
    created /usr/local/bin/k0s
    reserve 6Gi
    isolation Full
    program /usr/local/bin/k0s
    download https://get.k0s.sh
    skip-check ip6-filter
    services 10.96.0.0/12
    services fd00:96::/108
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
    subvolume /var/lib/k0s
    machine ws-1
    slice kubepods.slice
    mounts private
    shown /root/.docker/config.json
var/lib/5spot-host/directories:
  content: |
    711 0:0 @ROOT@/var/lib/k0s
var/lib/5spot-host/disks:
  content: |
    @DISK@ /etc/pip.conf
    @DISK@ /etc/registry/auth.json
    @DISK@ /root/.docker/config.json
    @DISK@ /usr/local/bin/k0s
var/lib/5spot-host/docker-drops:
  content: |
    ipv4 iptables
    ipv6 ip6tables
var/lib/5spot-host/files.sh:
  script: 2.0.5/scripts/files.sh.txt
var/lib/5spot-host/first-start:
  content: |
    @ROOT@/proc/sys/kernel/panic:0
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
var/lib/5spot-host/links:
  content: |
    docker0
    eth0
var/lib/5spot-host/modules: {}
var/lib/5spot-host/name-servers:
  content: |
    192.0.2.53
var/lib/5spot-host/network.sh:
  script: 2.0.5/scripts/network.sh.txt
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
var/lib/5spot-host/private:
  type: directory
var/lib/5spot-host/private/etc:
  type: directory
var/lib/5spot-host/private/etc/cni:
  type: directory
var/lib/5spot-host/private/opt:
  type: directory
var/lib/5spot-host/private/opt/cni:
  type: directory
var/lib/5spot-host/private/opt/containerd:
  type: directory
var/lib/5spot-host/private/opt/containerd/bin:
  type: directory
var/lib/5spot-host/private/opt/containerd/bin/runc:
  content: |
    #!/bin/sh
    scores='s/"oomScoreAdj":[0-9]+/"oomScoreAdj":1000/; s/"oomScoreAdj":-997/"oomScoreAdj":990/'
    for argument; do
    case ${previous-} in --bundle) sed -i -E "$scores" "$argument/config.json" || exit ;; esac
    previous=$argument
    done
    exec env PATH="${PATH#*:}" runc "$@"
var/lib/5spot-host/private/shown:
  type: directory
var/lib/5spot-host/private/shown/root:
  type: directory
var/lib/5spot-host/private/shown/root/.docker:
  type: directory
var/lib/5spot-host/private/shown/root/.docker/config.json:
  content: |
    {}
var/lib/5spot-host/private/var:
  type: directory
var/lib/5spot-host/private/var/log:
  type: directory
var/lib/5spot-host/private/var/log/containers:
  type: directory
var/lib/5spot-host/private/var/log/pods:
  type: directory
var/lib/5spot-host/protect.sh:
  content: |
    # omitted
var/lib/5spot-host/reclaim:
  type: pipe
var/lib/5spot-host/replaced:
  content: |
    old 2758057932-15 /etc/pip.conf
    new 3586053867-3 /etc/registry/auth.json
    new 3586053867-3 /root/.docker/config.json
    old unknown /usr/local/bin/k0s
var/lib/5spot-host/routes: {}
var/lib/5spot-host/rules4: {}
var/lib/5spot-host/rules6: {}
var/lib/5spot-host/settings:
  content: |
    @ROOT@/proc/sys/kernel/panic:0
    @ROOT@/proc/sys/net/ipv4/conf/all/forwarding:0
var/lib/5spot-host/silence:
  content: |
    0
var/lib/5spot-host/start.sh:
  content: |
    # omitted
var/lib/5spot-host/token-removed: {}
var/lib/5spot-host/unit:
  content: |
    ExecStart=@ROOT@/usr/local/bin/k0s worker --kubelet-extra-args=--hostname-override=ws-1\x20--cgroup-root=/kubepods.slice\x20--kubelet-cgroups=/kubepods.slice/k0sworker.service\x20--runtime-cgroups=/kubepods.slice/k0sworker.service\x20--eviction-soft=nodefs.available<12050Mi\x20--eviction-soft-grace-period=nodefs.available=0s\x20--system-reserved=memory=6144Mi --labels=k0smotron.io/machine-name=ws-1
var/lib/5spot-host/units.sh:
  script: 2.0.5/scripts/units.sh.txt
var/lib/5spot-host/uploads:
  content: |
    directory /etc/registry
    directory /root/.docker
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
