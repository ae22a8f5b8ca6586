# Only cluster administrators may change the label that installs the agent on a Node, and the
# annotation with the controller that has set it: no agent is installed if that is another one. The
# same holds for the annotation that keeps the host from leaving by itself. The controller changes
# them with an administrator's credential. A node may register itself with the label, as a kubelet
# with --node-labels does.
#
# An administrator is a user with the verb manage on agents.5spot.finos.org. cluster-admin includes
# it, and it can be granted to the user of a spec.kubeconfigSecretRef. No such objects exist.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: reclaim-label.5spot.finos.org
spec:
  # As in reclaim-annotations.yaml, an expression that fails must not block heartbeats.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["v1"]
        operations: ["CREATE", "UPDATE"]
        resources: ["nodes", "nodes/status"]
  matchConditions:
    - name: the-label-or-the-annotation-changes
      expression: >-
        (has(object.metadata.labels) && '5spot.finos.org/reclaim-agent' in object.metadata.labels
          ? object.metadata.labels['5spot.finos.org/reclaim-agent'] : '') !=
        (oldObject != null && has(oldObject.metadata.labels) && '5spot.finos.org/reclaim-agent' in oldObject.metadata.labels
          ? oldObject.metadata.labels['5spot.finos.org/reclaim-agent'] : '') ||
        ['5spot.finos.org/projected-by', '5spot.finos.org/reclaim-suspended'].exists(key,
          (has(object.metadata.annotations) && key in object.metadata.annotations ? object.metadata.annotations[key] : '') !=
          (oldObject != null && has(oldObject.metadata.annotations) && key in oldObject.metadata.annotations
            ? oldObject.metadata.annotations[key] : ''))
    - name: not-a-node-that-registers
      expression: oldObject != null || request.userInfo.username != 'system:node:' + object.metadata.name
  validations:
    - expression: authorizer.group('5spot.finos.org').resource('agents').check('manage').allowed()
      reason: Forbidden
      messageExpression: >-
        "only cluster administrators may change the label 5spot.finos.org/reclaim-agent and the annotations 5spot.finos.org/projected-by and reclaim-suspended of a Node, not " + request.userInfo.username +
        ", who lacks the verb manage on agents.5spot.finos.org"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: reclaim-label.5spot.finos.org
spec:
  policyName: reclaim-label.5spot.finos.org
  validationActions: ["Deny", "Audit"]
