#!/usr/bin/env bash
# release.sh VERSION [DIRECTORY] builds a release of the checked-out commit into DIRECTORY (default:
# bin/release). It runs every gate for this architecture first, so that a release fails early.
# release.sh --check runs only these gates, on the working tree. It signs nothing, because cosign takes
# minutes to compile.
#
# It needs no network except for the Go module proxy. Builds are reproducible, except for the
# signature.
#
#   REGISTRY         registry of the images; the manifests refer to them by digest
#   COSIGN_KEY       content of cosign's private key, with COSIGN_PASSWORD (default: a new key that is
#                    not kept)
#   UNSIGNED         not empty: no signature
#   TZDIR            time zone rules for the controller's image, used if they are newer than Go's
#                    (default: /usr/share/zoneinfo)
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."
hack/need-clone.sh

die() {
  echo "release: $*" >&2
  exit 1
}
step() { printf 'release: [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

version=${1:-} destination=${2:-bin/release} registry=${REGISTRY:-localhost} only_check=''
if [[ $version == --check ]]; then
  version=v0.0.0 only_check=yes UNSIGNED=yes
else
  [[ $version =~ ^v[0-9]+\.[0-9]+\.[0-9]+ ]] || die "VERSION is a semantic version, for example v1.3.0"
  [[ -z $(git status --porcelain) ]] || die "the working tree has changes; a release is built from a commit"
fi
hack/need.sh jq

# Programs, images and the release's tools are built with the toolchain of tools/release, whatever
# version the developer has.
toolchain=$(sed -n 's/^toolchain //p' tools/release/go.mod)
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
export SOURCE_DATE_EPOCH
# The database of govulncheck, as a Go module. docs/guides/install.md explains how to move this pin.
vulndb=golang.org/x/vulndb@v0.0.0-20261105234957-e22db6528018

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tool() { GOTOOLCHAIN=$toolchain hack/quick.sh go tool -modfile=tools/release/go.mod "$@"; }
date=$(date --utc --date="@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)

# archive ARCHITECTURE creates an archive for hosts that the DaemonSet does not manage.
archive() {
  local name=5spot-reclaim-agent-$version-linux-$1
  mkdir -p "$work/$name"
  install -m 755 "$bin/linux-$1/5spot-reclaim-agent" tools/reclaim-on-match.sh "$work/$name"
  install -m 644 systemd/5spot-reclaim-agent.service deploy/node-agent/reclaim.toml LICENSE NOTICE "$work/$name"
  # The archive has no other page, so links to them become plain text.
  sed -E 's/\[([^]]*)\]\([^#)][^)]*\)/\1/g' docs/reference/agent.md >"$work/$name/README.md"
  chmod 644 "$work/$name/README.md"
  hack/pack.sh "$work/$name" "$out/$name.tar.gz"
}

# sbom BINARY NAME creates a CycloneDX SBOM, without the fields that differ between builds.
sbom() {
  tool cyclonedx-gomod bin -json -licenses -noserial -version "$version" "$1" 2>"$work/sbom.log" |
    jq --arg date "$date" '.metadata.timestamp = $date | del(.metadata.tools[].hashes) |
      .metadata.component.licenses = [{license: {id: "Apache-2.0"}}]' >"$out/$2.cdx.json" ||
    die "no SBOM for $1: $(cat "$work/sbom.log")"
}

# report_database prints the day of the vulnerability database, which is part of its module's version.
report_database() {
  local timestamp=${vulndb#*-} day age
  day=$(date --utc --date="${timestamp:0:8}" +%F)
  age=$((($(date +%s) - $(date --utc --date="$day" +%s)) / 86400))
  step "the vulnerability database is from $day"
  ((age <= 90)) || echo "release: warning: the vulnerability database is $age days old, so the scan misses later findings;" \
    "see docs/guides/install.md#update-the-vulnerability-database" >&2
}

# vex BINARY... creates an OpenVEX document from the findings of govulncheck and the statements in
# tools/release/vex.json.
vex() {
  local database binary
  database=$(go mod download -json "$vulndb" | jq -r .Dir)
  for binary; do tool govulncheck -mode=binary -db="file://$database/data/osv" -format=openvex "$binary"; done |
    jq --slurp --arg version "$version" --arg date "$date" --slurpfile stated tools/release/vex.json '
      {
        "@context": "https://openvex.dev/ns/v0.2.0", "@id": "https://5spot.finos.org/vex/\($version)",
        author: "5-Spot node reclaim", timestamp: $date, version: 1, tooling: .[0].tooling,
        statements: (map(.statements[]?) | group_by(.vulnerability.name) | map(
          # A vulnerability that affects one binary affects the release.
          (map(select(.status == "affected")) + .)[0]
          | . + ($stated[0][.vulnerability.name] // {})
          | .products = [{"@id": "pkg:golang/5spot.finos.org/node-reclaim@\($version)", subcomponents: .products[0].subcomponents}]))
      }' >"$out/5spot-$version.openvex.json"
  local open
  open=$(jq -r '[.statements[] | select(.status == "affected") | .vulnerability.name] | join(", ")' "$out/5spot-$version.openvex.json")
  [[ -z $open ]] || die "neither fixed nor stated in tools/release/vex.json: $open"
}

# sign signs the checksums. It uses neither a transparency log nor a timestamp service, so that it
# works without a network.
sign() {
  step "signing"
  if [[ -z ${COSIGN_KEY:-} ]]; then
    echo "release: COSIGN_KEY is not set; signing with a key that is made now and not kept" >&2
    export COSIGN_PASSWORD=""
    tool cosign generate-key-pair --output-key-prefix="$work/cosign" 2>"$work/sign.log"
    COSIGN_KEY=$(<"$work/cosign.key")
    export COSIGN_KEY
  fi
  echo '{"mediaType": "application/vnd.dev.sigstore.signingconfig.v0.2+json"}' >"$work/services.json"
  echo '{"mediaType": "application/vnd.dev.sigstore.trustedroot+json;version=0.1"}' >"$work/root.json"
  tool cosign public-key --key env://COSIGN_KEY >"$out/cosign.pub"
  tool cosign sign-blob --yes --key env://COSIGN_KEY --signing-config "$work/services.json" --trusted-root "$work/root.json" \
    --bundle "$out/SHA256SUMS.sigstore.json" "$out/SHA256SUMS" >"$work/sign.log" 2>&1 || die "not signed: $(tail -n 1 "$work/sign.log")"
}

# GOGC speeds up the compiler, and does not change its output.
build() { GOGC=400 GOTOOLCHAIN=$toolchain make --silent --no-print-directory VERSION="$version" REGISTRY="$registry" "$@"; }

# assemble ARCHITECTURES PLATFORM… builds in $bin, and writes a release to $out. The architectures are
# those of the images, and the platforms those of the plugin, such as linux-amd64.
assemble() {
  local architectures=$1 architecture platform program suffix binaries=()
  shift
  rm -rf "$out"
  mkdir -p "$out"
  step "compiling agent and controller with $toolchain for $architectures"
  build image ARCHES="$architectures" BIN="$bin"
  for architecture in $architectures; do binaries+=("$bin/linux-$architecture/"5spot-{controller,reclaim-agent}); done
  for platform; do
    step "compiling the plugin for $platform"
    GOOS=${platform%-*} GOARCH=${platform#*-} build build-plugin BIN="$bin/$platform"
    binaries+=("$bin/$platform/kubectl-fivespot")
    suffix=''
    [[ $platform != windows-* ]] || suffix=.exe
    install -m 755 "$bin/$platform/kubectl-fivespot" "$out/kubectl-fivespot-$version-$platform$suffix"
  done
  step "scanning for known vulnerabilities"
  vex "${binaries[@]}"
  step "writing SBOMs, archives and manifests"
  for program in "${binaries[@]}"; do sbom "$program" "${program##*/}-$version-$(basename "${program%/*}")"; done
  for architecture in $architectures; do
    archive "$architecture"
    install -m 755 "$bin/linux-$architecture/5spot-controller" "$out/5spot-controller-$version-linux-$architecture"
  done
  for program in 5spot-controller 5spot-reclaim-agent; do cp "$bin/image/$program.tar" "$out/$program-$version.oci.tar"; done
  REGISTRY=$registry IMAGES=$bin/image hack/release-manifests.sh "$version" "$out"
  (cd "$out" && sha256sum -- * >"$work/SHA256SUMS")
  mv "$work/SHA256SUMS" "$out"
  if [[ -n ${UNSIGNED:-} ]]; then
    hack/verify-digests.sh "$out"
  else
    sign
    NO_REBUILD=yes COSIGN_PUBLIC_KEY='' hack/verify-release.sh "$out"
  fi
}

report_database
native=$(go env GOHOSTARCH)
bin=$work/bin out=$work/check
assemble "$native" "linux-$native"
step "every gate has passed for linux-$native"
[[ -z $only_check ]] || exit 0

bin=bin out=$destination
assemble "amd64 arm64" linux-amd64 linux-arm64 darwin-arm64 windows-amd64
echo "$out holds $version"
