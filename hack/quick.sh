#!/usr/bin/env bash
# Runs a command with the settings with which Go compiles fastest: no debug information, little
# garbage collection, and no inlining in the libraries of Kubernetes. The demo, etcd, Cluster API, the
# tests and the tools are built like this, and share the compiled packages. Releases and benchmarks
# are not.
GOFLAGS="$(go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-gcflags=...k8s.io/...=-dwarf=false -l'" \
CGO_ENABLED=0 GOGC=400 exec "$@"
