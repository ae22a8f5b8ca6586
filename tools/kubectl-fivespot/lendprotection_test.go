package main

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// stubChild is the API server of a child cluster with one DaemonSet in kube-system.
type stubChild struct {
	// image is that of the DaemonSet.
	image string
	// policies and daemonSets are the HTTP status for these objects. Zero means success.
	policies, daemonSets int
}

func (c stubChild) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	status, body := 0, `{}`
	switch {
	case isForPolicies(r):
		status, body = c.policies, `{"spec": {"validationActions": ["Deny"]}}`
	case strings.HasSuffix(r.URL.Path, "/kube-system/daemonsets"):
		name, _, _ := strings.Cut(path.Base(c.image), ":")
		status, body = c.daemonSets, fmt.Sprintf(`{"items": [{"metadata": {"namespace": "kube-system", "name": %q},
			"spec": {"template": {"spec": {"containers": [{"name": %[1]q, "image": %q}]}}}}]}`, name, c.image)
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(cmp.Or(status, http.StatusOK))
	fmt.Fprint(w, body)
}

func isForPolicies(r *http.Request) bool {
	return strings.Contains(r.URL.Path, "/validatingadmissionpolic")
}

// withChild returns a management cluster with the machine ws-1, and the kubeconfig of its child cluster.
func withChild(t *testing.T, child http.Handler, change func(*v1beta1.ScheduledMachine)) client.Client {
	t.Helper()
	server := httptest.NewTLSServer(child)
	t.Cleanup(server.Close)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	kubeconfig, err := clientcmd.Write(clientcmdapi.Config{
		CurrentContext: "child",
		Contexts:       map[string]*clientcmdapi.Context{"child": {Cluster: "child", AuthInfo: "admin"}},
		Clusters:       map[string]*clientcmdapi.Cluster{"child": {Server: server.URL, CertificateAuthorityData: authority}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{"admin": {Token: "test"}},
	})
	require.NoError(t, err)
	api := withModel(t)
	require.NoError(t, api.Create(t.Context(), &corev1.Secret{
		Namespace: "team-a", Name: "child-kubeconfig", Type: childcluster.SecretType, Data: map[string][]byte{childcluster.SecretKey: kubeconfig},
	}))
	if change != nil {
		sm := stored(t, api, "ws-1")
		change(sm)
		require.NoError(t, api.Update(t.Context(), sm))
	}
	return api
}

// requireWarnings lends ws-1 and two copies of it. The warnings have to match the patterns one by one.
func requireWarnings(t *testing.T, api client.Client, patterns ...string) {
	t.Helper()
	var stdout, stderr strings.Builder
	connect := func(clientcmd.ClientConfig) (client.Client, error) { return api, nil }
	command := (&plugin{out: &stdout, now: time.Now, connect: connect, childTimeout: 2 * time.Minute}).command()
	command.SetErr(&stderr)
	hosts := file(t, "name,address\nws-1,admin@ws-1.test:2222\nws-2,ws-2.test\nws-3,ws-3.test\n")
	command.SetArgs([]string{"--kubeconfig=/dev/null", "-n=team-a", "lend", "--from", hosts, "--like=ws-1", "--for=1h"})
	require.NoError(t, command.ExecuteContext(t.Context()))
	require.Equal(t, 2, strings.Count(stdout.String(), "created; joins now"), stdout.String())
	warnings := regexp.MustCompile(`(?m)^Warning: .*`).FindAllString(stderr.String(), -1)
	require.Len(t, warnings, len(patterns), stderr.String())
	for i, pattern := range patterns {
		require.Regexp(t, "^Warning: "+pattern+"$", warnings[i])
	}
}

const (
	calicoImage    = "quay.io/k0sproject/calico-node:v3.29.3-0"
	allAreKeptOut  = "ws-1, ws-2, ws-3: cannot join: "
	routerIsOld    = "kube-router is older than .*; update kube-router as docs/guides/kube-router.md .*"
	runsCalico     = "hostIsolation Full needs kube-router .* has Calico .*; set spec.hostNetworking to Dedicated.*"
	securityUnread = "cluster child could not be checked for Pod Security, .*; run kubectl fivespot check -n team-a"
)

func TestLend_WarnsOnceOfEachGapOfTheChildCluster(t *testing.T) {
	const (
		noPodSecurity = "cluster child: Pod Security is not enforced, .*"
		networkUnread = "cluster child could not be checked for a pod network .*; run kubectl fivespot check -n team-a"
		mayNotList    = allAreKeptOut + ".* the child cluster's kubeconfig may not list DaemonSets; .*"
	)
	for name, test := range map[string]struct {
		child stubChild
		want  []string
	}{
		"no gap":               {stubChild{image: routerOfSample}, nil},
		"old kube-router":      {stubChild{image: routerOf137}, []string{allAreKeptOut + routerIsOld}},
		"Calico":               {stubChild{image: calicoImage}, []string{allAreKeptOut + runsCalico}},
		"no plugin":            {stubChild{image: "kube-proxy"}, []string{allAreKeptOut + "hostIsolation Full needs kube-router as the child .*"}},
		"no Pod Security":      {stubChild{image: routerOfSample, policies: http.StatusNotFound}, []string{noPodSecurity}},
		"both gaps":            {stubChild{image: routerOf137, policies: http.StatusNotFound}, []string{noPodSecurity, allAreKeptOut + routerIsOld}},
		"policies fail":        {stubChild{image: routerOf137, policies: http.StatusBadGateway}, []string{allAreKeptOut + routerIsOld, securityUnread}},
		"DaemonSets fail":      {stubChild{image: routerOf137, daemonSets: http.StatusBadGateway}, []string{networkUnread}},
		"both fail":            {stubChild{policies: http.StatusBadGateway, daemonSets: http.StatusBadGateway}, []string{securityUnread}},
		"DaemonSets forbidden": {stubChild{daemonSets: http.StatusForbidden}, []string{mayNotList}}, // the controller has the same kubeconfig
	} {
		t.Run(name, func(t *testing.T) { requireWarnings(t, withChild(t, test.child, nil), test.want...) })
	}
}

func TestLend_WarnsOnlyOfMachinesThatTheNetworkKeepsOut(t *testing.T) {
	server := func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.KillIfCommands, sm.Spec.HostPriority = nil, v1beta1.HostPriorityNormal
	}
	dedicated := func(sm *v1beta1.ScheduledMachine) { sm.Spec.HostNetworking = v1beta1.HostNetworkingDedicated }
	none := func(sm *v1beta1.ScheduledMachine) { sm.Spec.HostIsolation = v1beta1.HostIsolationNone }
	files := func(sm *v1beta1.ScheduledMachine) { sm.Spec.HostIsolation = v1beta1.HostIsolationFiles }
	// The copies do not get the annotation.
	declares := func(sm *v1beta1.ScheduledMachine) {
		sm.Annotations = map[string]string{v1beta1.KubeRouterAnnotation: "ipv4"}
	}
	for name, test := range map[string]struct {
		child  stubChild
		change func(*v1beta1.ScheduledMachine)
		want   []string
	}{
		"server":                     {stubChild{image: routerOf137}, server, nil},
		"dedicated IP":               {stubChild{image: routerOf137}, dedicated, nil},
		"no isolation":               {stubChild{image: routerOf137}, none, nil},
		"Files with Calico":          {stubChild{image: calicoImage}, files, nil},
		"Files with old kube-router": {stubChild{image: routerOf137}, files, []string{allAreKeptOut + routerIsOld}},
		"Files without permission":   {stubChild{daemonSets: http.StatusForbidden}, files, nil},
		"one declares kube-router":   {stubChild{daemonSets: http.StatusForbidden}, declares, []string{"ws-2, ws-3: cannot join: .*"}},
	} {
		t.Run(name, func(t *testing.T) { requireWarnings(t, withChild(t, test.child, test.change), test.want...) })
	}
}

func TestLend_ClaimsNoGapIfTheUserMayNotReadTheKubeconfig(t *testing.T) {
	api := interceptor.NewClient(withChild(t, stubChild{image: routerOf137}, nil).(client.WithWatch), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			if key.Name == "child-kubeconfig" {
				return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, errors.New("no role"))
			}
			return c.Get(ctx, key, object, options...)
		},
	})
	requireWarnings(t, api, securityUnread)
}

// If one read followed the other, lend would wait twice for a cluster that does not answer.
func TestLend_ReadsPoliciesAndNetworkAtTheSameTime(t *testing.T) {
	asked := map[bool]chan struct{}{true: make(chan struct{}), false: make(chan struct{})}
	once := map[bool]*sync.Once{true: {}, false: {}}
	requireWarnings(t, withChild(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		kind := isForPolicies(r)
		once[kind].Do(func() { close(asked[kind]) })
		select {
		case <-asked[!kind]:
			stubChild{image: routerOfSample}.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}), nil))
}
