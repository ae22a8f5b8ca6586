package integration

import (
	"maps"
	"strings"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/stored"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	providers = "spotschedules.5spot.finos.org/v1alpha1"
	always    = "daysOfWeek: [mon-sun], hoursOfDay: [0-23]"
	inline    = "schedule: {" + always + "}"
	reference = "schedule: {apiVersion: " + providers + ", kind: TimeBasedSpotSchedule, name: always}"
)

// origin is an earlier installation: a release of this project, or else the Rust version.
type origin struct {
	name, release, version string
	// lent and disabled are parts of the specs of two machines.
	lent, disabled string
}

// It runs the commands of docs/guides/versions.md: from each earlier definition to this one.
func TestMigration_KeepsSpecsAndMachines(t *testing.T) {
	slow.Test(t, "migrates from the Rust version and from 1.0.0 and 1.1.0")
	changeInstallation(t)
	t.Cleanup(func() {
		sh(t, `kubectl --kubeconfig child.kubeconfig delete -f "$ROOT/deploy/node-agent/daemonset.yaml" -n 5spot-system`)
	})
	writeFile(t, "child.kubeconfig", string(shared.Child.Kubeconfig))
	writeFile(t, "config", string(kubeconfigOf(t, shared.Child, "5spot")))
	sh(t, `build() { for d; do echo ---; kubectl kustomize "$ROOT/deploy/$d"; done; }
		build controller admission/management >install-management.yaml
		build node-agent admission/child >install-child.yaml
		kubectl apply --server-side -k "$ROOT/deploy/schedules"; kubectl create secret generic limited --from-file=config
		kubectl --kubeconfig child.kubeconfig apply --server-side -f install-child.yaml`)
	grantDocumentedRoles(t)
	require.NoError(t, shared.Management.AwaitCRDs(t.Context()))
	createObject(t, object(t, providers, "TimeBasedSpotSchedule", "always", "spec: {"+always+"}"))
	t.Run("this version", testThisVersion)
	const disabled = "schedule: {enabled: false, " + always + "}"
	for _, o := range []origin{
		{"rust-03", "", "v1beta1", reference + ", priority: 200, kubeconfigSecretRef: {name: limited, key: config}, kata: {kind: Secret, name: kata}", reference + ", enabled: false"},
		{"rust-02", "", "v1alpha1", inline, disabled},
		{"first", "1.0.0", "v1alpha1", inline, disabled},
		{"second", "1.1.0", "v1alpha1", "schedule: {except: ['2001-01-01'], windows: [{" + always + "}]}, returnAfter: 1h", disabled},
	} {
		t.Run(o.name, func(t *testing.T) { testOrigin(t, o) })
	}
}

func scheduledMachine(t *testing.T, version, name, spec string) *unstructured.Unstructured {
	t.Helper()
	return object(t, "5spot.finos.org/"+version, "ScheduledMachine", name, `spec: {clusterName: `+testenv.Cluster+`, gracefulShutdownTimeout: 0s,
		killIfCommands: [idea], nodeTaints: [{key: batch, effect: NoSchedule}], machineTemplate: {labels: {pool: desks}},
		bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: K0sWorkerConfig, spec: {version: v1.34.1+k0s.0}},
		infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RemoteMachine, spec: {address: `+name+`.invalid}}, `+spec+"}")
}

func testOrigin(t *testing.T, o origin) {
	writeFile(t, "earlier-crd.yaml", o.definition(t))
	uninstall(t)
	sh(t, `kubectl apply -f earlier-crd.yaml; rm -r cache`)
	require.NoError(t, shared.Management.AwaitCRDs(t.Context()))
	lent := createObject(t, scheduledMachine(t, o.version, o.name, o.lent))
	disabled := scheduledMachine(t, o.version, o.name+"-off", o.disabled)
	unstructured.RemoveNestedField(disabled.Object, "spec", "killIfCommands") // a server
	createObject(t, disabled)
	specs := map[*unstructured.Unstructured]any{lent: lent.DeepCopy().Object["spec"], disabled: disabled.DeepCopy().Object["spec"]}
	machine := joinAsBefore(t, lent, o.release == "")
	uid := machine.GetUID()

	if o.release == "" {
		for _, section := range []string{"Migrate from the Rust version", "What differs afterwards", "Servers and the defaults for hosts"} {
			sh(t, documented(t, "guides/versions.md", section))
		}
		const settings = " -o jsonpath={.spec.hostPriority},{.spec.memoryReserve}"
		require.Equal(t, "Normal,0%", sh(t, "kubectl -n "+testenv.Namespace+" get sm "+disabled.GetName()+settings))
		require.Equal(t, ",", sh(t, "kubectl -n "+testenv.Namespace+" get sm "+lent.GetName()+settings), "a workstation keeps the defaults")
		patch(t, disabled, "spec: {hostPriority: null, memoryReserve: 4Gi}")
		sh(t, documented(t, "guides/versions.md", "Servers and the defaults for hosts"))
		require.Equal(t, ",4Gi", sh(t, "kubectl -n "+testenv.Namespace+" get sm "+disabled.GetName()+settings), "a server keeps its own reserve")
	} else {
		sh(t, "kubectl apply --server-side --force-conflicts -f install-management.yaml")
	}
	startController(t, kubeconfigOf(t, shared.Management, testenv.ControllerUser))
	await(t, lent, "phase:Active", "ready:true", "reason:TaintsApplied", "reason:Installing")
	await(t, disabled, "phase:Disabled", "ready:false")
	for sm, spec := range specs {
		upgraded := runtime.DeepCopyJSONValue(spec).(map[string]any)
		schedule := map[string]any{"enabled": true} // the default
		maps.Copy(schedule, upgraded["schedule"].(map[string]any))
		upgraded["schedule"] = schedule
		require.Subset(t, sm.Object["spec"], upgraded)
	}
	if o.version == "v1beta1" {
		await(t, lent, "reason:KataNotSupported", "TimeBasedSpotSchedule always is active", "afterReclaim:DisableSchedule")
	}
	await(t, machine, "uid:"+string(uid), v1beta1.OwnerUIDAnnotation)
	require.Nil(t, machine.GetDeletionTimestamp())
}

func (o origin) definition(t *testing.T) string {
	t.Helper()
	if o.release == "" {
		var text strings.Builder
		require.NoError(t, template.Must(template.ParseFiles("testdata/rust-crd.yaml")).Execute(&text, o.version))
		return text.String()
	}
	return string(stored.Read(t, o.release+"/crd.yaml"))
}

// join creates the objects and the status of a lent machine as an earlier controller did, and returns
// the Machine.
func joinAsBefore(t *testing.T, u *unstructured.Unstructured, rust bool) *unstructured.Unstructured {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, sm))
	machine := capi.Machine(sm)
	if rust {
		machine.SetAnnotations(nil)
		machine.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(u, u.GroupVersionKind())})
	}
	for _, from := range []v1beta1.ObjectTemplate{sm.Spec.BootstrapSpec, sm.Spec.InfrastructureSpec} {
		createObject(t, object(t, from.APIVersion, from.Kind, sm.Name, "spec: "+string(from.Spec.Raw)))
	}
	await(t, createObject(t, machine), "nodeRef:")
	const at = "'2026-10-15T08:00:00.123456789+00:00'"
	require.NoError(t, shared.Admin.Status().Patch(t.Context(), u, mergePatch(`status: {phase: Active, inSchedule: true, lastScheduledTime: `+at+`,
		nodeRef: {apiVersion: v1, kind: Node, name: `+sm.Name+`},
		conditions: [{type: ReferencesValid, status: "True", reason: Valid, message: "", lastTransitionTime: `+at+`}]}`)))
	return machine
}
