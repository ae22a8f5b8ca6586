package manager

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// restoreCheckInterval is the interval at which the management cluster is checked for a restore.
const restoreCheckInterval = 30 * time.Second

var errRestored = errors.New("the management cluster was restored from a backup; the controller has to be restarted")

// restoreCheck ends the controller when the resourceVersions of the management cluster decrease, as
// after a restore of its etcd. The informer caches would keep objects that no longer exist, and get
// no further events.
type restoreCheck struct {
	live      client.Reader
	namespace string
}

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (restoreCheck) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (c restoreCheck) Start(ctx context.Context) error {
	last := ""
	for {
		now := c.version(ctx)
		if order, err := resourceversion.CompareResourceVersion(now, last); err == nil && order < 0 {
			return errRestored
		}
		last = cmp.Or(now, last)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(restoreCheckInterval):
		}
	}
}

// version returns the current resourceVersion, or "" if the API server does not answer.
func (c restoreCheck) version(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, restoreCheckInterval)
	defer cancel()
	var list v1beta1.ScheduledMachineList
	if c.live.List(ctx, &list, client.InNamespace(c.namespace), client.Limit(1)) != nil {
		return ""
	}
	return list.ResourceVersion
}
