#!/usr/bin/env bash
# Runs the demo once, and writes that run into README.md and docs/timeline.svg: an excerpt of its
# output, and the picture.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
DEMO_SVG=$work/timeline.svg make --no-print-directory demo | tee "$work/output"

sed -n -e '/ is in the child cluster/p; / java is running /{p; s/.*/.../p}' \
  -e '/^READY means /p; /^\$ kubectl .* get sm /,+2p; /^Since exec of java/,/^  Node gone /p' \
  -e '/^Reclaimed: /{s/^/...\n/; p}' "$work/output" >"$work/excerpt"
if ! grep -q '^  Node gone ' "$work/excerpt"; then
  echo 'the output of the demo has no step "Node gone"' >&2
  exit 1
fi

sed -i -e '/^\$ make demo$/,/^```$/ { //!d }' -e "/^\\$ make demo\$/ r $work/excerpt" README.md
cp "$work/timeline.svg" docs/timeline.svg
