#!/usr/bin/env bash
# Fails if programs cannot run from the directory for temporary files, as the demo and the tests need.
set -uo pipefail

if probe=$(mktemp 2>/dev/null); then
  trap 'rm -f "$probe"' EXIT
  echo '#!/bin/sh' >"$probe" && chmod +x "$probe" && "$probe" 2>/dev/null && exit
fi
example='mkdir -p ~/tmp && export TMPDIR=~/tmp'
# As root, some tests switch to another user, who cannot enter root's home directory.
((EUID != 0)) || example='install -d -m 1777 /opt/tmp && export TMPDIR=/opt/tmp'
echo "cannot run programs in ${TMPDIR:-/tmp}, which is mounted with noexec or is not writable;" \
  "set TMPDIR to another directory, for example: $example" >&2
exit 1
