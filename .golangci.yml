version: "2"

run:
  build-tags: [topology]
  allow-parallel-runners: true # another clone may be linted at the same time

linters:
  default: none
  enable:
    # correctness
    - bodyclose
    - errcheck
    - errorlint
    - gocritic
    - gosec
    - govet
    - ineffassign
    - noctx
    - staticcheck
    - unconvert
    - unparam
    - unused
    - wastedassign
    # conventions of this repository
    - depguard
    - dupl
    - forbidigo
    - funlen
    - gochecknoglobals
    - gochecknoinits
    - gocyclo
    - misspell
    - nolintlint
    - revive
    # tests
    - testifylint
    - usetesting

  settings:
    depguard:
      rules:
        contract: # every client of the contract imports it, so it has few dependencies
          list-mode: strict
          files: ["**/api/reclaim/*.go", "!$test"]
          allow:
            - $gostd
            - github.com/pelletier/go-toml/v2
        types:
          list-mode: strict
          files: ["**/api/v1beta1/*.go", "!$test"]
          allow:
            - $gostd
            - k8s.io/api
            - k8s.io/apimachinery
        agent:
          list-mode: lax
          files: ["**/agent/**/*.go", "!$test"]
          deny:
            - pkg: 5spot.finos.org/node-reclaim/controller
              desc: the agent and the controller share the contract in api/reclaim, nothing else
            - pkg: 5spot.finos.org/node-reclaim/api/v1beta1
              desc: the agent only reads its own Node, not ScheduledMachines
            - pkg: sigs.k8s.io/controller-runtime
              desc: too heavy for a workstation; use the metadata client
            - pkg: k8s.io/client-go/kubernetes$
              desc: too heavy for a workstation; use the metadata client
        controller:
          list-mode: lax
          files: ["**/controller/**/*.go", "!$test"]
          deny:
            - pkg: 5spot.finos.org/node-reclaim/agent
              desc: the agent and the controller share the contract in api/reclaim, nothing else
        pure: # pure functions: no I/O; the current time is an argument
          list-mode: lax
          files: ["**/agent/match/*.go", "**/controller/schedule/*.go", "**/controller/repair/*.go", "**/controller/waking/*.go", "**/controller/k0smotron/*.go", "**/controller/capi/*.go", "!**/controller/capi/{client,deletion,discover}.go", "!$test"]
          deny:
            - pkg: k8s.io/client-go
              desc: a pure package has no client
            - pkg: sigs.k8s.io/controller-runtime
              desc: a pure package has no client
            - pkg: os
              desc: a pure package does no I/O
            - pkg: net
              desc: a pure package does no I/O
    dupl:
      threshold: 120
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for a condition (require.Eventually, a channel) instead of sleeping
        - pattern: ^(log|klog)\.Fatal.*$
          msg: return the error; only main ends the process
        - pattern: ^os\.Exit$
          msg: return the error; only main ends the process
    funlen:
      lines: 50
      statements: 30
    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-tags: [experimental]
      disabled-checks:
        - hugeParam # arguments are copied, so that the callee cannot modify them
        - rangeValCopy
    gocyclo:
      min-complexity: 15
    gosec:
      excludes:
        - G101 # reports constants that only have the name of a Secret
        - G104 # errcheck covers it
        - G115 # kernel messages have integers of fixed width, and lengths are checked when they are decoded
        - G204 # the caller chooses the program
        - G301 # other users have to read the files of installers and fixtures
        - G302 # as G301
        - G304 # the caller chooses the path
        - G306 # as G301
        - G404 # random numbers are only used for jitter and message numbers, not for secrets
        - G702 # as G204
        - G703 # as G304
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: context-as-argument
        - name: early-return
        - name: error-naming
        - name: error-strings
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
    testifylint:
      disable: [float-compare] # the compared values were set exactly
    staticcheck:
      checks: [all, -QF*, -ST1000, -ST1003, -ST1011, -ST1016, -ST1020, -ST1021, -ST1022] # revive checks comments; QF only suggests style

  exclusions:
    generated: strict
    presets:
      - std-error-handling # closing, printing
    rules:
      # Servers and watchers are stopped in order. A context would kill them.
      - linters: [noctx]
        text: os/exec\.Command must not be called
      # Tests may have long tables, repeated rows, and fixtures in variables.
      - path: _test\.go$
        linters: [dupl, funlen, gochecknoglobals, gocyclo, gosec, noctx, unparam]
      # Receiving from a channel ignores no error.
      - linters: [errcheck]
        source: case <-
      # The constants of a set may have comments such as "Armed: a match creates a request."
      - linters: [revive]
        text: comment on exported const \w+ should be of the form
      # Only tests are forbidden to sleep.
      - path-except: _test\.go$
        linters: [forbidigo]
        text: time\.Sleep
      - path: (^|/)main(_test)?\.go$ # including TestMain
        linters: [forbidigo]
        text: Fatal|Exit
      # By convention, a Kubernetes API package has one variable per group and version.
      - path: api/v1beta1/groupversion\.go$
        linters: [gochecknoglobals]

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes: [5spot.finos.org]
  exclusions:
    generated: strict
