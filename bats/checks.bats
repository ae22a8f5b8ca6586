# The scripts behind `make verify`, `make test-slow` and `make check-release`, and `.ci/run`.
load helpers

setup() {
  unset MAKEFLAGS MAKELEVEL "${!GIT_@}"
  export GIT_CONFIG_GLOBAL=/dev/null
  mkdir "$BATS_TEST_TMPDIR/two words"
  cd "$BATS_TEST_TMPDIR/two words" || return
  cp -r "$ROOT/hack" .
}

# two_modules writes a repository whose tools need Go 1.27.3, and stubs a Go of version INSTALLED. For
# these tools, it switches to the version DOWNLOADED if that is set, and its `mod tidy` runs TIDY.
two_modules() {
  type -P git || cannot "needs git"
  git init
  mkdir -p api deploy docs tools/release
  touch {api,deploy,docs}/generated
  echo 'go 1.27.0' >go.mod
  echo 'go 1.27.3' >tools/release/go.mod
  stub make ''
  stub go 'case $* in
    *"release env GOVERSION") echo "${DOWNLOADED:-$INSTALLED}" ;;
    *"env GOVERSION") echo "$INSTALLED" ;;
    *"release mod tidy"*) eval "${TIDY-}" ;;
  esac'
}

@test "verify names the module for which Go is too old, before it generates anything" {
  two_modules
  INSTALLED=go1.27.0 run -1 hack/verify.sh
  [[ $output == 'missing: Go 1.27.3 or later (tools/release/go.mod requires it, and go is go1.27.0)'* ]]
  [ -z "$(calls make)" ]
}

@test "verify accepts the required Go and later ones" {
  two_modules
  for version in go1.27.3 go1.27.10 go1.28rc1 go1.28.0; do
    INSTALLED=$version run -0 hack/verify.sh
  done
  INSTALLED=go1.27.0 DOWNLOADED=go1.27.5 run -0 hack/verify.sh
}

@test "verify calls a module untidy only if go prints a difference" {
  two_modules
  INSTALLED=go1.27.3 TIDY='echo +require; false' run -1 hack/verify.sh
  [[ $output == *+require*'tools/release/go.mod is not tidy'* ]]
  INSTALLED=go1.27.3 TIDY='echo no network >&2; false' run -1 hack/verify.sh
  [[ $output == *'no network'*'tools/release/go.mod was not checked'* ]]
  [[ $output != *'not tidy'* ]]
}

# go_test FILE LINE… writes a test file of the module example.org/m.
go_test() {
  echo 'module example.org/m' >go.mod
  printf '%b\n' "${@:2}" >"$1"
}

@test "slow tests are listed from the files that go would compile" {
  go_test a_test.go 'package m' \
    'func TestQuick(t *testing.T) {' '\t// slow.Test(t, "is a comment")' '}' \
    'func TestBoot(t *testing.T) {' '\tt.Parallel()' '\tslow.Test(t, "boots a host")' '}'
  go_test b_test.go 'package m_test' 'func TestBuild(t *testing.T) {' '\tslow.Test(t, "builds")' '}'
  go_test c_test.go '//go:build topology' '' 'package m' 'func TestTagged(t *testing.T) {' '\tslow.Test(t, "waits")' '}'
  run -0 hack/list-slow.sh ./...
  [ "$output" = $'example.org/m\tTestBoot\tboots a host\nexample.org/m\tTestBuild\tbuilds' ]
}

# reports_slow TEST stubs a go whose tests are one that passes, and TEST, which is skipped as slow.
reports_slow() {
  local event='{"Time":"0","Action":"%s","Package":"example.org/m","Test":"%s"%s}\n'
  # shellcheck disable=SC2059 # the variable is the format
  printf "$event" pass TestQuick '' output "$1" ',"Output":"    a_test.go:3: slow test (set SLOW_TESTS=1): boots\n"' skip "$1" '' >events
  stub prometheus ''
  stub go 'case $1 in
    list) printf "%s\n" example.org/m a_test.go ;;
    tool) for argument; do [[ $argument != --jsonfile=* ]] || cp events "${argument#*=}"; done ;;
  esac'
}

@test "a slow test that make test-slow would not find fails in make test" {
  go_test a_test.go 'func TestDirect(t *testing.T) {' '\tslow.Test(t, "boots")' '}' \
    'func TestIndirect(t *testing.T) {' '\tboot(t)' '}' 'func boot(t *testing.T) {' '\tslow.Test(t, "boots")' '}'
  reports_slow TestDirect
  run -0 hack/test.sh quick .
  [ "${lines[-1]}" = '1 passed, 0 failed, 0 skipped' ]
  reports_slow TestIndirect
  run -1 hack/test.sh quick .
  [[ $output == *'TestIndirect would never run'* ]]
  [ "${lines[-1]}" = '1 passed, 1 failed, 0 skipped' ]
}

@test "make test-race waits for the scenarios, and counts their failure" {
  install -D "$ROOT/test/scenarios/heavy.txt" test/scenarios/heavy.txt
  echo '{"Time":"0","Action":"pass","Package":"example.org/m","Test":"TestQuick"}' >events
  stub prometheus ''
  stub go '[[ $1 == tool ]] || exit 0
    if [[ $* == *" -skip=^(Test"*" ./test/scenarios" ]]; then sleep 1; exit 1; fi
    for argument; do [[ $argument != --jsonfile=* ]] || cp events "${argument#*=}"; done'
  run -1 hack/test.sh race
  [ "${lines[-1]}" = '1 passed, 1 failed, 0 skipped' ]
}

# release_with MANIFEST CHART writes a release whose image is sha256:1, and whose manifest and chart
# name the given digests.
release_with() {
  mkdir -p release chart
  echo '{"manifests": [{"digest": "sha256:1"}]}' >index.json
  tar -cf release/5spot-controller-v1.0.0.oci.tar index.json
  echo "image: localhost/5spot-controller@$1" >release/install-management.yaml
  echo "digest: $2" >chart/values.yaml
  tar -czf release/5spot-management.tgz chart
}

@test "the manifests and the charts of a release must refer to its images" {
  type -P jq || cannot "needs jq"
  release_with sha256:1 sha256:1
  run -0 hack/verify-digests.sh "$PWD/release"
  release_with sha256:12 sha256:1
  run -1 hack/verify-digests.sh release
  [[ $output == *'no install manifest refers to 5spot-controller-v1.0.0.oci.tar'* ]]
  release_with sha256:1 sha256:12
  run -1 hack/verify-digests.sh release
  [[ $output == *'no Helm chart refers to 5spot-controller-v1.0.0.oci.tar'* ]]
}

# ci runs .ci/run with a make that passes one test, and then runs FAULT if it was asked for TARGET.
ci() {
  install -D "$ROOT/.ci/run" .ci/run
  stub git 'echo false'
  stub make 'echo "1 passed, 0 failed, 0 skipped"; [[ " $* " != *" ${TARGET-none} "* ]] || eval "$FAULT"'
  .ci/run
}

@test "CI runs every stage, and ends with the total" {
  run -0 ci
  [ "${lines[-1]}" = '7 passed, 0 failed, 0 skipped' ]
  for target in lint verify check-release fuzz test test-{slow,race-packages,race-scenarios,bash,settings,demo}; do
    [[ $(calls make) == *" $target "* ]]
  done
}

@test "CI fails if a stage fails or is killed, also in the background" {
  for target in lint test-slow test-race-scenarios test-demo; do
    for fault in 'exit 2' 'kill -9 $PPID'; do
      TARGET=$target FAULT=$fault run -1 ci
      [ "${lines[-1]}" = '7 passed, 0 failed, 0 skipped' ]
    done
  done
}
