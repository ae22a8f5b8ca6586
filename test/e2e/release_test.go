package e2e

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// TestRelease_LendsAndReclaims installs the files of a release as docs/guides/install.md describes, without
// a registry. RELEASE is the directory of the release. By default the test builds the files that it
// needs.
func TestRelease_LendsAndReclaims(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	binaries := controlplane.RequireNode(t)
	dir := os.Getenv("RELEASE")
	if dir == "" {
		dir = buildRelease(t)
	}
	s := startWithoutSoftware(t, binaries)
	s.installManagement(dir)
	s.installChild(dir)
	s.lend("java")
	s.apply(workload)
	s.runSteps([]step{
		{"without the image of the agent the Node takes no pods", (*environment).takesNoPods},
		{"with the image it does", func(s *environment) {
			s.loadImage(dir)
			s.await("the pod runs", func() bool { return s.runs("stubborn") })
		}},
		{"a killed agent is started again", (*environment).restartsItsAgent},
		{"a host with a new address cleans itself", (*environment).leavesWithANewAddress},
	})
}

// buildRelease builds images and manifests with the scripts of `make release`.
func buildRelease(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	controller := filepath.Join(dir, "5spot-controller-v0.0.0-linux-"+runtime.GOARCH)
	require.NoError(t, controlplane.Build(t.Context(), controller, "./cmd/5spot-controller"))
	for role, program := range map[string]string{"management": controller, "child": buildAgent(t)} {
		name := "localhost/" + filepath.Base(program)
		image, digest := buildImage(t, program, name+":v0.0.0")
		require.NoError(t, os.Rename(image, filepath.Join(dir, filepath.Base(program)+"-v0.0.0.oci.tar")))
		run(t, "env", "SOURCE_DATE_EPOCH=0", filepath.Join(controlplane.Root(), "hack", "install-files.sh"), role, "v0.0.0", name+"@"+digest, dir)
	}
	return dir
}

// installManagement runs the controller outside the cluster, which has no nodes, with the rights that
// the manifests grant.
func (s *environment) installManagement(release string) {
	s.Helper()
	// The release's CRD replaces that of testenv.
	_, err := s.env.Management.RunKubectl(s.Context(), "apply", "--server-side", "--force-conflicts", "-f", filepath.Join(release, "install-management.yaml"))
	require.NoError(s, err)
	kubeconfig, err := s.env.Management.KubeconfigOf(testenv.ControllerUser)
	require.NoError(s, err)
	s.startController(s.only(release, "5spot-controller-*-linux-"+runtime.GOARCH), kubeconfig)
}

func (s *environment) installChild(release string) {
	s.Helper()
	s.kubectl("apply", "--server-side", "-f", filepath.Join(release, "install-child.yaml"))
	s.kubectl("-n", reclaim.Namespace, "patch", "daemonset", daemonSet, "--type=json", // there is no registry to pull from
		`--patch=[{"op":"add","path":"/spec/template/spec/containers/0/imagePullPolicy","value":"Never"}]`)
	// As with k0smotron's spec.ingress, the Service kubernetes does not answer while the Node is tainted.
	s.kubectl("-n", reclaim.Namespace, "set", "env", "daemonset/"+daemonSet, "KUBERNETES_SERVICE_HOST=127.0.0.1", "KUBERNETES_SERVICE_PORT=1")
}

func (s *environment) loadImage(release string) {
	s.Helper()
	image := s.kubectl("-n", reclaim.Namespace, "get", "daemonset", daemonSet, "-o", "jsonpath={.spec.template.spec.containers[0].image}")
	name, _, _ := strings.Cut(image, "@")
	archive, err := os.Open(s.only(release, "5spot-reclaim-agent-*.oci.tar"))
	require.NoError(s, err)
	defer archive.Close()
	load := s.container.Enter("ctr", "--address=/run/k0s/containerd.sock", "--namespace=k8s.io", "images", "import", "--digests", "--base-name="+name, "-")
	load.Stdin = archive
	out, err := load.CombinedOutput()
	require.NoError(s, err, "%s", out)
}

// only returns the only file of a directory that matches the pattern.
func (s *environment) only(dir, pattern string) string {
	s.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(s, err)
	require.Len(s, files, 1, pattern)
	return files[0]
}
