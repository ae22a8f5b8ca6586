package hostscripts

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// mountPoints returns those of the three disks of a host.
func mountPoints() []string { return []string{"/", "/var", "/var/lib/k0s"} }

func run(t *testing.T, command ...string) {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	require.NoError(t, err, "%v: %s", command, output)
}

// ownMounts moves the test's goroutine, and the programs that it starts, into a mount namespace.
func ownMounts(t *testing.T) {
	t.Helper()
	proctest.NeedRoot(t)
	runtime.LockOSThread() // the thread ends with the test
	require.NoError(t, unix.Unshare(unix.CLONE_NEWNS))
	require.NoError(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
}

// boot mounts the disk images of a directory. They write nothing by themselves during a test.
func (h host) boot(t *testing.T, images string) {
	t.Helper()
	for i, point := range mountPoints() {
		require.NoError(t, os.MkdirAll(h.root+point, 0o750))
		run(t, "mount", "-o", "loop,commit=3600,noauto_da_alloc", fmt.Sprint(images, "/", i), h.root+point)
	}
	for _, point := range []string{"/run", "/usr/local/bin"} {
		require.NoError(t, os.MkdirAll(h.root+point, 0o750))
	}
	require.NoError(t, unix.Mount("run", h.root+"/run", "tmpfs", 0, ""))
	h.touch(t, "run/systemd/system/a")
}

func (h host) powerOff(t *testing.T) {
	t.Helper()
	require.NoError(t, unix.Unmount(h.root, unix.MNT_DETACH))
}

// snapshot returns the content, mode and owner of all paths.
func (h host) snapshot(t *testing.T) map[string]string {
	t.Helper()
	tree := h.tree(t)
	for path := range tree {
		var info unix.Stat_t
		require.NoError(t, unix.Lstat(filepath.Join(h.root, path), &info))
		tree[path] = fmt.Sprintf("%o %d:%d %s", info.Mode, info.Uid, info.Gid, tree[path])
	}
	return tree
}

// recordCuts returns a PATH whose programs first copy the disk images into a new directory in cuts.
// Such a copy is what a power cut leaves. The disks at the given mount points have just committed
// their journals, as ext4 does every five seconds, so they have new files, but without their content.
func (h host) recordCuts(t *testing.T, images, cuts string, committed []string) string {
	t.Helper()
	const script = `#!/bin/sh
export PATH=%q
flock %q sh -c 'for point in %s; do sync $0$point/; done
cp -r --sparse=always $1 $2/$(date +%%s%%N)-$3' %q %q %[2]q "${0##*/}" </dev/null
exec "${0##*/}" "$@"
`
	shims := host{root: t.TempDir()}
	for name := range strings.FieldsSeq("cat chmod chown cp install ln mkdir mv rm rmdir sync tee touch") {
		shims.program(t, name, fmt.Sprintf("cd \"$OLDPWD\"\n"+script, os.Getenv("PATH"), cuts, strings.Join(committed, " "), h.root, images))
	}
	return shims.path + h.path
}

// newHostOnDisks returns a workstation on ext4, and the directory of its disk images.
func newHostOnDisks(t *testing.T) (h *host, join Join, images string) {
	t.Helper()
	ownMounts(t)
	if _, err := os.Stat("/dev/loop-control"); err != nil {
		lack(t, "loop devices", err)
	}
	h, images = &host{root: t.TempDir(), path: os.Getenv("PATH")}, t.TempDir()
	for i := range mountPoints() {
		run(t, need(t, "mkfs.ext4"), "-q", "-b", "1024", "-O", "^resize_inode", "-E", "lazy_itable_init=0", fmt.Sprint(images, "/", i), "3M")
	}
	h.boot(t, images)
	t.Cleanup(func() { _ = unix.Unmount(h.root, unix.MNT_DETACH) })
	h.touch(t, "etc/systemd/system/multi-user.target.wants/a", "var/log/a", "opt/a", "etc/passwd", "sys/fs/cgroup/cgroup.controllers")
	h.write(t, "proc/1/comm", "systemd\n")
	h.write(t, "proc/meminfo", "MemTotal: 33554432 kB\n")
	for _, file := range []string{"etc/pip.conf", "var/spool/a", "etc/cni/net.d/10-calico.conflist", "var/lib/k0s/images/site.tar"} {
		h.write(t, file, "of the owner")
	}
	h.program(t, "logger", "")
	h.program(t, "systemctl", `case $* in --version) echo "systemd 257" ;;
*enable*) ln -sf "../$3" etc/systemd/system/multi-user.target.wants ;; esac`)
	run(t, "sync", "-f", h.root, h.root+"/var", h.root+"/var/lib/k0s")
	return h, Join{
		Idle: true, Files: []string{"/etc/pip.conf", "/var/spool/a", "/etc/new/secret"}, Directories: []string{"/var/lib/k0s"},
		Program: "/usr/local/bin/k0s", Overwritten: "/usr/local/bin/k0s", Created: []string{"/usr/local/bin/k0s"},
	}, images
}

// The copy is taken before each program that writes, in a join and in its clean-up.
func TestPowerCut_AtAnyStepLeavesHostAsFound(t *testing.T) {
	slow.Test(t, "cleans and lends a host after each of several hundred power cuts")
	t.Parallel()
	for _, committed := range [][]string{mountPoints(), {"/"}, {"/var"}} {
		t.Run(strings.Join(committed, ","), func(t *testing.T) {
			t.Parallel()
			h, join, images := newHostOnDisks(t)
			before, cuts := h.snapshot(t), t.TempDir()
			watched := host{root: h.root, path: h.recordCuts(t, images, cuts, committed)}
			status, output := watched.joinAs(t, join)
			require.Zero(t, status, output)
			watched.program(t, "k0s", "rm -rf var/lib/k0s/* etc/cni/net.d/10-calico.conflist\n"+
				"rm -f etc/systemd/system/multi-user.target.wants/k0sworker.service\nrm -f "+unitPath)
			watched.install(t)
			require.NoError(t, os.Symlink("../k0sworker.service", h.root+"/etc/systemd/system/multi-user.target.wants/k0sworker.service"))
			watched.callGuard(t, "prepare_slice() { :; }; before_k0s; remove_token")
			watched.cleanUp(t, "ws-1")
			watched.sh(t, "-c", "touch "+h.root+"/calls")
			require.Equal(t, before, h.snapshot(t))
			h.powerOff(t)

			steps, err := os.ReadDir(cuts)
			require.NoError(t, err)
			require.Greater(t, len(steps), 50)
			h.recoverFromEach(t, cuts, steps, join, before)
		})
	}
}

// recoverFromEach boots from each copy that differs from the one before it.
func (h *host) recoverFromEach(t *testing.T, cuts string, steps []fs.DirEntry, join Join, before map[string]string) {
	t.Helper()
	var last map[string]string
	for i, step := range steps {
		h.boot(t, filepath.Join(cuts, step.Name()))
		if found := h.snapshot(t); !maps.Equal(found, last) {
			last = found
			why := fmt.Sprintf("after a cut before step %d, %s, with %v", i, step.Name(), slices.Sorted(maps.Keys(found)))
			h.cleanUp(t, "ws-1")
			require.Equal(t, before, h.snapshot(t), why)
			status, output := h.joinAs(t, join)
			require.Zero(t, status, "%s %s", output, why)
		}
		h.powerOff(t)
	}
}
