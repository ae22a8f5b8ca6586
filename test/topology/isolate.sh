#!/usr/bin/env bash
# isolate.sh COMMAND... sets up the test's network, and executes the command. The caller creates the
# network and mount namespaces. 192.0.2.1 is the hosts' router, name server and registry.
set -euo pipefail

ip link set lo up
ip link add lan address 02:00:00:00:00:01 up type bridge
ip address add 192.0.2.1/24 dev lan

# The test leaves no named namespace, and does not replace the clone's bin/trial.
for directory in /run/netns "$(dirname "$0")/../../bin"; do
  mkdir -p "$directory"
  mount -t tmpfs tmpfs "$directory"
done
echo 'nameserver 192.0.2.1' >/run/netns/resolv.conf
mount --bind /run/netns/resolv.conf /etc/resolv.conf
rm /run/netns/resolv.conf
exec "$@"
