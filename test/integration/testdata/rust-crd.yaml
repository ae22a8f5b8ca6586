# The API of the Rust version: its fields, what it requires and its defaults. A Go template whose
# argument is the version: v1alpha1 for 0.1 and 0.2, v1beta1 from 0.3 on.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: scheduledmachines.5spot.finos.org}
spec:
  group: 5spot.finos.org
  names: {kind: ScheduledMachine, plural: scheduledmachines, shortNames: [sm]}
  scope: Namespaced
  versions:
    - name: "{{.}}"
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [schedule, clusterName, bootstrapSpec, infrastructureSpec]
              properties:
                clusterName: &text {type: string}
                killIfCommands: &texts {type: array, items: *text}
                machineTemplate: &metadata
                  type: object
                  nullable: true
                  properties: {labels: &map {type: object, additionalProperties: *text}, annotations: *map}
                bootstrapSpec: &template
                  type: object
                  required: [apiVersion, kind, spec]
                  properties: {apiVersion: *text, kind: *text, metadata: *metadata, spec: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                infrastructureSpec: *template
                priority: {type: integer, minimum: 0, maximum: 255, default: 50}
                gracefulShutdownTimeout: {type: string, default: 5m}
                nodeDrainTimeout: {type: string, default: 5m}
                killSwitch: &flag {type: boolean, default: false}
                nodeTaints: &taints
                  type: array
                  items: {type: object, required: [key, effect], properties: {key: *text, value: &optional {type: string, nullable: true}, effect: *text}}
                # {{if eq . "v1alpha1"}}
                schedule:
                  type: object
                  properties: {daysOfWeek: *texts, hoursOfDay: *texts, timezone: {type: string, default: UTC}, enabled: {type: boolean, default: true}}
                # {{else}}
                schedule: {type: object, required: [apiVersion, kind, name], properties: {apiVersion: *text, kind: *text, name: *text}}
                enabled: {type: boolean, default: true}
                kubeconfigSecretRef: {type: object, nullable: true, required: [name], properties: {name: *text, key: {type: string, default: value}}}
                kata:
                  type: object
                  nullable: true
                  required: [kind, name]
                  properties:
                    kind: *text
                    name: *text
                    namespace: {type: string, default: 5spot-system}
                    key: {type: string, default: kata-containers.toml}
                    restartService: {type: string, default: k0sworker.service}
                # {{end}}
            status:
              type: object
              properties:
                phase: *optional
                message: *optional
                lastScheduledTime: *optional
                nextActivation: *optional
                nextCleanup: *optional
                providerID: *optional
                machineRef: &ref {type: object, required: [apiVersion, kind, name], properties: {apiVersion: *text, kind: *text, name: *text, namespace: *text}}
                bootstrapRef: *ref
                infrastructureRef: *ref
                nodeRef: {type: object, required: [apiVersion, kind, name], properties: {apiVersion: *text, kind: *text, name: *text, uid: *text}}
                observedGeneration: {type: integer}
                inSchedule: *flag
                ready: *flag
                appliedNodeTaints: *taints
                conditions:
                  type: array
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties: {type: *text, status: *text, reason: *text, message: *text, lastTransitionTime: *text}
                spotSchedule:
                  type: object
                  required: [resolved]
                  properties: {resolved: {type: boolean}, active: {type: boolean}, reason: *text, message: *text, providerGeneration: {type: integer}, lastTransitionTime: *text}
