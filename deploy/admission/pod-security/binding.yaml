# Refuses the pods about which deploy/admission/child/pod-security.yaml warns. It is a binding of its
# own, so that an upgrade of the other manifests does not undo it. Pods that already run stay.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pod-security-enforced.5spot.finos.org
spec:
  policyName: pod-security.5spot.finos.org
  validationActions: ["Deny"]
  # As with Pod Security admission, workloads only get the warning.
  matchResources:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, pods/ephemeralcontainers]}
