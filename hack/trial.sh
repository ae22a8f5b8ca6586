#!/usr/bin/env bash
# trial.sh VERSION DIRECTORY builds both images for one architecture and the plugin for this computer,
# pushes the images, and writes the install files. Unlike release.sh, it uses the installed Go, and
# neither scans nor signs.
#
#   REGISTRY   registry of the images
#   ARCH       architecture of the nodes (default: that of this computer)
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."
hack/need-clone.sh

die() {
  echo "trial: $*" >&2
  exit 1
}
step() { printf 'trial: [%d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

version=$1 out=$2
# A pasted address may have blanks, quotes, a scheme and a final slash.
registry=$(tr -d "[:space:]\"'" <<<"${REGISTRY:-}" | sed -E 's#^[a-z]+://##; s#/+$##')
[[ -n $registry ]] || die "REGISTRY is missing: make trial REGISTRY=registry.example.org/platform"
case ${ARCH:=$(go env GOARCH)} in
  amd64 | x86_64) ARCH=amd64 ;;
  arm64 | aarch64) ARCH=arm64 ;;
  *) die "ARCH=$ARCH is not supported; use amd64 or arm64" ;;
esac
[[ $version =~ ^v[0-9]+\.[0-9]+\.[0-9]+ ]] || version=v0.0.0-trial-$version
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build() { make --silent --no-print-directory VERSION="$version" REGISTRY="$registry" ARCHES="$ARCH" BIN="$work" "$@"; }

step "1/6 checking that $registry accepts images"
go run -C tools/image . -may-push "$registry/5spot-controller:$version"
step "2/6 compiling the agent for linux/$ARCH"
build image-agent
step "3/6 compiling the controller, which takes some minutes the first time"
build image-controller
step "4/6 compiling the plugin"
rm -rf "$out"
build build-plugin BIN="$out"
step "5/6 pushing the images"
build push
step "6/6 writing the install files"
REGISTRY=$registry IMAGES=$work/image hack/release-manifests.sh "$version" "$out"
step "done: $out has $version; continue with docs/start/tutorial.md"
