apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: capitalmarketsschedules.spotschedules.5spot.finos.org
  annotations: # pruning the CRD would delete every schedule
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
spec:
  group: spotschedules.5spot.finos.org
  names: {kind: CapitalMarketsSchedule, plural: capitalmarketsschedules, shortNames: [cms]}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Timezone, type: string, jsonPath: .spec.timezone}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A calendar in whose sessions the ScheduledMachines that refer to it are lent.
          type: object
          required: [spec]
          properties:
            status:
              description: Only the providers of the Rust version write it. It is not read.
              type: object
              x-kubernetes-preserve-unknown-fields: true
            spec:
              type: object
              properties:
                timezone:
                  description: The IANA name of the time zone, for example Europe/Berlin.
                  type: string
                  maxLength: 64
                  default: UTC
                sessions:
                  description: It is active in each of these.
                  type: array
                  maxItems: 100
                  items:
                    type: object
                    properties:
                      daysOfWeek:
                        description: Days (mon) and ranges (mon-fri). Without any, it is never active.
                        type: array
                        maxItems: 48
                        items:
                          type: string
                          maxLength: 128
                          x-kubernetes-validations:
                            - rule: (self + ',').matches(r'(?i)^([\s\pZ]*(mon|tue|wed|thu|fri|sat|sun)[\s\pZ]*(-[\s\pZ]*(mon|tue|wed|thu|fri|sat|sun)[\s\pZ]*)?,)+$')
                              message: "daysOfWeek: must be days or ranges of days, for example mon-fri or sat,sun"
                      hoursOfDay:
                        description: Hours ("9") and ranges (9-17 ends at 18:00, 22-6 wraps). Without any, it is never active.
                        type: array
                        maxItems: 48
                        items:
                          type: string
                          maxLength: 128
                          x-kubernetes-validations:
                            - rule: (self + ',').matches(r'^([\s\pZ]*([01]?[0-9]|2[0-3])[\s\pZ]*(-[\s\pZ]*([01]?[0-9]|2[0-3])[\s\pZ]*)?,)+$')
                              message: "hoursOfDay: must be hours from 0 to 23 or ranges of hours, for example 9-17 or 22-6"
                holidays:
                  description: Dates without sessions, for example 2026-12-25.
                  type: array
                  maxItems: 366
                  items:
                    type: string
                    maxLength: 20
                    x-kubernetes-validations:
                      - rule: self.matches('^([0-9]{4}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?$')
                        message: must be a valid date, for example 2026-12-24
                earlyCloses:
                  description: Dates on which closeHour is the last active hour.
                  type: array
                  maxItems: 366
                  items:
                    type: object
                    required: [date, closeHour]
                    properties:
                      date:
                        type: string
                        maxLength: 20
                        x-kubernetes-validations:
                          - rule: self.matches('^([0-9]{4}-((0[13578]|1[02])-(0[1-9]|[12][0-9]|3[01])|(0[469]|11)-(0[1-9]|[12][0-9]|30)|02-(0[1-9]|1[0-9]|2[0-8]))|20([02468][048]|[13579][26])-02-29)(T00:00:00Z)?$')
                            message: must be a valid date, for example 2026-12-24
                      closeHour: {type: integer, minimum: 0, maximum: 23}
