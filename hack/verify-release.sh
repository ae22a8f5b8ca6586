#!/usr/bin/env bash
# verify-release.sh [DIRECTORY] checks a release (default: bin/release): its signature, its
# checksums, that manifests and charts refer to its images, and that a build of the checked-out
# commit is identical. The commit has no time zone files, so that build takes them from the release,
# and only the signature vouches for their content.
#
#   COSIGN_PUBLIC_KEY   file with the public key that you trust (default: the key in the release, which
#                       does not prove its origin)
#   NO_REBUILD          not empty: do not build the commit
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

die() {
  echo "verify-release: $*" >&2
  exit 1
}
root=$PWD
release=$(realpath "${1:-bin/release}")
[[ -f $release/SHA256SUMS ]] || die "$release holds no release; run make release"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

toolchain=$(sed -n 's/^toolchain //p' tools/release/go.mod)
GOTOOLCHAIN=$toolchain hack/quick.sh go tool -modfile=tools/release/go.mod cosign verify-blob \
  --key "${COSIGN_PUBLIC_KEY:-$release/cosign.pub}" --insecure-ignore-tlog \
  --bundle "$release/SHA256SUMS.sigstore.json" "$release/SHA256SUMS" 2>"$work/log" ||
  die "the signature of SHA256SUMS is missing or wrong: $(tail -n 1 "$work/log")"
cd "$release"
changed=$(sha256sum --check --strict --quiet SHA256SUMS 2>/dev/null) ||
  die "changed or missing since the release was signed: ${changed//: FAILED/}"
unsigned=$(find . -type f ! -name 'SHA256SUMS*' ! -name cosign.pub -printf '%P\n' | grep -vxFf <(cut -c67- SHA256SUMS) || true)
[[ -z $unsigned ]] || die "not part of the release: $unsigned"
"$root/hack/verify-digests.sh" "$release"

[[ -z ${NO_REBUILD:-} ]] || exit 0
version=$(ls 5spot-controller-*.oci.tar)
version=${version#5spot-controller-} version=${version%.oci.tar}
registry=$(sed -n 's#^ *image: \(.*\)/5spot-controller@.*#\1#p' install-management.yaml)

# follow FILTER reads a document of the controller's image, and prints the blob that it refers to.
follow() { tar --extract --to-stdout --file="$image" "blobs/$(jq -r "$1.digest" | tr : /)"; }
image=5spot-controller-$version.oci.tar
mkdir "$work/image"
tar --extract --to-stdout --file="$image" index.json | follow '.manifests[0]' | follow '.manifests[0]' | follow '.layers[0]' |
  tar --extract --gzip --file=- --directory="$work/image" || die "cannot unpack $image"
zones=$work/image/usr/share/zoneinfo
[[ ! -d $zones ]] || echo "verify-release: building with the time zone files of the release"
cd "$root"
TZDIR=$zones UNSIGNED=yes REGISTRY=$registry hack/release.sh "$version" "$work/again" >"$work/log" 2>&1 ||
  die "building $version again failed: $(tail -n 3 "$work/log")"
diff "$release/SHA256SUMS" "$work/again/SHA256SUMS" || die "a build of this commit has other checksums"
echo "$release is $version of this commit"
