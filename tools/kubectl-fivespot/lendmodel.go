package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// model returns the model of new machines, changed by the flags. It connects to the cluster only if
// it has to, so that manifests can be generated without one.
func (p *plugin) model(ctx context.Context, o *lendOptions) (lend.Model, error) {
	model, err := p.like(ctx, inventory.Clean(o.like))
	if err != nil {
		return model, err
	}
	if err := o.setFields(model); err != nil || o.like != "" {
		return model, err
	}
	if o.duration != "" {
		model.RemoveHours()
	}
	if o.cluster != "" && o.k0sVersion != "" {
		return model, nil
	}
	m, err := p.machines(editRole)
	switch {
	case err != nil && o.dryRun == "client":
		return model, fmt.Errorf("%w; without a cluster, give --cluster-name and --k0s-version", err)
	case err != nil:
		return model, err
	}
	return model, model.Discover(ctx, m, m.namespace)
}

// setFields applies the flags that each stand for one field.
func (o *lendOptions) setFields(model lend.Model) error {
	if err := cmp.Or(o.setNetworking(model), model.SetVersion(inventory.Clean(o.k0sVersion))); err != nil {
		return err
	}
	return model.Set(map[string]any{
		"clusterName":    strings.ToLower(inventory.Clean(o.cluster)),
		"killIfCommands": o.entries(),
	})
}

// checkNew returns an error if a new machine would have no list of programs, no time zone or no hours.
// Existing machines keep their spec, so they need none of these.
func (o *lendOptions) checkNew(machines []*lend.Machine) error {
	i := slices.IndexFunc(machines, func(m *lend.Machine) bool { return !m.Exists })
	if i < 0 {
		return nil
	}
	if o.like == "" && o.programs == nil {
		return fmt.Errorf("%s needs --programs with its owner's programs, or --like with a template; for IntelliJ IDEA, VS Code and Steam games, give "+
			"--programs 'comm:idea,comm:fsnotifier,com.intellij.idea.Main,comm:code,/reaper SteamLaunch'; docs/reference/matching.md has more entries", machines[i].GetName())
	}
	if sm, err := machines[i].Typed(); err == nil && sm.Spec.Schedule.IsEmpty() && o.duration == "" {
		return fmt.Errorf("--like %s: its schedule has no hours, so %s would never be lent; give --for, or add spec.schedule.windows to the template", o.like, sm.Name)
	}
	return checkZones(machines)
}

func (p *plugin) like(ctx context.Context, like string) (lend.Model, error) {
	if like == "" {
		return lend.Sample()
	}
	if !isManifest(like) {
		return p.existing(ctx, like, "use --like with an existing machine or a manifest, or omit it")
	}
	manifest, err := os.Open(like)
	if err != nil {
		return lend.Model{}, fmt.Errorf("--like: %w", err)
	}
	defer manifest.Close()
	model, err := lend.Parse(manifest)
	if err != nil {
		return model, fmt.Errorf("--like %s: %w", like, err)
	}
	return model, nil
}

// isManifest reports whether the value of --like is a path. scheduledmachines/ws-1 is one if that file
// exists, whereas ws-1 and sm/ws-1 always name a machine.
func isManifest(like string) bool {
	name := strings.TrimPrefix(like, "sm/")
	if _, err := os.Stat(like); err != nil {
		name = machineName(like)
	}
	return strings.ContainsAny(name, `/\`) || slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

func (p *plugin) existing(ctx context.Context, name, remedy string) (lend.Model, error) {
	m, err := p.machines(editRole)
	if err != nil {
		return lend.Model{}, err
	}
	model, err := lend.Get(ctx, m, client.ObjectKey{Namespace: m.namespace, Name: machineName(name)})
	if apierrors.IsNotFound(err) {
		return model, fmt.Errorf("there is no ScheduledMachine %s in %s; %s", name, m.place(), remedy)
	}
	return model, m.explain(err)
}

// machineName returns the name of the ScheduledMachine for one that is typed as in an inventory
// (WS-1) or for kubectl (sm/ws-1, scheduledmachine.5spot.finos.org/ws-1).
func machineName(typed string) string {
	resource := regexp.MustCompile(`^(sm|scheduledmachines?)(\.v\w+)?(\.|\.5spot[a-z.]*)?/`)
	return resource.ReplaceAllString(strings.ToLower(inventory.Clean(typed)), "")
}
