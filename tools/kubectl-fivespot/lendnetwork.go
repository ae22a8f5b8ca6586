package main

import (
	"fmt"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// setNetworking applies --host-networking to the template, unless the two contradict each other.
func (o *lendOptions) setNetworking(model lend.Model) error {
	if o.networking == "" {
		return nil
	}
	value, known := map[string]v1beta1.HostNetworking{
		"shared": v1beta1.HostNetworkingShared, "dedicated": v1beta1.HostNetworkingDedicated,
	}[strings.ToLower(inventory.Clean(o.networking))]
	if !known {
		return fmt.Errorf("--host-networking %q: choose Shared or Dedicated", o.networking)
	}
	if err := model.Set(map[string]any{"hostNetworking": string(value)}); err != nil {
		return err
	}
	sm, err := model.Typed()
	if err != nil {
		return fmt.Errorf("--like %s: %w", o.like, err)
	}
	if value == v1beta1.HostNetworkingShared && k0smotron.HasOwnNetwork(sm) {
		return fmt.Errorf("--host-networking Shared: %s sets up a network namespace in spec.bootstrapSpec; use --like with a template that omits it", o.like)
	}
	return k0smotron.ValidateNetworking(sm)
}
