# Start with `make demo` and `make test`. `make` lists all targets.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

# Releases and benchmarks are built like this. hack/quick.sh adds the settings of everything else.
export CGO_ENABLED := 0
export GOFLAGS := $(filter-out -trimpath,$(shell go env GOFLAGS 2>/dev/null || true)) -trimpath

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
# Pinned in tools/dev/go.mod. Built on first use, then taken from Go's build cache.
TOOL := hack/quick.sh go tool -modfile=tools/dev/go.mod
SCRIPTS = $(shell git ls-files -co --exclude-standard '*.sh' '*.bash' '*.bats' .ci/run)

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-20s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# The other targets depend on one of these.
.PHONY: prerequisites
prerequisites:
	@hack/prerequisites.sh
build-agent build-controller build-plugin image-agent image-controller push trial: prerequisites
check-release release release-manifests verify-release readme controlplane controlplane-node: prerequisites
tmpdir month lint generate verify: prerequisites

# The demo and the tests run programs from the directory for temporary files.
.PHONY: tmpdir
tmpdir:
	@hack/tmpdir.sh
test-unit test-demo fuzz bats: tmpdir

.PHONY: build
build: build-agent build-controller build-plugin ## Build the agent, the controller and the kubectl plugin, static, into bin/

BIN ?= bin
# For the shell, because the functions of make split a path at its spaces.
absolute_bin = "$$(realpath -m '$(BIN)')"
# -buildvcs also records tags, so the same commit would give other bytes once it is tagged.
build_info = version=$(VERSION) commit=$(shell git rev-parse HEAD 2>/dev/null) \
  date=$(shell TZ=UTC git log -1 --no-show-signature --date=format-local:%Y-%m-%dT%H:%M:%SZ --format=%cd 2>/dev/null)
# The programs run on other computers, so the builder's processor level and build mode do not apply.
# The default mode is static on Linux, and unlike exe, it keeps address randomization on Windows.
go_build = CGO_ENABLED=0 GOAMD64=v1 GOARM64=v8.0 go build -buildmode=default -trimpath -buildvcs=false \
  -ldflags '-s -w $(build_info:%=-X 5spot.finos.org/node-reclaim/internal/version.%)'
build-agent: ## Build only the agent
build-agent: PROGRAM := 5spot-reclaim-agent
build-controller: ## Build only the controller
build-controller: PROGRAM := 5spot-controller
build-plugin: ## Build only the kubectl plugin
build-plugin: PROGRAM := kubectl-fivespot
build-plugin: SOURCE := tools/kubectl-fivespot
.PHONY: build-agent build-controller build-plugin
build-agent build-controller build-plugin: build-%:
	$(go_build) -o '$(BIN)'/$(PROGRAM) ./$(or $(SOURCE),cmd/$(PROGRAM))

# The registry in the names of the images.
REGISTRY ?= localhost
ARCHES ?= amd64 arm64
.PHONY: image
image: image-agent image-controller ## Build both OCI images for amd64 and arm64 into bin/image: a layout each, and a .tar for containerd

# The installer runs as root, because the directories that it writes to belong to root. Its manifest
# drops all capabilities.
image-agent: PROGRAM := 5spot-reclaim-agent
image-agent: ABOUT := -user 0:0 -about 'Installs the 5-Spot reclaim agent on nodes with its label'
image-controller: PROGRAM := 5spot-controller
image-controller: ABOUT := -user 65532:65532 -about 'Adds workstations to child clusters on a schedule, and removes them when their owners need them'
# The controller gets the time zone rules of this computer, or of TZDIR, if they are newer than Go's.
image-controller: ABOUT += -zoneinfo "$$(realpath -m "$${TZDIR:-/usr/share/zoneinfo}")" -goroot "$$(go env GOROOT)"
# arm64 is cross-compiled. The builds are reproducible.
.PHONY: image-agent image-controller
image-agent image-controller: image-%:
	for arch in $(ARCHES); do GOOS=linux GOARCH=$$arch $(MAKE) --no-print-directory build-$* BIN='$(BIN)'/linux-$$arch; done
	go run -C tools/image . -name '$(REGISTRY)/$(PROGRAM):$(VERSION)' -version '$(VERSION)' $(ABOUT) -out $(absolute_bin)/image/$(PROGRAM) \
	  $(foreach arch,$(ARCHES),$(arch)=$(absolute_bin)/linux-$(arch)/$(PROGRAM))

.PHONY: push
push: ## Push the images of `make image` or `make release` to the registry that they were built for
	for program in 5spot-controller 5spot-reclaim-agent; do go run -C tools/image . -push $(absolute_bin)/image/$$program; done

.PHONY: trial
trial: ## Build the images for one architecture and the plugin, push the images, and write the install files into bin/trial (REGISTRY, ARCH)
	@hack/trial.sh '$(VERSION)' bin/trial

.PHONY: check-release
check-release: ## Run the gates of a release for this architecture, without the signature: vulnerabilities, SBOM, manifests
	@hack/quick.sh hack/release.sh --check

.PHONY: release
release: ## Build a signed release of this commit into bin/release (VERSION, REGISTRY, COSIGN_KEY)
	@REGISTRY='$(REGISTRY)' hack/release.sh '$(VERSION)'

.PHONY: release-manifests
release-manifests: ## Write only the manifests, charts, samples and manual of a release into bin/manifests (VERSION, REGISTRY)
	@REGISTRY='$(REGISTRY)' hack/release-manifests.sh '$(VERSION)' bin/manifests

.PHONY: verify-release
verify-release: ## Check signature, checksums and images of bin/release, and that a build of this commit is identical
	@hack/verify-release.sh

# After Ctrl-C, `go run` fails even if its program succeeds. The demo builds the agent.
.PHONY: demo
demo: tmpdir controlplane ## Lend a machine to a cluster, start `java` on it, and measure the removal
	hack/quick.sh go build -ldflags='-s -w' -o bin/demo ./demo
	@exec hack/quick.sh env -u GOGC bin/demo

.PHONY: readme
readme: ## Run the demo, and write its output and its picture into the README (an idle machine)
	@hack/readme.sh

.PHONY: controlplane
controlplane: ## Download or build etcd, kube-apiserver, kubectl and the CAPI core manager into the user's cache
	tools/controlplane/build.sh

# The tests with a real node need root, and their first build takes some minutes more. Without root,
# they are skipped.
node := $(if $(filter 0,$(shell id -u)),-node)

.PHONY: controlplane-node
controlplane-node: ## Provide kubelet, kube-controller-manager and kube-scheduler as well
	@hack/need.sh systemd-nspawn:systemd-container debootstrap busybox nft:nftables qemu-system-x86_64:qemu-system-x86 debugfs:e2fsprogs
	tools/controlplane/build.sh node

.PHONY: test-unit
test-unit: ## Run the tests that need neither root nor a control plane; Go caches the results of unchanged packages
	hack/quick.sh go test -short -vet=off $$(go list ./... | grep -vE '/test/(integration|e2e)(/|$$)')

# Without root, the tests that lack one of these programs are skipped.
.PHONY: test-programs
test-programs:
	@hack/need.sh jq dash busybox dbus-daemon python3 systemd-analyze:systemd ip:iproute2 nft:nftables iptables ipset shellcheck setfacl:acl mkfs.btrfs:btrfs-progs sysctl:procps || true

.PHONY: test
test: tmpdir controlplane test-programs ## Run the unit tests, scenarios, bats, and the main paths with a real control plane; the last line is the total
	@hack/quick.sh hack/test.sh quick

.PHONY: test-slow
test-slow: tmpdir controlplane$(node) test-programs ## Run the tests that `make test` leaves out: real nodes, upgrades, Helm; needs root
	@hack/quick.sh hack/test.sh slow

test-race: ## Run test-race-packages and test-race-scenarios at once; needs gcc
test-race-packages: ## Run the tests of the agent and the controller with the race detector
.PHONY: test-race test-race-packages
test-race test-race-packages: test-%: tmpdir controlplane
	@hack/need.sh gcc
	@hack/need.sh dbus-daemon python3 ip:iproute2 setfacl:acl mkfs.btrfs:btrfs-progs sysctl:procps || true
	@hack/quick.sh hack/test.sh $*

.PHONY: test-race-scenarios
test-race-scenarios: tmpdir ## Run all but the heaviest scenarios with the race detector
	@hack/need.sh gcc
	@hack/quick.sh hack/test.sh race-scenarios

.PHONY: test-demo
test-demo: ## Run the demo with the agent and with the shell tool
	@hack/test-demo.sh

.PHONY: test-bash
test-bash: tmpdir controlplane ## Run the bats tests with bash 4.4; needs micromamba, mamba or conda
	@hack/quick.sh hack/test-bash.sh

.PHONY: test-settings
test-settings: tmpdir controlplane ## Run a few tests in imitations of Ubuntu, of a container and of a computer with only cgroup v2; needs root
	@hack/quick.sh hack/test-settings.sh

.PHONY: month
month: ## Simulate four weeks of lent workstations, into bin/bench/month.md; fails when an invariant is violated (14 CPU-minutes)
	go run ./test/bench/month -out bin/bench/month.md

.PHONY: bench-agent
bench-agent: tmpdir controlplane ## Measure the agent and similar programs, into bin/bench/agent.md; fails when a budget is missed (root, an idle machine)
	@hack/need.sh forkstat extrace pgrep:procps
	go run ./test/bench/agent

.PHONY: bench-controller
bench-controller: tmpdir controlplane ## Measure the controller and similar programs, into bin/bench/controller.md; fails when a budget is missed (an idle machine; root before Linux 6.6)
	go run ./test/bench/controller

# bench-node and test-node use the real programs in K0S and K0SMOTRON, if set. RUN selects by name,
# for example Guard or Node/reclaim.
RUN ?= .
.PHONY: bench-node
bench-node: tmpdir controlplane-node ## Measure reclaims with a real kubelet, the owner's build and a shutdown, into bin/bench/node.md; fails when a budget is missed (root, an idle machine)
	go test -run=NONE -bench='$(RUN)' -benchtime=1x -v ./test/e2e

.PHONY: bench
bench: ## Run bench-agent, bench-controller, bench-node and month, one after the other; the reclaim with kube-router is measured separately
	$(MAKE) -k -j1 bench-agent bench-controller bench-node month

.PHONY: fuzz
fuzz: ## Run each fuzz test for a minute (FUZZTIME)
	@hack/quick.sh hack/fuzz.sh

.PHONY: test-node
test-node: tmpdir controlplane-node ## Test real nodes (systemd, containerd, kubelet) one at a time, and print their times; needs root
	SLOW_TESTS=1 hack/quick.sh go test -count=1 -timeout=90m -parallel=1 -run='$(RUN)' -v ./test/e2e

.PHONY: test-topology
test-topology: tmpdir controlplane-node ## Follow the manual with a hosted control plane, from the tutorial to the removal; needs root, K0S, K0SMOTRON and PROGRAMS
	go test -tags=topology -count=1 -timeout=90m -v ./test/topology

.PHONY: bats
bats: ## Run the shell tool's tests alone
	hack/quick.sh bats/run.sh

.PHONY: lint
lint: ## Check Go and shell style, the manifests against their schemas, and the alerts
	@hack/need.sh shellcheck
	$(TOOL) golangci-lint run
	shellcheck $(SCRIPTS)
	$(TOOL) shfmt -i 2 -ci -d $(SCRIPTS)
	hack/quick.sh hack/manifests.sh
	hack/monitoring.sh

.PHONY: generate
generate: ## Write the generated files: CRD, deepcopy functions, docs/reference/api.md, the controller's role, the ClusterResourceSet's copy of the node agent
	$(TOOL) controller-gen object crd paths=./api/v1alpha1 paths=./api/v1beta1 output:crd:dir=deploy/crds
	$(TOOL) controller-gen rbac:roleName=5spot-controller,headerFile=deploy/controller/rbac/reach.txt paths=./controller/... output:rbac:dir=deploy/controller/rbac
	$(TOOL) crd-ref-docs --source-path=api/v1beta1 --renderer=markdown --output-path=docs/reference/api.md --log-level=ERROR \
	  --config=tools/dev/api-docs/config.yaml --templates-dir=tools/dev/api-docs
	$(TOOL) kustomize build deploy/node-agent --output deploy/node-agent/clusterresourceset/node-agent.yaml

.PHONY: verify
verify: ## Fail when a generated file or a go.mod is stale
	@hack/verify.sh
