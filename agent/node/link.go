package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/latest"
)

// Options configure a Link.
type Options struct {
	// Kubeconfigs in order of preference: the first that exists is used. They are checked in every
	// round.
	Kubeconfigs []string
	// NodeName overrides the name in the client certificate.
	NodeName string
	// MachineIDFile is /etc/machine-id. If it is empty, the Node's machine id is not checked.
	MachineIDFile string
	Version       string
	Clock         clock.WithTicker
}

// Link follows this machine's Node as long as the agent runs: through outages, rotated credentials,
// and leaving and joining a cluster.
type Link struct {
	opts  Options
	views latest.Value[View]
	last  View
	// recheck is the time between two checks of the kubeconfig while the Node is watched.
	recheck time.Duration

	mu     sync.Mutex // Get and Annotate come from other goroutines
	client *Client
	key    string
	// verified is the UID of the last Node whose machine id was checked.
	verified string
}

// NewLink returns a Link. Call Run to start it.
func NewLink(o Options) *Link {
	return &Link{opts: o, views: latest.New[View](), recheck: 30 * time.Second}
}

// Views delivers the newest view after every change.
func (l *Link) Views() <-chan View { return l.views.C() }

// stableDelay is how long a round has to last to reset the backoff.
const stableDelay = 5 * time.Second

// Run follows the Node until ctx ends.
func (l *Link) Run(ctx context.Context) {
	defer l.drop()
	away, refused := Backoff(), refusedBackoff()
	for ctx.Err() == nil {
		began := l.opts.Clock.Now()
		err := l.round(ctx)
		if l.opts.Clock.Since(began) > stableDelay {
			away, refused = Backoff(), refusedBackoff()
		}
		pause := away.Step()
		if unusable(err) {
			l.drop()
		}
		if refusal(err) {
			pause = refused.Step()
		}
		if ctx.Err() == nil && err != nil {
			l.publish(l.after(err))
		}
		Sleep(ctx, pause)
	}
}

// round reads the credential and the Node, and follows the Node until the watch ends.
func (l *Link) round(ctx context.Context) error {
	client, err := l.connect()
	if err != nil {
		return err
	}
	n, version, err := client.list(ctx)
	if err != nil {
		return err
	}
	if err := l.see(ctx, client, n); err != nil {
		return err
	}
	w, err := client.watch(ctx, version)
	if err != nil {
		return err
	}
	defer w.Stop()
	return l.follow(ctx, client, w)
}

// follow handles watch events until the watch ends or the credential on disk changes. A machine
// that has left its cluster must not use the old credential any longer.
func (l *Link) follow(ctx context.Context, client *Client, w watch.Interface) error {
	recheck := l.opts.Clock.NewTicker(l.recheck)
	defer recheck.Stop()
	for {
		select {
		case <-recheck.C():
			if l.outdated() {
				return nil
			}
		case event, open := <-w.ResultChan():
			if !open {
				return nil
			}
			if err := l.take(ctx, client, event); err != nil {
				return err
			}
		}
	}
}

func (l *Link) take(ctx context.Context, client *Client, event watch.Event) error {
	m, isNode := event.Object.(*metav1.PartialObjectMetadata)
	switch {
	case event.Type == watch.Error:
		err := apierrors.FromObject(event.Object)
		if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
			return nil // the resourceVersion has expired, and the next round lists again
		}
		return classify("watching Node "+client.name, err)
	case !isNode || event.Type == watch.Bookmark:
		return nil
	case event.Type == watch.Deleted:
		return l.see(ctx, client, nil)
	}
	n := fromMetadata(m)
	return l.see(ctx, client, &n)
}

// see publishes the Node that was read; nil means that it does not exist.
func (l *Link) see(ctx context.Context, client *Client, n *Node) error {
	if n == nil {
		l.publish(View{Standing: Gone, Node: Node{Name: client.name}, Deleted: l.last.Node, Detail: "there is no Node " + client.name})
		return nil
	}
	foreign, err := l.foreign(ctx, client, n.UID)
	switch {
	case err != nil:
		return err
	case foreign != "":
		l.publish(View{Standing: Foreign, Node: Node{Name: client.name}, Detail: foreign})
	default:
		l.publish(View{Standing: Present, Node: *n})
	}
	return nil
}

// uninitialized is the content of /etc/machine-id in an image until its first boot.
const uninitialized = "uninitialized"

// foreign returns why the Node is not this machine, or an empty string. The result is cached for
// the Node's UID, because UIDs are never reused.
func (l *Link) foreign(ctx context.Context, client *Client, uid string) (string, error) {
	if l.opts.MachineIDFile == "" || l.verified == uid {
		return "", nil
	}
	mine, err := hostID(l.opts.MachineIDFile)
	if err != nil {
		return err.Error() + "; --skip-host-id-check skips this check", nil
	}
	theirs, err := client.MachineID(ctx)
	if err != nil {
		return "", err
	}
	if mine == "" || mine == uninitialized {
		return "this host has no unique machine id: run systemd-machine-id-setup and restart the kubelet", nil
	}
	if theirs != mine {
		return fmt.Sprintf("Node %s has machine id %q, this host has %q: not the same machine", client.name, theirs, mine), nil
	}
	l.verified = uid
	return "", nil
}

// after returns the view after a round that failed. If the Node was gone, it stays gone during an
// outage.
func (l *Link) after(err error) View {
	switch {
	case unusable(err):
		return View{Standing: NoCredential, Node: l.last.Node, Detail: err.Error(), Denied: errors.Is(err, fs.ErrPermission)}
	case l.last.Standing == "" || l.last.Standing == Present || l.last.Standing == Away:
		return View{Standing: Away, Node: l.last.Node, Detail: err.Error()}
	}
	return View{Standing: l.last.Standing, Node: l.last.Node, Detail: l.last.Detail, Stale: true}
}

// refusal reports whether the API server rejects the credential. Every kubelet may read its own
// Node, so a 403 means that the credential belongs to another Node.
func refusal(err error) bool { return errors.Is(err, ErrRefused) || errors.Is(err, ErrForbidden) }

// unusable reports whether the credential cannot be used at all.
func unusable(err error) bool { return refusal(err) || errors.Is(err, ErrNoCredential) }

// publish skips a view that is equal to the last one. Error texts of an outage differ with every
// attempt and are not compared.
func (l *Link) publish(v View) {
	sameNode := v.Node.UID == l.last.Node.UID && v.Node.ResourceVersion == l.last.Node.ResourceVersion
	sameStanding := v.Standing == l.last.Standing && v.Stale == l.last.Stale
	if sameStanding && sameNode && (v.Detail == l.last.Detail || v.Standing == Away) {
		return
	}
	l.last = v
	l.views.Put(v)
}
