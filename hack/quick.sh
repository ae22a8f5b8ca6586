#!/usr/bin/env bash
# Runs a command with the settings with which Go compiles fastest: no debug information, little
# garbage collection, and no inlining in the libraries of Kubernetes. The demo, etcd and Cluster API
# are built like this, and share the compiled packages.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-gcflags=...k8s.io/...=-dwarf=false -l'" \
CGO_ENABLED=0 GOGC=400 exec "$@"
