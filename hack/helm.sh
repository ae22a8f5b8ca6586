#!/usr/bin/env bash
# Prints the path of a pinned Helm. It comes from conda-forge if micromamba, mamba or conda is
# installed, because building it from tools/helm takes minutes.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

version=4.2.0
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/5spot/helm-$version
if ! conda=$(type -P micromamba || type -P mamba || type -P conda); then
  exec go tool -modfile=tools/helm/go.mod -n helm
fi
if [[ ! -x $prefix/bin/helm ]]; then
  rm -rf "$prefix"
  "$conda" create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "kubernetes-helm=$version" >&2
fi
echo "$prefix/bin/helm"
