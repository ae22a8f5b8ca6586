// Package deploy gives programs the manifests of their own version.
package deploy

import "embed"

// Files are the manifests that the kubectl plugin compares a cluster with, and its default machine.
//
//go:embed admission controller/rbac/role.yaml samples/scheduledmachine.yaml
var Files embed.FS
