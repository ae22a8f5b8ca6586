package node

import (
	"bufio"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/transport"

	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

var mark = map[string]string{"5spot.finos.org/test": "x"}

// All subtests use one API server with the Node authorizer and NodeRestriction, and a Node of their
// own.
func TestLink(t *testing.T) {
	c := newCluster(t)
	for _, part := range []struct {
		name string
		run  func(*testing.T, *cluster)
	}{
		{"a Node is followed from creation to replacement", followsTheNode},
		{"the Node of another machine is foreign", refusesAnotherMachine},
		{"without a machine id the Node is foreign", refusesAMachineWithoutID},
		{"a changed Node is a conflict", noticesConflicts},
		{"a denial by an admission policy is reported as forbidden", reportsForbidden},
		{"a removed and restored kubeconfig is detected", followsTheKubeconfig},
		{"a credential that is refused is not an outage", tellsRefusal},
		{"a rotated certificate is used", followsRotation},
		{"a dead connection is replaced", leavesADeadConnection},
		{"the Node is followed after an outage", survivesAnOutage},
	} {
		t.Run(part.name, func(t *testing.T) { part.run(t, c) })
	}
}

func TestLink_MarksAStandingAsStaleDuringAnOutage(t *testing.T) {
	for _, standing := range []Standing{Gone, NoCredential} {
		l := NewLink(Options{})
		l.publish(View{Standing: standing, Deleted: Node{UID: "1"}, Detail: "cause"})
		l.publish(l.after(os.ErrDeadlineExceeded))
		require.Equal(t, View{Standing: standing, Detail: "cause", Stale: true}, <-l.Views())
	}
}

func followsTheNode(t *testing.T, c *cluster) {
	h := c.host(t, "ws-1")
	l := h.link()
	require.Equal(t, "ws-1", await(t, l, Gone).Node.Name)
	n := h.register()
	first := await(t, l, Present)
	require.Equal(t, string(n.UID), first.Node.UID)

	require.NoError(t, c.admin.Delete(t.Context(), n))
	gone := await(t, l, Gone)
	require.Empty(t, gone.Node.UID)
	require.NotEmpty(t, gone.Deleted.UID)
	h.register()
	require.NotEqual(t, first.Node.UID, await(t, l, Present).Node.UID)
}

func refusesAnotherMachine(t *testing.T, c *cluster) {
	h := c.host(t, "ws-2")
	n := h.register()
	require.NoError(t, h.Report(t.Context(), n, "another-host"))
	l := h.link()
	v := await(t, l, Foreign)
	require.Empty(t, v.Node.UID, "nothing can be written to it")
	require.Contains(t, v.Detail, `Node ws-2 has machine id "another-host", this host has "`+workstation.MachineID+`"`)
	require.NoError(t, h.Report(t.Context(), n, workstation.MachineID))
	await(t, l, Present)
}

// Machines from an image with an empty /etc/machine-id cannot be distinguished.
func refusesAMachineWithoutID(t *testing.T, c *cluster) {
	h := c.host(t, "ws-no-id")
	require.NoError(t, h.Report(t.Context(), h.register(), ""))
	require.NoError(t, os.WriteFile(h.MachineIDFile(), []byte("\n"), 0o600))
	require.Contains(t, await(t, h.link(), Foreign).Detail, "this host has no unique machine id")
}

func noticesConflicts(t *testing.T, c *cluster) {
	h := c.host(t, "ws-3")
	n := h.register()
	l := h.link()
	await(t, l, Present)
	before, written := annotate(t, l)
	require.True(t, before.Older(written))
	eventually(t, func(check *assert.CollectT) {
		_, err := l.Annotate(t.Context(), before, mark)
		require.ErrorIs(check, err, ErrConflict)
		read, err := l.Get(t.Context())
		require.NoError(check, err)
		require.Equal(check, written, read)
	})

	require.NoError(t, c.admin.Delete(t.Context(), n))
	await(t, l, Gone)
	eventually(t, func(check *assert.CollectT) {
		_, err := l.Annotate(t.Context(), written, mark)
		require.ErrorIs(check, err, ErrGone)
	})
}

func reportsForbidden(t *testing.T, c *cluster) {
	l := c.registered(t, "ws-4").link()
	await(t, l, Present)
	forbid(t, c)
	eventually(t, func(check *assert.CollectT) {
		fresh, err := l.Get(t.Context())
		require.NoError(check, err)
		_, err = l.Annotate(t.Context(), fresh, map[string]string{"5spot.finos.org/forbidden": "x"})
		require.ErrorIs(check, err, ErrForbidden)
		require.ErrorContains(check, err, "not on a Sunday")
	})
}

// forbid creates an admission policy against an annotation, and waits until it is in force.
func forbid(t *testing.T, c *cluster) {
	t.Helper()
	fail := admissionv1.Fail
	policy := &admissionv1.ValidatingAdmissionPolicy{
		Name: "sunday",
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			FailurePolicy: &fail,
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Update},
				APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"nodes"},
			}}},
			Validations: []admissionv1.Validation{{
				Expression: "!has(object.metadata.annotations) || !('5spot.finos.org/forbidden' in object.metadata.annotations)",
				Message:    "not on a Sunday",
				Reason:     new(metav1.StatusReasonForbidden),
			}},
		},
	}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{
		Name: "sunday",
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: "sunday", ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		},
	}
	require.NoError(t, c.admin.Create(t.Context(), policy))
	require.NoError(t, c.admin.Create(t.Context(), binding))
}

func followsTheKubeconfig(t *testing.T, c *cluster) {
	h := c.registered(t, "ws-5")
	require.NoError(t, h.Leave())
	l := h.link()
	require.Contains(t, await(t, l, NoCredential).Detail, "this machine has not joined a cluster")
	_, err := l.Get(t.Context())
	require.ErrorIs(t, err, ErrNoCredential)
	require.NoError(t, h.Join(h.Kubelet.Host))
	await(t, l, Present)
	require.NoError(t, h.Leave())
	await(t, l, NoCredential)
	_, err = l.Get(t.Context())
	require.ErrorIs(t, err, ErrNoCredential, "the connection still stands, but is not used")
}

func tellsRefusal(t *testing.T, c *cluster) {
	h := c.registered(t, "ws-6")
	require.NoError(t, h.UseCertificate(certificateFor(t, "system:node:ws-6", time.Now().Add(time.Hour)), nil))
	l := h.link()
	await(t, l, NoCredential)
	require.NoError(t, h.UseCertificate(h.Kubelet.CertData, h.Kubelet.KeyData))
	await(t, l, Present)
}

// client-go reads certificate files every five minutes. The interval is a variable, which this test
// changes.
func followsRotation(t *testing.T, c *cluster) {
	defer func(d time.Duration) { transport.CertCallbackRefreshDuration = d }(transport.CertCallbackRefreshDuration)
	transport.CertCallbackRefreshDuration = 100 * time.Millisecond
	h := c.registered(t, "ws-7")
	l := h.link()
	await(t, l, Present)
	annotate(t, l)
	var before string // the audit log is written after the answer
	eventually(t, func(check *assert.CollectT) { before = credentialOfLastPatch(check, c, "ws-7") })

	rotated, err := c.Node("ws-7")
	require.NoError(t, err)
	require.NoError(t, h.UseCertificate(rotated.Config().CertData, rotated.Config().KeyData))
	eventually(t, func(check *assert.CollectT) {
		n, err := l.Get(t.Context())
		require.NoError(check, err)
		_, err = l.Annotate(t.Context(), n, mark)
		require.NoError(check, err)
		require.NotEqual(check, before, credentialOfLastPatch(check, c, "ws-7"))
	})
}

// credentialOfLastPatch returns the certificate of the last PATCH of a Node, from the audit log.
func credentialOfLastPatch(t require.TestingT, c *cluster, name string) string {
	f, err := os.Open(c.AuditLog)
	require.NoError(t, err)
	defer f.Close()
	last := ""
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var event struct {
			Verb      string
			ObjectRef struct{ Name string }
			User      struct{ Extra map[string][]string }
		}
		require.NoError(t, json.Unmarshal(lines.Bytes(), &event))
		if event.Verb == "patch" && event.ObjectRef.Name == name {
			last = strings.Join(event.User.Extra["authentication.kubernetes.io/credential-id"], ",")
		}
	}
	require.NotEmpty(t, last)
	return last
}

func leavesADeadConnection(t *testing.T, c *cluster) {
	h := c.registered(t, "ws-8")
	w := newWire(t, h)
	l := h.link()
	v := await(t, l, Present)

	w.goDead()
	_, err := l.Annotate(t.Context(), v.Node, mark)
	require.Error(t, err)
	annotate(t, l)
	await(t, l, Present)
}

func survivesAnOutage(t *testing.T, c *cluster) {
	h := c.registered(t, "ws-9")
	w := newWire(t, h)
	l := h.link()
	before := await(t, l, Present)
	w.setDown(true)
	away := await(t, l, Away)
	require.Equal(t, before.Node.UID, away.Node.UID, "what was last known still counts")
	_, err := l.Annotate(t.Context(), away.Node, mark)
	require.Error(t, err)
	require.NotErrorIs(t, err, ErrNoCredential)

	w.setDown(false)
	await(t, l, Present)
	annotate(t, l)
}

// Denied makes the command status suggest sudo, which does not help if the API server refuses.
func TestLink_IsDeniedOnlyByFilePermissions(t *testing.T) {
	unreadable := errors.Join(ErrNoCredential, fs.ErrPermission)
	for err, denied := range map[error]bool{unreadable: true, ErrNoCredential: false, ErrRefused: false, ErrForbidden: false} {
		view := (&Link{}).after(err)
		require.Equal(t, NoCredential, view.Standing, err)
		require.Equal(t, denied, view.Denied, err)
	}
}
