# Allows only the volume types of the Pod Security level restricted. The level baseline also allows
# types such as nfs and iscsi, which the kubelet mounts over the host's own network: a pod could
# reach the owner's VPN and 127.0.0.1 with them. PersistentVolumes of all types keep working.
#
# The kubelet also sends probes and lifecycle hooks from the host's network. The level baseline
# forbids their field host only from Kubernetes 1.34.
#
# tools/kubectl-fivespot/check/refusals.go has the same rule.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pod-addresses.5spot.finos.org
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, k0s-system, 5spot-system]}
        - {key: 5spot.finos.org/host-access, operator: NotIn, values: [allowed]}
        # Without a level, binding.yaml refuses every pod, and the label that the message below
        # advises would let pods become root.
        - {key: pod-security.kubernetes.io/enforce, operator: In, values: [baseline, restricted]}
    resourceRules:
      # The volumes of a pod cannot be changed.
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  variables:
    # Kubernetes 1.30 does not have the field image, so dyn hides it from the type check.
    - name: refused
      expression: >-
        object.spec.?volumes.orValue([]).filter(v, !(
        has(v.configMap) || has(v.csi) || has(v.downwardAPI) || has(v.emptyDir) || has(v.ephemeral) ||
        has(dyn(v).image) || has(v.persistentVolumeClaim) || has(v.projected) || has(v.secret))).map(v, v.name)
    - name: namesAHost
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([])).exists(c, [
        c.?livenessProbe.httpGet.host, c.?livenessProbe.tcpSocket.host, c.?readinessProbe.httpGet.host,
        c.?readinessProbe.tcpSocket.host, c.?startupProbe.httpGet.host, c.?startupProbe.tcpSocket.host,
        c.?lifecycle.postStart.httpGet.host, c.?lifecycle.preStop.httpGet.host].exists(host, host.hasValue()))
  validations:
    - expression: "!variables.namesAHost"
      reason: Forbidden
      message: >-
        a workstation would send a probe or a lifecycle hook over its owner's networks; remove the
        field host, so that it goes to the pod
    - expression: size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        "a workstation would mount the volume " + variables.refused[0] + " over its owner's networks; use a" +
        " PersistentVolumeClaim. To allow such volumes, run: kubectl label --overwrite namespace " + request.namespace +
        " 5spot.finos.org/host-access=allowed --kubeconfig CHILD (CHILD is this cluster's kubeconfig file)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pod-addresses.5spot.finos.org
spec:
  policyName: pod-addresses.5spot.finos.org
  validationActions: ["Deny"]
