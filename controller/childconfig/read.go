// Package childconfig reads what a join depends on in a child cluster: whether the cluster protects a
// host's owner, and which checks a host needs. It reads from the API server, because a watch would need
// rights that a limited kubeconfig may lack.
package childconfig

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// Query selects what is read.
type Query struct {
	Child *childcluster.Connection
	// Protection is false for servers, so that they do not wait for requests that they do not need.
	Protection bool
}

// Reading is the result of a Query. It must not be modified.
type Reading struct {
	// Protection is only set if the Query asks for it.
	Protection protection.Child
	// Settings decide which checks a host needs. They are empty if SettingsErr is not nil.
	Settings    k0smotron.Child
	SettingsErr error
}

// Read sends its requests together, and waits for all of them. The connection limits their duration.
func Read(ctx context.Context, q Query) (reading Reading) {
	var reads sync.WaitGroup
	if q.Protection {
		reads.Go(func() { reading.Protection = protection.Read(ctx, q.Child) })
	}
	reading.Settings, reading.SettingsErr = readSettings(ctx, q.Child)
	reads.Wait()
	return reading
}

func readSettings(ctx context.Context, child *childcluster.Connection) (k0smotron.Child, error) {
	var daemonSets appsv1.DaemonSetList
	var profiles, proxies corev1.ConfigMapList
	system := client.InNamespace(metav1.NamespaceSystem)
	var lists errgroup.Group
	lists.Go(func() error { return listIfPossible(ctx, child, &daemonSets) })
	lists.Go(func() error {
		return listIfPossible(ctx, child, &profiles, system, client.MatchingLabels{k0smotron.ProfileLabel: "default"})
	})
	lists.Go(func() error {
		return listIfPossible(ctx, child, &proxies, system, client.MatchingLabels{"k8s-app": "kube-proxy"})
	})
	if err := lists.Wait(); err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("Reading the settings of the child cluster failed", "cause", err.Error())
		return k0smotron.Child{}, childcluster.Explain(err)
	}
	return k0smotron.Child{DaemonSets: daemonSets.Items, DefaultProfiles: profiles.Items, ProxyConfigs: proxies.Items}, nil
}

// listIfPossible leaves a list empty if it is forbidden or too large. A retry would not change that, and
// a tenant could keep all machines out with large DaemonSets.
func listIfPossible(ctx context.Context, child *childcluster.Connection, list client.ObjectList, options ...client.ListOption) error {
	err := child.Do(ctx, func(ctx context.Context) error { return child.Client.List(ctx, list, options...) })
	if apierrors.IsForbidden(err) || errors.Is(err, childcluster.ErrTooLarge) {
		ctrl.LoggerFrom(ctx).V(1).Info("Cannot read which checks of the host apply to the child cluster", "cause", childcluster.Explain(err))
		return nil
	}
	return err
}
