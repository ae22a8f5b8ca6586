package manager

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/config"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/idlewatch"
	"5spot.finos.org/node-reclaim/controller/jointoken"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/internal/version"
)

// Run runs the controllers until ctx is done.
func Run(ctx context.Context, cluster *rest.Config, o Options) error {
	if err := o.validate(); err != nil {
		return err
	}
	logger := o.logger()
	ctrl.SetLogger(logger)
	klog.SetLogger(logger)
	build := version.Get()
	logger.Info("Controller started", "version", build.Version, "commit", build.Commit)
	if o.Namespace != "" {
		logger.Info("Watching one namespace", "namespace", o.Namespace)
	}
	counted, err := metrics.New(ctrlmetrics.Registry, time.Now)
	if err != nil {
		return err
	}
	mgr, err := newManager(ctx, cluster, counted, o)
	if err != nil {
		return fmt.Errorf("connecting to the management cluster: %w", err)
	}
	children := childcluster.NewCache(mgr.GetClient(), logger)
	children.Live = mgr.GetAPIReader()
	defer children.Close()
	if err := addStateMetrics(mgr, children, o); err != nil {
		return err
	}
	management, err := newClients(mgr, counted, o)
	if err != nil {
		return err
	}
	if err := addControllers(ctx, mgr, management, children, counted, o); err != nil {
		return err
	}
	if err := mgr.Add(restoreCheck{live: mgr.GetAPIReader(), namespace: o.Namespace}); err != nil {
		return err
	}
	return mgr.Start(ctx)
}

// leaseName is the name of the Lease for leader election.
const leaseName = "5spot-controller"

// The leader survives an API server that does not answer for less than renewDeadline. Emergencies
// do not wait for the Lease to expire; see duty.
const (
	leaseDuration = 15 * time.Second
	renewDeadline = 10 * time.Second
	retryPeriod   = time.Second
)

// stopTimeout is how long reconciles may continue after SIGTERM. The Lease is released afterwards,
// so that they never run at the same time as those of the next leader.
const stopTimeout = 1500 * time.Millisecond

// clientConfig returns the settings of all clients of the management cluster.
func clientConfig(cluster *rest.Config) *rest.Config {
	cluster = rest.CopyConfig(cluster)
	cluster.QPS = -1 // no client-side limit: an emergency is a burst, and the API server has its own limits
	cluster.Wrap(idlewatch.Wrap)
	cluster.WarningHandlerWithContext = newWarningLogger()
	return cluster
}

func newManager(ctx context.Context, cluster *rest.Config, counted *metrics.Metrics, o Options) (ctrl.Manager, error) {
	scheme := runtime.NewScheme()
	utilruntime.Must(clientgoscheme.AddToScheme(scheme))
	utilruntime.Must(v1beta1.AddToScheme(scheme))
	mgr, err := ctrl.NewManager(clientConfig(cluster), ctrl.Options{
		Scheme:                        scheme,
		Metrics:                       metricsserver.Options{BindAddress: o.MetricsAddress},
		HealthProbeBindAddress:        o.HealthAddress,
		LeaderElection:                o.LeaderElect,
		LeaderElectionID:              leaseName,
		LeaderElectionNamespace:       o.LeaderElectionNamespace,
		LeaderElectionReleaseOnCancel: true,
		LeaseDuration:                 new(leaseDuration),
		RenewDeadline:                 new(renewDeadline),
		RetryPeriod:                   new(retryPeriod),
		GracefulShutdownTimeout:       new(stopTimeout),
		// The queues of a standby replica are filled, so that it can take over at once.
		Controller: config.Controller{EnableWarmup: new(true)},
		Cache: cache.Options{
			DefaultNamespaces:        watched(o.Namespace),
			DefaultWatchErrorHandler: counted.WatchErrorHandler(),
			DefaultTransform:         cache.TransformStripManagedFields(), // unused, and half the size of an object
			ByObject: map[client.Object]cache.ByObject{
				&corev1.Secret{}: {Field: fields.OneTermEqualSelector("type", childcluster.SecretType), Transform: jointoken.StripSecret},
			},
		},
		Client: client.Options{Cache: &client.CacheOptions{Unstructured: true}},
	})
	if err != nil {
		return nil, err
	}
	return mgr, childcluster.AddIndexes(ctx, mgr.GetFieldIndexer())
}

// watched returns the namespaces of the informer caches; nil means all. With one namespace, rights
// in that namespace are sufficient.
func watched(namespace string) map[string]cache.Config {
	if namespace == "" {
		return nil
	}
	return map[string]cache.Config{namespace: {}}
}

func addControllers(ctx context.Context, mgr ctrl.Manager, management clients, children *childcluster.Cache, counted *metrics.Metrics, o Options) error {
	if err := capi.CheckInstalled(mgr.GetRESTMapper()); err != nil {
		return err
	}
	identity, err := agentconfig.Identity(ctx, mgr.GetAPIReader())
	if err != nil {
		return err
	}
	instance, _ := os.Hostname() // only used in events
	onDuty := &duty{elected: mgr.Elected(), renewal: leaseRenewal(mgr.GetAPIReader(), o.LeaderElectionNamespace), now: time.Now, log: mgr.GetLogger()}
	if err := mgr.Add(onDuty); err != nil {
		return err
	}
	reconcilers := Wire(Parts{
		Client: management, Live: mgr.GetAPIReader(), Consistent: management.consistent, Providers: management.providers, Children: children,
		Identity: identity, Instance: instance, Duty: onDuty,
		Events: mgr.GetEventRecorder("5spot-controller"), Metrics: counted,
		SSH: hostprobe.SSH, ReadKey: hostprobe.ReadKey, Listens: hostprobe.Listens, SendUDP: hostprobe.SendUDP,
	}, o)
	connections := &childcluster.Reconciler{
		Client: mgr.GetClient(), Cache: children, Wrap: counted.Reconciler,
		BeforeDisconnect: func(ctx context.Context, key childcluster.ClusterKey) {
			if acts(mgr) {
				reconcilers.Agents.Cleanup(ctx, key)
			}
		},
	}
	return errors.Join(addHealth(mgr, counted), addAll(mgr, append(reconcilers.Controllers(), connections.Controller())...))
}

func addAll(mgr ctrl.Manager, controllers ...setup.Controller) error {
	for _, c := range controllers {
		if err := c.AddTo(mgr); err != nil {
			return fmt.Errorf("setting up the controller %s: %w", c.Name, err)
		}
	}
	return nil
}

// acts reports whether this replica is the leader.
func acts(mgr ctrl.Manager) bool {
	select {
	case <-mgr.Elected():
		return true
	default:
		return false
	}
}
