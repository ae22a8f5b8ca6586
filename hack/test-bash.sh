#!/usr/bin/env bash
# test-bash.sh [FILE.bats…] runs the bats tests with bash 4.4, as in RHEL 8. It is installed
# from conda-forge into the user's cache. The last line is the total.
set -uo pipefail
unset CDPATH
cd "$(dirname "$0")/.." || exit

# provide VERSION PREFIX installs bash, and links it into PREFIX/only, without the package's dependencies.
provide() {
  local conda
  [[ ! -x $2/only/bash ]] || return 0
  if ! conda=$(type -P micromamba || type -P mamba || type -P conda); then
    echo "bash $1 comes from conda-forge; install micromamba, mamba or conda"
    return 1
  fi
  rm -rf "$2"
  "$conda" create --yes --quiet --prefix "$2" --override-channels --channel conda-forge "bash=$1" &&
    mkdir "$2/only" && ln -s ../bin/bash "$2/only/bash"
}

prefix=${XDG_CACHE_HOME:-$HOME/.cache}/5spot/bash-4.4
total=''
if provide 4.4 "$prefix" >&2 && "$prefix/only/bash" --version | sed -n 1p >&2; then
  total=$(PATH=$prefix/only:$PATH bats/run.sh "$@")
fi
echo "$total" | hack/total.sh # an empty line counts as a failure
