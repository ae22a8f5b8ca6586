package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// noon is a Thursday, in the zone of the user.
var noon = time.Date(2026, 12, 17, 12, 0, 0, 0, time.FixedZone("CET", 3600))

// hours returns a time relative to noon.
func hours(n float64) time.Time { return noon.Add(time.Duration(n * float64(time.Hour))) }

// machine returns a ScheduledMachine of namespace team-a that is lent from 19:00 to 7:00 in Zurich.
func machine(name string, changes ...func(*v1beta1.ScheduledMachine)) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{}
	sm.Namespace, sm.Name, sm.Labels = "team-a", name, map[string]string{"floor": "1"}
	sm.Spec.Schedule = v1beta1.Schedule{DaysOfWeek: []string{"mon-sun"}, HoursOfDay: []string{"19-6"}, Timezone: "Europe/Zurich"}
	sm.Status.Phase, sm.Status.Message = v1beta1.PhaseInactive, "Out of schedule"
	for _, change := range changes {
		change(sm)
	}
	return sm
}

// reclaimed sets the status of a reclaimed machine with afterReclaim: Return and returnAfter: 12h.
func reclaimed(at time.Time, reason string) func(*v1beta1.ScheduledMachine) {
	return func(sm *v1beta1.ScheduledMachine) {
		returnsAt := metav1.NewTime(at.Add(12 * time.Hour))
		sm.Status.Phase = v1beta1.PhaseDisabled
		sm.Status.Reclaim = &v1beta1.ReclaimStatus{
			ID: "r-" + sm.Name, Reason: reason, RequestedAt: metav1.NewMicroTime(at), ReturnsAt: &returnsAt,
			NodeName: sm.Name, ObservedAt: metav1.NewMicroTime(at.Add(10 * time.Millisecond)),
		}
	}
}

func newAPI(objects ...client.Object) client.WithWatch {
	scheme := runtime.NewScheme()
	utilruntime.Must(errors.Join(v1beta1.AddToScheme(scheme), corev1.AddToScheme(scheme)))
	return servingBothVersions(fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithStatusSubresource(&v1beta1.ScheduledMachine{}).Build())
}

// servingBothVersions converts the unstructured objects of lend, which the fake client does not do.
func servingBothVersions(api client.WithWatch) client.WithWatch {
	convert := func(object runtime.Object, request func() error) error {
		if kind := object.GetObjectKind().GroupVersionKind(); kind.Group == v1beta1.GroupVersion.Group {
			object.GetObjectKind().SetGroupVersionKind(v1beta1.GroupVersion.WithKind(kind.Kind))
			defer object.GetObjectKind().SetGroupVersionKind(kind)
		}
		return request()
	}
	return interceptor.NewClient(api, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			return convert(object, func() error { return c.Get(ctx, key, object, options...) })
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			return convert(list, func() error { return c.List(ctx, list, options...) })
		},
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			return convert(object, func() error { return c.Create(ctx, object, options...) })
		},
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			return convert(object, func() error { return c.Patch(ctx, object, patch, options...) })
		},
		Apply: func(ctx context.Context, c client.WithWatch, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
			return convert(object.(runtime.Object), func() error { return c.Apply(ctx, object, options...) })
		},
	})
}

func aroundPatches(api client.WithWatch, around func(patch func() error) error) client.Client {
	return interceptor.NewClient(api, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			return around(func() error { return c.Patch(ctx, object, patch, options...) })
		},
	})
}

// run runs one command line at noon, with its output in a pipe.
func run(t *testing.T, api client.Client, args ...string) (string, error) {
	t.Helper()
	return runOn(t, 0, api, args...)
}

func runOn(t *testing.T, s screen, api client.Client, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	p := &plugin{out: &out, screen: s, now: func() time.Time { return noon }, connect: func(clientcmd.ClientConfig) (client.Client, error) { return api, nil }}
	command := p.command()
	command.SetArgs(append([]string{"--kubeconfig=/dev/null", "-n=team-a"}, args...))
	err := command.ExecuteContext(t.Context())
	return out.String(), err
}

// decode runs a command line with -o json.
func decode[T any](t *testing.T, api client.Client, args ...string) T {
	t.Helper()
	out, err := run(t, api, append(args, "-o=json")...)
	require.NoError(t, err)
	var found T
	require.NoError(t, json.Unmarshal([]byte(out), &found))
	return found
}

func TestCommands_RejectInvalidArguments(t *testing.T) {
	api := newAPI(machine("ws-1"), machine("ws-2", reclaimed(noon, "process-match: java")))
	for command, want := range map[string][]string{
		`unexpected second name "steam"; write lists without spaces, as in --programs comm:idea,comm:code, and lend several hosts with --from`: {"lend", "ws-1", "--programs", "idea,", "steam"},

		"there is no ScheduledMachine ws-9 in namespace team-a":                                              {"timeline", "ws-9"},
		"ScheduledMachine ws-1 in namespace team-a has no timeline, because it has had no emergency removal": {"timeline", "ws-1"},
		"no ScheduledMachine in namespace team-a matches the selector floor=2":                               {"return", "-l=floor=2"},
		"no ScheduledMachine in any namespace matches the selector floor=2":                                  {"return", "-A", "-l=floor=2"},
		`no ScheduledMachine in namespace team-a is on hold after a reclaim by "idea"`:                       {"return", "--program=idea"},
		"give the name of one machine, for example: kubectl fivespot timeline ws-1":                          {"timeline"},
		"no machine selected; give names, --selector, --program or --all":                                    {"return"},
		"names cannot be combined with --selector, --program or --all":                                       {"return", "ws-1", "--all"},
		"names cannot be combined with -A; use -n to choose a namespace":                                     {"return", "ws-1", "-A"},
		"--output xml: choose table, wide, json or yaml":                                                     {"status", "-o=xml"},
	} {
		out, err := run(t, api, want...)
		require.EqualError(t, err, command)
		require.Empty(t, out)
	}
	_, err := run(t, api, "return", "-l=floor in")
	require.ErrorContains(t, err, `selector "floor in"`)
}

// refusing returns an API server that answers every request with an error.
func refusing(err error) client.Client {
	return interceptor.NewClient(newAPI(), interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return err
		},
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return err },
	})
}

func TestCommands_ExplainErrors(t *testing.T) {
	machines := schema.GroupResource{Group: v1beta1.GroupVersion.Group, Resource: "scheduledmachines"}
	for name, tt := range map[string]struct {
		answer error
		want   string
	}{
		"no right":        {apierrors.NewForbidden(machines, "ws-1", errors.New(`User "owner" cannot get resource`)), "you need the ClusterRole 5spot-scheduledmachine-"},
		"a child cluster": {&meta.NoKindMatchError{GroupKind: schema.GroupKind{Kind: "ScheduledMachine"}}, "choose the management cluster"},
	} {
		for _, command := range [][]string{{"status"}, {"preview"}, {"timeline", "ws-1"}, {"return", "ws-1"}, {"return", "--all"}} {
			_, err := run(t, refusing(tt.answer), command...)
			require.ErrorContains(t, err, tt.want, "%s: %v", name, command)
		}
	}
}

func TestConnect_RequiresKubeconfig(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "config")
	config := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(&clientcmd.ClientConfigLoadingRules{Precedence: []string{missing}}, nil)
	_, err := connect(config)
	require.ErrorContains(t, err, "the kubeconfig is missing or has no current context ("+missing+"); set KUBECONFIG")
}

func TestOutput_HasNoTerminalSequences(t *testing.T) {
	evil := "process-match: \x1b[2J\u009b31m\x7f\nws-9\tis free"
	api := newAPI(machine("ws-1", reclaimed(noon, evil), func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Conditions = []metav1.Condition{{Type: v1beta1.ConditionAgentReady, Reason: v1beta1.ReasonAlreadyRunning, Message: evil}}
	}))
	for _, command := range []string{"status", "preview", "timeline ws-1"} {
		for _, format := range []string{"table", "json", "yaml"} {
			out, err := run(t, api, append(strings.Fields(command), "-o="+format)...)
			require.NoError(t, err)
			require.NotRegexp(t, "[\x00-\x09\x0b-\x1f\x7f-\u009f]", out, "%s as %s", command, format)
			require.NotContains(t, out, "\nws-9", "text of a Node must not add a line to the table")
			require.Contains(t, out, "process-match: ")
		}
	}
}

func TestUnknownCommand_SuggestsOnIndentedLine(t *testing.T) {
	_, err := run(t, newAPI(), "statu")
	require.Contains(t, printable(err.Error()), "Did you mean this?\n\tstatus\n")
}
