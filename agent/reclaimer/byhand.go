package reclaimer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Manual returns the reason of a request that was made with the command reclaim.
func Manual(text string) string { return "manual: " + text }

// ErrLeftToGuard means that a request was not stored, and the guard removes the cluster instead.
var ErrLeftToGuard = errors.New("left to the guard")

// ErrNeedsRoot means that this user may not read the kubelet's credential.
var ErrNeedsRoot = errors.New("run this command with sudo")

// lateStoreTimeout is shorter than the time for which the guard keeps the credential after a signal.
const lateStoreTimeout = 15 * time.Second

// ByHand stores a request on this machine's Node and returns the Node, which may carry an earlier
// request instead. The running agent escalates a stored request; ByHand does that for one that it
// cannot store. Without a guard it retries until the API server answers, and passes errors to log.
func ByHand(command context.Context, link Node, guard Guard, request reclaim.Request, log func(string)) (node.Node, error) {
	ctx, cancel := context.WithCancel(command)
	defer cancel()
	signal := sync.OnceValue(func() bool {
		if guard.Vetoed() || guard.Signal(ctx, request.Reason) != nil {
			return false
		}
		log("the request could not be written to the Node, so this host is stopping the pods itself")
		time.AfterFunc(lateStoreTimeout, cancel)
		return true
	})
	defer time.AfterFunc(controllerTimeout, func() { signal() }).Stop()
	n, err := storeByHand(ctx, link, request, log)
	if err != nil && command.Err() == nil && signal() {
		return n, ErrLeftToGuard
	}
	return n, err
}

func storeByHand(ctx context.Context, link Node, request reclaim.Request, log func(string)) (node.Node, error) {
	for {
		select {
		case <-ctx.Done():
			return node.Node{}, ctx.Err()
		case v := <-link.Views():
			switch {
			case v.Denied:
				return node.Node{}, fmt.Errorf("%s; %w", v.Detail, ErrNeedsRoot)
			case off(v.Standing):
				return node.Node{}, errors.New(v.Detail)
			case v.Standing == node.Present:
				return persist(ctx, link, v.Node, request, log)
			}
			log("the API server does not answer, retrying: " + v.Detail)
		}
	}
}

// persist repeats Store until it succeeds, or until retrying cannot help.
func persist(ctx context.Context, api API, read node.Node, request reclaim.Request, log func(string)) (stored node.Node, err error) {
	err = node.Backoff().DelayFunc().Until(ctx, true, true, func(ctx context.Context) (bool, error) {
		var err error
		stored, err = Store(ctx, api, read, request.Annotations())
		switch {
		case err == nil || ctx.Err() != nil:
			return true, ctx.Err()
		case errors.Is(err, node.ErrForbidden), errors.Is(err, node.ErrGone), errors.Is(err, node.ErrRefused):
			return false, fmt.Errorf("the request was not stored: %w", err)
		}
		log("request not stored, retrying: " + err.Error())
		return false, nil
	})
	return stored, err
}
