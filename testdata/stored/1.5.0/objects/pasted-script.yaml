apiVersion: 5spot.finos.org/v1beta1
kind: ScheduledMachine
metadata:
  annotations:
    5spot.finos.org/agent-seen: cluster
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - 5spot.finos.org/scheduledmachine
  generation: 1
  name: ws-1
  namespace: team-a
  uid: ws-1-2
spec:
  afterReclaim: Return
  bootstrapSpec:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    spec:
      args:
      - --kubelet-extra-args=--resolv-conf=/run/5spot-network/resolv.conf
      files:
      - content: |
          [Unit]
          Requires=5spot-network.service
          After=5spot-network.service
          # Waiting would delay the boot. Instead, the script starts k0s when it has an address.
          ConditionPathExists=/run/5spot-network/bound
          [Service]
          NetworkNamespacePath=/run/5spot-network/namespace
          # The command that ends the pods with k0s has to run also when this file is gone.
          BindReadOnlyPaths=-/run/5spot-network/resolv.conf:/etc/resolv.conf
        path: /etc/systemd/system/k0sworker.service.d/20-own-address.conf
        permissions: '0644'
      - content: |
          [Unit]
          Description=Network interface of the cluster to which 5-Spot has lent this machine
          PartOf=k0sworker.service
          StartLimitIntervalSec=0
          [Service]
          ExecStart=/bin/sh /etc/5spot-network.sh run
          ExecStopPost=-/bin/sh /etc/5spot-network.sh remove
          SyslogIdentifier=5spot-network
          Restart=on-failure
          RestartSec=3
          TimeoutStopSec=5
        path: /etc/systemd/system/5spot-network.service
        permissions: '0644'
      - content: |
          #!/bin/sh
          # Gives k0s a network namespace with a macvlan interface on the uplink of this machine.
          #   try     gets an address once, and logs the cause if that fails
          #   run     keeps interface and address while the machine is lent
          #   remove  removes them
          # The DHCP client runs inside the namespace, and calls this script with its events.
          export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
          state=/run/5spot-network link=cluster0

          inside() { nsenter --net=$state/namespace "$@"; }

          # uplink prints the first Ethernet interface or bridge with a default route.
          uplink() {
            for name in $(ip -4 route show default | sed -n 's/.* dev \([^ ]*\).*/\1/p'); do
              device=/sys/class/net/$name
              if grep -qx 1 "$device/type" && [ ! -e "$device/tun_flags" ] && [ ! -e "$device/phy80211" ]; then
                echo "$name"
                return
              fi
            done
            return 1
          }

          # mac_address is the same for each loan, and does not reveal the machine id.
          mac_address() {
            sed 's/^/5spot /' /etc/machine-id | sha256sum | sed -E 's/(..)(..)(..)(..)(..).*/02:\1:\2:\3:\4:\5/'
          }

          # create UPLINK makes the interface in the namespace, so that this machine never has it.
          create() {
            remove
            mkdir $state || return
            touch $state/namespace $state/resolv.conf
            unshare --net=$state/namespace true || return
            ip link add link "$1" name $link address "$(mac_address)" netns $state/namespace type macvlan mode bridge || return
            inside ip link set lo up
            inside ip link set $link up
          }

          remove() {
            inside ip link delete $link
            umount --lazy $state/namespace
            rm -rf $state
          } 2>/dev/null

          fail() {
            echo "$1" >&2
            logger -t 5spot-join -- "$1"
            exit 1
          }

          try() {
            trap remove EXIT
            version=$(systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
            if [ -z "$version" ] || [ "$version" -lt 242 ]; then
              fail "An address of its own needs systemd 242 or later"
            elif ! busybox --list | grep -qx udhcpc; then
              fail "An address of its own needs the DHCP client of busybox; install that package"
            elif ! parent=$(uplink); then
              fail "No Ethernet interface has a default route; Wi-Fi cannot carry a second address"
            elif ! create "$parent"; then
              fail "No macvlan interface can be added to $parent"
            fi
            inside busybox udhcpc -f -n -q -t 10 -T 2 -i $link -s "$0" </dev/null
            if [ ! -e $state/bound ]; then
              fail "DHCP gives $(mac_address) on $parent no address with a gateway; the switch port has to allow this second MAC address"
            fi
          }

          # spare_bridges loads the module that k0s would load, which makes iptables filter the
          # bridges of every namespace, and turns that off again for the owner's.
          spare_bridges() {
            if [ ! -d /proc/sys/net/bridge ] && modprobe br_netfilter; then
              echo 0 | tee /proc/sys/net/bridge/bridge-nf-call-*tables >/dev/null
            fi
          }

          # keep_resolver mounts resolv.conf for k0s again. The kernel drops that mount whenever
          # NetworkManager or systemd-resolved replaces the file of this machine. A process that
          # is called k0s has left the mount namespace of this machine.
          keep_resolver() {
            pid=$(systemctl show --value --property=MainPID k0sworker)
            if grep -qsx k0s "/proc/$pid/comm" && ! nsenter --target "$pid" --mount test /etc/resolv.conf -ef $state/resolv.conf; then
              nsenter --target "$pid" --mount mount --bind -o ro $state/resolv.conf /etc/resolv.conf
            fi
          }

          # changes prints a text that differs after each suspend and each loss of the link.
          changes() { grep -hs . /sys/power/suspend_stats/success "/sys/class/net/$parent/carrier_changes"; }

          # run fails if the DHCP client is gone, or the uplink, as with an unplugged dock. systemd
          # then starts it and k0s again. It ends when the clean-up has removed this file.
          run() {
            until parent=$(uplink); do
              sleep 2
              [ -e "$0" ] || return 0
            done
            spare_bridges
            create "$parent" || return
            touch $state/for-k0s
            nsenter --net=$state/namespace busybox udhcpc -f -i $link -s "$0" &
            client=$! seen=$(changes)
            while sleep 5 && [ -e "$0" ]; do
              kill -0 $client || return
              inside ip link show $link >/dev/null || return
              # The clock of the client stands still during a suspend, so its lease may have ended.
              if [ "$(changes)" != "$seen" ] && current=$(uplink); then
                [ "$current" = "$parent" ] || return
                seen=$(changes)
                kill -USR1 $client
              fi
              keep_resolver
            done
          }

          # The client sets ip, mask, router, dns, search and domain.
          # shellcheck disable=SC2154,SC2086 # dns and search are lists
          write_resolver() {
            for server in $dns; do echo "nameserver $server"; done
            if [ -n "$search$domain" ]; then
              echo search $search $domain
            fi
          } >$state/resolv.conf

          # bound starts k0s. After a lost lease it restarts it, because the address may differ.
          # shellcheck disable=SC2154
          bound() {
            ip address add "$ip/$mask" broadcast + dev $link || return
            ip route add default via "$(echo "$router" | cut -d ' ' -f 1)" dev $link onlink || return
            write_resolver
            action=start
            if [ -e $state/bound ]; then
              action=restart
            fi
            touch $state/bound
            if [ -e $state/for-k0s ]; then
              systemctl --no-block --job-mode=fail $action k0sworker
            fi
          }

          case $1 in
            try | run | remove | bound) "$1" ;;
            renew) write_resolver ;;
            deconfig) ip -4 address flush dev $link ;;
          esac
        path: /etc/5spot-network.sh
        permissions: '0755'
      preK0sCommands:
      - /etc/5spot-network.sh try || sh /var/lib/5spot-host/start.sh no-address
      version: v1.36.3+k0s.2
  clusterName: lab
  gracefulShutdownTimeout: 5m
  infrastructureSpec:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    spec:
      address: ws-1
      port: 22
      sshKeyRef:
        name: ssh
      user: root
  killIfCommands:
  - idea
  killSwitch: false
  nodeDrainTimeout: 5m
  priority: 50
  schedule:
    daysOfWeek:
    - mon-sun
    enabled: true
    hoursOfDay:
    - 0-23
    timezone: UTC
status:
  bootstrapRef:
    apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
    kind: K0sWorkerConfig
    name: ws-1
    namespace: team-a
  conditions:
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Connected
    status: 'True'
    type: ChildClusterReachable
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: ''
    observedGeneration: 1
    reason: Accepted
    status: 'True'
    type: TemplatesValid
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: Always in schedule
    observedGeneration: 1
    reason: InSchedule
    status: 'True'
    type: Scheduled
  - lastTransitionTime: '2026-04-20T19:00:00Z'
    message: spec.nodeTaints is empty
    observedGeneration: 1
    reason: NoTaints
    status: 'True'
    type: NodeTainted
  - lastTransitionTime: '2026-04-20T19:00:14Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: MachineReady
  - lastTransitionTime: '2026-04-20T19:00:14Z'
    message: ''
    observedGeneration: 1
    reason: NodeReady
    status: 'True'
    type: Ready
  - lastTransitionTime: '2026-04-20T19:00:29Z'
    message: Agent , . ["idea"] also match any process that has them in its arguments, for example "man idea"
    observedGeneration: 1
    reason: Armed
    status: 'True'
    type: AgentReady
  inSchedule: true
  infrastructureRef:
    apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
    kind: RemoteMachine
    name: ws-1
    namespace: team-a
  lastScheduledTime: '2026-04-20T19:00:00Z'
  machineRef:
    apiVersion: cluster.x-k8s.io/v1beta2
    kind: Machine
    name: ws-1
    namespace: team-a
    uid: ws-1-5
  nodeRef:
    name: ws-1
    uid: ws-1-3
  observedGeneration: 1
  phase: Active
  providerID: remote-machine://ws-1:22
  ready: true
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata:
  annotations:
    5spot.finos.org/address: ws-1:22
    5spot.finos.org/cleans-pods: 'true'
    5spot.finos.org/join-check: 8817495f99503e34
    5spot.finos.org/join-spec: 61e16310a46e50e9de4effd1cd7f9ac0
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/system-hostname: 'false'
    cluster.x-k8s.io/skip-remediation: 'true'
    machine.cluster.x-k8s.io/exclude-node-draining: 'true'
    machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach: 'true'
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - machine.cluster.x-k8s.io
  generation: 3
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: 5spot.finos.org/v1alpha1
    kind: ScheduledMachine
    name: ws-1
    uid: ws-1-2
  uid: ws-1-5
spec:
  bootstrap:
    configRef:
      apiGroup: bootstrap.cluster.x-k8s.io
      kind: K0sWorkerConfig
      name: ws-1
    dataSecretName: ws-1-bootstrap
  clusterName: lab
  deletion:
    nodeDeletionTimeoutSeconds: 10
  infrastructureRef:
    apiGroup: infrastructure.cluster.x-k8s.io
    kind: RemoteMachine
    name: ws-1
  providerID: remote-machine://ws-1:22
status:
  initialization:
    bootstrapDataSecretCreated: true
    infrastructureProvisioned: true
  nodeRef:
    name: ws-1
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 93001ffd77d7b8a87b9c460200a34c59
  creationTimestamp: '2026-04-20T19:00:00Z'
  generation: 1
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: ws-1-5
  uid: ws-1-3
spec:
  args:
  - --taints=5spot.finos.org/agent-not-armed:NoSchedule
  - --kubelet-extra-args="$(cat /run/5spot-join/cgroup-flags) --resolv-conf=/run/5spot-network/resolv.conf --system-reserved=memory=$(cat /run/5spot-join/reserved-memory)"
  files:
  - content: |
      [Unit]
      Requires=5spot-network.service
      After=5spot-network.service
      # Waiting would delay the boot. Instead, the script starts k0s when it has an address.
      ConditionPathExists=/run/5spot-network/bound
      [Service]
      NetworkNamespacePath=/run/5spot-network/namespace
      # The command that ends the pods with k0s has to run also when this file is gone.
      BindReadOnlyPaths=-/run/5spot-network/resolv.conf:/etc/resolv.conf
    path: /etc/systemd/system/k0sworker.service.d/20-own-address.conf
    permissions: '0644'
  - content: |
      [Unit]
      Description=Network interface of the cluster to which 5-Spot has lent this machine
      PartOf=k0sworker.service
      StartLimitIntervalSec=0
      [Service]
      ExecStart=/bin/sh /etc/5spot-network.sh run
      ExecStopPost=-/bin/sh /etc/5spot-network.sh remove
      SyslogIdentifier=5spot-network
      Restart=on-failure
      RestartSec=3
      TimeoutStopSec=5
    path: /etc/systemd/system/5spot-network.service
    permissions: '0644'
  - content: |
      # omitted
    path: /etc/5spot-network.sh
    permissions: '0755'
  - content: |
      # omitted
    path: /run/5spot-join/clean.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/files.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/network.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/units.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/guard.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/protect.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/isolation.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/prepare.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/desk.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/start.sh
    permissions: '0700'
  - content: |
      # omitted
    path: /run/5spot-join/join.sh
    permissions: '0700'
  - content: |
      machine ws-1
      token /etc/k0s.token
      file /etc/systemd/system/k0sworker.service.d/20-own-address.conf
      file /etc/systemd/system/5spot-network.service
      file /etc/5spot-network.sh
      uploaded /etc/k0smotron/k0s_install.sh
      uploaded /etc/haproxy/certs/ca.crt
      uploaded /etc/haproxy/certs/server.crt
      uploaded /etc/haproxy/certs/server.key
      uploaded /etc/systemd/system/k0sworker.service.d/20-own-address.conf
      uploaded /etc/systemd/system/5spot-network.service
      uploaded /etc/5spot-network.sh
      created /usr/local/bin/k0s
      program /usr/local/bin/k0s
      download https://get.k0s.sh
      k0s-directory /var/lib/k0s
      port 10250
      free-port 10250
      clean-up controller
      priority idle
      command idea
      argv idea
    path: /run/5spot-join/data
    permissions: '0700'
  postK0sCommands:
  - sh /var/lib/5spot-host/start.sh k0s
  preK0sCommands:
  - sh /run/5spot-join/join.sh
  - /etc/5spot-network.sh try || sh /var/lib/5spot-host/start.sh no-address
  - sh /var/lib/5spot-host/start.sh download
  version: v1.36.3+k0s.2
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RemoteMachine
metadata:
  annotations:
    5spot.finos.org/scheduled-machine-uid: ws-1-2
    5spot.finos.org/template-hash: 958f92303648bba98ed69bec74ad9190
  creationTimestamp: '2026-04-20T19:00:00Z'
  finalizers:
  - remotemachine.k0smotron.io/finalizer
  generation: 2
  labels:
    5spot.finos.org/scheduled-machine: ws-1
    cluster.x-k8s.io/cluster-name: lab
  name: ws-1
  namespace: team-a
  ownerReferences:
  - apiVersion: cluster.x-k8s.io/v1beta2
    blockOwnerDeletion: true
    controller: true
    kind: Machine
    name: ws-1
    uid: ws-1-5
  uid: ws-1-4
spec:
  address: ws-1
  customCleanUpCommands:
  - |-
    sh -c 'machine=$1 root=${2-}
    # omitted
    rm -f "$root/run/5spot-join-failed"' 5spot-clean-up ws-1
  port: 22
  providerID: remote-machine://ws-1:22
  sshKeyRef:
    name: ssh
  user: root
status:
  initialization:
    provisioned: true
