package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// The paths of the real programs. Both are empty in tests with the stand-ins.
var realK0s, realK0smotron = os.Getenv("K0S"), os.Getenv("K0SMOTRON")

// leaveTheNetwork starts the tests again in a network namespace without a way out, if they use the
// real programs. These listen on all interfaces and change the firewall. The tests run one at a time,
// because k0smotron's port is fixed. The default route leads nowhere: kubelets find their address by it.
func leaveTheNetwork() error {
	const done = "TEST_HAS_NO_NETWORK"
	if realK0s+realK0smotron == "" || os.Getenv(done) != "" {
		return nil
	}
	if !filepath.IsAbs(realK0s) || !filepath.IsAbs(realK0smotron) {
		return fmt.Errorf("set both K0S and K0SMOTRON to the absolute path of a program, not to %q and %q", realK0s, realK0smotron)
	}
	const script = `ip link set lo up; ip link add nowhere up type bridge; ip address add 192.0.2.2/24 dev nowhere
ip route add default via 192.0.2.1; exec "$@" -test.parallel=1`
	return syscall.Exec("/usr/bin/env", append([]string{"env", done + "=1", "unshare", "--net", "sh", "-ec", script, "sh"}, os.Args...), os.Environ())
}

// furnishRealK0s replaces the stand-in of k0s, and takes over what that does for the test's host.
func furnishRealK0s(t testing.TB, root string, emulated bool) {
	if realK0s == "" {
		return
	}
	run(t, "cp", realK0s, filepath.Join(root, "usr/local/bin/k0s"))
	require.NoError(t, os.Remove(filepath.Join(root, "etc/k0s/containerd.toml")))
	const dropIn = "etc/systemd/system/k0sworker.service.d/test.conf"
	files := map[string]string{dropIn: "[Service]\nType=exec\nExecStartPre=modprobe nf_conntrack\n" +
		"ExecStartPost=+nsenter --target $MAINPID --mount /usr/local/sbin/pod-network\n"}
	if !emulated {
		files[dropIn] = "[Unit]\nWants=node-fixups.service\nAfter=node-fixups.service\n"
		// root/etc/k0s/containerd.toml has the reasons.
		files["etc/k0s/containerd.d/test.toml"] = "version = 3\n[plugins.'io.containerd.cri.v1.runtime']\nrestrict_oom_score_adj = true\n" +
			"[plugins.'io.containerd.cri.v1.images']\nsnapshotter = 'native'\n"
	}
	systemdnode.WriteFiles(t, root, files)
}

// admitRealK0s creates the worker profile and the permissions that a k0s controller would.
func (s *environment) admitRealK0s() {
	out, err := exec.Command(realK0s, "version").Output()
	require.NoError(s, err, realK0s)
	s.Logf("k0s %s", out)
	minor := regexp.MustCompile(`\d+\.\d+`).Find(out)
	s.kubectl("-n", "kube-system", "create", "configmap", "worker-config-default-"+string(minor),
		"--from-literal=kubeletConfiguration="+read(s, "root/etc/k0s/kubelet.yaml"), "--from-literal=autopilotDisabled=true",
		`--from-literal=pauseImage={image: localhost/idler, version: "1"}`, "--from-literal=konnectivity={agentPort: 8132}")
	s.kubectl("-n", "kube-system", "create", "role", "profiles", "--verb=get,list,watch", "--resource=configmaps")
	s.kubectl("-n", "kube-system", "create", "rolebinding", "profiles", "--role=profiles", "--group=system:nodes")
	for _, role := range []string{"system:node-bootstrapper", "system:certificates.k8s.io:certificatesigningrequests:nodeclient"} {
		s.kubectl("create", "clusterrolebinding", role, "--clusterrole="+role, "--group=system:bootstrappers")
	}
}

// useRealK0s makes a host join without a download. k0s refuses cgroup v1 in its pre-flight checks.
func useRealK0s(spec *v1beta1.ScheduledMachineSpec) {
	spec.BootstrapSpec.Spec.Raw = []byte(`{"preInstalledK0s":true,"args":["--ignore-pre-flight-checks"],
"preStartCommands":["mkdir -p /var/lib/k0s/images && cp /opt/images/* /var/lib/k0s/images"]}`)
}
