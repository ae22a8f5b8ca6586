# Warns, and refuses nothing. In a crontab, "0 9 * * 1-5" starts a job at nine. As a schedule it is
# open for one minute a day, so the machine would leave before it has joined.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cron-minutes.5spot.finos.org
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: ["5spot.finos.org"]
        apiVersions: ["v1alpha1", "v1beta1"]
        operations: ["CREATE", "UPDATE"]
        resources: ["scheduledmachines"]
  matchConditions:
    - name: the-line-changes
      expression: >-
        has(object.spec.schedule.cron) &&
        (oldObject == null || !has(oldObject.spec.schedule.cron) || oldObject.spec.schedule.cron != object.spec.schedule.cron)
  validations:
    - expression: "!object.spec.schedule.cron.trim().matches('^([0-9]+(,[0-9]+){0,5}|[-0-9*]+/([2-9]|[1-9][0-9]))[[:blank:]]')"
      message: >-
        spec.schedule.cron is open only during the minutes that it lists, not from then on; for whole
        hours, write * as the minute, for example '* 9-17 * * 1-5'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cron-minutes.5spot.finos.org
spec:
  policyName: cron-minutes.5spot.finos.org
  validationActions: ["Warn"]
