package reclaimer

import (
	"errors"
	"log/slog"
	"time"

	"5spot.finos.org/node-reclaim/agent/node"
)

// refusalLogInterval is how often a refusal is logged again. Unlike an outage, it does not end by
// itself.
const refusalLogInterval = time.Minute

// trouble is the error that keeps the request from being stored.
type trouble struct {
	err    error
	logged time.Time
}

// report logs an error when it begins and when its kind changes. A refusal is also logged every
// minute.
func (t *trouble) report(log *slog.Logger, now time.Time, err error) {
	forbidden := errors.Is(err, node.ErrForbidden)
	same := t.err != nil && errors.Is(t.err, node.ErrForbidden) == forbidden
	t.err = err
	if same && (!forbidden || now.Sub(t.logged) < refusalLogInterval) {
		return
	}
	t.logged = now
	if forbidden {
		log.Error("reclaim request forbidden by the API server", "error", err)
		return
	}
	log.Warn("request not stored, retrying", "error", err)
}
