#!/bin/sh
# desktop.sh USER login|logout|marker stands in for GNOME: it starts or ends graphical-session.target
# in the user's systemd, or prints the state of the sample owner-at-desk.service there.
set -eu
export SYSTEMD_BUS_TIMEOUT=600 # the emulated processor may be busy
user=$1 runtime=/run/systemd/desktop-$1
as_user() { setpriv --reuid="$user" --regid="$user" --clear-groups env XDG_RUNTIME_DIR="$runtime" systemctl --user "$@"; }

case $2 in
  login)
    mkdir -p /run/systemd/user
    printf '[Unit]\nBindsTo=graphical-session.target\nBefore=graphical-session.target\n[Service]\nExecStart=sleep infinity\n' >/run/systemd/user/shell.service
    printf '[Manager]\nDefaultTimeoutStartSec=infinity\n' >/run/systemd/user.conf
    cp /opt/test/samples/owner-at-desk.service /run/systemd/user/
    systemctl --global --runtime --quiet enable owner-at-desk.service
    install -d -o "$user" -m 0700 "$runtime"
    systemd-run --quiet --unit="desktop-$user" --uid="$user" --slice=user.slice --service-type=notify --property=Delegate=yes \
      --property=TimeoutStartSec=infinity --setenv=XDG_RUNTIME_DIR="$runtime" --setenv=SYSTEMD_BUS_TIMEOUT=600 \
      /usr/lib/systemd/systemd --user
    as_user start shell.service
    ;;
  logout) as_user stop shell.service ;;
  marker) as_user show --value --property=ActiveState,Result owner-at-desk.service | sort | xargs ;;
esac
