#!/usr/bin/env bash
# need.sh PROGRAM[:PACKAGE]... checks that each program is on PATH. As root on Debian it installs
# missing packages, which have the program's name unless given. Otherwise it prints what is missing.
set -euo pipefail

PATH=$PATH:/usr/sbin:/sbin # as for root
missing=()
for need in "$@"; do
  command -v "${need%%:*}" >/dev/null || missing+=("${need##*:}")
done
[ "${#missing[@]}" -gt 0 ] || exit 0

if ! command -v apt-get >/dev/null; then
  echo "missing: ${missing[*]}; install these packages, whose names may differ in your distribution" >&2
  exit 1
elif [ "$(id -u)" -ne 0 ]; then
  echo "missing: ${missing[*]}; run: sudo apt-get install ${missing[*]}" >&2
  exit 1
fi
echo "installing ${missing[*]}"
exec 9<"$(dirname "$0")" && flock 9 # apt-get does not wait for another one
export DEBIAN_FRONTEND=noninteractive
apt-get install --yes --quiet "${missing[@]}" || { apt-get update && apt-get install --yes --quiet "${missing[@]}"; }
