#!/bin/sh
# Starts things of the owner that a join or a clean-up could harm. Debian's etcd is installed, too.
set -eu
id etcd
ip netns add lab
iptables --append INPUT --protocol tcp --dport 4711 --jump DROP
mkdir -p /var/lib/containers/empty
podman run --detach --name=database --volume=/usr:/usr:ro --volume=/usr/lib:/lib:ro --volume=/usr/lib64:/lib64:ro \
  --rootfs /var/lib/containers/empty /usr/bin/sleep infinity
# Holds 2 GiB, because nothing reads the rest of the block.
systemd-run --unit=large --slice=user.slice --service-type=notify --property=NotifyAccess=all --property=TimeoutStartSec=infinity \
  sh -c 'dd if=/dev/zero bs=2G iflag=fullblock | { head -c1 >/dev/null; systemd-notify --ready; sleep infinity; }'
