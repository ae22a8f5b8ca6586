package k0smotron

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func declaring(kubeRouter string) *v1beta1.ScheduledMachine {
	return &v1beta1.ScheduledMachine{Annotations: map[string]string{v1beta1.KubeRouterAnnotation: kubeRouter}}
}

func TestSkippedChecks(t *testing.T) {
	now := time.Date(2026, 4, 20, 18, 0, 0, 0, time.UTC)
	runs := func(name string, age time.Duration, args ...string) Child {
		d := appsv1.DaemonSet{CreationTimestamp: metav1.NewTime(now.Add(-age))}
		d.Spec.Template.Spec.Containers = []corev1.Container{{Name: name, Args: args}}
		return Child{DaemonSets: []appsv1.DaemonSet{d}}
	}
	profile := func(kubelet string) Child {
		return Child{DefaultProfiles: []corev1.ConfigMap{{Data: map[string]string{"kubeletConfiguration": kubelet}}}}
	}
	for name, test := range map[string]struct {
		child             Child
		declared, skipped string
	}{
		"unreadable cluster":  {Child{}, "", ""},
		"IPv4":                {runs("kube-router", 0, "--enable-ipv4=true", "--enable-ipv6=false"), "", "ip6-filter"},
		"IPv6":                {runs("kube-router", 0, "--enable-ipv4=false", "--enable-ipv6=true"), "", "ip-filter"},
		"the last flag wins":  {runs("kube-router", time.Hour, "--enable-ipv6=false", "--enable-ipv6"), "", ""},
		"flag of a variable":  {runs("kube-router", time.Hour, "--enable-ipv6=$(V6)"), "", ""},
		"Calico":              {runs("calico-node", time.Hour), "", "ip-filter ip6-filter"},
		"k0s is starting":     {runs("kube-proxy", time.Second), "", ""},
		"declared none":       {Child{}, " \"None\"\r\n", "ip-filter ip6-filter"},
		"declared IPv4":       {Child{}, "IPv4", "ip6-filter"},
		"declared in advance": {runs("calico-node", time.Hour), "dual-stack", ""},
		"declared wrongly":    {runs("kube-router", time.Hour), "none", "ip6-filter"},
		"mistyped":            {Child{}, "non", ""},
		"mistyped in advance": {runs("calico-node", time.Hour), "ipv4,ipv6", ""},
		"quoted for a shell":  {runs("kube-router", time.Hour, `exec kube-router "--enable-ipv6=true"`), "", ""},
		"own thresholds":      {profile(`{"evictionHard":{"nodefs.available":"1%"}}`), "", "disk"},
		"stock profile":       {profile(`{"evictionPressureTransitionPeriod":"0s"}`), "", ""},
	} {
		require.Equal(t, test.skipped, strings.Join(SkippedChecks(declaring(test.declared), test.child, now), " "), name)
	}
}

func TestExplainRefusal_NamesMistypedAnnotation(t *testing.T) {
	require.Contains(t, ExplainRefusal(declaring("non"), FirewallAtRisk), v1beta1.KubeRouterAnnotation)
	require.Equal(t, DiskFull.Message(), ExplainRefusal(declaring("non"), DiskFull))
	for _, value := range []string{"", "ipv4"} {
		require.Equal(t, FirewallAtRisk.Message(), ExplainRefusal(declaring(value), FirewallAtRisk))
	}
}

func TestSkippedChecks_SkipsOnlySavedRulesForAFirewallThatIsNeverSaved(t *testing.T) {
	for value, skipped := range map[string]string{"never": "saved-rules", "": "", "true": "", "false": ""} {
		sm := &v1beta1.ScheduledMachine{}
		sm.Annotations = map[string]string{v1beta1.FirewallSavedAnnotation: value}
		require.Equal(t, skipped, strings.Join(SkippedChecks(sm, Child{}, time.Time{}), " "), value)
	}
}
