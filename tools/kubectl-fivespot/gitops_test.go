package main

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/csaupgrade"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// gitOps is a real API server, and a directory with the layout of docs/guides/gitops.md.
type gitOps struct {
	*server
	dir, path string
}

func TestGitOps_WorksAsDocumented(t *testing.T) {
	s, cp := start(t)
	if _, err := exec.LookPath("jq"); err != nil {
		controlplane.Unavailable(t, "jq is not installed")
	}
	s.owner = cp.KubeconfigFile()
	g := gitOps{s, t.TempDir(), filepath.Dir(cp.Kubectl()) + ":" + os.Getenv("PATH")}
	g.sh(t, `mkdir vendor machines overlay; cp -r "$ROOT/deploy" vendor/5spot
		kubectl apply --server-side -k vendor/5spot/crds
		kubectl create namespace team-a; kubectl -n team-a create secret generic ws-1-ssh`)
	require.NoError(t, cp.AwaitCRDs(t.Context()))

	t.Run("overlays set the images", g.setsImages)
	t.Run("Git takes over a machine of lend", g.takesOverNewMachine)
	t.Run("Git takes over a machine of an earlier lend", g.takesOverEarlierMachine)
	t.Run("the commands of the manual survive a sync", g.keepsChanges)
}

func (g gitOps) setsImages(t *testing.T) {
	child := guideBlock(t, "# child/")
	released := strings.NewReplacer("5spot/agent", "5spot/node-agent", "- name: ", "- name: localhost/").Replace(child)
	for _, overlay := range []string{guideBlock(t, "# management/"), child, released} {
		require.NoError(t, os.WriteFile(filepath.Join(g.dir, "overlay/kustomization.yaml"), []byte(overlay), 0o600))
		require.Regexp(t, `^ +image: registry.example.org/\S+\n$`, g.sh(t, "kubectl kustomize overlay | grep ' image: '"), overlay)
	}
}

func (g gitOps) takesOverNewMachine(t *testing.T) {
	g.deleteMachine(t)
	template := like(t, "# except:", "except:")
	_, err := g.run(t, "lend", "ws-1", "--address=ws-1.test", "--for=1h", template)
	require.NoError(t, err)
	g.sh(t, `kubectl -n team-a patch sm ws-1 --type=merge --field-manager=5spot -p 'spec: {schedule: {enabled: false}}'`)
	g.requireTakeover(t, g.export(t))
}

func (g gitOps) takesOverEarlierMachine(t *testing.T) {
	for _, alreadyInGit := range []bool{false, true} {
		g.deleteMachine(t)
		g.sh(t, `sed 's|finos.org/v1beta1|finos.org/v1alpha1|; s/# except:/except:/' vendor/5spot/samples/scheduledmachine.yaml |
			kubectl create --field-manager=5spot -f -`)
		if alreadyInGit {
			g.sync(t, g.export(t))
		}
		g.sh(t, `kubectl -n team-a patch sm ws-1 --type=merge -p 'spec: {enabled: false, schedule: {enabled: false}}'
			kubectl -n team-a patch sm ws-1 --type=merge --field-manager=5spot -p 'metadata: {annotations: {5spot.finos.org/release: r-1}}
			spec: {killSwitch: true, schedule: {openUntil: "2027-01-01T00:00:00Z"}}'`)
		g.sh(t, strings.Repeat(guideBlock(t, "--show-managed-fields"), 2))
		g.requireTakeover(t, g.export(t))
	}
}

// requireTakeover checks that a sync changes nothing, and that a later commit can remove a field.
func (g gitOps) requireTakeover(t *testing.T, manifest *unstructured.Unstructured) {
	t.Helper()
	want := g.stored(t, "team-a")
	g.sync(t, manifest)
	g.requireStored(t, want)

	require.NotEmpty(t, want.Spec.ReturnAfter)
	want.Spec.ReturnAfter = ""
	unstructured.RemoveNestedField(manifest.Object, "spec", "returnAfter")
	g.sync(t, manifest)
	g.requireStored(t, want)
}

func (g gitOps) keepsChanges(t *testing.T) {
	g.deleteMachine(t)
	// For these settings, the manual says to use a commit if they are in Git.
	g.sh(t, `sed '/returnAfter/d' vendor/5spot/samples/scheduledmachine.yaml | kubectl create -f -`)
	manifest := g.export(t)
	unstructured.RemoveNestedField(manifest.Object, "spec", "afterReclaim")
	changeAndSync := func(t *testing.T, command string) *v1beta1.ScheduledMachine {
		g.deleteMachine(t)
		g.sync(t, manifest)
		g.sh(t, "kubectl -n team-a "+command)
		changed := g.stored(t, "team-a")
		g.sync(t, manifest)
		return changed
	}

	changeAndSync(t, `patch sm ws-1 --type=merge -p 'spec: {killSwitch: true}'`)
	require.False(t, g.stored(t, "team-a").Spec.KillSwitch, "like Flux, the sync has to revert a plain kubectl patch")
	for _, command := range documentedChanges(t) {
		t.Run(command, func(t *testing.T) { g.requireStored(t, changeAndSync(t, command)) })
	}
}

// documentedChanges returns the arguments of the manual's kubectl commands that change a machine,
// rewritten for ws-1.
func documentedChanges(t *testing.T) []string {
	t.Helper()
	change := regexp.MustCompile("kubectl [^`\n]*?\\b((?:patch|annotate|label)(?: --\\S+)*) sm [^ `]+ ([^`\n]+)")
	inGit := regexp.MustCompile("sshKeyRef|windows|killIfCommands")
	commands := sets.New[string]()
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		pages, err := filepath.Glob(filepath.Join(controlplane.Root(), pattern))
		require.NoError(t, err)
		for _, page := range pages {
			if filepath.Base(page) == "k0s.md" {
				continue // it changes the templates, which are always in Git, so it says to use a commit
			}
			text, err := os.ReadFile(page)
			require.NoError(t, err)
			for _, match := range change.FindAllStringSubmatch(strings.ReplaceAll(string(text), "\\\n", ""), -1) {
				if inGit.MatchString(match[2]) {
					continue // these fields are always in Git, where they change with a commit
				}
				commands.Insert(match[1] + " sm ws-1 " + strings.Join(strings.Fields(match[2]), " "))
			}
		}
	}
	require.Contains(t, strings.Join(sets.List(commands), "\n"), "killSwitch")
	return sets.List(commands)
}

// sync imitates Flux: it takes over the fields of all managers whose names begin with kubectl, and
// then applies the manifest with force.
func (g gitOps) sync(t *testing.T, manifest *unstructured.Unstructured) {
	t.Helper()
	const flux = "kustomize-controller"
	live := manifest.DeepCopy()
	require.NoError(t, client.IgnoreNotFound(g.admin.Get(t.Context(), client.ObjectKeyFromObject(live), live)))
	entries, taken := live.GetManagedFields(), sets.New[string]()
	var version string // of Flux's own entry, which is sorted first, or else of the first one it takes
	for i := range entries {
		if entries[i].Manager == flux {
			version = entries[i].APIVersion
		}
		if strings.HasPrefix(entries[i].Manager, "kubectl") {
			// Unlike csaupgrade, Flux also merges entries of different API versions.
			entries[i].Manager += "-" + entries[i].APIVersion
			version = cmp.Or(version, entries[i].APIVersion)
			entries[i].APIVersion = version
			taken.Insert(entries[i].Manager)
		}
	}
	if len(taken) > 0 {
		live.SetManagedFields(entries)
		require.NoError(t, csaupgrade.UpgradeManagedFields(live, taken, flux))
		require.NoError(t, g.admin.Update(t.Context(), live))
	}
	require.NoError(t, g.admin.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(manifest.DeepCopy()), client.FieldOwner(flux), client.ForceOwnership))
}

// export returns the manifest that the guide's command writes.
func (g gitOps) export(t *testing.T) *unstructured.Unstructured {
	t.Helper()
	text := g.sh(t, guideBlock(t, ">machines/")+"cat machines/*")
	require.NotRegexp(t, "enabled|killSwitch|except|openUntil|release|null", text)
	list := &unstructured.UnstructuredList{}
	require.NoError(t, json.Unmarshal([]byte(text), list))
	require.Len(t, list.Items, 1)
	return &list.Items[0]
}

func (g gitOps) requireStored(t *testing.T, want *v1beta1.ScheduledMachine) {
	t.Helper()
	got := g.stored(t, "team-a")
	require.Equal(t, want.Spec, got.Spec)
	require.Equal(t, want.Annotations, got.Annotations)
	require.Equal(t, want.Labels, got.Labels)
}

func (g gitOps) deleteMachine(t *testing.T) {
	t.Helper()
	require.NoError(t, g.admin.DeleteAllOf(t.Context(), &v1beta1.ScheduledMachine{}, client.InNamespace("team-a")))
}

func (g gitOps) sh(t *testing.T, script string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-o", "pipefail", "-c", strings.ReplaceAll(script, "\t", ""))
	cmd.Dir, cmd.Stderr = g.dir, &stderr
	cmd.Env = []string{"HOME=" + g.dir, "KUBECONFIG=" + g.owner, "PATH=" + g.path, "ROOT=" + controlplane.Root()}
	out, err := cmd.Output()
	require.NoError(t, err, "%s\n%s", script, &stderr)
	return string(out)
}

// guideBlock returns the code block of the guide that contains a text.
func guideBlock(t *testing.T, containing string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(controlplane.Root(), "docs/guides/gitops.md"))
	require.NoError(t, err)
	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		if strings.Contains(block[1], containing) {
			return block[1]
		}
	}
	t.Fatalf("no code block of the guide contains %q", containing)
	return ""
}
