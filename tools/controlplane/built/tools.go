//go:build tools

// Package built pins the programs that conda-forge does not provide. It is never compiled itself.
package built

import (
	_ "go.etcd.io/etcd/server/v3"
	_ "sigs.k8s.io/cluster-api/core"

	_ "5spot.finos.org/node-reclaim/api/reclaim" // for the versions of the product's libraries
)
