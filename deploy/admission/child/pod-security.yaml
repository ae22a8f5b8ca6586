# Warns about pods in namespaces that do not enforce the Pod Security Standard baseline or
# restricted. Such a pod may use hostPath, hostPID or privileged, and is then root on a developer's
# workstation. Kubernetes itself checks the pods; this policy only checks the namespace's labels.
#
# deploy/admission/pod-security refuses these pods instead.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pod-security.5spot.finos.org
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        # The network plugin and the agent's installer need the host. k0s creates k0s-system for its
        # own pods, without labels.
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, k0s-system, 5spot-system]}
        - {key: pod-security.kubernetes.io/enforce, operator: NotIn, values: [baseline, restricted]}
        - {key: 5spot.finos.org/host-access, operator: NotIn, values: [allowed]}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      # kubectl debug can add a privileged container to a pod from before this policy.
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods/ephemeralcontainers]}
      # The author of a workload does not see the warnings about its pods.
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments, statefulsets, daemonsets]}
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs, cronjobs]}
  validations:
    - expression: "false"
      reason: Forbidden
      messageExpression: >-
        "pods of this namespace could be root on a workstation; run: kubectl label --overwrite namespace " + request.namespace +
        " pod-security.kubernetes.io/enforce=baseline --kubeconfig CHILD (CHILD is this cluster's kubeconfig file;" +
        " if the pods need the host, set the label 5spot.finos.org/host-access=allowed instead)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pod-security.5spot.finos.org
spec:
  policyName: pod-security.5spot.finos.org
  validationActions: ["Warn", "Audit"]
