#!/usr/bin/env bash
# need-clone.sh fails unless the sources in the current directory are part of a git commit. Finding a
# repository is not enough, because a source archive may be unpacked inside an unrelated one.
set -euo pipefail

if ! error=$(git cat-file -e HEAD:./hack/release-manifests.sh 2>&1); then
  echo "this target needs a git clone, and does not work in a source archive; get the sources with git clone" >&2
  echo "git: $error" >&2
  exit 1
fi
