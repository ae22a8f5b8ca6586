package drain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func selecting(pod, namespace string) PodSelector {
	parse := func(text string) labels.Selector {
		selector, err := labels.Parse(text)
		if err != nil {
			panic(err)
		}
		return selector
	}
	return PodSelector{Pod: parse(pod), Namespace: parse(namespace)}
}

func TestBehaviorOf(t *testing.T) {
	skip := Rule{Behavior: Skip, Pods: []PodSelector{selecting("app=db", ""), selecting("", "stage=prod")}}
	both := Rule{Behavior: WaitCompleted, Pods: []PodSelector{selecting("app=web", "stage=test")}}
	last := Rule{Behavior: Evict, Order: 7}
	for name, tt := range map[string]struct {
		pod, namespace labels.Set
		rules          []Rule
		want           Behavior
		order          int32
	}{
		"no rule":                               {labels.Set{"app": "db"}, nil, nil, Evict, 0},
		"label skip":                            {labels.Set{podLabel: "skip"}, nil, nil, Skip, 0},
		"label wait-completed":                  {labels.Set{podLabel: "wait-completed"}, nil, nil, WaitCompleted, 0},
		"label in another case":                 {labels.Set{podLabel: "WaitCompleted"}, nil, nil, WaitCompleted, 0},
		"label takes precedence over the rules": {labels.Set{podLabel: "Skip"}, nil, []Rule{last}, Skip, 0},
		"unknown label is ignored":              {labels.Set{podLabel: "never"}, nil, []Rule{last}, Evict, 7},
		"by the labels of the pod":              {labels.Set{"app": "db"}, nil, []Rule{skip}, Skip, 0},
		"by the labels of its namespace":        {nil, labels.Set{"stage": "prod"}, []Rule{skip}, Skip, 0},
		"both have to match in one selector":    {labels.Set{"app": "web"}, nil, []Rule{both}, Evict, 0},
		"both match":                            {labels.Set{"app": "web"}, labels.Set{"stage": "test"}, []Rule{both}, WaitCompleted, 0},
		"the first matching rule applies":       {labels.Set{"app": "db"}, nil, []Rule{both, skip, last}, Skip, 0},
		"a rule without selectors":              {labels.Set{"app": "web"}, nil, []Rule{skip, last}, Evict, 7},
	} {
		t.Run(name, func(t *testing.T) {
			behavior, order := behaviorOf(tt.pod, tt.namespace, tt.rules)
			require.Equal(t, tt.want, behavior)
			require.Equal(t, tt.order, order)
		})
	}
}

// item returns a pod whose label app is its name.
func item(name string, change ...func(*metav1.PartialObjectMetadata)) metav1.PartialObjectMetadata {
	made := metav1.PartialObjectMetadata{Namespace: "shop", Name: name, Labels: map[string]string{"app": name}}
	for _, apply := range change {
		apply(&made)
	}
	return made
}

func labeled(value string) func(*metav1.PartialObjectMetadata) {
	return func(p *metav1.PartialObjectMetadata) { p.Labels[podLabel] = value }
}

func deleted(grace int64) func(*metav1.PartialObjectMetadata) {
	return func(p *metav1.PartialObjectMetadata) {
		p.DeletionTimestamp, p.DeletionGracePeriodSeconds = new(metav1.Now()), new(grace)
	}
}

func TestSortOut(t *testing.T) {
	early := Rule{Behavior: Evict, Order: -1, Pods: []PodSelector{selecting("app=early", "")}}
	late := Rule{Behavior: Evict, Order: 1, Pods: []PodSelector{selecting("app=late", "")}}
	rules := []Rule{early, late}
	for name, tt := range map[string]struct {
		pods    []metav1.PartialObjectMetadata
		silent  bool
		evict   []string
		waiting Left
	}{
		"without an order":                          {[]metav1.PartialObjectMetadata{item("a"), item("b")}, false, []string{"a", "b"}, nil},
		"lowest order first":                        {[]metav1.PartialObjectMetadata{item("a"), item("early"), item("late")}, false, []string{"early"}, Left{pod("a", later, ""), pod("late", later, "")}},
		"the last group":                            {[]metav1.PartialObjectMetadata{item("late")}, false, []string{"late"}, nil},
		"a terminating pod delays later groups":     {[]metav1.PartialObjectMetadata{item("a", deleted(30)), item("late")}, false, nil, Left{pod("a", leaving, ""), pod("late", later, "")}},
		"a pod without running containers does not": {[]metav1.PartialObjectMetadata{item("a", deleted(0)), item("late")}, false, []string{"late"}, nil},
		"nor does one on a silent Node":             {[]metav1.PartialObjectMetadata{item("a", deleted(30)), item("late")}, true, []string{"late"}, nil},
		"skipped":                                   {[]metav1.PartialObjectMetadata{item("a", labeled("skip")), item("late")}, false, []string{"late"}, nil},
		"completing":                                {[]metav1.PartialObjectMetadata{item("a", labeled("wait-completed")), item("late")}, false, nil, Left{pod("a", completing, ""), pod("late", later, "")}},
		"completing pod in a later group":           {[]metav1.PartialObjectMetadata{item("a", labeled("wait-completed")), item("early")}, false, []string{"early"}, Left{pod("a", later, "")}},
	} {
		t.Run(name, func(t *testing.T) {
			due, waiting := selectPods(tt.pods, nil, rules, tt.silent)
			var evict []string
			for _, p := range due {
				evict = append(evict, p.Name)
			}
			require.Equal(t, tt.evict, evict)
			require.Equal(t, tt.waiting, waiting)
		})
	}
}

func TestPass_SelectsByNamespace(t *testing.T) {
	node := &corev1.Node{Name: "ws-1"}
	on := func(namespace string) *corev1.Pod {
		return &corev1.Pod{Namespace: namespace, Name: "app", Spec: corev1.PodSpec{NodeName: "ws-1"}}
	}
	named := func(name, stage string) *corev1.Namespace {
		return &corev1.Namespace{Name: name, Labels: map[string]string{"stage": stage}}
	}
	api := apiserver.With(node, named("test", "test"), named("prod", "prod"), on("test"), on("prod"))
	children, key := childcluster.NewFake(), childcluster.ClusterKey{Namespace: "team-a", Name: "child"}
	children.Connect(key, api, api)
	connection, err := children.Get(key)
	require.NoError(t, err)

	rules := []Rule{{Behavior: Skip, Pods: []PodSelector{selecting("", "stage=prod")}}}
	left, err := Pass(t.Context(), connection, childcluster.NodeOf(node), rules, time.Now(), func(err error) { require.NoError(t, err) })
	require.NoError(t, err)
	require.Equal(t, "terminating: test/app", left.String())
	var pods corev1.PodList
	require.NoError(t, api.List(t.Context(), &pods))
	require.Len(t, pods.Items, 1)
	require.Equal(t, "prod", pods.Items[0].Namespace)
}
