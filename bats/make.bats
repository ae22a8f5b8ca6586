# The make targets on a newcomer's computer. A stub replaces go, so nothing is compiled.
load helpers

setup() {
  unset MAKEFLAGS MAKELEVEL BIN
  export XDG_CACHE_HOME=$BATS_TEST_TMPDIR/cache
  mkdir -p "$BATS_TEST_TMPDIR/"{bin,'two words'}
  cd "$BATS_TEST_TMPDIR/two words" || return
  cp -r "$ROOT"/{Makefile,go.mod,hack,bats} .
  for name in awk bash chmod cut dirname env flock id make mkdir mktemp pgrep realpath rm sed true; do
    ln -s "$(type -P "$name")" "$BATS_TEST_TMPDIR/bin/$name"
  done
}

# bare COMMAND… runs a command with only the stubs and the programs above on PATH.
bare() { PATH=$BATS_TEST_TMPDIR/bin "$@"; }

@test "every listed target names a missing Go first" {
  run -0 bare make
  [[ $output == *' build-agent '* ]]
  targets=$(awk '$1 != "help" { print $1 }' <<<"$output")
  for target in $targets; do
    run -2 bare make --silent "$target"
    [[ ${lines[0]} == 'missing: Go 1.'*'go is not on PATH'* ]]
  done
}

@test "a Go that is too old is named" {
  stub go '[[ $1 != version ]] || echo go version go1.19.8 linux/amd64'
  run -2 bare make demo
  [[ ${lines[0]} == 'missing: Go 1.'*' is go1.19)'* ]]
}

@test "make bats fails without bats and apt" {
  stub go ''
  run -2 bare make bats
  [[ $output == *'missing: bats; install the package bats'* ]]
}

@test "the demo and the tests stop at once if programs cannot run in TMPDIR" {
  namespace mount -t tmpfs none "$BATS_TEST_TMPDIR/two words" || cannot "needs root or unprivileged user namespaces"
  stub go ''
  mkdir noexec
  noexec() { TMPDIR=$PWD/noexec namespace bash -c 'mount -t tmpfs -o noexec none "$TMPDIR" && make --silent "$1"' - "$1"; }
  for target in demo test test-unit test-slow bats; do
    run -2 noexec "$target"
    [[ ${lines[0]} == 'cannot run programs in '*'set TMPDIR'* ]]
  done
  run -0 noexec build
}

@test "promtool comes from its own package, or else from that of prometheus" {
  stub apt-get 'touch "${*: -1}_1.deb"'
  stub dpkg 'install -D "$0" "$3/usr/bin/promtool"'
  for name in install mv touch; do ln -sf "$(type -P "$name")" "$BATS_TEST_TMPDIR/bin/$name"; done
  stub apt-cache 'echo "Filename: promtool_1.deb"'
  run -0 bare hack/unpack.sh promtool prometheus
  [[ $(calls apt-get) == *'download promtool ' ]]
  rm -r "$XDG_CACHE_HOME"
  stub apt-cache 'exit 100'
  run -0 bare hack/unpack.sh promtool prometheus
  [[ $(calls apt-get) == *'download prometheus ' ]]
}

@test "a release names the day of its vulnerability database, and warns after 90 days" {
  mkdir -p tools/release
  touch tools/release/go.mod
  for name in git jq; do stub "$name" 'echo 0'; done
  stub go 'exit 1'
  for days in 89 92; do
    sed -i -E "s/^(vulndb=.*-)[0-9]{8}/\1$(date --utc --date="$days days ago" +%Y%m%d)/" hack/release.sh
    run -1 hack/release.sh --check
    [[ $output == *"vulnerability database is from $(date --utc --date="$days days ago" +%F)"* ]]
    if ((days > 90)); then [[ $output == *warning:* ]]; else [[ $output != *warning:* ]]; fi
  done
}

@test "a path with a space reaches go as one argument" {
  stub go ''
  run -0 bare make image push generate
  run -0 calls go
  [[ $output == *'two\ words/bin/image/'* ]]
  [[ $output != *'/two '* ]]
}

@test "run.sh finds a file relative to the current directory or to its own" {
  stub go ''
  stub bats '[[ -f $3 ]] && echo "ok 1 found"'
  run -0 --separate-stderr bats/run.sh bats/cli.bats cli.bats
  [ "$output" = '2 passed, 0 failed, 0 skipped' ]
  run -1 bats/run.sh absent.bats
}

@test "an exported CDPATH does not lead a script into another directory" {
  stub go ''
  stub bats 'echo "ok 1 found"'
  mkdir -p ../other/{hack,bats}
  CDPATH=$BATS_TEST_TMPDIR/other run -0 make --silent prerequisites
  [ -z "$output" ]
  CDPATH=$BATS_TEST_TMPDIR/other run -0 --separate-stderr bats/run.sh cli.bats
  [ "$output" = '1 passed, 0 failed, 0 skipped' ]
}

@test "every script that changes to its own directory unsets CDPATH first" {
  cd "$ROOT"
  run -0 find .ci bats deploy hack test tools -type f '(' -name '*.sh' -o -name run ')' -exec awk '
    FNR == 1 { safe = 0 }
    /^unset CDPATH/ { safe = 1 }
    /cd "\$(\(dirname|here)/ && !safe { print FILENAME }' {} +
  [ -z "$output" ]
}

asks_for_a_clone() {
  stub go ''
  for target in trial release-manifests release check-release; do
    run -2 make --silent "$target" VERSION=v1.0.0 REGISTRY=localhost
    [[ ${lines[0]} == *'needs a git clone'* ]]
  done
  run -1 grep -vE '^(env|version) ' <(calls go)
}

@test "in a source archive, the targets that need a clone say so before they build" {
  asks_for_a_clone
}

@test "a source archive inside another repository counts as a clone only once it is committed" {
  type -P git || cannot "needs git"
  unset "${!GIT_@}"
  export GIT_CONFIG_GLOBAL=/dev/null
  commit() { git -c user.name=test -c user.email=test@example.org commit --allow-empty --message=test; }
  git init ..
  commit
  asks_for_a_clone
  git add .
  commit
  hack/need-clone.sh
}

@test "the date of a signed commit is read without its signature" {
  type -P git || cannot "needs git"
  unset "${!GIT_@}"
  export GIT_CONFIG_GLOBAL=/dev/null
  stub go ''
  stub gpg 'cat >/dev/null; echo "-----BEGIN PGP SIGNATURE-----"; printf "gpg: signed\n[GNUPG:] SIG_CREATED \n" >&2'
  git init
  git config log.showSignature true
  GIT_COMMITTER_DATE=2026-11-03T12:00:00Z git -c user.name=test -c user.email=test@example.org commit -S --allow-empty --message=test
  run -0 make build-agent
  [[ $(calls go) == *version.date=2026-11-03T12:00:00Z* ]]
  run -1 grep -v -e --no-show-signature <(grep -r 'git log' hack)
}

@test "the builder's processor level and build mode do not reach the programs" {
  stub go '[[ $1 != build ]] || echo "$GOAMD64 $GOARM64 $2" >>builds'
  GOAMD64=v3 GOARM64=v9.0 run -0 make image build-plugin GOFLAGS=-buildmode=pie
  [ "$(sort -u builds)" = 'v1 v8.0 -buildmode=default' ]
}

@test "a checkout with core.autocrlf=true changes no line end" {
  type -P git || cannot "needs git"
  unset "${!GIT_@}"
  export GIT_CONFIG_GLOBAL=/dev/null
  cp -r "$ROOT"/{.gitattributes,testdata} .
  git init
  git config core.autocrlf true
  git add .
  git checkout-index --all --prefix=../checkout/
  diff -rq --exclude=.git . ../checkout
}

@test "only the controller's image gets time zone rules, from TZDIR if it is set" {
  stub go ''
  run -0 make image-agent
  [[ $(calls go) != *-zoneinfo* ]]
  TZDIR='' run -0 make image-controller
  [[ $(calls go) == *"-zoneinfo $(realpath -m /usr/share/zoneinfo) -goroot "* ]]
  TZDIR=rules run -0 make image-controller
  [[ $(calls go) == *'two\ words/rules -goroot '* ]]
}

# release_of DIRECTORY writes an unsigned release whose image has the files of the directory.
release_of() {
  mkdir -p blobs/sha256 chart release
  echo '{"manifests": [{"digest": "sha256:index"}]}' >index.json
  echo '{"manifests": [{"digest": "sha256:manifest"}]}' >blobs/sha256/index
  echo '{"layers": [{"digest": "sha256:layer"}]}' >blobs/sha256/manifest
  tar -czf blobs/sha256/layer -C "$1" .
  tar -cf release/5spot-controller-v1.0.0.oci.tar index.json blobs
  echo 'digest: sha256:index' >chart/values.yaml
  tar -czf release/5spot-management.tgz chart
  echo 'image: localhost/5spot-controller@sha256:index' >release/install-management.yaml
  (cd ./release && sha256sum 5spot-* install-* >SHA256SUMS)
}

@test "verify-release builds with the time zone rules of the release, not those of this computer" {
  type -P jq || cannot "needs jq"
  mkdir -p tools/release
  touch tools/release/go.mod
  stub go ''
  stub rebuild 'cat "$TZDIR/tzdata.zi" >used; cp -r release "$2"'
  cp ../bin/rebuild hack/release.sh
  mkdir -p with/usr/share/zoneinfo without
  echo released >with/usr/share/zoneinfo/tzdata.zi
  echo local >tzdata.zi
  release_of with
  TZDIR=$PWD run -0 hack/verify-release.sh release
  [ "$(<used)" = released ]
  release_of without
  TZDIR=$PWD run -0 hack/verify-release.sh release
  [ ! -s used ]
}
