apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: timebasedspotschedules.spotschedules.5spot.finos.org
  labels:
    clusterctl.cluster.x-k8s.io: ""
    clusterctl.cluster.x-k8s.io/move: ""
spec:
  group: spotschedules.5spot.finos.org
  names: {kind: TimeBasedSpotSchedule, plural: timebasedspotschedules, shortNames: [tbss]}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Days, type: string, jsonPath: .spec.daysOfWeek}
        - {name: Hours, type: string, jsonPath: .spec.hoursOfDay}
        - {name: Enabled, type: boolean, jsonPath: .spec.enabled}
        - {name: Timezone, type: string, jsonPath: .spec.timezone}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: Days and hours in which the ScheduledMachines that refer to it are lent.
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
                daysOfWeek:
                  description: Days (mon) and ranges (mon-fri). Without any, it is never active.
                  type: array
                  items: {type: string}
                hoursOfDay:
                  description: Hours ("9") and ranges (9-17 ends at 18:00, 22-6 wraps). Without any, it is never active.
                  type: array
                  items: {type: string}
                enabled:
                  description: With false, it is never active.
                  type: boolean
                  default: true
