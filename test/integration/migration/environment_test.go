// Package migration runs the commands of docs/versions.md on real control planes: from each earlier
// CustomResourceDefinition to this one, and back.
package migration

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestMain(m *testing.M) {
	testenv.ControllerMain()
	ctrl.SetLogger(logr.Discard())
	m.Run()
}

// environment has the clusters, and a directory with the files that the documentation names.
type environment struct {
	*testenv.Environment
	dir string
}

func newEnvironment(t *testing.T) environment {
	t.Helper()
	controlplane.Require(t)
	host := func(address string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{Name: address, Count: 1}}}
	}
	clusters, err := testenv.Start(t.Context(), testenv.Options{Hosts: &stubk0smotron.Options{Host: host}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, clusters.Stop()) })
	e := environment{clusters, t.TempDir()}
	e.write(t, "kubeconfig", string(e.Management.Kubeconfig))
	e.write(t, "child.kubeconfig", string(e.Child.Kubeconfig))
	e.sh(t, `build() { for d; do echo ---; kubectl kustomize "$ROOT/deploy/$d"; done; }
		build controller admission/management >install-management.yaml
		build node-agent admission/child >install-child.yaml
		kubectl config set-context --current --namespace=`+testenv.Namespace)
	return e
}

func (e environment) write(t *testing.T, name, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(e.dir, name), []byte(text), 0o600))
}

// sh runs a script as the administrator of the management cluster, and returns its output.
func (e environment) sh(t require.TestingT, script string) string {
	var stderr strings.Builder
	cmd := exec.Command("bash", "-e", "-o", "pipefail", "-c", script)
	cmd.Dir, cmd.Stderr = e.dir, &stderr
	cmd.Env = append(os.Environ(), "ROOT="+controlplane.Root(), "KUBECONFIG=kubeconfig", "KUBECACHEDIR=cache",
		"PATH="+filepath.Dir(e.Management.Kubectl())+":"+os.Getenv("PATH"))
	out, err := cmd.Output()
	require.NoError(t, err, "%s\n%s%s", script, out, &stderr)
	return strings.TrimSpace(string(out))
}

// documented returns the commands below a heading of a page in docs.
func documented(t *testing.T, file, heading string) (script string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(controlplane.Root(), "docs", file))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		script += block[1]
	}
	require.NotEmpty(t, script, heading)
	return script
}

// startController runs this version with the rights of the installed manifests.
func (e environment) startController(t *testing.T) (stop func()) {
	t.Helper()
	user, err := e.Management.User(testenv.ControllerUser)
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	p, err := e.StartController(kubeconfig, "--probe-hosts=false")
	require.NoError(t, err)
	t.Cleanup(func() {
		p.End(syscall.SIGTERM)
		if t.Failed() {
			t.Log("controller:\n" + p.Log())
		}
	})
	return func() { p.End(syscall.SIGTERM) }
}

func object(t *testing.T, apiVersion, kind, name, content string) *unstructured.Unstructured {
	t.Helper()
	u := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("{apiVersion: "+apiVersion+", kind: "+kind+", "+content+"}"), u))
	u.SetNamespace(testenv.Namespace)
	u.SetName(name)
	return u
}

func merge(t *testing.T, text string) client.Patch {
	t.Helper()
	data, err := yaml.YAMLToJSON([]byte(text))
	require.NoError(t, err)
	return client.RawPatch(types.MergePatchType, data)
}

func eventually(t *testing.T, check func(*assert.CollectT)) {
	t.Helper()
	require.EventuallyWithT(t, check, 2*time.Minute, 100*time.Millisecond)
}

// create retries while a new definition is not served yet.
func (e environment) create(t *testing.T, u *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		require.NoError(c, e.Admin.Create(t.Context(), u, client.FieldValidation("Strict")))
	})
	return u
}

func (e environment) patch(t *testing.T, u *unstructured.Unstructured, text string) {
	t.Helper()
	require.NoError(t, e.Admin.Patch(t.Context(), u, merge(t, text)))
}

// await reads an object until its JSON, without quotes, has all the texts.
func (e environment) await(t *testing.T, u *unstructured.Unstructured, texts ...string) {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		require.NoError(c, e.Admin.Get(t.Context(), client.ObjectKeyFromObject(u), u))
		u.SetManagedFields(nil)
		data, err := u.MarshalJSON()
		require.NoError(c, err)
		for _, text := range texts {
			require.Contains(c, strings.NewReplacer(`"`, "", `\`, "").Replace(string(data)), text)
		}
	})
}
