#!/usr/bin/env bash
# unpack.sh PACKAGE [PROGRAM] prints the directory of a program, which has the package's name unless
# given. If the program is not installed, it unpacks Debian's package into the user's cache. That
# needs no root, and starts no service.
set -euo pipefail

package=$1 program=${2:-$1}
if installed=$(command -v "$program"); then
  dirname "$installed"
  exit
fi
dir=${XDG_CACHE_HOME:-$HOME/.cache}/5spot/$package
exec 9<"$(dirname "$0")" && flock 9 # as in need.sh
if [ ! -x "$dir/usr/bin/$program" ]; then
  mkdir -p "${dir%/*}"
  work=$(mktemp -d "$dir.XXXXXX") # the mv of uutils cannot move broken links to another file system
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  download() { apt-get -o APT::Sandbox::User=root --quiet download "$package"; } # the user _apt cannot write to $work
  if ! command -v apt-get >/dev/null || ! { download || { apt-get update && download; }; } >&2; then
    echo "missing: $program; install the package $package, for example with apt-get, dnf or pacman" >&2
    exit 1
  fi
  dpkg -x "$package"_*.deb unpacked
  rm -rf "$dir"
  mv unpacked "$dir"
fi
echo "$dir/usr/bin"
