apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: capitalmarketsschedules.spotschedules.5spot.finos.org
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
              description: Only the providers of the earlier version in Rust write it. It is not read.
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
                        items: {type: string}
                      hoursOfDay:
                        description: Hours ("9") and ranges (9-17 ends at 18:00, 22-6 wraps). Without any, it is never active.
                        type: array
                        items: {type: string}
                holidays:
                  description: Dates without sessions, for example 2026-12-25.
                  type: array
                  maxItems: 366
                  items: {type: string, pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}(T00:00:00Z)?$"}
                earlyCloses:
                  description: Dates on which closeHour is the last active hour.
                  type: array
                  maxItems: 366
                  items:
                    type: object
                    required: [date, closeHour]
                    properties:
                      date: {type: string, pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}(T00:00:00Z)?$"}
                      closeHour: {type: integer, minimum: 0, maximum: 23}
