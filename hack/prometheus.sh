#!/usr/bin/env bash
# Prints the directory of prometheus and promtool. If they are not installed, it unpacks Debian's
# package into the user's cache. Installing the package would start a service.
set -euo pipefail

if command -v prometheus >/dev/null && program=$(command -v promtool); then
  dirname "$program"
  exit
fi
dir=${XDG_CACHE_HOME:-$HOME/.cache}/5spot/prometheus
exec 9<"$(dirname "$0")" && flock 9 # as in need.sh
if [ ! -x "$dir/usr/bin/promtool" ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  download() { apt-get -o APT::Sandbox::User=root --quiet download prometheus; } # the user _apt cannot write to $work
  if ! { download || { apt-get update && download; }; } >&2; then
    echo "missing: prometheus and promtool; apt-get cannot download Debian's package, so install Prometheus" >&2
    exit 1
  fi
  dpkg -x prometheus_*.deb unpacked
  mkdir -p "${dir%/*}"
  rm -rf "$dir"
  mv unpacked "$dir"
fi
echo "$dir/usr/bin"
