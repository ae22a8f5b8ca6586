---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    controller-gen.kubebuilder.io/version: v0.23.0
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
  name: scheduledmachines.5spot.finos.org
spec:
  group: 5spot.finos.org
  names:
    categories:
    - cluster-api
    kind: ScheduledMachine
    listKind: ScheduledMachineList
    plural: scheduledmachines
    shortNames:
    - sm
    singular: scheduledmachine
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.nodeRef.name
      name: Node
      type: string
    - jsonPath: .status.conditions[?(@.type=="Scheduled")].status
      name: Scheduled
      type: string
    - jsonPath: .status.nextActivation
      name: Opens
      type: string
    - jsonPath: .status.reclaim.returnsAt
      name: Returns
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    deprecated: true
    deprecationWarning: 5spot.finos.org/v1alpha1 is deprecated; write 5spot.finos.org/v1beta1,
      which has the same fields
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: ScheduledMachine lends a physical machine to a child cluster
          on a schedule.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec is the desired state of the machine.
            properties:
              afterReclaim:
                default: Return
                description: |-
                  afterReclaim selects how long the machine stays out of the cluster after a reclaim. Return waits
                  for spec.returnAfter. Hold waits indefinitely. The annotation 5spot.finos.org/release ends
                  either wait. DisableSchedule sets spec.schedule.enabled to false (spec.enabled if the schedule
                  is a reference), and waits until a user sets that field to true.
                enum:
                - Return
                - Hold
                - DisableSchedule
                type: string
              bootstrapSpec:
                description: bootstrapSpec is the template of the bootstrap object,
                  for example a K0sWorkerConfig.
                properties:
                  apiVersion:
                    description: apiVersion is the API version of the object, for
                      example bootstrap.cluster.x-k8s.io/v1beta2.
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io,
                        infrastructure.cluster.x-k8s.io or k0smotron.io, for example
                        infrastructure.cluster.x-k8s.io/v1beta2'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    description: kind is the kind of the object, for example K0sWorkerConfig.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: must be CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  metadata:
                    description: metadata sets labels and annotations on the object.
                      A change applies to the next Machine.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: annotations are the annotations to set on the
                          object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.annotations: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                      labels:
                        additionalProperties:
                          type: string
                        description: labels are the labels to set on the object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.labels: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                    type: object
                  spec:
                    default: {}
                    description: |-
                      spec is the spec of the object. The provider's CRD validates it, and an unknown field is an
                      error. The spec of a RemoteMachine must not be empty.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              clusterName:
                description: |-
                  clusterName is the name of the Cluster API Cluster that the machine joins. The Cluster and its
                  Secret <clusterName>-kubeconfig must be in the same namespace. The field is immutable.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'spec.clusterName: must consist of letters, digits, ''-'',
                    ''.'' and ''_'', starting with a letter or digit, for example
                    team-a'
                  rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                - message: 'spec.clusterName: cannot be changed, because the machine
                    would be left behind in the old cluster; create another ScheduledMachine'
                  rule: self == oldSelf
              enabled:
                description: |-
                  enabled controls whether the machine may be lent. If false, the machine is drained, removed and
                  kept out of the cluster. spec.schedule.enabled has the same effect. Default: true.
                type: boolean
              gracefulShutdownTimeout:
                default: 5m
                description: |-
                  gracefulShutdownTimeout is the time between the end of the schedule and the start of the drain,
                  for example 90s, 5m or 1h (at most 24h). If the schedule reopens during this time, the machine
                  stays in the cluster. Emergency removals do not wait.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout must be a whole number with unit s, m or h, at
                    most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              hostIsolation:
                description: |-
                  hostIsolation selects how far the cluster is isolated from the host. With None, the cluster
                  shares the host's mounts. Mounts gives the cluster its own mount namespace, if the host supports
                  that. Files also hides home directories, sessions and removable disks, and keeps half of the
                  free disk space for the owner. Full also blocks traffic from the host's pods to the owner's VPN,
                  containers, VMs and servers, and to NFS servers outside the cluster. Pods on other hosts can
                  still reach a server that listens on the LAN. A host that cannot provide Files or Full refuses
                  to join. A change applies from the next join. A machine has an owner unless it has no
                  killIfCommands and the hostPriority Normal. With an owner, every value but None requires Pod
                  Security in the child cluster and a host that k0smotron provisions over SSH, and Full requires
                  kube-router or a dedicated IP. Default: Full with an owner, and Mounts without one.
                enum:
                - None
                - Mounts
                - Files
                - Full
                type: string
              hostNetworking:
                description: |-
                  hostNetworking selects the Node's network. With Shared, the Node uses the host's interfaces and
                  IP address. With Dedicated, the Node gets a network namespace with a macvlan interface and an IP
                  address from DHCP, and the host does not join without them. Dedicated requires a K0sWorkerConfig
                  and a RemoteMachine without a pool or provisionJob. A change applies from the next join.
                  Default: Shared.
                enum:
                - Shared
                - Dedicated
                type: string
              hostPriority:
                description: |-
                  hostPriority is the CPU and disk priority of pods, the kubelet and containerd. With Idle, they
                  get only what the owner leaves unused. With Normal, they compete with the owner's programs. A
                  change applies from the next join, and only to hosts that k0smotron provisions over SSH.
                  Default: Idle.
                enum:
                - Idle
                - Normal
                type: string
              infrastructureSpec:
                description: infrastructureSpec is the template of the infrastructure
                  object, for example a RemoteMachine.
                properties:
                  apiVersion:
                    description: apiVersion is the API version of the object, for
                      example bootstrap.cluster.x-k8s.io/v1beta2.
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io,
                        infrastructure.cluster.x-k8s.io or k0smotron.io, for example
                        infrastructure.cluster.x-k8s.io/v1beta2'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    description: kind is the kind of the object, for example K0sWorkerConfig.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: must be CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  metadata:
                    description: metadata sets labels and annotations on the object.
                      A change applies to the next Machine.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: annotations are the annotations to set on the
                          object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.annotations: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                      labels:
                        additionalProperties:
                          type: string
                        description: labels are the labels to set on the object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.labels: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                    type: object
                  spec:
                    default: {}
                    description: |-
                      spec is the spec of the object. The provider's CRD validates it, and an unknown field is an
                      error. The spec of a RemoteMachine must not be empty.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              kata:
                description: |-
                  kata exists only for compatibility with the Rust version. The controller ignores the field, and
                  reports that in the condition NotActedUpon.
                properties:
                  key:
                    description: key is the key in the object's data.
                    maxLength: 253
                    type: string
                  kind:
                    description: 'kind is the kind of the object: ConfigMap or Secret.'
                    enum:
                    - ConfigMap
                    - Secret
                    type: string
                  name:
                    description: name is the name of the object.
                    maxLength: 253
                    type: string
                  namespace:
                    description: namespace is the namespace of the object.
                    maxLength: 63
                    type: string
                  restartService:
                    description: restartService is the systemd unit to restart.
                    maxLength: 255
                    type: string
                required:
                - kind
                - name
                type: object
              killIfCommands:
                description: |-
                  killIfCommands lists the programs that reclaim the machine. When one starts on the host, the pods
                  are killed and the machine leaves the cluster. A plain entry, such as idea, matches the command
                  name or any part of the arguments. A plain entry with a slash is only searched for in
                  the arguments. An entry of the form comm:NAME, such as comm:code or comm:Web Content, matches the
                  command name only. An entry that cannot match keeps the machine from joining. If the
                  list is empty, no agent is installed and reclaim requests are ignored.
                items:
                  maxLength: 256
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - message: 'spec.killIfCommands: an entry must be one line without
                      NUL, for example java'
                    rule: '!self.contains(''\n'') && !self.contains(''\u0000'')'
                  - message: 'spec.killIfCommands: an entry with ''/'' or a space
                      is searched for in every process''s arguments and needs at least
                      3 characters, for example /opt/idea/'
                    rule: self.matches('[^ ]') && (size(self) >= 3 || !self.matches('[
                      /]'))
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              killSwitch:
                default: false
                description: |-
                  killSwitch removes the machine immediately, without a drain, when set to true. The machine stays
                  out of the cluster until the field is false again.
                type: boolean
              kubeconfigSecretRef:
                description: |-
                  kubeconfigSecretRef selects the kubeconfig with which the controller manages this machine's
                  Node. If that kubeconfig fails, the controller does not try another. If unset, the controller
                  reads the key "value" of the Secret <clusterName>-kubeconfig.
                properties:
                  key:
                    description: 'key is the key in the Secret''s data. Default: value.'
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.kubeconfigSecretRef.key: must consist of letters,
                        digits, ''-'', ''_'' and ''.'', for example value'
                      rule: self.matches('^[A-Za-z0-9._-]+$')
                  name:
                    description: name is the name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.kubeconfigSecretRef.name: must be the name of
                        a Secret in the same namespace, for example team-a-limited'
                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                required:
                - name
                type: object
              lendWhileLocked:
                description: |-
                  lendWhileLocked lets the host join while its screen is locked, even if a program in
                  killIfCommands is running. All local sessions must be locked, and their user must not be logged
                  in remotely. Unlocking or logging in while such a program runs reclaims the machine, and so does
                  starting a listed program. Default: false.
                type: boolean
              machineTemplate:
                description: machineTemplate adds labels, annotations and a version
                  to the Cluster API Machine.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: annotations are the annotations to set on the Machine.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.annotations: keys of cluster.x-k8s.io
                        and 5spot.finos.org/scheduled-machine-uid are set by CAPI
                        and the controller; use a key of your own, for example example.org/team'
                      rule: self.all(k, !k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io')
                        && k != '5spot.finos.org/scheduled-machine-uid')
                    - message: 'spec.machineTemplate.annotations: a key must be an
                        optional DNS prefix and ''/'', then at most 63 letters, digits,
                        ''-'', ''_'' and ''.'', for example example.org/team'
                      rule: self.all(k, k.matches('^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  labels:
                    additionalProperties:
                      type: string
                    description: |-
                      labels are the labels to set on the Machine. Cluster API copies labels with the prefixes
                      node-role.kubernetes.io, node-restriction.kubernetes.io and node.cluster.x-k8s.io to the Node.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.labels: keys of cluster.x-k8s.io
                        and 5spot.finos.org/scheduled-machine are set by CAPI and
                        the controller; use a key of your own, for example example.org/team,
                        or node.cluster.x-k8s.io/team to have CAPI put it on the Node'
                      rule: self.all(k, (!k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io')
                        || k.startsWith('node.cluster.x-k8s.io/')) && k != '5spot.finos.org/scheduled-machine')
                    - message: 'spec.machineTemplate.labels: a key must be an optional
                        DNS prefix and ''/'', then at most 63 letters, digits, ''-'',
                        ''_'' and ''.''; a value must be at most 63 such characters,
                        for example example.org/team: a'
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                        && size(self[k]) <= 63)
                  version:
                    description: |-
                      version is the version of the Machine. With k0smotron it selects the k0s to download, for example
                      v1.37.4+k0s.0, unless the deprecated version in bootstrapSpec.spec overrides it.
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
              memoryReserve:
                description: |-
                  memoryReserve is the memory that pods cannot use, as a size (8Gi) or a percentage of the host's
                  memory (50%). 0% reserves nothing. If unset, the reserve is 25%, but at least 4Gi and at most
                  75%, and is raised if more memory is in use when the host joins. With hostPriority Idle, a value
                  that you set must cover the owner's programs, mapped files, k0s and up to 512Mi more. Otherwise
                  pods that fill their share end the loan. A change applies from the next join, and only to hosts
                  that k0smotron provisions over SSH.
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: 'spec.memoryReserve: must be a size with unit Mi or Gi,
                    or a percentage below 100, for example 8Gi or 25%'
                  rule: self.matches('^(0|[0-9]{1,2}%|[0-9]{1,6}([.][0-9]{1,3})?[MG]i?)$')
              nodeDrainTimeout:
                default: 5m
                description: |-
                  nodeDrainTimeout limits the drain at the end of the schedule, for example to 10m (at most 24h).
                  After the timeout, the remaining pods are deleted even if a PodDisruptionBudget protects them.
                  With 0s the drain has no limit, but the controller waits at most ten minutes for an unreachable
                  child cluster. For a broken machine the timeout is one minute, even if this value is shorter.
                  Emergency removals do not drain.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout must be a whole number with unit s, m or h, at
                    most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              nodeTaints:
                description: |-
                  nodeTaints are the taints that the controller keeps on the Node. Where possible, the Node
                  registers with these taints. Otherwise they are added once the Node is Ready.
                items:
                  description: NodeTaint is a taint that the controller keeps on the
                    Node.
                  properties:
                    effect:
                      description: effect is the effect of the taint on pods that
                        do not tolerate it.
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: key is the key of the taint, for example example.org/workload.
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: must be an optional DNS prefix
                          and ''/'', then at most 63 letters, digits, ''-'', ''_''
                          and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/,
                          kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/
                          are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      description: value is the value of the taint.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: must consist of letters,
                          digits, ''-'', ''_'' and ''.'', beginning and ending with
                          a letter or digit, for example batch'
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                  required:
                  - effect
                  - key
                  type: object
                maxItems: 50
                type: array
                x-kubernetes-list-map-keys:
                - key
                - effect
                x-kubernetes-list-type: map
              priority:
                default: 50
                description: |-
                  priority orders machines that are due to join at the same time. The machine with the highest
                  value, from 0 to 255, goes first. Default: 50.
                format: int32
                maximum: 255
                minimum: 0
                type: integer
              returnAfter:
                description: |-
                  returnAfter is how long a reclaimed machine stays out if afterReclaim is Return, for example
                  30m, 12h or 2d (at most 7d). The machine then rejoins once its schedule is open and no listed
                  program is running. A repeated reclaim is held for longer, and one for a shortage of memory
                  usually for less; see docs/start/scheduledmachine.md#after-a-reclaim. Default: 12h.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: 'spec.returnAfter: must be a whole number with unit s,
                    m, h or d, at most 7d, for example 12h'
                  rule: 'self.matches(''^[0-9]{1,6}[smhd]$'') && (self.endsWith(''d'')
                    ? int(self.substring(0, size(self) - 1)) <= 7 : duration(self)
                    <= duration(''168h''))'
              schedule:
                description: schedule defines when the machine is in the cluster.
                properties:
                  apiVersion:
                    description: |-
                      apiVersion is the API version of the schedule provider, for example
                      spotschedules.5spot.finos.org/v1alpha1.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.apiVersion: the group must be spotschedules.5spot.finos.org,
                        for example spotschedules.5spot.finos.org/v1alpha1'
                      rule: self.matches('^spotschedules[.]5spot[.]finos[.]org/[A-Za-z0-9][A-Za-z0-9.-]*$')
                  cron:
                    description: |-
                      cron is a cron expression with five fields. The schedule is open during every minute that
                      matches. This field cannot be combined with daysOfWeek, hoursOfDay or windows.
                    maxLength: 256
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.cron: must have five fields (minute,
                        hour, day of month, month and day of week), for example ''*
                        9-17 * * 1-5'''
                      rule: self.matches('^[ \\t]*[0-9A-Za-z*,/?-]+([ \\t]+[0-9A-Za-z*,/?-]+){4}[
                        \\t]*$')
                  daysOfWeek:
                    description: |-
                      daysOfWeek lists the days on which the schedule is open. An item is a day (mon), a range
                      (mon-fri), or several of these separated by commas. A range can wrap around (fri-mon).
                    items:
                      maxLength: 64
                      type: string
                      x-kubernetes-validations:
                      - message: 'daysOfWeek: must be days or ranges of days, for
                          example mon-fri or sat,sun'
                        rule: self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)(
                          *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)(
                          *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')
                    maxItems: 7
                    type: array
                    x-kubernetes-list-type: atomic
                  enabled:
                    default: true
                    description: |-
                      enabled controls whether the schedule is in effect. If false, the machine is drained, removed
                      and kept out of the cluster.
                    type: boolean
                  except:
                    description: |-
                      except lists dates on which the schedule stays closed, from midnight to midnight in the
                      schedule's time zone. An item is a date (2026-12-24) or an inclusive range
                      (2026-12-24/2027-01-02). Kustomize turns an unquoted date into 2026-12-24T00:00:00Z, which is
                      accepted as the same date.
                    items:
                      maxLength: 21
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.schedule.except: must be a valid date or date
                          range, for example 2026-12-24 or 2026-12-24/2027-01-02'
                        rule: (self + '/').matches('^((20[0-9]{2}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?/){1,2}$')
                      - message: 'spec.schedule.except: a range must begin with the
                          earlier date, for example 2026-12-24/2027-01-02'
                        rule: size(self) < 21 || self.substring(0, 10) <= self.substring(11)
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: set
                  hoursOfDay:
                    description: |-
                      hoursOfDay lists the hours in which the schedule is open. An item is an hour (9), a range
                      (9-17), or several of these separated by commas. A range includes its last hour, so 9-17 ends at
                      18:00, and can wrap around midnight (22-6).
                    items:
                      maxLength: 96
                      type: string
                      x-kubernetes-validations:
                      - message: 'hoursOfDay: must be hours from 0 to 23 or ranges
                          of hours, for example 9-17 or 22-6'
                        rule: self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?(
                          *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)* *$')
                    maxItems: 24
                    type: array
                    x-kubernetes-list-type: atomic
                  kind:
                    description: kind is the kind of the schedule provider, for example
                      TimeBasedSpotSchedule.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.kind: must be CamelCase, for example
                        TimeBasedSpotSchedule'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  name:
                    description: name is the name of the schedule provider, in the
                      namespace of the ScheduledMachine.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.name: must be a valid object name, for
                        example office-hours'
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                  openUntil:
                    description: |-
                      openUntil opens the schedule once, from now until this time, for example 2026-12-24T18:00:00Z. A
                      date in except, a disabled schedule, the kill switch and the hold after a reclaim still keep the
                      machine out.
                    format: date-time
                    pattern: ^2[0-9]{3}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-][01][0-9]:[0-5][0-9])$
                    type: string
                  timezone:
                    description: |-
                      timezone is the IANA name of the schedule's time zone, for example Europe/Berlin. A new machine
                      with an owner needs it, unless its schedule is a reference. If unset, the zone is UTC. For a
                      referenced TimeBasedSpotSchedule or CapitalMarketsSchedule, set the time zone in that object.
                    maxLength: 64
                    minLength: 1
                    type: string
                  windows:
                    description: |-
                      windows lists several pairs of daysOfWeek and hoursOfDay. The schedule is open during each
                      window. This field cannot be combined with daysOfWeek, hoursOfDay or cron.
                    items:
                      description: Window is a pair of days and hours. The schedule
                        is open in the listed hours of the listed days.
                      properties:
                        daysOfWeek:
                          description: daysOfWeek lists the window's days, in the
                            format of spec.schedule.daysOfWeek.
                          items:
                            maxLength: 64
                            type: string
                            x-kubernetes-validations:
                            - message: 'daysOfWeek: must be days or ranges of days,
                                for example mon-fri or sat,sun'
                              rule: self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)(
                                *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)(
                                *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')
                          maxItems: 7
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        hoursOfDay:
                          description: hoursOfDay lists the window's hours, in the
                            format of spec.schedule.hoursOfDay.
                          items:
                            maxLength: 96
                            type: string
                            x-kubernetes-validations:
                            - message: 'hoursOfDay: must be hours from 0 to 23 or
                                ranges of hours, for example 9-17 or 22-6'
                              rule: self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?(
                                *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)*
                                *$')
                          maxItems: 24
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - daysOfWeek
                      - hoursOfDay
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
                x-kubernetes-validations:
                - message: 'spec.schedule: a reference needs apiVersion, kind and
                    name, for example apiVersion: spotschedules.5spot.finos.org/v1alpha1,
                    kind: TimeBasedSpotSchedule, name: office-hours'
                  rule: has(self.apiVersion) == has(self.kind) && has(self.kind) ==
                    has(self.name)
                - message: 'spec.schedule: a reference (apiVersion, kind, name) cannot
                    be combined with daysOfWeek, hoursOfDay, windows or cron; keep
                    one form'
                  rule: '!has(self.name) || (!has(self.cron) && (!has(self.windows)
                    || size(self.windows) == 0) && (!has(self.daysOfWeek) || size(self.daysOfWeek)
                    == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule.timezone: cannot be set with a schedule
                    reference; set the time zone in the referenced schedule'
                  rule: '!has(self.kind) || !(self.kind in [''TimeBasedSpotSchedule'',
                    ''CapitalMarketsSchedule'']) || !has(self.timezone) || self.timezone
                    == ''UTC'''
                - message: 'spec.schedule: cron cannot be combined with daysOfWeek
                    or hoursOfDay; keep one form, for example cron: ''* 9-17 * * 1-5'''
                  rule: '!has(self.cron) || ((!has(self.daysOfWeek) || size(self.daysOfWeek)
                    == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule: windows cannot be combined with cron, daysOfWeek
                    or hoursOfDay; move the days and hours into a window, for example
                    windows: [{daysOfWeek: [mon-fri], hoursOfDay: [''19-6'']}]'
                  rule: '!has(self.windows) || size(self.windows) == 0 || (!has(self.cron)
                    && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay)
                    || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule: give daysOfWeek and hoursOfDay, for example
                    daysOfWeek: [mon-fri], hoursOfDay: [''9-17''], or windows, or
                    cron, or a reference'
                  rule: has(self.name) || has(self.cron) || (has(self.windows) &&
                    size(self.windows) > 0) || (has(self.daysOfWeek) && size(self.daysOfWeek)
                    > 0) == (has(self.hoursOfDay) && size(self.hoursOfDay) > 0)
              wakeOnLAN:
                description: |-
                  wakeOnLAN enables Wake-on-LAN for a host that should be lent but does not answer over SSH. A
                  host that is held out or disabled is never woken. A host that refuses to join after being woken
                  is not woken again for 12 hours. If the host refuses because of /etc/5spot/keep, waking is
                  suspended until its next join or `kubectl fivespot return`.
                properties:
                  address:
                    description: |-
                      address is the IPv4 address to send the packet to: the broadcast address of the host's subnet,
                      or a relay. Link-local and multicast addresses and 255.255.255.255 are refused, because no router
                      forwards them.
                    maxLength: 15
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.wakeOnLAN.address: must be the IPv4 broadcast
                        address of the host''s subnet, or a relay, for example 192.0.2.255;
                        not link-local, multicast or 255.255.255.255'
                      rule: self.matches('^([1-9][0-9]?|1[0-9]{2}|2[01][0-9]|22[0-3])([.]([1-9]?[0-9]|1[0-9]{2}|2[0-4][0-9]|25[0-5])){3}$')
                        && !self.startsWith('169.254.')
                  macAddress:
                    description: macAddress is the MAC address of the host's wired
                      network card, for example 3c:52:82:0a:1b:2c.
                    maxLength: 17
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.wakeOnLAN.macAddress: must be the address of
                        one network card, as ip link shows it, for example 3c:52:82:0a:1b:2c'
                      rule: self.matches('^[0-9A-Fa-f][02468ACEace]([:-][0-9A-Fa-f]{2}){5}$')
                        && !self.matches('^[0:-]*$')
                  port:
                    description: 'port is the UDP port, 7 or 9. Default: 9.'
                    enum:
                    - 7
                    - 9
                    format: int32
                    type: integer
                required:
                - address
                - macAddress
                type: object
            required:
            - bootstrapSpec
            - clusterName
            - infrastructureSpec
            - schedule
            type: object
            x-kubernetes-validations:
            - message: 'spec.returnAfter: requires afterReclaim: Return; set spec.afterReclaim
                to Return in the same change (earlier versions stored DisableSchedule
                by default), or remove spec.returnAfter'
              rule: '!has(self.returnAfter) || !has(self.afterReclaim) || self.afterReclaim
                == ''Return'''
          status:
            description: status is the observed state of the machine.
            properties:
              appliedNodeTaints:
                description: |-
                  appliedNodeTaints are the taints that the controller owns on the Node. The controller records
                  each taint here before applying it, and never removes a taint that is not listed.
                items:
                  description: NodeTaint is a taint that the controller keeps on the
                    Node.
                  properties:
                    effect:
                      description: effect is the effect of the taint on pods that
                        do not tolerate it.
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: key is the key of the taint, for example example.org/workload.
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: must be an optional DNS prefix
                          and ''/'', then at most 63 letters, digits, ''-'', ''_''
                          and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/,
                          kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/
                          are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      description: value is the value of the taint.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: must consist of letters,
                          digits, ''-'', ''_'' and ''.'', beginning and ending with
                          a letter or digit, for example batch'
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                  required:
                  - effect
                  - key
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              bootstrapRef:
                description: bootstrapRef is the object created from spec.bootstrapSpec.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              conditions:
                description: conditions are the current conditions of the machine.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              hostMayWrite:
                description: |-
                  hostMayWrite is true while the condition HostAway is present for a host that may still write to
                  the volumes of its Node. Such a host is not abandoned automatically.
                type: boolean
              inSchedule:
                description: inSchedule is true while the schedule is open, even if
                  the machine is disabled.
                type: boolean
              infrastructureRef:
                description: infrastructureRef is the object created from spec.infrastructureSpec.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              lastHost:
                description: |-
                  lastHost identifies the host if its Node is named differently from the ScheduledMachine. If the
                  host registers that Node without a Machine, the controller removes the Node.
                properties:
                  machineID:
                    description: machineID is the machine ID that the kubelet reports.
                    type: string
                  nodeName:
                    description: nodeName is the name of the Node.
                    type: string
                required:
                - machineID
                - nodeName
                type: object
              lastKubeletPort:
                description: |-
                  lastKubeletPort is the port of the kubelet in the current or last loan, or "none" if it had its
                  own network. The controller probes that port to find a kubelet that a clean-up has left running.
                type: string
              lastScheduledTime:
                description: lastScheduledTime is when the last Machine was created.
                format: date-time
                type: string
              machineRef:
                description: machineRef is the Cluster API Machine.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              message:
                description: message explains the phase in one or two sentences.
                type: string
              nextActivation:
                description: nextActivation is when the schedule opens next.
                format: date-time
                type: string
              nextCleanup:
                description: nextCleanup is when the schedule closes next.
                format: date-time
                type: string
              nodeRef:
                description: |-
                  nodeRef is the machine's Node in the child cluster. While the child cluster is unreachable, it
                  is the last known Node.
                properties:
                  apiVersion:
                    default: v1
                    description: apiVersion is the API version of a Node, always v1.
                      The Rust version requires this field.
                    type: string
                  kind:
                    default: Node
                    description: kind is the kind of the object, always Node.
                    type: string
                  name:
                    description: name is the name of the Node.
                    type: string
                  uid:
                    description: uid is the UID of the Node, which distinguishes it
                      from a later Node with the same name.
                    type: string
                required:
                - name
                type: object
              observedGeneration:
                description: observedGeneration is the generation of the spec that
                  this status is based on.
                format: int64
                type: integer
              phase:
                description: phase summarizes the state of the machine; the conditions
                  have the details.
                enum:
                - Pending
                - Active
                - ShuttingDown
                - Inactive
                - Disabled
                - Terminated
                - EmergencyRemove
                - Error
                type: string
              providerID:
                description: providerID is the Node's identifier at the infrastructure
                  provider.
                type: string
              ready:
                default: false
                description: ready is true while phase is Active.
                type: boolean
              reclaim:
                description: |-
                  reclaim is the record of the last emergency removal that the Node requested, and of the hold
                  that follows it.
                properties:
                  annotationsClearedAt:
                    description: annotationsClearedAt is a deprecated field that is
                      no longer written. Read nodeDeletedAt instead.
                    format: date-time
                    type: string
                  cordonedAt:
                    description: cordonedAt is when the Node was cordoned.
                    format: date-time
                    type: string
                  eventRecordedAt:
                    description: eventRecordedAt is a deprecated field that is no
                      longer written. Read machineGoneAt instead.
                    format: date-time
                    type: string
                  id:
                    description: |-
                      id identifies this removal. To end the hold, set the annotation 5spot.finos.org/release to this
                      value.
                    type: string
                  machineDeletedAt:
                    description: machineDeletedAt is when the API server accepted
                      the deletion of the Machine.
                    format: date-time
                    type: string
                  machineGoneAt:
                    description: machineGoneAt is when the Machine no longer existed.
                      The removal is then complete.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine to delete. A later Machine with the same name is never
                      deleted.
                    type: string
                  nodeDeletedAt:
                    description: nodeDeletedAt is when the Node was deleted.
                    format: date-time
                    type: string
                  nodeName:
                    description: nodeName is the name of the Machine's Node.
                    type: string
                  nodeUID:
                    description: nodeUID is the UID of the Node, which distinguishes
                      it from a later Node with the same name.
                    type: string
                  observedAt:
                    description: observedAt is when the controller observed the request
                      or the kill switch.
                    format: date-time
                    type: string
                  podsDeleted:
                    description: podsDeleted is the number of deleted pods.
                    format: int32
                    type: integer
                  podsDeletedAt:
                    description: podsDeletedAt is when the API server accepted the
                      deletion of the last pod.
                    format: date-time
                    type: string
                  podsGoneAt:
                    description: |-
                      podsGoneAt is when the Node's last pod disappeared from the API, or when the controller stopped
                      waiting for the pods.
                    format: date-time
                    type: string
                  reason:
                    description: reason is the reason in the Node's request, truncated
                      to 256 printable bytes.
                    type: string
                  releasedAt:
                    description: releasedAt is when the hold ended. While this field
                      is unset, the machine is held out.
                    format: date-time
                    type: string
                  requestedAt:
                    description: |-
                      requestedAt is when the agent made the request. If the Node gave no valid time, it is when the
                      controller observed the request.
                    format: date-time
                    type: string
                  returnsAt:
                    description: |-
                      returnsAt is when the hold ends if afterReclaim is Return. The machine then rejoins once the
                      schedule is open and the host does not refuse. The field is cleared when the hold ends.
                    format: date-time
                    type: string
                  scheduleDisabledAt:
                    description: |-
                      scheduleDisabledAt is when the controller disabled the schedule, with afterReclaim:
                      DisableSchedule.
                    format: date-time
                    type: string
                  scheduleDisabledGeneration:
                    description: |-
                      scheduleDisabledGeneration is a deprecated field that is no longer written. Read the annotation
                      5spot.finos.org/schedule-disabled-for instead.
                    format: int64
                    type: integer
                required:
                - id
                - observedAt
                - requestedAt
                type: object
              refusal:
                description: refusal is the cause of the condition HostUnfit, while
                  that is present.
                properties:
                  address:
                    description: address is the SSH address and port of that host.
                      It is empty for a host from a pool.
                    type: string
                  hostKey:
                    description: hostKey is the value of the annotation 5spot.finos.org/host-key
                      that the host has not proved.
                    type: string
                  reason:
                    description: reason names the check of the host that has failed,
                      for example DiskFull or HostKeyMismatch.
                    type: string
                  since:
                    description: since is when the host first refused for this reason.
                    format: date-time
                    type: string
                required:
                - address
                - reason
                - since
                type: object
              replacement:
                description: replacement is the record of broken Machines, while the
                  condition Replacement is present.
                properties:
                  alone:
                    description: |-
                      alone is true if the fault seems specific to this host, because other machines began to work
                      while this one failed. The machine then waits for its whole backoff. If false, the backoff ends
                      early when another machine of the cluster begins to work.
                    type: boolean
                  attempts:
                    description: attempts is the number of Machines that have failed.
                      The backoff between joins grows with it.
                    format: int32
                    type: integer
                  failedAt:
                    description: failedAt is when the removal of the last Machine
                      began.
                    format: date-time
                    type: string
                  reason:
                    description: 'reason is why the last Machine was removed: NodeNotReady,
                      AgentNotArmed or AddressInUse.'
                    type: string
                required:
                - attempts
                - failedAt
                - reason
                type: object
              shutdown:
                description: shutdown is the record of the graceful removal in progress.
                properties:
                  cordonedNodeUID:
                    description: |-
                      cordonedNodeUID is the UID of the Node that the controller cordoned for this removal. It is
                      empty if the Node was cordoned before: that cordon is kept when the removal is cancelled.
                    type: string
                  drainStartedAt:
                    description: drainStartedAt is when the drain began; nodeDrainTimeout
                      is counted from here.
                    format: date-time
                    type: string
                  drainedAt:
                    description: |-
                      drainedAt is when the drain ended. It is only set if the Node still had pods or used volumes,
                      or if the host did not answer over SSH.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine that is being removed. The record does not apply to a later
                      Machine with the same name.
                    type: string
                  startedAt:
                    description: startedAt is when the removal began; gracefulShutdownTimeout
                      is counted from here.
                    format: date-time
                    type: string
                required:
                - machineUID
                - startedAt
                type: object
              spotSchedule:
                description: spotSchedule is the last known state of the schedule
                  provider that spec.schedule refers to.
                properties:
                  active:
                    description: |-
                      active is the last known state of the provider. It is unset until the provider is first
                      resolved.
                    type: boolean
                  activeUntil:
                    description: |-
                      activeUntil is when the provider's active period ends, if that is known. If the provider cannot
                      be resolved at that time, the schedule closes.
                    format: date-time
                    type: string
                  lastTransitionTime:
                    description: lastTransitionTime is when active last changed.
                    format: date-time
                    type: string
                  message:
                    description: message explains the reason.
                    type: string
                  providerGeneration:
                    description: providerGeneration is the generation of the provider
                      that this state is based on.
                    format: int64
                    type: integer
                  reason:
                    description: reason explains why the provider cannot be resolved.
                      Otherwise the value is Resolved.
                    type: string
                  resolved:
                    description: resolved is true if the controller could determine
                      whether the provider is active.
                    type: boolean
                required:
                - resolved
                type: object
              termination:
                description: termination is the record of the last removal by spec.killSwitch.
                properties:
                  cordonedAt:
                    description: cordonedAt is when the Node was cordoned.
                    format: date-time
                    type: string
                  machineDeletedAt:
                    description: machineDeletedAt is when the API server accepted
                      the deletion of the Machine.
                    format: date-time
                    type: string
                  machineGoneAt:
                    description: machineGoneAt is when the Machine no longer existed.
                      The removal is then complete.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine to delete. A later Machine with the same name is never
                      deleted.
                    type: string
                  nodeDeletedAt:
                    description: nodeDeletedAt is when the Node was deleted.
                    format: date-time
                    type: string
                  nodeName:
                    description: nodeName is the name of the Machine's Node.
                    type: string
                  nodeUID:
                    description: nodeUID is the UID of the Node, which distinguishes
                      it from a later Node with the same name.
                    type: string
                  observedAt:
                    description: observedAt is when the controller observed the request
                      or the kill switch.
                    format: date-time
                    type: string
                  podsDeleted:
                    description: podsDeleted is the number of deleted pods.
                    format: int32
                    type: integer
                  podsDeletedAt:
                    description: podsDeletedAt is when the API server accepted the
                      deletion of the last pod.
                    format: date-time
                    type: string
                  podsGoneAt:
                    description: |-
                      podsGoneAt is when the Node's last pod disappeared from the API, or when the controller stopped
                      waiting for the pods.
                    format: date-time
                    type: string
                required:
                - observedAt
                type: object
              wake:
                description: wake is the record of the recent attempts to wake the
                  host, and of its refusal to join.
                properties:
                  attempts:
                    description: attempts counts the attempts since the host last
                      answered.
                    format: int32
                    type: integer
                  nextAt:
                    description: nextAt is when the next packets are sent. If refused
                      is true, it is when waking resumes.
                    format: date-time
                    type: string
                  refused:
                    description: |-
                      refused is true while waking is paused because the host refused to join. The pause ends at
                      nextAt. If nextAt is unset, the pause ends at the next join, or with `kubectl fivespot return`.
                    type: boolean
                  suspendedBy:
                    description: 'suspendedBy is the cause of the condition WakeSuspended:
                      KeptByOwner or UnknownCause.'
                    type: string
                  woken:
                    description: |-
                      woken counts how often the host has been woken successfully. Each success doubles the delay
                      before the next attempt if the host is switched off again.
                    format: int32
                    type: integer
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: must be at most 63 characters, because the Machine
            and its Node carry the same name, for example ws-1'
          rule: size(self.metadata.name) <= 63
    served: true
    storage: false
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.nodeRef.name
      name: Node
      type: string
    - jsonPath: .status.conditions[?(@.type=="Scheduled")].status
      name: Scheduled
      type: string
    - jsonPath: .status.nextActivation
      name: Opens
      type: string
    - jsonPath: .status.reclaim.returnsAt
      name: Returns
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: ScheduledMachine lends a physical machine to a child cluster
          on a schedule.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: spec is the desired state of the machine.
            properties:
              afterReclaim:
                default: Return
                description: |-
                  afterReclaim selects how long the machine stays out of the cluster after a reclaim. Return waits
                  for spec.returnAfter. Hold waits indefinitely. The annotation 5spot.finos.org/release ends
                  either wait. DisableSchedule sets spec.schedule.enabled to false (spec.enabled if the schedule
                  is a reference), and waits until a user sets that field to true.
                enum:
                - Return
                - Hold
                - DisableSchedule
                type: string
              bootstrapSpec:
                description: bootstrapSpec is the template of the bootstrap object,
                  for example a K0sWorkerConfig.
                properties:
                  apiVersion:
                    description: apiVersion is the API version of the object, for
                      example bootstrap.cluster.x-k8s.io/v1beta2.
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io,
                        infrastructure.cluster.x-k8s.io or k0smotron.io, for example
                        infrastructure.cluster.x-k8s.io/v1beta2'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    description: kind is the kind of the object, for example K0sWorkerConfig.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: must be CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  metadata:
                    description: metadata sets labels and annotations on the object.
                      A change applies to the next Machine.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: annotations are the annotations to set on the
                          object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.annotations: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                      labels:
                        additionalProperties:
                          type: string
                        description: labels are the labels to set on the object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.labels: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                    type: object
                  spec:
                    default: {}
                    description: |-
                      spec is the spec of the object. The provider's CRD validates it, and an unknown field is an
                      error. The spec of a RemoteMachine must not be empty.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              clusterName:
                description: |-
                  clusterName is the name of the Cluster API Cluster that the machine joins. The Cluster and its
                  Secret <clusterName>-kubeconfig must be in the same namespace. The field is immutable.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'spec.clusterName: must consist of letters, digits, ''-'',
                    ''.'' and ''_'', starting with a letter or digit, for example
                    team-a'
                  rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                - message: 'spec.clusterName: cannot be changed, because the machine
                    would be left behind in the old cluster; create another ScheduledMachine'
                  rule: self == oldSelf
              enabled:
                description: |-
                  enabled controls whether the machine may be lent. If false, the machine is drained, removed and
                  kept out of the cluster. spec.schedule.enabled has the same effect. Default: true.
                type: boolean
              gracefulShutdownTimeout:
                default: 5m
                description: |-
                  gracefulShutdownTimeout is the time between the end of the schedule and the start of the drain,
                  for example 90s, 5m or 1h (at most 24h). If the schedule reopens during this time, the machine
                  stays in the cluster. Emergency removals do not wait.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout must be a whole number with unit s, m or h, at
                    most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              hostIsolation:
                description: |-
                  hostIsolation selects how far the cluster is isolated from the host. With None, the cluster
                  shares the host's mounts. Mounts gives the cluster its own mount namespace, if the host supports
                  that. Files also hides home directories, sessions and removable disks, and keeps half of the
                  free disk space for the owner. Full also blocks traffic from the host's pods to the owner's VPN,
                  containers, VMs and servers, and to NFS servers outside the cluster. Pods on other hosts can
                  still reach a server that listens on the LAN. A host that cannot provide Files or Full refuses
                  to join. A change applies from the next join. A machine has an owner unless it has no
                  killIfCommands and the hostPriority Normal. With an owner, every value but None requires Pod
                  Security in the child cluster and a host that k0smotron provisions over SSH, and Full requires
                  kube-router or a dedicated IP. Default: Full with an owner, and Mounts without one.
                enum:
                - None
                - Mounts
                - Files
                - Full
                type: string
              hostNetworking:
                description: |-
                  hostNetworking selects the Node's network. With Shared, the Node uses the host's interfaces and
                  IP address. With Dedicated, the Node gets a network namespace with a macvlan interface and an IP
                  address from DHCP, and the host does not join without them. Dedicated requires a K0sWorkerConfig
                  and a RemoteMachine without a pool or provisionJob. A change applies from the next join.
                  Default: Shared.
                enum:
                - Shared
                - Dedicated
                type: string
              hostPriority:
                description: |-
                  hostPriority is the CPU and disk priority of pods, the kubelet and containerd. With Idle, they
                  get only what the owner leaves unused. With Normal, they compete with the owner's programs. A
                  change applies from the next join, and only to hosts that k0smotron provisions over SSH.
                  Default: Idle.
                enum:
                - Idle
                - Normal
                type: string
              infrastructureSpec:
                description: infrastructureSpec is the template of the infrastructure
                  object, for example a RemoteMachine.
                properties:
                  apiVersion:
                    description: apiVersion is the API version of the object, for
                      example bootstrap.cluster.x-k8s.io/v1beta2.
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io,
                        infrastructure.cluster.x-k8s.io or k0smotron.io, for example
                        infrastructure.cluster.x-k8s.io/v1beta2'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    description: kind is the kind of the object, for example K0sWorkerConfig.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: must be CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  metadata:
                    description: metadata sets labels and annotations on the object.
                      A change applies to the next Machine.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: annotations are the annotations to set on the
                          object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.annotations: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                      labels:
                        additionalProperties:
                          type: string
                        description: labels are the labels to set on the object.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: 'metadata.labels: the prefixes cluster.x-k8s.io/
                            and 5spot.finos.org/ are reserved; use a key of your own,
                            for example example.org/team'
                          rule: self.all(k, !k.startsWith('cluster.x-k8s.io/') &&
                            !k.startsWith('5spot.finos.org/'))
                    type: object
                  spec:
                    default: {}
                    description: |-
                      spec is the spec of the object. The provider's CRD validates it, and an unknown field is an
                      error. The spec of a RemoteMachine must not be empty.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              kata:
                description: |-
                  kata exists only for compatibility with the Rust version. The controller ignores the field, and
                  reports that in the condition NotActedUpon.
                properties:
                  key:
                    description: key is the key in the object's data.
                    maxLength: 253
                    type: string
                  kind:
                    description: 'kind is the kind of the object: ConfigMap or Secret.'
                    enum:
                    - ConfigMap
                    - Secret
                    type: string
                  name:
                    description: name is the name of the object.
                    maxLength: 253
                    type: string
                  namespace:
                    description: namespace is the namespace of the object.
                    maxLength: 63
                    type: string
                  restartService:
                    description: restartService is the systemd unit to restart.
                    maxLength: 255
                    type: string
                required:
                - kind
                - name
                type: object
              killIfCommands:
                description: |-
                  killIfCommands lists the programs that reclaim the machine. When one starts on the host, the pods
                  are killed and the machine leaves the cluster. A plain entry, such as idea, matches the command
                  name or any part of the arguments. A plain entry with a slash is only searched for in
                  the arguments. An entry of the form comm:NAME, such as comm:code or comm:Web Content, matches the
                  command name only. An entry that cannot match keeps the machine from joining. If the
                  list is empty, no agent is installed and reclaim requests are ignored.
                items:
                  maxLength: 256
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - message: 'spec.killIfCommands: an entry must be one line without
                      NUL, for example java'
                    rule: '!self.contains(''\n'') && !self.contains(''\u0000'')'
                  - message: 'spec.killIfCommands: an entry with ''/'' or a space
                      is searched for in every process''s arguments and needs at least
                      3 characters, for example /opt/idea/'
                    rule: self.matches('[^ ]') && (size(self) >= 3 || !self.matches('[
                      /]'))
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              killSwitch:
                default: false
                description: |-
                  killSwitch removes the machine immediately, without a drain, when set to true. The machine stays
                  out of the cluster until the field is false again.
                type: boolean
              kubeconfigSecretRef:
                description: |-
                  kubeconfigSecretRef selects the kubeconfig with which the controller manages this machine's
                  Node. If that kubeconfig fails, the controller does not try another. If unset, the controller
                  reads the key "value" of the Secret <clusterName>-kubeconfig.
                properties:
                  key:
                    description: 'key is the key in the Secret''s data. Default: value.'
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.kubeconfigSecretRef.key: must consist of letters,
                        digits, ''-'', ''_'' and ''.'', for example value'
                      rule: self.matches('^[A-Za-z0-9._-]+$')
                  name:
                    description: name is the name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.kubeconfigSecretRef.name: must be the name of
                        a Secret in the same namespace, for example team-a-limited'
                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                required:
                - name
                type: object
              lendWhileLocked:
                description: |-
                  lendWhileLocked lets the host join while its screen is locked, even if a program in
                  killIfCommands is running. All local sessions must be locked, and their user must not be logged
                  in remotely. Unlocking or logging in while such a program runs reclaims the machine, and so does
                  starting a listed program. Default: false.
                type: boolean
              machineTemplate:
                description: machineTemplate adds labels, annotations and a version
                  to the Cluster API Machine.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: annotations are the annotations to set on the Machine.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.annotations: keys of cluster.x-k8s.io
                        and 5spot.finos.org/scheduled-machine-uid are set by CAPI
                        and the controller; use a key of your own, for example example.org/team'
                      rule: self.all(k, !k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io')
                        && k != '5spot.finos.org/scheduled-machine-uid')
                    - message: 'spec.machineTemplate.annotations: a key must be an
                        optional DNS prefix and ''/'', then at most 63 letters, digits,
                        ''-'', ''_'' and ''.'', for example example.org/team'
                      rule: self.all(k, k.matches('^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  labels:
                    additionalProperties:
                      type: string
                    description: |-
                      labels are the labels to set on the Machine. Cluster API copies labels with the prefixes
                      node-role.kubernetes.io, node-restriction.kubernetes.io and node.cluster.x-k8s.io to the Node.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.labels: keys of cluster.x-k8s.io
                        and 5spot.finos.org/scheduled-machine are set by CAPI and
                        the controller; use a key of your own, for example example.org/team,
                        or node.cluster.x-k8s.io/team to have CAPI put it on the Node'
                      rule: self.all(k, (!k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io')
                        || k.startsWith('node.cluster.x-k8s.io/')) && k != '5spot.finos.org/scheduled-machine')
                    - message: 'spec.machineTemplate.labels: a key must be an optional
                        DNS prefix and ''/'', then at most 63 letters, digits, ''-'',
                        ''_'' and ''.''; a value must be at most 63 such characters,
                        for example example.org/team: a'
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                        && size(self[k]) <= 63)
                  version:
                    description: |-
                      version is the version of the Machine. With k0smotron it selects the k0s to download, for example
                      v1.37.4+k0s.0, unless the deprecated version in bootstrapSpec.spec overrides it.
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
              memoryReserve:
                description: |-
                  memoryReserve is the memory that pods cannot use, as a size (8Gi) or a percentage of the host's
                  memory (50%). 0% reserves nothing. If unset, the reserve is 25%, but at least 4Gi and at most
                  75%, and is raised if more memory is in use when the host joins. With hostPriority Idle, a value
                  that you set must cover the owner's programs, mapped files, k0s and up to 512Mi more. Otherwise
                  pods that fill their share end the loan. A change applies from the next join, and only to hosts
                  that k0smotron provisions over SSH.
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: 'spec.memoryReserve: must be a size with unit Mi or Gi,
                    or a percentage below 100, for example 8Gi or 25%'
                  rule: self.matches('^(0|[0-9]{1,2}%|[0-9]{1,6}([.][0-9]{1,3})?[MG]i?)$')
              nodeDrainTimeout:
                default: 5m
                description: |-
                  nodeDrainTimeout limits the drain at the end of the schedule, for example to 10m (at most 24h).
                  After the timeout, the remaining pods are deleted even if a PodDisruptionBudget protects them.
                  With 0s the drain has no limit, but the controller waits at most ten minutes for an unreachable
                  child cluster. For a broken machine the timeout is one minute, even if this value is shorter.
                  Emergency removals do not drain.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout must be a whole number with unit s, m or h, at
                    most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              nodeTaints:
                description: |-
                  nodeTaints are the taints that the controller keeps on the Node. Where possible, the Node
                  registers with these taints. Otherwise they are added once the Node is Ready.
                items:
                  description: NodeTaint is a taint that the controller keeps on the
                    Node.
                  properties:
                    effect:
                      description: effect is the effect of the taint on pods that
                        do not tolerate it.
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: key is the key of the taint, for example example.org/workload.
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: must be an optional DNS prefix
                          and ''/'', then at most 63 letters, digits, ''-'', ''_''
                          and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/,
                          kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/
                          are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      description: value is the value of the taint.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: must consist of letters,
                          digits, ''-'', ''_'' and ''.'', beginning and ending with
                          a letter or digit, for example batch'
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                  required:
                  - effect
                  - key
                  type: object
                maxItems: 50
                type: array
                x-kubernetes-list-map-keys:
                - key
                - effect
                x-kubernetes-list-type: map
              priority:
                default: 50
                description: |-
                  priority orders machines that are due to join at the same time. The machine with the highest
                  value, from 0 to 255, goes first. Default: 50.
                format: int32
                maximum: 255
                minimum: 0
                type: integer
              returnAfter:
                description: |-
                  returnAfter is how long a reclaimed machine stays out if afterReclaim is Return, for example
                  30m, 12h or 2d (at most 7d). The machine then rejoins once its schedule is open and no listed
                  program is running. A repeated reclaim is held for longer, and one for a shortage of memory
                  usually for less; see docs/start/scheduledmachine.md#after-a-reclaim. Default: 12h.
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: 'spec.returnAfter: must be a whole number with unit s,
                    m, h or d, at most 7d, for example 12h'
                  rule: 'self.matches(''^[0-9]{1,6}[smhd]$'') && (self.endsWith(''d'')
                    ? int(self.substring(0, size(self) - 1)) <= 7 : duration(self)
                    <= duration(''168h''))'
              schedule:
                description: schedule defines when the machine is in the cluster.
                properties:
                  apiVersion:
                    description: |-
                      apiVersion is the API version of the schedule provider, for example
                      spotschedules.5spot.finos.org/v1alpha1.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.apiVersion: the group must be spotschedules.5spot.finos.org,
                        for example spotschedules.5spot.finos.org/v1alpha1'
                      rule: self.matches('^spotschedules[.]5spot[.]finos[.]org/[A-Za-z0-9][A-Za-z0-9.-]*$')
                  cron:
                    description: |-
                      cron is a cron expression with five fields. The schedule is open during every minute that
                      matches. This field cannot be combined with daysOfWeek, hoursOfDay or windows.
                    maxLength: 256
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.cron: must have five fields (minute,
                        hour, day of month, month and day of week), for example ''*
                        9-17 * * 1-5'''
                      rule: self.matches('^[ \\t]*[0-9A-Za-z*,/?-]+([ \\t]+[0-9A-Za-z*,/?-]+){4}[
                        \\t]*$')
                  daysOfWeek:
                    description: |-
                      daysOfWeek lists the days on which the schedule is open. An item is a day (mon), a range
                      (mon-fri), or several of these separated by commas. A range can wrap around (fri-mon).
                    items:
                      maxLength: 64
                      type: string
                      x-kubernetes-validations:
                      - message: 'daysOfWeek: must be days or ranges of days, for
                          example mon-fri or sat,sun'
                        rule: self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)(
                          *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)(
                          *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')
                    maxItems: 7
                    type: array
                    x-kubernetes-list-type: atomic
                  enabled:
                    default: true
                    description: |-
                      enabled controls whether the schedule is in effect. If false, the machine is drained, removed
                      and kept out of the cluster.
                    type: boolean
                  except:
                    description: |-
                      except lists dates on which the schedule stays closed, from midnight to midnight in the
                      schedule's time zone. An item is a date (2026-12-24) or an inclusive range
                      (2026-12-24/2027-01-02). Kustomize turns an unquoted date into 2026-12-24T00:00:00Z, which is
                      accepted as the same date.
                    items:
                      maxLength: 21
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.schedule.except: must be a valid date or date
                          range, for example 2026-12-24 or 2026-12-24/2027-01-02'
                        rule: (self + '/').matches('^((20[0-9]{2}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?/){1,2}$')
                      - message: 'spec.schedule.except: a range must begin with the
                          earlier date, for example 2026-12-24/2027-01-02'
                        rule: size(self) < 21 || self.substring(0, 10) <= self.substring(11)
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: set
                  hoursOfDay:
                    description: |-
                      hoursOfDay lists the hours in which the schedule is open. An item is an hour (9), a range
                      (9-17), or several of these separated by commas. A range includes its last hour, so 9-17 ends at
                      18:00, and can wrap around midnight (22-6).
                    items:
                      maxLength: 96
                      type: string
                      x-kubernetes-validations:
                      - message: 'hoursOfDay: must be hours from 0 to 23 or ranges
                          of hours, for example 9-17 or 22-6'
                        rule: self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?(
                          *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)* *$')
                    maxItems: 24
                    type: array
                    x-kubernetes-list-type: atomic
                  kind:
                    description: kind is the kind of the schedule provider, for example
                      TimeBasedSpotSchedule.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.kind: must be CamelCase, for example
                        TimeBasedSpotSchedule'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  name:
                    description: name is the name of the schedule provider, in the
                      namespace of the ScheduledMachine.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.name: must be a valid object name, for
                        example office-hours'
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                  openUntil:
                    description: |-
                      openUntil opens the schedule once, from now until this time, for example 2026-12-24T18:00:00Z. A
                      date in except, a disabled schedule, the kill switch and the hold after a reclaim still keep the
                      machine out.
                    format: date-time
                    pattern: ^2[0-9]{3}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-][01][0-9]:[0-5][0-9])$
                    type: string
                  timezone:
                    description: |-
                      timezone is the IANA name of the schedule's time zone, for example Europe/Berlin. A new machine
                      with an owner needs it, unless its schedule is a reference. If unset, the zone is UTC. For a
                      referenced TimeBasedSpotSchedule or CapitalMarketsSchedule, set the time zone in that object.
                    maxLength: 64
                    minLength: 1
                    type: string
                  windows:
                    description: |-
                      windows lists several pairs of daysOfWeek and hoursOfDay. The schedule is open during each
                      window. This field cannot be combined with daysOfWeek, hoursOfDay or cron.
                    items:
                      description: Window is a pair of days and hours. The schedule
                        is open in the listed hours of the listed days.
                      properties:
                        daysOfWeek:
                          description: daysOfWeek lists the window's days, in the
                            format of spec.schedule.daysOfWeek.
                          items:
                            maxLength: 64
                            type: string
                            x-kubernetes-validations:
                            - message: 'daysOfWeek: must be days or ranges of days,
                                for example mon-fri or sat,sun'
                              rule: self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)(
                                *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)(
                                *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')
                          maxItems: 7
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        hoursOfDay:
                          description: hoursOfDay lists the window's hours, in the
                            format of spec.schedule.hoursOfDay.
                          items:
                            maxLength: 96
                            type: string
                            x-kubernetes-validations:
                            - message: 'hoursOfDay: must be hours from 0 to 23 or
                                ranges of hours, for example 9-17 or 22-6'
                              rule: self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?(
                                *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)*
                                *$')
                          maxItems: 24
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - daysOfWeek
                      - hoursOfDay
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
                x-kubernetes-validations:
                - message: 'spec.schedule: a reference needs apiVersion, kind and
                    name, for example apiVersion: spotschedules.5spot.finos.org/v1alpha1,
                    kind: TimeBasedSpotSchedule, name: office-hours'
                  rule: has(self.apiVersion) == has(self.kind) && has(self.kind) ==
                    has(self.name)
                - message: 'spec.schedule: a reference (apiVersion, kind, name) cannot
                    be combined with daysOfWeek, hoursOfDay, windows or cron; keep
                    one form'
                  rule: '!has(self.name) || (!has(self.cron) && (!has(self.windows)
                    || size(self.windows) == 0) && (!has(self.daysOfWeek) || size(self.daysOfWeek)
                    == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule.timezone: cannot be set with a schedule
                    reference; set the time zone in the referenced schedule'
                  rule: '!has(self.kind) || !(self.kind in [''TimeBasedSpotSchedule'',
                    ''CapitalMarketsSchedule'']) || !has(self.timezone) || self.timezone
                    == ''UTC'''
                - message: 'spec.schedule: cron cannot be combined with daysOfWeek
                    or hoursOfDay; keep one form, for example cron: ''* 9-17 * * 1-5'''
                  rule: '!has(self.cron) || ((!has(self.daysOfWeek) || size(self.daysOfWeek)
                    == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule: windows cannot be combined with cron, daysOfWeek
                    or hoursOfDay; move the days and hours into a window, for example
                    windows: [{daysOfWeek: [mon-fri], hoursOfDay: [''19-6'']}]'
                  rule: '!has(self.windows) || size(self.windows) == 0 || (!has(self.cron)
                    && (!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay)
                    || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule: give daysOfWeek and hoursOfDay, for example
                    daysOfWeek: [mon-fri], hoursOfDay: [''9-17''], or windows, or
                    cron, or a reference'
                  rule: has(self.name) || has(self.cron) || (has(self.windows) &&
                    size(self.windows) > 0) || (has(self.daysOfWeek) && size(self.daysOfWeek)
                    > 0) == (has(self.hoursOfDay) && size(self.hoursOfDay) > 0)
              wakeOnLAN:
                description: |-
                  wakeOnLAN enables Wake-on-LAN for a host that should be lent but does not answer over SSH. A
                  host that is held out or disabled is never woken. A host that refuses to join after being woken
                  is not woken again for 12 hours. If the host refuses because of /etc/5spot/keep, waking is
                  suspended until its next join or `kubectl fivespot return`.
                properties:
                  address:
                    description: |-
                      address is the IPv4 address to send the packet to: the broadcast address of the host's subnet,
                      or a relay. Link-local and multicast addresses and 255.255.255.255 are refused, because no router
                      forwards them.
                    maxLength: 15
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.wakeOnLAN.address: must be the IPv4 broadcast
                        address of the host''s subnet, or a relay, for example 192.0.2.255;
                        not link-local, multicast or 255.255.255.255'
                      rule: self.matches('^([1-9][0-9]?|1[0-9]{2}|2[01][0-9]|22[0-3])([.]([1-9]?[0-9]|1[0-9]{2}|2[0-4][0-9]|25[0-5])){3}$')
                        && !self.startsWith('169.254.')
                  macAddress:
                    description: macAddress is the MAC address of the host's wired
                      network card, for example 3c:52:82:0a:1b:2c.
                    maxLength: 17
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.wakeOnLAN.macAddress: must be the address of
                        one network card, as ip link shows it, for example 3c:52:82:0a:1b:2c'
                      rule: self.matches('^[0-9A-Fa-f][02468ACEace]([:-][0-9A-Fa-f]{2}){5}$')
                        && !self.matches('^[0:-]*$')
                  port:
                    description: 'port is the UDP port, 7 or 9. Default: 9.'
                    enum:
                    - 7
                    - 9
                    format: int32
                    type: integer
                required:
                - address
                - macAddress
                type: object
            required:
            - bootstrapSpec
            - clusterName
            - infrastructureSpec
            - schedule
            type: object
            x-kubernetes-validations:
            - message: 'spec.returnAfter: requires afterReclaim: Return; set spec.afterReclaim
                to Return in the same change (earlier versions stored DisableSchedule
                by default), or remove spec.returnAfter'
              rule: '!has(self.returnAfter) || !has(self.afterReclaim) || self.afterReclaim
                == ''Return'''
          status:
            description: status is the observed state of the machine.
            properties:
              appliedNodeTaints:
                description: |-
                  appliedNodeTaints are the taints that the controller owns on the Node. The controller records
                  each taint here before applying it, and never removes a taint that is not listed.
                items:
                  description: NodeTaint is a taint that the controller keeps on the
                    Node.
                  properties:
                    effect:
                      description: effect is the effect of the taint on pods that
                        do not tolerate it.
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: key is the key of the taint, for example example.org/workload.
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: must be an optional DNS prefix
                          and ''/'', then at most 63 letters, digits, ''-'', ''_''
                          and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                          && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/,
                          kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/
                          are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      description: value is the value of the taint.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: must consist of letters,
                          digits, ''-'', ''_'' and ''.'', beginning and ending with
                          a letter or digit, for example batch'
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                  required:
                  - effect
                  - key
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              bootstrapRef:
                description: bootstrapRef is the object created from spec.bootstrapSpec.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              conditions:
                description: conditions are the current conditions of the machine.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              hostMayWrite:
                description: |-
                  hostMayWrite is true while the condition HostAway is present for a host that may still write to
                  the volumes of its Node. Such a host is not abandoned automatically.
                type: boolean
              inSchedule:
                description: inSchedule is true while the schedule is open, even if
                  the machine is disabled.
                type: boolean
              infrastructureRef:
                description: infrastructureRef is the object created from spec.infrastructureSpec.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              lastHost:
                description: |-
                  lastHost identifies the host if its Node is named differently from the ScheduledMachine. If the
                  host registers that Node without a Machine, the controller removes the Node.
                properties:
                  machineID:
                    description: machineID is the machine ID that the kubelet reports.
                    type: string
                  nodeName:
                    description: nodeName is the name of the Node.
                    type: string
                required:
                - machineID
                - nodeName
                type: object
              lastKubeletPort:
                description: |-
                  lastKubeletPort is the port of the kubelet in the current or last loan, or "none" if it had its
                  own network. The controller probes that port to find a kubelet that a clean-up has left running.
                type: string
              lastScheduledTime:
                description: lastScheduledTime is when the last Machine was created.
                format: date-time
                type: string
              machineRef:
                description: machineRef is the Cluster API Machine.
                properties:
                  apiVersion:
                    description: API version of the referent.
                    type: string
                  fieldPath:
                    description: |-
                      If referring to a piece of an object instead of an entire object, this string
                      should contain a valid JSON/Go field access statement, such as desiredState.manifest.containers[2].
                      For example, if the object reference is to a container within a pod, this would take on a value like:
                      "spec.containers{name}" (where "name" refers to the name of the container that triggered
                      the event) or if no container name is specified "spec.containers[2]" (container with
                      index 2 in this pod). This syntax is chosen only to have some well-defined way of
                      referencing a part of an object.
                    type: string
                  kind:
                    description: |-
                      Kind of the referent.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
                    type: string
                  name:
                    description: |-
                      Name of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                    type: string
                  namespace:
                    description: |-
                      Namespace of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/namespaces/
                    type: string
                  resourceVersion:
                    description: |-
                      Specific resourceVersion to which this reference is made, if any.
                      More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#concurrency-control-and-consistency
                    type: string
                  uid:
                    description: |-
                      UID of the referent.
                      More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#uids
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              message:
                description: message explains the phase in one or two sentences.
                type: string
              nextActivation:
                description: nextActivation is when the schedule opens next.
                format: date-time
                type: string
              nextCleanup:
                description: nextCleanup is when the schedule closes next.
                format: date-time
                type: string
              nodeRef:
                description: |-
                  nodeRef is the machine's Node in the child cluster. While the child cluster is unreachable, it
                  is the last known Node.
                properties:
                  apiVersion:
                    default: v1
                    description: apiVersion is the API version of a Node, always v1.
                      The Rust version requires this field.
                    type: string
                  kind:
                    default: Node
                    description: kind is the kind of the object, always Node.
                    type: string
                  name:
                    description: name is the name of the Node.
                    type: string
                  uid:
                    description: uid is the UID of the Node, which distinguishes it
                      from a later Node with the same name.
                    type: string
                required:
                - name
                type: object
              observedGeneration:
                description: observedGeneration is the generation of the spec that
                  this status is based on.
                format: int64
                type: integer
              phase:
                description: phase summarizes the state of the machine; the conditions
                  have the details.
                enum:
                - Pending
                - Active
                - ShuttingDown
                - Inactive
                - Disabled
                - Terminated
                - EmergencyRemove
                - Error
                type: string
              providerID:
                description: providerID is the Node's identifier at the infrastructure
                  provider.
                type: string
              ready:
                default: false
                description: ready is true while phase is Active.
                type: boolean
              reclaim:
                description: |-
                  reclaim is the record of the last emergency removal that the Node requested, and of the hold
                  that follows it.
                properties:
                  annotationsClearedAt:
                    description: annotationsClearedAt is a deprecated field that is
                      no longer written. Read nodeDeletedAt instead.
                    format: date-time
                    type: string
                  cordonedAt:
                    description: cordonedAt is when the Node was cordoned.
                    format: date-time
                    type: string
                  eventRecordedAt:
                    description: eventRecordedAt is a deprecated field that is no
                      longer written. Read machineGoneAt instead.
                    format: date-time
                    type: string
                  id:
                    description: |-
                      id identifies this removal. To end the hold, set the annotation 5spot.finos.org/release to this
                      value.
                    type: string
                  machineDeletedAt:
                    description: machineDeletedAt is when the API server accepted
                      the deletion of the Machine.
                    format: date-time
                    type: string
                  machineGoneAt:
                    description: machineGoneAt is when the Machine no longer existed.
                      The removal is then complete.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine to delete. A later Machine with the same name is never
                      deleted.
                    type: string
                  nodeDeletedAt:
                    description: nodeDeletedAt is when the Node was deleted.
                    format: date-time
                    type: string
                  nodeName:
                    description: nodeName is the name of the Machine's Node.
                    type: string
                  nodeUID:
                    description: nodeUID is the UID of the Node, which distinguishes
                      it from a later Node with the same name.
                    type: string
                  observedAt:
                    description: observedAt is when the controller observed the request
                      or the kill switch.
                    format: date-time
                    type: string
                  podsDeleted:
                    description: podsDeleted is the number of deleted pods.
                    format: int32
                    type: integer
                  podsDeletedAt:
                    description: podsDeletedAt is when the API server accepted the
                      deletion of the last pod.
                    format: date-time
                    type: string
                  podsGoneAt:
                    description: |-
                      podsGoneAt is when the Node's last pod disappeared from the API, or when the controller stopped
                      waiting for the pods.
                    format: date-time
                    type: string
                  reason:
                    description: reason is the reason in the Node's request, truncated
                      to 256 printable bytes.
                    type: string
                  releasedAt:
                    description: releasedAt is when the hold ended. While this field
                      is unset, the machine is held out.
                    format: date-time
                    type: string
                  requestedAt:
                    description: |-
                      requestedAt is when the agent made the request. If the Node gave no valid time, it is when the
                      controller observed the request.
                    format: date-time
                    type: string
                  returnsAt:
                    description: |-
                      returnsAt is when the hold ends if afterReclaim is Return. The machine then rejoins once the
                      schedule is open and the host does not refuse. The field is cleared when the hold ends.
                    format: date-time
                    type: string
                  scheduleDisabledAt:
                    description: |-
                      scheduleDisabledAt is when the controller disabled the schedule, with afterReclaim:
                      DisableSchedule.
                    format: date-time
                    type: string
                  scheduleDisabledGeneration:
                    description: |-
                      scheduleDisabledGeneration is a deprecated field that is no longer written. Read the annotation
                      5spot.finos.org/schedule-disabled-for instead.
                    format: int64
                    type: integer
                required:
                - id
                - observedAt
                - requestedAt
                type: object
              refusal:
                description: refusal is the cause of the condition HostUnfit, while
                  that is present.
                properties:
                  address:
                    description: address is the SSH address and port of that host.
                      It is empty for a host from a pool.
                    type: string
                  hostKey:
                    description: hostKey is the value of the annotation 5spot.finos.org/host-key
                      that the host has not proved.
                    type: string
                  reason:
                    description: reason names the check of the host that has failed,
                      for example DiskFull or HostKeyMismatch.
                    type: string
                  since:
                    description: since is when the host first refused for this reason.
                    format: date-time
                    type: string
                required:
                - address
                - reason
                - since
                type: object
              replacement:
                description: replacement is the record of broken Machines, while the
                  condition Replacement is present.
                properties:
                  alone:
                    description: |-
                      alone is true if the fault seems specific to this host, because other machines began to work
                      while this one failed. The machine then waits for its whole backoff. If false, the backoff ends
                      early when another machine of the cluster begins to work.
                    type: boolean
                  attempts:
                    description: attempts is the number of Machines that have failed.
                      The backoff between joins grows with it.
                    format: int32
                    type: integer
                  failedAt:
                    description: failedAt is when the removal of the last Machine
                      began.
                    format: date-time
                    type: string
                  reason:
                    description: 'reason is why the last Machine was removed: NodeNotReady,
                      AgentNotArmed or AddressInUse.'
                    type: string
                required:
                - attempts
                - failedAt
                - reason
                type: object
              shutdown:
                description: shutdown is the record of the graceful removal in progress.
                properties:
                  cordonedNodeUID:
                    description: |-
                      cordonedNodeUID is the UID of the Node that the controller cordoned for this removal. It is
                      empty if the Node was cordoned before: that cordon is kept when the removal is cancelled.
                    type: string
                  drainStartedAt:
                    description: drainStartedAt is when the drain began; nodeDrainTimeout
                      is counted from here.
                    format: date-time
                    type: string
                  drainedAt:
                    description: |-
                      drainedAt is when the drain ended. It is only set if the Node still had pods or used volumes,
                      or if the host did not answer over SSH.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine that is being removed. The record does not apply to a later
                      Machine with the same name.
                    type: string
                  startedAt:
                    description: startedAt is when the removal began; gracefulShutdownTimeout
                      is counted from here.
                    format: date-time
                    type: string
                required:
                - machineUID
                - startedAt
                type: object
              spotSchedule:
                description: spotSchedule is the last known state of the schedule
                  provider that spec.schedule refers to.
                properties:
                  active:
                    description: |-
                      active is the last known state of the provider. It is unset until the provider is first
                      resolved.
                    type: boolean
                  activeUntil:
                    description: |-
                      activeUntil is when the provider's active period ends, if that is known. If the provider cannot
                      be resolved at that time, the schedule closes.
                    format: date-time
                    type: string
                  lastTransitionTime:
                    description: lastTransitionTime is when active last changed.
                    format: date-time
                    type: string
                  message:
                    description: message explains the reason.
                    type: string
                  providerGeneration:
                    description: providerGeneration is the generation of the provider
                      that this state is based on.
                    format: int64
                    type: integer
                  reason:
                    description: reason explains why the provider cannot be resolved.
                      Otherwise the value is Resolved.
                    type: string
                  resolved:
                    description: resolved is true if the controller could determine
                      whether the provider is active.
                    type: boolean
                required:
                - resolved
                type: object
              termination:
                description: termination is the record of the last removal by spec.killSwitch.
                properties:
                  cordonedAt:
                    description: cordonedAt is when the Node was cordoned.
                    format: date-time
                    type: string
                  machineDeletedAt:
                    description: machineDeletedAt is when the API server accepted
                      the deletion of the Machine.
                    format: date-time
                    type: string
                  machineGoneAt:
                    description: machineGoneAt is when the Machine no longer existed.
                      The removal is then complete.
                    format: date-time
                    type: string
                  machineUID:
                    description: |-
                      machineUID is the UID of the Machine to delete. A later Machine with the same name is never
                      deleted.
                    type: string
                  nodeDeletedAt:
                    description: nodeDeletedAt is when the Node was deleted.
                    format: date-time
                    type: string
                  nodeName:
                    description: nodeName is the name of the Machine's Node.
                    type: string
                  nodeUID:
                    description: nodeUID is the UID of the Node, which distinguishes
                      it from a later Node with the same name.
                    type: string
                  observedAt:
                    description: observedAt is when the controller observed the request
                      or the kill switch.
                    format: date-time
                    type: string
                  podsDeleted:
                    description: podsDeleted is the number of deleted pods.
                    format: int32
                    type: integer
                  podsDeletedAt:
                    description: podsDeletedAt is when the API server accepted the
                      deletion of the last pod.
                    format: date-time
                    type: string
                  podsGoneAt:
                    description: |-
                      podsGoneAt is when the Node's last pod disappeared from the API, or when the controller stopped
                      waiting for the pods.
                    format: date-time
                    type: string
                required:
                - observedAt
                type: object
              wake:
                description: wake is the record of the recent attempts to wake the
                  host, and of its refusal to join.
                properties:
                  attempts:
                    description: attempts counts the attempts since the host last
                      answered.
                    format: int32
                    type: integer
                  nextAt:
                    description: nextAt is when the next packets are sent. If refused
                      is true, it is when waking resumes.
                    format: date-time
                    type: string
                  refused:
                    description: |-
                      refused is true while waking is paused because the host refused to join. The pause ends at
                      nextAt. If nextAt is unset, the pause ends at the next join, or with `kubectl fivespot return`.
                    type: boolean
                  suspendedBy:
                    description: 'suspendedBy is the cause of the condition WakeSuspended:
                      KeptByOwner or UnknownCause.'
                    type: string
                  woken:
                    description: |-
                      woken counts how often the host has been woken successfully. Each success doubles the delay
                      before the next attempt if the host is switched off again.
                    format: int32
                    type: integer
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: must be at most 63 characters, because the Machine
            and its Node carry the same name, for example ws-1'
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
