package installer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/installer/cluster"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	// syncInterval is the time between two rounds without an error.
	syncInterval = 30 * time.Second
	// retryInterval is the delay after a round that failed, and pendingInterval the delay after an
	// error that should resolve itself within seconds.
	retryInterval   = 10 * time.Second
	pendingInterval = time.Second
	// stopTimeout limits the final decision and the removal after SIGTERM. The grace period of the
	// pod is 30 s.
	stopTimeout = 25 * time.Second
	// maxPending is how many rounds in a row use pendingInterval.
	maxPending = 30
	// changeInterval is the least time between two rounds that are caused by changes, and
	// eventInterval the one between two events with the same reason. Otherwise a tenant could cause
	// any number of them.
	changeInterval = time.Second
	eventInterval  = time.Minute
)

// SyncOptions configure a Sync. All fields are required.
type SyncOptions struct {
	Installer *Installer
	Files     Files
	API       API
	Clock     clock.Clock
	Log       *slog.Logger
	NodeName  string
}

// Sync reconciles the host with the objects in the API server. Each round starts from the actual
// state.
type Sync struct {
	opts     SyncOptions
	reported string
	// warned is the last event of each reason.
	warned map[string]warning
	// changedAt is when a change last ended a pause.
	changedAt time.Time
	// pending counts consecutive rounds that ended with a pendingError.
	pending int
}

// NewSync returns a Sync.
func NewSync(o SyncOptions) *Sync { return &Sync{opts: o, warned: map[string]warning{}} }

// Run repeats rounds until ctx ends, and then decides once more whether to uninstall the agent.
// When the Node is gone, the pod must not leave the agent behind, except to a guard. When the pod
// is replaced, the agent stays.
func (s *Sync) Run(ctx context.Context) error {
	if err := s.opts.Files.Remove(readyPath); err != nil { // written by an earlier container
		return err
	}
	for ctx.Err() == nil {
		s.wait(ctx, s.round(ctx))
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	return errors.Join(s.decideOnStop(last), s.opts.Files.Remove(readyPath))
}

// wait waits until the pause is over or an object has changed. Frequent changes are delayed.
func (s *Sync) wait(ctx context.Context, pause time.Duration) {
	timer := s.opts.Clock.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C():
	case <-s.opts.API.Changes():
		if early := changeInterval - s.opts.Clock.Since(s.changedAt); 0 < early && early <= changeInterval {
			s.sleep(ctx, early)
		}
		s.changedAt = s.opts.Clock.Now()
	}
}

func (s *Sync) sleep(ctx context.Context, d time.Duration) {
	timer := s.opts.Clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C():
	}
}

// round reads the objects, decides, acts and reports. It returns the delay until the next round.
func (s *Sync) round(ctx context.Context) time.Duration {
	view := s.opts.API.Read(ctx)
	verdict, err := s.judge(view)
	if err == nil {
		err = s.act(ctx, verdict, view)
	}
	if ctx.Err() != nil {
		return 0 // the error is a result of that
	}
	s.report(ctx, err)
	return s.pause(verdict, err)
}

func (s *Sync) pause(v Verdict, err error) time.Duration {
	if _, ok := errors.AsType[pendingError](err); ok {
		s.pending++
	} else {
		s.pending = 0
	}
	switch {
	case v.Again > 0:
		return v.Again
	case 0 < s.pending && s.pending <= maxPending:
		return pendingInterval
	case err != nil:
		return retryInterval
	}
	return syncInterval
}

// judge collects the facts and returns the Verdict.
func (s *Sync) judge(view cluster.View) (Verdict, error) {
	record, err := readRecord(s.opts.Files)
	if err != nil {
		return Verdict{}, err
	}
	id, err := s.opts.Files.Read(machineIDPath)
	if err != nil {
		return Verdict{}, err
	}
	guardUnit, _ := s.opts.Files.Read(guardUnitPath) // an unreadable unit counts as none
	return Decide(Facts{Now: s.opts.Clock.Now(), Node: view.Node, DaemonSet: view.DaemonSet, MachineID: strings.TrimSpace(string(id)),
		Record: record, Guarded: len(guardUnit) > 0}), nil
}

// act applies a Verdict. The error is why the pod is not ready.
func (s *Sync) act(ctx context.Context, v Verdict, view cluster.View) error {
	switch v.Answer {
	case Keep:
		return s.keep(ctx, view)
	case Uninstall:
		if err := s.uninstall(ctx, v); err != nil {
			return err
		}
		return fmt.Errorf("the agent is not installed: %s", v.Why)
	case HandsOff:
		return refuse(ReasonOtherMachine, "%s", v.Why)
	}
	return errors.Join(errors.New(v.Why), view.Fault)
}

// keep installs the agent, with the configuration of the ConfigMap if that is valid. It returns nil
// if the agent runs with that configuration.
func (s *Sync) keep(ctx context.Context, view cluster.View) error {
	config, fault := s.config(view)
	owner := Owner{NodeName: s.opts.NodeName, NodeUID: view.Node.UID, MachineID: view.Node.MachineID}
	if err := s.opts.Installer.Install(ctx, owner, config); err != nil {
		return err
	}
	if fault != nil {
		return fault
	}
	return s.opts.Installer.Health(ctx)
}

// config returns the content of the ConfigMap, or an error if it is not valid.
func (s *Sync) config(view cluster.View) ([]byte, error) {
	m := view.ConfigMap
	name := reclaim.Namespace + "/" + reclaim.ConfigMapName(s.opts.NodeName)
	switch {
	case m.Presence == cluster.Unknown || s.opts.Clock.Since(m.At) >= maxAge:
		return nil, errors.Join(fmt.Errorf("the state of ConfigMap %s is unknown: the configuration stays as it is", name), view.Fault)
	case m.Presence == cluster.Absent:
		return nil, fmt.Errorf("there is no ConfigMap %s: the configuration stays as it is", name)
	case !m.HasKey:
		return nil, refuse(ReasonConfigRefused, "ConfigMap %s has no key %s: the configuration stays as it is; add the key", name, reclaim.ConfigKey)
	}
	if _, err := reclaim.Parse(reclaim.ConfigKey, []byte(m.Text)); err != nil {
		return nil, refuse(ReasonConfigRefused, "ConfigMap %s: %v; the configuration on the host stays as it is until this is corrected", name, err)
	}
	return []byte(m.Text), nil
}

func (s *Sync) uninstall(ctx context.Context, v Verdict) error {
	removal, err := s.opts.Installer.Uninstall(ctx)
	for _, left := range removal.Left {
		s.opts.Log.Warn("left in place", "file", left.Path, "why", left.Why)
	}
	if err != nil {
		return fmt.Errorf("removing the agent: %w", err)
	}
	if removal.Found {
		s.opts.Log.Info("agent removed", "why", v.Why)
	}
	return nil
}

// report publishes the result of a round: to the readiness probe every time, to the log when it
// changes, and as an event if a person has to act.
func (s *Sync) report(ctx context.Context, fault error) {
	if err := writeReady(s.opts.Files, fault); err != nil {
		s.opts.Log.Error("writing the readiness file failed", "error", err)
	}
	text := ""
	if fault != nil {
		text = fault.Error()
	}
	if text != s.reported {
		s.reported = text
		s.log(text)
	}
	if refusal, ok := errors.AsType[*Refusal](fault); ok {
		s.warn(ctx, refusal)
	}
}

func (s *Sync) log(fault string) {
	if fault == "" {
		s.opts.Log.Info("agent installed and running")
		return
	}
	s.opts.Log.Warn("not ready", "why", fault)
}

// warning is an event that was created.
type warning struct {
	text string
	at   time.Time
}

// warn creates one event for a refusal, and the next for the same reason after eventInterval.
func (s *Sync) warn(ctx context.Context, r *Refusal) {
	last, reported := s.warned[r.Reason]
	if reported && (last.text == r.Error() || s.opts.Clock.Since(last.at) < eventInterval) {
		return
	}
	if err := s.opts.API.Warn(ctx, r.Reason, r.Error()); err != nil {
		s.opts.Log.Warn("creating an event failed", "error", err)
		return
	}
	s.warned[r.Reason] = warning{r.Error(), s.opts.Clock.Now()}
}

// decideOnStop decides whether to uninstall the agent. If the Verdict can change within seconds, it
// decides again.
func (s *Sync) decideOnStop(ctx context.Context) error {
	for {
		verdict, err := s.judge(s.opts.API.Read(ctx))
		switch {
		case err != nil:
			return err
		case verdict.Answer == Uninstall:
			return s.uninstall(ctx, verdict)
		case verdict.Again == 0:
			s.opts.Log.Info("agent stays installed", "verdict", verdict.Answer, "why", verdict.Why)
			return nil
		}
		s.wait(ctx, verdict.Again)
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("timed out deciding whether to uninstall the agent: %w", err)
		}
	}
}
