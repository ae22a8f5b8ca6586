#!/usr/bin/env bash
# Runs a command with the settings with which Go compiles fastest: no debug information, little
# garbage collection, and no inlining in the libraries of Kubernetes. The demo, etcd, Cluster API, the
# tests, the tools and `make check-release` are built like this, so that they can share compiled
# packages. Releases and benchmarks are not. Without -buildvcs=false, Go would run git, which fails in a
# clone of another user.
GOFLAGS="$(go env GOFLAGS) -trimpath -buildvcs=false -gcflags=all=-dwarf=false '-gcflags=...k8s.io/...=-dwarf=false -l'" \
  CGO_ENABLED=0 GOGC=400 exec "$@"
