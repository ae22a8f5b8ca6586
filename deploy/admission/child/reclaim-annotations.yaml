# Only a node itself may request its removal and report the state of its agent. Only the node and
# cluster administrators may remove these annotations. The controller does so with an
# administrator's credential after a removal.
#
# Without this policy, every client that may write Nodes can have any lent machine removed at once,
# or keep a machine from its owner by deleting the request. Many ServiceAccounts may patch Nodes
# (CNI plugins, device plugins, autoscalers), and any of their pods can be compromised.
# NodeRestriction only separates kubelets from each other.
#
# To remove a machine for another reason, drain it or set spec.killSwitch of its ScheduledMachine.
#
# An administrator is a user with the verb manage on agents.5spot.finos.org. cluster-admin includes
# it, and it can be granted to the user of a spec.kubeconfigSecretRef. No such objects exist.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: reclaim-annotations.5spot.finos.org
spec:
  # The API server evaluates the policy itself, so only an expression can fail, and these check that
  # a field exists before they read it. If one failed all the same, Fail would reject the heartbeats
  # of all nodes, and the cluster would lose them within a minute. Ignore only admits writes that
  # already require the right to write Nodes.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["v1"]
        # A Node can be created with annotations, and an update of nodes/status can change them,
        # too.
        operations: ["CREATE", "UPDATE"]
        resources: ["nodes", "nodes/status"]
  matchConditions:
    # False for heartbeats and other writes that do not change these annotations.
    - name: an-annotation-changes
      expression: >-
        ['5spot.finos.org/reclaim-requested',
         '5spot.finos.org/reclaim-reason',
         '5spot.finos.org/reclaim-requested-at',
         '5spot.finos.org/reclaim-agent-state'].exists(key,
          (has(object.metadata.annotations) && key in object.metadata.annotations ? object.metadata.annotations[key] : '') !=
          (oldObject != null && has(oldObject.metadata.annotations) && key in oldObject.metadata.annotations
            ? oldObject.metadata.annotations[key] : ''))
  variables:
    # The agent and the shell tool use the kubelet's credential. Like the Node authorizer, this
    # requires the group as well.
    - name: itself
      expression: >-
        request.userInfo.username == 'system:node:' + object.metadata.name &&
        'system:nodes' in request.userInfo.groups
    - name: removesOnly
      expression: >-
        !has(object.metadata.annotations) ||
        ['5spot.finos.org/reclaim-requested',
         '5spot.finos.org/reclaim-reason',
         '5spot.finos.org/reclaim-requested-at',
         '5spot.finos.org/reclaim-agent-state'].all(key,
          !(key in object.metadata.annotations) ||
          (oldObject != null && has(oldObject.metadata.annotations) && key in oldObject.metadata.annotations &&
           oldObject.metadata.annotations[key] == object.metadata.annotations[key]))
  validations:
    - expression: variables.itself || variables.removesOnly
      reason: Forbidden
      messageExpression: >-
        "only system:node:" + object.metadata.name + " may set or change 5spot.finos.org/reclaim-* annotations of this Node, not " +
        request.userInfo.username
    - expression: variables.itself || !variables.removesOnly || authorizer.group('5spot.finos.org').resource('agents').check('manage').allowed()
      reason: Forbidden
      messageExpression: >-
        "only system:node:" + object.metadata.name + " and cluster administrators may remove 5spot.finos.org/reclaim-* annotations of this Node, not " +
        request.userInfo.username
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: reclaim-annotations.5spot.finos.org
spec:
  policyName: reclaim-annotations.5spot.finos.org
  # Audit adds each refusal to the API server's audit log.
  validationActions: ["Deny", "Audit"]
