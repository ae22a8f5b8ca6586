#!/usr/bin/env bash
# unpack.sh PROGRAM [PACKAGE] prints the directory of a program. If the program is not installed, it
# unpacks the Debian package of that name into the user's cache, or PACKAGE if the distribution has no
# such package. That needs no root, and starts no service.
set -euo pipefail

program=$1 package=${2:-$1}
if installed=$(command -v "$program"); then
  dirname "$installed"
  exit
fi
dir=${XDG_CACHE_HOME:-$HOME/.cache}/5spot/$program
exec 9<"$(dirname "$0")" && flock 9 # as in need.sh
if [ ! -x "$dir/usr/bin/$program" ]; then
  mkdir -p "${dir%/*}"
  work=$(mktemp -d "$dir.XXXXXX") # the mv of uutils cannot move broken links to another file system
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  download() {
    [[ $(apt-cache show "$program" 2>/dev/null) != *Filename:* ]] || package=$program
    apt-get -o APT::Sandbox::User=root --quiet download "$package" # the user _apt cannot write to $work
  }
  if ! command -v apt-get >/dev/null || ! { download || { apt-get update && download; }; } >&2; then
    echo "missing: $program; install the package $package, for example with apt-get, dnf or pacman" >&2
    exit 1
  fi
  dpkg -x "$package"_*.deb unpacked
  rm -rf "$dir"
  mv unpacked "$dir"
fi
echo "$dir/usr/bin"
