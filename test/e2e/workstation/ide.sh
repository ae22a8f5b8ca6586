#!/bin/sh
# An IDE that starts its argument as a helper when it gets SIGUSR1.
trap '"$1" &' USR1
sleep infinity &
systemd-notify --ready
while :; do wait; done
