package childcluster

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/selection"
	apiwatch "k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// cachedObjects returns what the informers of a connection keep in memory.
func cachedObjects() map[client.Object]cache.ByObject {
	return map[client.Object]cache.ByObject{
		&corev1.Node{}:      {Transform: transform(strippedNode)},
		&corev1.Namespace{}: {Field: fields.OneTermEqualSelector(metav1.ObjectNameField, reclaim.Namespace), Transform: transform(strippedNamespace)},
		&corev1.ConfigMap{}: {
			Namespaces: map[string]cache.Config{reclaim.Namespace: {LabelSelector: projected()}},
			Transform:  transform(strippedConfigMap),
		},
	}
}

func projected() labels.Selector {
	there, err := labels.NewRequirement(reclaim.LabelProjectedBy, selection.Exists, nil)
	if err != nil {
		return labels.Nothing() // the key is a constant
	}
	return labels.NewSelector().Add(*there)
}

// newInformer lists Nodes in pages. API servers before Kubernetes 1.34 do not stream the first
// list, and a Node can have 250 KB of annotations.
//
// A watch that resumes triggers a check of the connection, because the cluster may have been
// restored meanwhile.
func (c *Connection) newInformer(source toolscache.ListerWatcher, object runtime.Object, resync time.Duration, indexers toolscache.Indexers) toolscache.SharedIndexInformer {
	if _, ok := object.(*corev1.Node); ok {
		inner := toolscache.ToListerWatcherWithContext(source)
		resume := func(ctx context.Context, options metav1.ListOptions) (apiwatch.Interface, error) {
			if options.ResourceVersion != "" {
				c.history.observe(options.ResourceVersion)
				c.recheck()
			}
			return inner.WatchWithContext(ctx, options)
		}
		source = &toolscache.ListWatch{ListWithContextFunc: inPages(inner.ListWithContext), WatchFuncWithContext: resume}
	}
	return toolscache.NewSharedIndexInformer(source, object, resync, indexers)
}

// pageSize leaves 160 KB of maxAnswer for each Node of a page.
const pageSize = 100

// inPages strips each page before it asks for the next one.
func inPages(list toolscache.ListWithContextFunc) toolscache.ListWithContextFunc {
	return func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		all := &corev1.List{}
		options.Limit, options.ResourceVersion, options.ResourceVersionMatch = pageSize, "", ""
		for {
			page, err := list(ctx, options)
			if err != nil {
				return nil, err
			}
			nodes := page.(*corev1.NodeList)
			for i := range nodes.Items {
				all.Items = append(all.Items, runtime.RawExtension{Object: strippedNode(&nodes.Items[i])})
			}
			all.ResourceVersion, options.Continue = nodes.ResourceVersion, nodes.Continue
			if len(all.Items) > maxObjects {
				return nil, ErrTooLarge
			}
			if options.Continue == "" {
				return all, nil
			}
		}
	}
}
