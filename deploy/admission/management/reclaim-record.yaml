# Only the controller may write the records of a removal.
#
# status.reclaim and status.termination order the controller to remove a machine without grace. RBAC can
# only grant scheduledmachines/status as a whole, and many roles grant "scheduledmachines/*": without this
# policy such a user could have a machine removed. The controller checks each record as well, and ignores
# one that names a machine of another ScheduledMachine.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: reclaim-record.5spot.finos.org
spec:
  # An emergency removal begins with this record, so an expression that fails must not block it.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: ["5spot.finos.org"]
        apiVersions: ["v1alpha1", "v1beta1"]
        operations: ["UPDATE"]
        resources: ["scheduledmachines/status"]
  matchConditions:
    - name: the-record-changes
      expression: >-
        (has(object.status) && has(object.status.reclaim)) != (has(oldObject.status) && has(oldObject.status.reclaim)) ||
        (has(object.status) && has(object.status.reclaim) && object.status.reclaim != oldObject.status.reclaim) ||
        (has(object.status) && has(object.status.termination)) != (has(oldObject.status) && has(oldObject.status.termination)) ||
        (has(object.status) && has(object.status.termination) && object.status.termination != oldObject.status.termination)
  validations:
    # The ServiceAccount of deploy/controller. Members of system:masters could delete this policy anyway; a
    # controller that runs with an administrator's kubeconfig is one of them.
    - expression: >-
        request.userInfo.username == 'system:serviceaccount:5spot-system:5spot-controller' ||
        'system:masters' in request.userInfo.groups
      reason: Forbidden
      messageExpression: >-
        "status.reclaim and status.termination can only be written by the controller, not by " + request.userInfo.username +
        "; to take a machine out, set spec.killSwitch to true or spec.enabled to false"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: reclaim-record.5spot.finos.org
spec:
  policyName: reclaim-record.5spot.finos.org
  # Audit adds each refusal to the API server's audit log.
  validationActions: ["Deny", "Audit"]
