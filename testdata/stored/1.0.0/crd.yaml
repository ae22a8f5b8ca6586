apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: scheduledmachines.5spot.finos.org
spec:
  group: 5spot.finos.org
  names:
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
      name: Next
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
    name: v1alpha1
    schema:
      openAPIV3Schema:
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            properties:
              afterReclaim:
                default: DisableSchedule
                enum:
                - DisableSchedule
                - Hold
                type: string
              bootstrapSpec:
                properties:
                  apiVersion:
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io, infrastructure.cluster.x-k8s.io or k0smotron.io, for example infrastructure.cluster.x-k8s.io/v1beta1'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  spec:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              clusterName:
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: 'spec.clusterName: letters, digits, ''-'', ''.'' and ''_'', starting with a letter or digit, for example team-a'
                  rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                - message: 'spec.clusterName: cannot be changed, because the machine would be left behind in the old cluster; create another ScheduledMachine'
                  rule: self == oldSelf
              gracefulShutdownTimeout:
                default: 5m
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout is a whole number with unit s, m or h, at most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              infrastructureSpec:
                properties:
                  apiVersion:
                    maxLength: 128
                    type: string
                    x-kubernetes-validations:
                    - message: 'apiVersion: the group must be bootstrap.cluster.x-k8s.io, infrastructure.cluster.x-k8s.io or k0smotron.io, for example infrastructure.cluster.x-k8s.io/v1beta1'
                      rule: self.matches('^(bootstrap\\.cluster\\.x-k8s\\.io|infrastructure\\.cluster\\.x-k8s\\.io|k0smotron\\.io)/v[a-z0-9]+$')
                  kind:
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: 'kind: CamelCase, for example K0sWorkerConfig'
                      rule: self.matches('^[A-Z][A-Za-z0-9]*$')
                  spec:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - apiVersion
                - kind
                - spec
                type: object
              killIfCommands:
                items:
                  maxLength: 256
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - message: 'spec.killIfCommands: an entry is one line without NUL, for example java'
                    rule: '!self.contains(''\n'') && !self.contains(''\u0000'')'
                  - message: 'spec.killIfCommands: an entry with ''/'' or a space is searched for in every process''s arguments and needs at least 3 characters, for example /opt/idea/'
                    rule: self.matches('[^ ]') && (size(self) >= 3 || !self.matches('[ /]'))
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              killSwitch:
                default: false
                type: boolean
              machineTemplate:
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.annotations: keys of cluster.x-k8s.io and 5spot.finos.org/scheduled-machine-uid are set by CAPI and the controller; use a key of your own, for example example.org/team'
                      rule: self.all(k, !k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io') && k != '5spot.finos.org/scheduled-machine-uid')
                    - message: 'spec.machineTemplate.annotations: a key is an optional DNS prefix and ''/'', then at most 63 letters, digits, ''-'', ''_'' and ''.'', for example example.org/team'
                      rule: self.all(k, k.matches('^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  labels:
                    additionalProperties:
                      type: string
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: 'spec.machineTemplate.labels: keys of cluster.x-k8s.io and 5spot.finos.org/scheduled-machine are set by CAPI and the controller; use a key of your own, for example example.org/team, or node.cluster.x-k8s.io/team to have CAPI put it on the Node'
                      rule: self.all(k, (!k.matches('^([A-Za-z0-9-]+\\.)*cluster\\.x-k8s\\.io') || k.startsWith('node.cluster.x-k8s.io/')) && k != '5spot.finos.org/scheduled-machine')
                    - message: 'spec.machineTemplate.labels: a key is an optional DNS prefix and ''/'', then at most 63 letters, digits, ''-'', ''_'' and ''.''; a value is at most 63 of these, for example example.org/team: a'
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && size(self[k]) <= 63)
                  version:
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
              nodeDrainTimeout:
                default: 5m
                maxLength: 8
                type: string
                x-kubernetes-validations:
                - message: a timeout is a whole number with unit s, m or h, at most 24h, for example 5m
                  rule: self.matches('^[0-9]{1,5}[smh]$') && duration(self) <= duration('24h')
              nodeTaints:
                items:
                  properties:
                    effect:
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: an optional DNS prefix and ''/'', then at most 63 letters, digits, ''-'', ''_'' and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/, kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/ are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: letters, digits, ''-'', ''_'' and ''.'', beginning and ending with a letter or digit, for example batch'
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
                format: int32
                maximum: 100
                minimum: 0
                type: integer
              schedule:
                properties:
                  cron:
                    maxLength: 256
                    type: string
                    x-kubernetes-validations:
                    - message: 'spec.schedule.cron: five fields, minute, hour, day of month, month and day of week, for example ''* 9-17 * * 1-5'''
                      rule: self.matches('^[ \\t]*[0-9A-Za-z*,/?-]+([ \\t]+[0-9A-Za-z*,/?-]+){4}[ \\t]*$')
                  daysOfWeek:
                    items:
                      maxLength: 64
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.schedule.daysOfWeek: days and ranges of days, for example mon-fri or sat,sun'
                        rule: self.lowerAscii().matches('^ *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?( *, *(mon|tue|wed|thu|fri|sat|sun)( *- *(mon|tue|wed|thu|fri|sat|sun))?)* *$')
                    maxItems: 7
                    type: array
                    x-kubernetes-list-type: atomic
                  enabled:
                    default: true
                    type: boolean
                  hoursOfDay:
                    items:
                      maxLength: 96
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.schedule.hoursOfDay: hours 0 to 23 and ranges, for example 9-17 or 22-6'
                        rule: self.matches('^ *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?( *, *([01]?[0-9]|2[0-3])( *- *([01]?[0-9]|2[0-3]))?)* *$')
                    maxItems: 24
                    type: array
                    x-kubernetes-list-type: atomic
                  timezone:
                    default: UTC
                    maxLength: 64
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - message: 'spec.schedule: cron excludes daysOfWeek and hoursOfDay; keep one form, for example cron: ''* 9-17 * * 1-5'''
                  rule: '!has(self.cron) || ((!has(self.daysOfWeek) || size(self.daysOfWeek) == 0) && (!has(self.hoursOfDay) || size(self.hoursOfDay) == 0))'
                - message: 'spec.schedule: give daysOfWeek and hoursOfDay, for example daysOfWeek: [mon-fri], hoursOfDay: [''9-17''], or cron'
                  rule: has(self.cron) || (has(self.daysOfWeek) && has(self.hoursOfDay) && size(self.daysOfWeek) > 0 && size(self.hoursOfDay) > 0)
            required:
            - bootstrapSpec
            - clusterName
            - infrastructureSpec
            - schedule
            type: object
          status:
            properties:
              appliedNodeTaints:
                items:
                  properties:
                    effect:
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.key: an optional DNS prefix and ''/'', then at most 63 letters, digits, ''-'', ''_'' and ''.'', for example example.org/workload'
                        rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && self.indexOf('/') <= 253
                      - message: 'spec.nodeTaints.key: the prefixes 5spot.finos.org/, kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/ are reserved; use your own, for example workload'
                        rule: '!self.matches(''^(5spot\\.finos\\.org|kubernetes\\.io|node\\.kubernetes\\.io|node-role\\.kubernetes\\.io)/'')'
                    value:
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'spec.nodeTaints.value: letters, digits, ''-'', ''_'' and ''.'', beginning and ending with a letter or digit, for example batch'
                        rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                  required:
                  - effect
                  - key
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-type: atomic
              bootstrapRef:
                properties:
                  apiVersion:
                    type: string
                  fieldPath:
                    type: string
                  kind:
                    type: string
                  name:
                    type: string
                  namespace:
                    type: string
                  resourceVersion:
                    type: string
                  uid:
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              conditions:
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    type:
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
              inSchedule:
                type: boolean
              infrastructureRef:
                properties:
                  apiVersion:
                    type: string
                  fieldPath:
                    type: string
                  kind:
                    type: string
                  name:
                    type: string
                  namespace:
                    type: string
                  resourceVersion:
                    type: string
                  uid:
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              lastScheduledTime:
                format: date-time
                type: string
              machineRef:
                properties:
                  apiVersion:
                    type: string
                  fieldPath:
                    type: string
                  kind:
                    type: string
                  name:
                    type: string
                  namespace:
                    type: string
                  resourceVersion:
                    type: string
                  uid:
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              message:
                type: string
              nextActivation:
                format: date-time
                type: string
              nextCleanup:
                format: date-time
                type: string
              nodeRef:
                properties:
                  name:
                    type: string
                  uid:
                    type: string
                required:
                - name
                type: object
              observedGeneration:
                format: int64
                type: integer
              phase:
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
                type: string
              reclaim:
                properties:
                  annotationsClearedAt:
                    format: date-time
                    type: string
                  cordonedAt:
                    format: date-time
                    type: string
                  eventRecordedAt:
                    format: date-time
                    type: string
                  id:
                    type: string
                  machineDeletedAt:
                    format: date-time
                    type: string
                  machineGoneAt:
                    format: date-time
                    type: string
                  machineUID:
                    type: string
                  nodeDeletedAt:
                    format: date-time
                    type: string
                  nodeName:
                    type: string
                  nodeUID:
                    type: string
                  observedAt:
                    format: date-time
                    type: string
                  podsDeleted:
                    format: int32
                    type: integer
                  podsDeletedAt:
                    format: date-time
                    type: string
                  podsGoneAt:
                    format: date-time
                    type: string
                  reason:
                    type: string
                  releasedAt:
                    format: date-time
                    type: string
                  requestedAt:
                    format: date-time
                    type: string
                  scheduleDisabledAt:
                    format: date-time
                    type: string
                  scheduleDisabledGeneration:
                    format: int64
                    type: integer
                required:
                - id
                - observedAt
                - requestedAt
                type: object
              shutdown:
                properties:
                  cordonedNodeUID:
                    type: string
                  drainStartedAt:
                    format: date-time
                    type: string
                  machineUID:
                    type: string
                  startedAt:
                    format: date-time
                    type: string
                required:
                - machineUID
                - startedAt
                type: object
              termination:
                properties:
                  cordonedAt:
                    format: date-time
                    type: string
                  machineDeletedAt:
                    format: date-time
                    type: string
                  machineGoneAt:
                    format: date-time
                    type: string
                  machineUID:
                    type: string
                  nodeDeletedAt:
                    format: date-time
                    type: string
                  nodeName:
                    type: string
                  nodeUID:
                    type: string
                  observedAt:
                    format: date-time
                    type: string
                  podsDeleted:
                    format: int32
                    type: integer
                  podsDeletedAt:
                    format: date-time
                    type: string
                  podsGoneAt:
                    format: date-time
                    type: string
                required:
                - observedAt
                type: object
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: at most 63 characters, because the Machine and its Node carry the same name, for example ws-1'
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
