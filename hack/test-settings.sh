#!/usr/bin/env bash
# Runs a few tests that depend on the system in imitations of three other systems. It needs root. The
# last line is the total, in which each imitation counts as one test.
#
#   ubuntu      sleep is a multi-call binary (BusyBox in place of uutils); an ordinary user; umask 002
#   container   root with Docker's capabilities, in PID and network namespaces; a read-only cgroup v2
#   cgroup2     root, and only cgroup v2 in /sys/fs/cgroup; without controllers if cgroup v1 has them
#
# The first two run in a chroot, in which the kernel refuses to create user namespaces.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

packages=(agent/process agent/procevents)

run_tests() {
  local package
  for package in "${packages[@]}"; do (cd "$package" && ./test -test.timeout=10m); done
  bats --filter 'Case 20|unprivileged user' bats/cli.bats
}

# enter SETTING runs the tests in a setting. It must be called in new namespaces.
enter() {
  local root=$PWD/root rights
  mount --rbind / "$root"
  mount --bind "$root/tmp" "$root/tmp"
  mount -o remount,bind,exec "$root/tmp" # it may be mounted with noexec
  if [[ $1 == ubuntu ]]; then
    # If sleep is a symbolic link, it points to a multi-call binary already.
    [[ -L /bin/sleep ]] || mount --bind "$(command -v busybox)" "$root$(realpath /bin/sleep)"
    umask 002
    rights=(--reuid=65534 --regid=65534 --clear-groups)
  else
    mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
    mount -t tmpfs none "$root/sys/fs/cgroup" # a file system cannot be mounted directly on itself
    mount -t cgroup2 none "$root/sys/fs/cgroup"
    mount -o remount,bind,ro "$root/sys/fs/cgroup"
    rights=(--inh-caps=-all
      '--bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap')
  fi
  # Without CI, a test that the setting cannot run is skipped.
  chroot "$root" setpriv "${rights[@]}" env -i PATH=/usr/local/bin:/usr/bin:/bin IDLER="$PWD/idler" "$PWD/hack/test-settings.sh" run_tests
}

# with_cgroup2 runs the tests that create or mount cgroups, except those that need a kubelet. It must be
# called in a new mount namespace.
with_cgroup2() {
  [[ -e /sys/fs/cgroup/cgroup.controllers ]] || mount -t cgroup2 none /sys/fs/cgroup
  export SLOW_TESTS=1
  go test -count=1 -vet=off -run='^TestAgent$/^unit$' ./test/integration/agent
  go test -count=1 -vet=off ./test/framework/systemdnode
}

# prepare DIRECTORY provides the tests to a user who can read neither the clone nor Go's caches.
prepare() {
  local package
  mkdir "$1/root"
  cp -r --parents hack bats testdata tools/reclaim-on-match.sh "${packages[@]}" "$1"
  for package in "${packages[@]}"; do go test -vet=off -c -o "$1/$package/test" "./$package"; done
  go build -o "$1/idler" ./bats/idler
  chmod -R a+rX "$1"
}

main() {
  local setting failed=0 isolated=(unshare --mount --net --cgroup --pid --kill-child --mount-proc)
  if ! "${isolated[@]}" true; then
    echo 'the imitations need root with the right to create namespaces' >&2
    exit 1
  fi
  hack/need.sh bats busybox systemd-nspawn:systemd-container debootstrap
  work=$(mktemp -d -p /tmp)
  trap 'rm -rf --one-file-system "$work"' EXIT
  prepare "$work"
  for setting in ubuntu container; do
    echo "Imitation: $setting"
    "${isolated[@]}" bash "$work/hack/test-settings.sh" enter "$setting" || failed=$((failed + 1))
  done
  echo "Imitation: cgroup2"
  unshare --mount hack/test-settings.sh with_cgroup2 || failed=$((failed + 1))
  echo "$((3 - failed)) passed, $failed failed, 0 skipped"
  ((failed == 0))
}

case ${1-} in
  enter) enter "$2" ;;
  run_tests | with_cgroup2) "$1" ;;
  *) main ;;
esac
