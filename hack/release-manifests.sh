#!/usr/bin/env bash
# release-manifests.sh VERSION DIRECTORY writes the files of a release that need no compiler:
# manifests, charts, samples and the manual.
#
#   REGISTRY   registry of the images
#   IMAGES     directory of the images, whose digests the manifests name (default: bin/image)
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."
hack/need-clone.sh

version=$1 out=$2 images=${IMAGES:-bin/image}
if [[ ! $version =~ ^v[0-9]+\.[0-9]+\.[0-9]+ ]]; then
  echo "release: VERSION is a semantic version, for example v0.1.0" >&2
  exit 1
fi
hack/need.sh jq
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
export SOURCE_DATE_EPOCH
mkdir -p "$out"

# install_files ROLE PROGRAM creates the manifest and the chart of a cluster.
install_files() {
  local digest
  if [[ -f $images/$2/index.json ]]; then
    digest=$(jq -r '.manifests[0].digest' "$images/$2/index.json")
  else
    echo "release: the pods of install-$1.yaml cannot start, because $2 has no image; run make image first" >&2
    digest=$(printf 'sha256:%064d' 0)
  fi
  hack/install-files.sh "$1" "$version" "${REGISTRY:-localhost}/$2@$digest" "$out"
}

install_files management 5spot-controller
install_files child 5spot-reclaim-agent
for option in monitoring schedules admission/pod-security; do
  hack/quick.sh go tool -modfile=tools/dev/go.mod kustomize build "deploy/$option" >"$out/install-${option#*/}.yaml"
done
cp deploy/crds/5spot.finos.org_scheduledmachines.yaml deploy/monitoring/dashboard.json deploy/samples/* "$out"
# No other page is beside this copy, so its links become paths in the archive of the manual.
sed -E -e 's|\[([^]]*)\]\(\.\./\.\./([^)]*)\)|\1 (\2)|g' -e 's|\[([^]]*)\]\(\.\./([^)]*)\)|\1 (docs/\2)|g' \
  -e 's|\[([^]]*)\]\(([^#:)][^:)]*)\)|\1 (docs/start/\2)|g' docs/start/tutorial.md >"$out/tutorial.md"
# The archive also has the files to which the manual links.
git archive --format=tar HEAD 'docs/*.md' 'docs/*.svg' ':(glob)*.md' LICENSE deploy/samples \
  deploy/node-agent/reclaim.toml 'controller/*.md' 'testdata/*.md' testdata/conformance |
  gzip --no-name >"$out/5spot-docs-$version.tar.gz"
