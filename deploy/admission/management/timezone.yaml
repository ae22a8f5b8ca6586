# Requires a time zone for the hours of a new machine with an owner. Without one, the schedule is in
# UTC, so "19-6" would lend a workstation in New York from 14:00. A schedule without hours needs
# the zone as well, for the dates in except and for hours that are added later.
#
# A stored machine without a zone keeps UTC. So does one that is restored or moved, which arrives
# with the controller's finalizer.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: timezone.5spot.finos.org
spec:
  # An expression that fails must not block the kill switch or an owner's opt-out.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: ["5spot.finos.org"]
        apiVersions: ["v1alpha1", "v1beta1"]
        operations: ["CREATE", "UPDATE"]
        resources: ["scheduledmachines"]
  matchConditions:
    - name: own-hours-without-a-zone
      expression: "!has(object.spec.schedule.timezone) && !has(object.spec.schedule.name)"
    # As ScheduledMachineSpec.HasOwner.
    - name: has-an-owner
      expression: size(object.spec.?killIfCommands.orValue([])) > 0 || object.spec.?hostPriority.orValue('') != 'Normal'
  validations:
    # The hours are also new if they replace a reference.
    - expression: >-
        oldObject != null ? !has(oldObject.spec.schedule.name) :
        '5spot.finos.org/scheduledmachine' in object.metadata.?finalizers.orValue([])
      message: >-
        spec.schedule.timezone is required, or the machine would be lent at the wrong hours; give the
        owner's time zone, for example timezone: America/New_York, or timezone: UTC
    - expression: oldObject == null || oldObject.spec.schedule.?timezone.orValue('UTC') == 'UTC'
      messageExpression: >-
        "removing spec.schedule.timezone would move the hours from " + oldObject.spec.schedule.timezone +
        " to UTC; keep the field, or set timezone: UTC"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: timezone.5spot.finos.org
spec:
  policyName: timezone.5spot.finos.org
  validationActions: ["Deny"]
