package childcluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	// settingsWaitLimit is how long after its start a read of the settings is waited for. The callers are
	// the workers that also end loans, so a slow child cluster must not occupy them.
	settingsWaitLimit = 250 * time.Millisecond
	// settingsAgeLimit is how long the result of a slow read is kept. It is longer than the interval at
	// which a host that refuses is reconciled.
	settingsAgeLimit = time.Minute
)

// ErrReading is returned by Connection.Settings while a slow read has no result yet.
var ErrReading = errors.New("the child cluster has not answered yet")

// settingsReads lets all machines of a cluster share one read of its settings.
type settingsReads struct {
	waitLimit time.Duration

	mu sync.Mutex
	// running is nil between reads. last is the last read, if it was slow and has not expired.
	running, last *settingsRead
}

// settingsRead is one read. child and err are set when done is closed.
type settingsRead struct {
	deadline time.Time
	done     chan struct{}
	child    k0smotron.Child
	err      error
}

// Settings returns the objects that decide which checks the cluster's hosts need. They must not be
// modified. A list that is forbidden or too large is empty, because a retry would not change that.
//
// It reads from the API server, because a watch would need rights that a limited kubeconfig may lack.
// A read that exceeds settingsWaitLimit continues in the background, and later calls get its result.
func (c *Connection) Settings(ctx context.Context) (k0smotron.Child, error) {
	read := c.joinSettingsRead(ctx)
	select {
	case <-read.done:
		return read.child, read.err
	case <-time.After(time.Until(read.deadline)):
	}
	c.settings.mu.Lock()
	defer c.settings.mu.Unlock()
	if last := c.settings.last; last != nil {
		return last.child, last.err
	}
	return k0smotron.Child{}, ErrReading
}

// joinSettingsRead returns the read that is under way, or starts one.
func (c *Connection) joinSettingsRead(ctx context.Context) *settingsRead {
	reads := &c.settings
	reads.mu.Lock()
	defer reads.mu.Unlock()
	if reads.running == nil {
		read := &settingsRead{deadline: time.Now().Add(reads.waitLimit), done: make(chan struct{})}
		reads.running = read
		go func() {
			read.child, read.err = c.listSettings(context.WithoutCancel(ctx)) // the connection limits each call
			reads.finish(read)
		}()
	}
	return reads.running
}

// finish hands the result to the callers that wait, and keeps it if they have given up.
func (r *settingsReads) finish(read *settingsRead) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(read.done)
	r.running, r.last = nil, nil
	if time.Now().Before(read.deadline) {
		return
	}
	r.last = read
	time.AfterFunc(settingsAgeLimit, func() { r.expire(read) })
}

func (r *settingsReads) expire(read *settingsRead) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == read {
		r.last = nil
	}
}

// listSettings sends its requests together, so that a distant cluster answers within settingsWaitLimit.
func (c *Connection) listSettings(ctx context.Context) (k0smotron.Child, error) {
	var daemonSets appsv1.DaemonSetList
	var profiles, proxies corev1.ConfigMapList
	system := client.InNamespace(metav1.NamespaceSystem)
	var lists errgroup.Group
	lists.Go(func() error { return c.listIfPossible(ctx, &daemonSets) })
	lists.Go(func() error {
		return c.listIfPossible(ctx, &profiles, system, client.MatchingLabels{k0smotron.ProfileLabel: "default"})
	})
	lists.Go(func() error {
		return c.listIfPossible(ctx, &proxies, system, client.MatchingLabels{"k8s-app": "kube-proxy"})
	})
	if err := lists.Wait(); err != nil {
		return k0smotron.Child{}, fmt.Errorf("listing DaemonSets and ConfigMaps: %w", err)
	}
	return k0smotron.Child{DaemonSets: daemonSets.Items, DefaultProfiles: profiles.Items, ProxyConfigs: proxies.Items}, nil
}

// listIfPossible leaves a list empty if it is forbidden or too large.
func (c *Connection) listIfPossible(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := c.Do(ctx, func(ctx context.Context) error { return c.Client.List(ctx, list, options...) })
	if apierrors.IsForbidden(err) || errors.Is(err, ErrTooLarge) {
		ctrl.LoggerFrom(ctx).V(1).Info("Cannot read which checks of the host apply to the child cluster", "cause", Explain(err))
		return nil
	}
	return err
}
