package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	localImage   = "localhost:5000/app"
	imageRefusal = "would pull the image " + localImage + " from its owner's loopback interface"
)

func podWithImage(name, fields, spec string) string {
	return strings.Replace(podWith(name, spec), "image: c", "image: "+fields, 1)
}

func TestLoopbackImages_PolicyAndCheckAgreeOnEverySpelling(t *testing.T) {
	t.Parallel()
	s := startPolicyServer(t)
	s.enforce(t)
	try := func(image string, refused bool) {
		assert.Equal(t, refused, isOnLoopback(image), image)
		err := s.create(t, "default", podWithImage("p", "'"+image+"'", ""), client.DryRunAll)
		if refused {
			assert.ErrorContains(t, err, "would pull the image "+image)
		} else {
			assert.NoError(t, err, image)
		}
	}
	for host := range strings.FieldsSeq(`localhost LOCALHOST LocalHost localhost. kind.localhost a_b.c.Localhost localhost.localdomain
		localhost6.localdomain6 127.0.0.1 127.255.3.4 127.1 0177.0.0.1 0x7f.1 0X7F000001 0.0.0.0 0.0 [::1] [::0001] [0:0:0:0:0:0:0:1] [0::0:1] [::] [0::]
		[::ffff:7f00:1] [0:0:0:0:0:FFFF:7F01:203] [0:0:0:0:0:ffff:7f00::] [::ffff:127.0.0.1] [::ffff:0:0]`) {
		try(host+"/app", true)
		try(host+":5000/team/app:1", true)
	}
	// Without a port, these are accounts on Docker Hub.
	for host := range strings.FieldsSeq("0 2130706433 017700000001 0x7f000001 localhost4 ip6-localhost ip6-loopback") {
		try(host+"/app", false)
		try(host+":5000/app", true)
	}
	for image := range strings.FieldsSeq(`localhost localhost:5000 127.0.0.1 team/localhost/app localhost.example.com/app notlocalhost:5000/app
		example.com/a.localhost/app example.com/127.0.0.1/app 127.example.com/app 127.0.0.1.example.com/app 127.cafe/app 10.127.0.1:5000/app 128.0.0.1/app
		123456789012.dkr.ecr.example.com/app [2001:db8::1]:5000/app [::10]/app [1::]/app [::ffff:c000:201]/app [::ffff:7f1:1]/app`) {
		try(image, false)
	}
}

func TestLoopbackImages_AreRefusedAndNamedInEveryField(t *testing.T) {
	t.Parallel()
	s := startPolicyServer(t)
	pods := map[string]string{}
	for _, policy := range []string{"Always", "IfNotPresent", "Never"} {
		image, suffix := localImage+", imagePullPolicy: "+policy, "-"+strings.ToLower(policy)
		pods["main"+suffix] = podWithImage("main"+suffix, image, "")
		pods["init"+suffix] = podWith("init"+suffix, "initContainers: [{name: i, image: "+image+"}]")
		pods["volume"+suffix] = podWith("volume"+suffix, "volumes: [{name: v, image: {reference: "+localImage+", pullPolicy: "+policy+"}}]")
	}
	for _, fields := range pods {
		require.NoError(t, s.create(t, "default", fields))
	}
	s.enforce(t)
	want := []string{"pod/main-always", "pod/main-ifnotpresent", "pod/init-always", "pod/init-ifnotpresent"}
	// By default, Kubernetes 1.34 drops image volumes.
	var stored corev1.Pod
	require.NoError(t, s.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "volume-always"}, &stored))
	if slices.ContainsFunc(stored.Spec.Volumes, func(v corev1.Volume) bool { return v.Image != nil }) {
		want = append(want, "pod/volume-always", "pod/volume-ifnotpresent")
	}
	deniedIn := func(c assert.TestingT, namespace string) (names []string) {
		for name, fields := range pods {
			if err := s.create(t, namespace, strings.Replace(fields, "{name: ", "{name: new-", 1), client.DryRunAll); err != nil {
				assert.ErrorContains(c, err, imageRefusal)
				names = append(names, "pod/"+name)
			}
		}
		return names
	}
	require.ElementsMatch(t, want, deniedIn(t, "default"))
	found := s.cluster.refused(t.Context())
	require.Len(t, found, 1)
	require.Contains(t, found[0].Message, string(refusesImages))
	require.ElementsMatch(t, want, found[0].Objects)

	s.kubectl(t, "create namespace 5spot-system")
	require.Empty(t, deniedIn(t, "5spot-system"), "the agent's image may be on localhost")
	_, advice, _ := strings.Cut(strings.TrimSuffix(found[0].Next, childKubeconfig), "kubectl ")
	s.kubectl(t, advice)
	require.Empty(t, s.cluster.refused(t.Context()))
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.Empty(c, deniedIn(c, "default")) }, time.Minute, 50*time.Millisecond)
}

func TestPulledImages_HasVolumesUnlessTheyAreNeverPulled(t *testing.T) {
	spec := fromYAML[corev1.PodSpec](t, "volumes: [{image: {reference: a}}, {image: {reference: b, pullPolicy: Never}}, {emptyDir: {}}]")
	require.Equal(t, []string{"a"}, pulledImages(&spec))
}

func TestLoopbackImages_AnUpdateIsRefusedOnlyForANewImage(t *testing.T) {
	t.Parallel()
	s := startPolicyServer(t)
	const earlier = "apiVersion: v1, kind: Pod, metadata: {name: p, finalizers: [example.org/keep]}, spec: {" + nfs + `,
		initContainers: [{name: init, image: app}, {name: local-init, image: localhost/earlier}],
		containers: [{name: main, image: app, livenessProbe: {tcpSocket: {host: example.org, port: 80}}},
		{name: local, image: localhost/earlier}, {name: never, image: app, imagePullPolicy: Never}]}`
	patch := func(namespace, list, container, flags string) string {
		if list == "ephemeralContainers" {
			flags += " --subresource=ephemeralcontainers"
		}
		args := strings.Fields("patch pod p -n " + namespace + " " + flags)
		out, err := s.RunKubectl(t.Context(), append(args, "-p", fmt.Sprintf("spec: {%s: [{%s}]}", list, container))...)
		return fmt.Sprint(out, err)
	}
	// kube-public has no level. Since Kubernetes 1.34, the level itself forbids the probe's host.
	s.kubectl(t, "label namespace default pod-security.kubernetes.io/enforce-version=v1.30")
	namespaces := []string{"default", "kube-public"}
	for _, namespace := range namespaces {
		require.NoError(t, s.create(t, namespace, strings.ReplaceAll(earlier, "\n\t\t", " ")))
		require.Contains(t, patch(namespace, "ephemeralContainers", "name: earlier, image: localhost/earlier", ""), "patched")
	}
	s.enforce(t)

	for _, namespace := range namespaces {
		for _, tt := range []struct{ list, container, want string }{
			{"containers", "name: main, image: " + localImage, imageRefusal},
			{"containers", "name: local, image: " + localImage, imageRefusal},
			{"containers", "name: main, image: localhost/earlier", "would pull the image localhost/earlier"},
			{"initContainers", "name: init, image: " + localImage, imageRefusal},
			{"containers", "name: main, image: other", "patched"},
			{"containers", "name: local, image: other", "patched"},
			{"containers", "name: never, image: " + localImage, "patched"},
		} {
			assert.Contains(t, patch(namespace, tt.list, tt.container, "--dry-run=server"), tt.want, "%s: %s", namespace, tt.container)
		}
	}
	for image, want := range map[string]string{localImage: imageRefusal, localImage + ", imagePullPolicy: Never": "patched", "app": "patched"} {
		assert.Contains(t, patch("default", "ephemeralContainers", "name: debug, image: "+image, "--dry-run=server"), want, image)
	}
	require.Contains(t, patch("kube-public", "containers", "name: main, image: "+localImage, ""), "kube-public "+baseline+" "+hostAccess,
		"without a level, the advised label would let pods become root")

	for _, namespace := range namespaces {
		s.kubectl(t, "label pod p team=a -n "+namespace)
		s.kubectl(t, "delete pod p --wait=false -n "+namespace)
		s.kubectl(t, `patch pod p -p {"metadata":{"finalizers":null}} -n `+namespace)
	}
	var left corev1.PodList
	require.NoError(t, s.client.List(t.Context(), &left))
	require.Empty(t, left.Items)
}
