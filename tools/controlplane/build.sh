#!/usr/bin/env bash
# Provides the control plane for tests and the demo: etcd, kube-apiserver, kubectl, and Cluster
# API's core manager with its CRDs.
#
#   build.sh            provide what is missing; print the directory of the binaries
#   build.sh node       the same with kubelet, kube-controller-manager and kube-scheduler for a real node
#   build.sh where      print the directory, provide nothing
#   build.sh download   download only, build nothing
#
# KUBERNETES_VERSION selects one of two minor versions:
#
#   the older one   comes from conda-forge. It is the default if micromamba, mamba or conda is on PATH.
#   the newer one   is that of go.mod. etcd, kube-apiserver and kubectl come from the releases of
#                   controller-tools; ENVTEST_INDEX replaces the URL of their index.
#
# What cannot be downloaded is built from the Go module proxy. The binaries are stored in the user's
# cache directory by version, so that other clones reuse them. If KUBEBUILDER_ASSETS is set, its
# binaries are used and nothing is built.
set -euo pipefail
unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
binaries=(etcd kube-apiserver kubectl capi-core)
node_binaries=()
[[ ${1:-} != node ]] || node_binaries=(kubelet kube-controller-manager kube-scheduler)

say() { printf 'controlplane: %s\n' "$*" >&2; }
die() {
  say "$*"
  exit 1
}

version_of() { sed -n "s#^.*[[:space:]]$2 \(v[0-9.]*\).*#\1#p" "$here/$1" | head -n 1; }
minor_of() { cut -d. -f1,2 <<<"${1#[vV]}"; }
older=v1.34.3
newer=$(version_of go.mod k8s.io/kubernetes)
etcd=$(version_of built/go.mod go.etcd.io/etcd/server/v3)
capi=$(version_of built/go.mod sigs.k8s.io/cluster-api)
conda=$(type -P micromamba || type -P mamba || type -P conda || true)
cache=${XDG_CACHE_HOME:-${HOME:?HOME is not set; set it or XDG_CACHE_HOME}/.cache}/5spot
assets_of() { echo "$cache/controlplane-kubernetes-$1-etcd-$etcd-capi-$capi-$(go env GOARCH)"; }

[[ ${1:-} == where ]] || "$here/../../hack/prerequisites.sh" flock:util-linux pgrep:procps >&2

requested=$(tr -d '[:space:]' <<<"${KUBERNETES_VERSION:-}")
case $(minor_of "$requested") in
  "$(minor_of $older)") k8s=$older ;;
  "$(minor_of "$newer")") k8s=$newer ;;
  '') if [[ -n $conda && ! -e $cache/conda-failed.log ]]; then k8s=$older; else k8s=$newer; fi ;;
  *) die "KUBERNETES_VERSION=$requested is not provided; use $(minor_of $older) or $(minor_of "$newer")" ;;
esac
assets=${KUBEBUILDER_ASSETS:-$(assets_of "$k8s")}

# provided NAME reports whether a binary is usable. With controller-runtime before 0.25, Cluster API
# cannot turn off its webhook server, which listens on all interfaces.
provided() {
  [[ -x $assets/$1 ]] || return
  [[ $1 != capi-core || ! $(go version -m "$assets/$1" 2>&1) =~ controller-runtime.v0\.2[0-4]\. ]]
}

missing() {
  local b
  for b in "${binaries[@]}" "${node_binaries[@]}"; do provided "$b" || printf '%s ' "$b"; done
  [[ -d $assets/capi-crds ]] || printf 'capi-crds '
}

# build MODULE-DIR PACKAGE NAME LDFLAGS [WRAPPER] builds a binary and renames it when it is complete.
build() {
  provided "$3" && return
  say "building $3 ($2) ..."
  local began=$SECONDS
  (cd "$here/$1" && CGO_ENABLED=0 GOFLAGS=-mod=readonly "${@:5}" go build -trimpath -ldflags "-s -w $4" -o "$assets/.$3.$$" "$2") ||
    die "building $3 failed; the Go module proxy must be reachable, and $(df -h "$assets" | awk 'NR==2 {print $4}') are free in $assets"
  mv "$assets/.$3.$$" "$assets/$3"
  say "built $3 in $((SECONDS - began)) s"
}

# copy DIRECTORY NAME... copies binaries and renames each when it is complete.
copy() {
  local name
  for name in "${@:2}"; do
    cp "$1/$name" "$assets/.$name.$$" && mv "$assets/.$name.$$" "$assets/$name" || return
  done
}

# install_packages takes Kubernetes from conda-forge, whose etcd is too old for it.
install_packages() {
  [[ -n $conda ]] || die "Kubernetes $older comes from conda-forge; install micromamba, mamba or conda"
  say "installing Kubernetes $older with ${conda##*/} ..."
  rm -rf "$cache/conda"
  "$conda" create --yes --quiet --prefix "$cache/conda" --override-channels --channel conda-forge \
    "kubernetes-server=${older#v}" "kubernetes-client=${older#v}" >"$cache/conda.log" 2>&1 || return
  copy "$cache/conda/bin" kube-apiserver kubectl kubelet kube-controller-manager kube-scheduler || return
  rm -rf "$cache/conda" "$cache/conda-failed.log"
}

# use_newer makes the newer version the default, also for later calls.
use_newer() {
  [[ -z $requested ]] || die "conda-forge did not provide Kubernetes $older; see $cache/conda.log"
  mv "$cache/conda.log" "$cache/conda-failed.log"
  say "using Kubernetes $newer, because conda-forge did not provide $older; delete $cache/conda-failed.log to try again"
  k8s=$newer assets=$(assets_of "$newer")
  mkdir -p "$assets"
}

# download fetches the release of controller-tools for this minor version of Kubernetes. setup-envtest
# verifies its checksum.
download() {
  local names=(etcd kube-apiserver kubectl) from index=()
  [[ ! -x $assets/etcd || ! -x $assets/kube-apiserver || ! -x $assets/kubectl ]] || return 0
  [[ -z ${ENVTEST_INDEX:-} ]] || index=(--index "$ENVTEST_INDEX")
  say "downloading ${names[*]} ..."
  from=$(timeout 180 go tool -modfile="$here/../dev/go.mod" setup-envtest use "$(minor_of "$k8s").x" \
    --bin-dir "$cache/envtest" "${index[@]}" --print path 2>"$cache/envtest.log") || return
  copy "$from" "${names[@]}" || return
  say "downloaded ${names[*]} $(basename "$from")"
}

copy_crds() {
  [[ -d $assets/capi-crds ]] && return
  local from
  from=$(cd "$here/built" && go mod download sigs.k8s.io/cluster-api && go list -m -f '{{.Dir}}' sigs.k8s.io/cluster-api)/core/config/crd/bases
  rm -rf "$assets/.capi-crds.$$"
  cp -r "$from" "$assets/.capi-crds.$$"
  chmod -R u+w "$assets/.capi-crds.$$"
  mv "$assets/.capi-crds.$$" "$assets/capi-crds"
}

require_space() {
  local kib
  kib=$(df -Pk "$cache" | awk 'NR==2 {print $4}')
  ((kib > 6 * 1024 * 1024)) || die "$cache has $((kib / 1024)) MiB free; building needs 6 GiB, most of it for Go's build cache"
}

if [[ ${1:-} == where ]]; then
  printf '%s\n' "$assets"
  exit
fi
if [[ -n $(missing) ]]; then
  [[ -z ${KUBEBUILDER_ASSETS:-} ]] || die "KUBEBUILDER_ASSETS=$assets lacks a current $(missing)(unset it to have that built)"
  mkdir -p "$assets"
  exec 9>"$cache/controlplane.lock"
  flock 9
  if [[ $k8s == "$older" && $(missing) == *kube* ]]; then install_packages || use_newer; fi
  if [[ $k8s == "$newer" ]] && ! download; then
    [[ ${1:-} != download ]] || die "the download failed: $(tail -n 1 "$cache/envtest.log")"
    say "building etcd, kube-apiserver and kubectl, because they cannot be downloaded"
  fi
  [[ ${1:-} != download ]] || exit 0
  require_space
  say "missing in $assets: $(missing)"
  say "the first build takes some minutes; later ones reuse it"
  version="k8s.io/component-base/version"
  k8s_flags="-X $version.gitVersion=$k8s -X $version.gitMajor=1 -X $version.gitMinor=$(cut -d. -f2 <<<"$k8s")"
  # The modules of Cluster API are downloaded while etcd compiles. Its build reports any error.
  provided capi-core || GOFLAGS=-mod=readonly go list -C "$here/built" -deps sigs.k8s.io/cluster-api/core &>/dev/null &
  trap wait EXIT
  build built go.etcd.io/etcd/server/v3 etcd "" "$here/../../hack/quick.sh"
  build . k8s.io/kubernetes/cmd/kube-apiserver kube-apiserver "$k8s_flags"
  build . k8s.io/kubernetes/cmd/kubectl kubectl "$k8s_flags"
  build built sigs.k8s.io/cluster-api/core capi-core "" "$here/../../hack/quick.sh"
  copy_crds
  for binary in "${node_binaries[@]}"; do build . "k8s.io/kubernetes/cmd/$binary" "$binary" "$k8s_flags"; done
fi
printf '%s\n' "$assets"
