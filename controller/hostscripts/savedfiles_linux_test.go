package hostscripts

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

const (
	savedPath    = "etc/iptables/rules.v4"
	originalPath = savedPath + ".5spot-original"
)

// savedRules returns a file that was saved during a loan, and the owner's lines in it. The fixture marks the
// other lines with a tab and a word.
func savedRules(t *testing.T) (saved, owners string) {
	t.Helper()
	fixture, err := os.ReadFile("testdata/saved-during-loan.rules")
	require.NoError(t, err)
	saved = strings.NewReplacer("\tcluster", "", "SANDBOX", sandboxID).Replace(string(fixture))
	return saved, regexp.MustCompile(".*\tcluster\n").ReplaceAllString(string(fixture), "")
}

// newHostWithSavedRules returns a lent host whose sleep returns at once.
func newHostWithSavedRules(t *testing.T, path string) (h *host, saved, owners string) {
	t.Helper()
	h = newWorkstation(t, path)
	h.lend(t, Join{})
	h.program(t, "sleep", "")
	saved, owners = savedRules(t)
	h.writeLater(t, savedPath, saved)
	return h, saved, owners
}

func (h host) filesBesideSavedRules(t *testing.T) string {
	t.Helper()
	_, names := h.sh(t, "-c", `ls -A "$0"`, filepath.Dir(h.root+"/"+savedPath))
	return strings.Join(strings.Fields(names), " ")
}

func TestSavedRules_KeepOnlyTheOwnersLines(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, saved, owners := newHostWithSavedRules(t, path)
		others := []string{"etc/iptables/rules.v6", "etc/iptables/iptables.rules", "etc/iptables/ip6tables.rules",
			"etc/sysconfig/iptables", "etc/sysconfig/ip6tables"}
		for _, other := range others {
			h.writeLater(t, other, saved)
		}
		h.logged(t, "logger", "")
		h.protect(t, "stopped")
		h.protect(t, "stopped")
		for _, file := range append(others, savedPath) {
			require.Equal(t, owners, h.read(t, file), file)
			require.Equal(t, saved, h.read(t, file+".5spot-original"), file)
			require.Equal(t, 1, strings.Count(h.read(t, "calls"), "Removed the cluster's rules from /"+file+","), file)
		}
	})
}

func TestSavedRules_LoseEachChainOfTheCluster(t *testing.T) {
	t.Parallel()
	// Those of the kubelet and kube-proxy 1.34, in the modes iptables and ipvs, and of kube-router 2.12.
	const chains = `EXT-A EXTERNAL-SERVICES FIREWALL FORWARD FW-A IPTABLES-HINT IPVS-FILTER IPVS-OUT-FILTER KUBELET-CANARY
LOAD-BALANCER MARK-MASQ NODE-PORT NODEPORTS POSTROUTING PROXY-CANARY PROXY-FIREWALL SEP-A SERVICES SOURCE-RANGES-FIREWALL
SVC-A SVL-A NWPLCY-A NWPLCY-TAIL POD-FW-A ROUTER-FORWARD ROUTER-HAIRPIN ROUTER-INPUT ROUTER-OUTPUT ROUTER-SERVICES`
	h, _, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	h.writeLater(t, savedPath, "*filter\n:cali-INPUT -\n:KUBE-"+strings.Join(strings.Fields(chains), " -\n:KUBE-")+" -\nCOMMIT\n")
	h.protect(t, "stopped")
	require.Equal(t, "*filter\nCOMMIT\n", h.read(t, savedPath))
}

func TestSavedRules_LoadAfterABoot(t *testing.T) {
	t.Parallel()
	h := newHostWithNetfilter(t, os.Getenv("PATH"), ":")
	h.lend(t, Join{})
	h.program(t, "sleep", "")
	saved, _ := savedRules(t)
	h.writeLater(t, savedPath, saved)
	status, _ := h.sh(t, "-c", `iptables-restore --test <"$0"`, h.root+"/"+savedPath)
	require.NotZero(t, status, "the IP sets do not exist")
	h.protect(t, "stopped")
	h.run(t, "iptables-restore <"+savedPath+"; iptables -S | grep -x -e '-P INPUT DROP'; iptables -C FORWARD -i tun0 -j ACCEPT")
}

func TestSavedRules_AreCleanedAtEachOccasion(t *testing.T) {
	long(t)
	t.Parallel()
	cleanUpAfter := func(script string) func(*testing.T, *host) {
		return func(t *testing.T, h *host) {
			t.Helper()
			h.run(t, script)
			h.sh(t, "-c", CleanUpCommands("ws-1")[0]+" "+h.root)
		}
	}
	for name, occasion := range map[string]func(*testing.T, *host){
		"a round":                    func(t *testing.T, h *host) { t.Helper(); h.protectFor(t, 2) },
		"a start of k0s":             func(t *testing.T, h *host) { t.Helper(); h.protect(t, "once") },
		"the clean-up":               cleanUpAfter(":"),
		"k0s reset fails":            cleanUpAfter(`printf '#!/bin/sh\nexit 1' >usr/local/bin/k0s`),
		"k0s is uninstalled":         cleanUpAfter("rm " + unitPath + "; echo " + sandboxID + " >var/lib/5spot-host/containers"),
		"the owner has replaced k0s": cleanUpAfter("sed -i s/--labels.*// " + unitPath),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, _, owners := newHostWithSavedRules(t, os.Getenv("PATH"))
			occasion(t, h)
			require.Equal(t, owners, h.read(t, savedPath))
		})
	}
}

func TestSavedRules_KeepAttributesAndLink(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	h, _, owners := newHostWithSavedRules(t, os.Getenv("PATH"))
	const target = "/opt/my rules"
	h.run(t, fmt.Sprintf("mv %s '.%s'; chown 4711:4712 '.%[2]s'; chmod 440 '.%[2]s'; ln -s '../..%[2]s' %[1]s", savedPath, target))
	// Like an SELinux label, this is an extended attribute.
	if err := unix.Setxattr(h.root+target, "security.test", []byte("label"), 0); err != nil {
		lack(t, "extended attributes", err)
	}
	h.protect(t, "stopped")
	require.Equal(t, owners, h.read(t, target))
	require.Equal(t, "rules.v4", h.filesBesideSavedRules(t))
	h.run(t, "test -L "+savedPath)
	mode, owner := h.stat(t, target)
	require.Equal(t, [3]uint32{0o440, 4711, 4712}, [3]uint32{uint32(mode), owner[0], owner[1]})
	label := make([]byte, 5)
	_, err := unix.Getxattr(h.root+target, "security.test", label)
	require.NoError(t, err)
	require.Equal(t, "label", string(label))
}

func TestSavedRules_AreLeftAlone(t *testing.T) {
	t.Parallel()
	saved, owners := savedRules(t)
	for name, test := range map[string]struct {
		content, script string
		age             time.Duration
	}{
		"from before the join": {content: saved, age: time.Hour},
		"only the owner's":     {content: strings.TrimSuffix(owners, "\n")},
		"without a COMMIT":     {content: saved[:strings.LastIndex(saved, "COMMIT")]},
		"a dedicated IP":       {content: saved, script: "echo network own >>var/lib/5spot-host/data"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, _, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
			h.write(t, savedPath, test.content)
			require.NoError(t, os.Chtimes(h.root+"/"+savedPath, time.Time{}, time.Now().Add(time.Minute-test.age)))
			h.run(t, test.script)
			h.protect(t, "stopped")
			require.Equal(t, test.content, h.read(t, savedPath))
			require.Equal(t, "rules.v4", h.filesBesideSavedRules(t))
		})
	}
}

func TestSavedRules_AreFoundAfterTheClockIsSetBack(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, _, owners := newHostWithSavedRules(t, path)
		require.NoError(t, os.Chtimes(h.root+"/var/lib/5spot-host/settings", time.Time{}, time.Now().Add(2*time.Hour)))
		h.protect(t, "stopped")
		require.Equal(t, owners, h.read(t, savedPath))
	})
}

func TestSavedRules_AreReplacedUnderALock(t *testing.T) {
	t.Parallel()
	h, _, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	h.program(t, "mv", need(t, "flock")+" --nonblock var/lib/5spot-host/settings true; echo $? >second-lock")
	h.protect(t, "stopped")
	require.Equal(t, "1\n", h.read(t, "second-lock"))
}

func TestSavedRules_MustStayUnchangedForTwoSeconds(t *testing.T) {
	t.Parallel()
	h, saved, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	h.program(t, "sleep", `echo "# written within $1 seconds" >>`+savedPath)
	h.logged(t, "logger", "")
	h.protect(t, "stopped")
	require.Equal(t, saved+"# written within 2 seconds\n", h.read(t, savedPath))
	require.NotContains(t, h.read(t, "calls"), savedPath, "the next round mends it")
	require.Equal(t, "rules.v4", h.filesBesideSavedRules(t))
}

func TestSavedRules_SurviveAnAwkThatIgnoresAFullDisk(t *testing.T) {
	t.Parallel()
	h, saved, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	awk := need(t, "awk") + ` "$@"`
	h.program(t, "awk", "if [ -f /proc/$$/fd/1 ]; then "+awk+" | sed /^COMMIT/q; else "+awk+"; fi")
	h.protect(t, "stopped")
	require.Equal(t, saved, h.read(t, savedPath))
}

// shimEach puts a script before each call of the programs that the rewriting uses.
func (h *host) shimEach(t *testing.T, script string) {
	t.Helper()
	for name := range strings.FieldsSeq("awk cat cksum cmp cp date find grep ln mv readlink rm sed sleep sort stat sync tail tr") {
		program := need(t, name)
		if name == "sleep" {
			program = need(t, "true")
		}
		h.program(t, name, "PATH="+os.Getenv("PATH")+"\n"+script+"\ncd \"$OLDPWD\"; exec "+program+` "$@"`)
	}
}

// atEachStep saves a file and runs a command before the first program of the rewriting, then in a new run
// before the second, and so on. check gets the name of that program.
func (h host) atEachStep(t *testing.T, file, saved, command string, check func(program string)) {
	t.Helper()
	shimmed := h
	shimmed.shimEach(t, `echo $$ >>steps; read -r wanted <wanted; step=0
while read -r pid; do step=$((step + 1)); [ "$pid" != $$ ] || break; done <steps
if [ "$step" = "$wanted" ]; then echo "${0##*/}" >hit; `+command+"; fi")
	for step := 1; ; step++ {
		require.NoError(t, os.RemoveAll(h.root+"/"+file+".5spot-original"))
		h.writeLater(t, file, saved)
		h.touch(t, "steps", "hit")
		h.write(t, "wanted", fmt.Sprintln(step))
		shimmed.sh(t, "-c", `root=$0; . "$root/var/lib/5spot-host/clean.sh"; load_record; sandboxes=$root/`+sandboxes+"; clean_saved_rules", h.root)
		program := strings.TrimSpace(h.read(t, "hit"))
		if program == "" {
			require.Greater(t, step, 30)
			return
		}
		check(program)
	}
}

// requireOwnersLines asserts that a file has all lines of the owner, in their order.
func requireOwnersLines(t *testing.T, content, why string) {
	t.Helper()
	_, owners := savedRules(t)
	rest := content
	for line := range strings.Lines(owners) {
		var found bool
		_, rest, found = strings.Cut(rest, line)
		require.True(t, found, "%s: %q is missing in\n%s", why, line, content)
	}
}

func TestSavedRules_SurviveAFailureOfAnyProgram(t *testing.T) {
	long(t)
	t.Parallel()
	h, saved, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	h.atEachStep(t, savedPath, saved, "exit 1", func(program string) { requireOwnersLines(t, h.read(t, savedPath), program) })
}

func TestSavedRules_KeepASaveThatIsUnderWay(t *testing.T) {
	long(t)
	t.Parallel()
	h, saved, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
	const table = "*raw\n-A PREROUTING -j NOTRACK\nCOMMIT\n"
	h.atEachStep(t, savedPath, saved, "printf '"+table+"' >>"+savedPath, func(program string) {
		requireOwnersLines(t, h.read(t, savedPath), program)
		// After the last comparison, only the original can get the table.
		if program == "mv" || !strings.HasSuffix(h.read(t, savedPath), table) {
			require.Contains(t, []string{"mv", "cksum", "tr"}, program)
			require.True(t, strings.HasSuffix(h.read(t, originalPath), table), program)
		}
	})
}

func TestSavedRules_SurviveAFullDisk(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		ownMounts(t)
		h, saved, owners := newHostWithSavedRules(t, path)
		disk := filepath.Dir(h.root + "/" + savedPath)
		require.NoError(t, unix.Mount("disk", disk, "tmpfs", 0, "nr_blocks=1"))
		defer func() { require.NoError(t, unix.Unmount(disk, unix.MNT_DETACH)) }()
		h.writeLater(t, savedPath, saved)
		h.protect(t, "stopped")
		require.Equal(t, saved, h.read(t, savedPath))
		require.Equal(t, "rules.v4", h.filesBesideSavedRules(t))
		require.NoError(t, unix.Mount("", disk, "", unix.MS_REMOUNT, "nr_blocks=2"))
		h.protect(t, "stopped")
		require.Equal(t, owners, h.read(t, savedPath))
	})
}

func TestPowerCut_AtAnyStepKeepsSavedRules(t *testing.T) {
	slow.Test(t, "boots from a copy of the disks for each step")
	t.Parallel()
	h, _, images := newHostOnDisks(t)
	h.program(t, "sleep", "")
	h.lend(t, Join{})
	saved, owners := savedRules(t)
	h.writeLater(t, savedPath, saved)
	run(t, "sync", "-f", h.root, h.root+"/var", h.root+"/var/lib/k0s")
	cuts := t.TempDir()
	watched := host{root: h.root, path: h.recordCuts(t, images, cuts, mountPoints())}
	watched.protect(t, "stopped")
	h.powerOff(t)

	steps, err := os.ReadDir(cuts)
	require.NoError(t, err)
	found := map[string]bool{}
	for _, step := range steps {
		h.boot(t, filepath.Join(cuts, step.Name()))
		found[h.read(t, savedPath)] = true
		h.protect(t, "stopped")
		require.Equal(t, owners, h.read(t, savedPath), step.Name())
		require.Equal(t, saved, h.read(t, originalPath), step.Name())
		require.Equal(t, "rules.v4 rules.v4.5spot-original", h.filesBesideSavedRules(t), step.Name())
		h.powerOff(t)
	}
	require.Equal(t, map[string]bool{saved: true, owners: true}, found)
}
