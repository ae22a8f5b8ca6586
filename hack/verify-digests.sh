#!/usr/bin/env bash
# verify-digests.sh DIRECTORY fails unless a manifest and a Helm chart of the release in DIRECTORY refer
# to each of its images by digest.
set -euo pipefail

die() {
  echo "verify-digests: $*" >&2
  exit 1
}
release=$1

charted=$(for chart in "$release"/5spot-*.tgz; do tar --extract --gzip --to-stdout --wildcards --file=- '*/values.yaml' <"$chart"; done)
for image in "$release"/*.oci.tar; do
  digest=$(tar --extract --to-stdout --file=- index.json <"$image" | jq -r '.manifests[0].digest')
  grep -q "image: .*@$digest\$" "$release"/install-*.yaml || die "no install manifest refers to ${image##*/} ($digest)"
  grep -q "digest: $digest\$" <<<"$charted" || die "no Helm chart refers to ${image##*/} ($digest)"
done
