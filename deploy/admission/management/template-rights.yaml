# Editing a ScheduledMachine grants nothing beyond the user's own rights.
#
# The controller creates what spec.bootstrapSpec and spec.infrastructureSpec describe, under its own
# ServiceAccount. Without this policy a user who may only edit ScheduledMachines can have a RemoteMachine
# created that names a colleague's SSH key and its own cleanUpCommands: root on that colleague's workstation.
#
# Therefore creating a ScheduledMachine, or changing its spec, requires the right to create both
# kinds in its namespace. The exceptions are the fields with which an owner keeps a machine or
# releases it: enabled, schedule.enabled, schedule.except and killSwitch. RBAC cannot restrict fields,
# so only grant ClusterRole 5spot-scheduledmachine-edit to owners together with this policy.
#
# The same right is required for two annotations: with a forged record of a reclaim, or with
# clusterctl's mark, the controller would ignore the requests of the workstation's owner.
#
# The controller also reads what spec.kubeconfigSecretRef and spec.schedule refer to. Setting or
# changing such a reference requires the right to get that object.
#
# With GitOps, the rights of the account that applies the manifests count.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: template-rights.5spot.finos.org
spec:
  # If an expression fails, the write is rejected, because it might grant more than the user's
  # rights.
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["5spot.finos.org"]
        apiVersions: ["v1alpha1", "v1beta1"]
        operations: ["CREATE", "UPDATE"]
        # Not scheduledmachines/status: an update of it leaves the spec as it is.
        resources: ["scheduledmachines"]
  matchConditions:
    # The ServiceAccount of deploy/controller.
    - name: not-the-controller
      expression: request.userInfo.username != 'system:serviceaccount:5spot-system:5spot-controller'
    # Each pair is compared in both directions, so that a field that is added or removed counts as changed.
    # A missing timezone equals UTC, which earlier CRDs stored as its default.
    - name: more-than-the-owners-fields-changes
      expression: >-
        oldObject == null ||
        ['5spot.finos.org/hold', 'clusterctl.cluster.x-k8s.io/delete-for-move'].exists(key,
          (has(object.metadata.annotations) && key in object.metadata.annotations ? 'set: ' + object.metadata.annotations[key] : '') !=
          (has(oldObject.metadata.annotations) && key in oldObject.metadata.annotations ? 'set: ' + oldObject.metadata.annotations[key] : '')) ||
        ![[dyn(object.spec), dyn(oldObject.spec)], [dyn(oldObject.spec), dyn(object.spec)]].all(pair,
          pair[0].all(key, key in ['schedule', 'enabled', 'killSwitch'] || (key in pair[1] && pair[0][key] == pair[1][key]))) ||
        ![[dyn(object.spec.schedule), dyn(oldObject.spec.schedule)], [dyn(oldObject.spec.schedule), dyn(object.spec.schedule)]].all(pair,
          pair[0].all(key, key in ['enabled', 'except', 'timezone'] || (key in pair[1] && pair[0][key] == pair[1][key]))) ||
        object.spec.schedule.?timezone.orValue('UTC') != oldObject.spec.schedule.?timezone.orValue('UTC')
  variables:
    # Resource and group of each kind, for example [remotemachines, infrastructure.cluster.x-k8s.io]. A kind with an irregular plural
    # is refused, except to users who may create every resource of its group.
    - name: infrastructure
      expression: "[object.spec.infrastructureSpec.kind.lowerAscii() + 's', object.spec.infrastructureSpec.apiVersion.split('/')[0]]"
    - name: bootstrap
      expression: "[object.spec.bootstrapSpec.kind.lowerAscii() + 's', object.spec.bootstrapSpec.apiVersion.split('/')[0]]"
    - name: providers
      expression: >-
        [object.spec.schedule.kind.lowerAscii()].map(kind, kind.matches('[^aeiou]y$') ? kind.substring(0, size(kind) - 1) + 'ies' :
          kind + (kind.matches('(s|x|ch|sh)$') ? 'es' : 's'))[0]
    - name: free
      expression: "'; spec.schedule.enabled, spec.schedule.except, spec.enabled and spec.killSwitch can be changed without it'"
  validations:
    - expression: authorizer.group(variables.infrastructure[1]).resource(variables.infrastructure[0]).namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      messageExpression: >-
        "changing this ScheduledMachine requires the right to create the objects of its templates, and " + request.userInfo.username +
        " may not create " + variables.infrastructure.join('.') + " in namespace " + request.namespace + variables.free
    - expression: authorizer.group(variables.bootstrap[1]).resource(variables.bootstrap[0]).namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      messageExpression: >-
        "changing this ScheduledMachine requires the right to create the objects of its templates, and " + request.userInfo.username +
        " may not create " + variables.bootstrap.join('.') + " in namespace " + request.namespace + variables.free
    - expression: >-
        !has(object.spec.kubeconfigSecretRef) ||
        (oldObject != null && has(oldObject.spec.kubeconfigSecretRef) && oldObject.spec.kubeconfigSecretRef == object.spec.kubeconfigSecretRef) ||
        authorizer.group('').resource('secrets').namespace(request.namespace).name(object.spec.kubeconfigSecretRef.name).check('get').allowed()
      reason: Forbidden
      messageExpression: >-
        "spec.kubeconfigSecretRef requires the right to read its Secret, and " + request.userInfo.username +
        " may not get Secret " + object.spec.kubeconfigSecretRef.name + " in namespace " + request.namespace
    - expression: >-
        !has(object.spec.schedule.name) ||
        (oldObject != null && has(oldObject.spec.schedule.name) &&
          oldObject.spec.schedule.kind == object.spec.schedule.kind && oldObject.spec.schedule.name == object.spec.schedule.name) ||
        authorizer.group('spotschedules.5spot.finos.org').resource(variables.providers).namespace(request.namespace).name(object.spec.schedule.name).check('get').allowed()
      reason: Forbidden
      messageExpression: >-
        "spec.schedule requires the right to read its provider, and " + request.userInfo.username + " may not get " +
        variables.providers + ".spotschedules.5spot.finos.org/" + object.spec.schedule.name + " in namespace " + request.namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: template-rights.5spot.finos.org
spec:
  policyName: template-rights.5spot.finos.org
  # Audit adds each refusal to the API server's audit log.
  validationActions: ["Deny", "Audit"]
