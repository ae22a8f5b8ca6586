# Refuses Services that would use the addresses of a workstation's owner. kube-proxy opens a node
# port on every address of the host, including 127.0.0.1, and bypasses the host's firewall. It also
# redirects the owner's own connections to an address in externalIPs.
#
# An existing Service keeps what it has, and can be changed as long as it gains nothing.
# tools/kubectl-fivespot/check/refusals.go has the same rule.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: service-addresses.5spot.finos.org
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, k0s-system, 5spot-system]}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [services]}
  matchConditions:
    # The removal of a finalizer must not fail, even for a Service that exceeds CEL's cost limit.
    - name: the-spec-changes
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    - name: hasLabel
      expression: namespaceObject.metadata.labels[?'5spot.finos.org/host-access'].orValue('') == 'allowed'
    - name: hasLevel
      expression: namespaceObject.metadata.labels[?'pod-security.kubernetes.io/enforce'].orValue('') in ['baseline', 'restricted']
    # kube-proxy ignores a Service of the type ExternalName, so another type gains all its addresses.
    - name: isNew
      expression: oldObject == null || (oldObject.spec.type == 'ExternalName' && object.spec.type != 'ExternalName')
    # The API server allocates node ports before it evaluates this policy, also in a dry run.
    - name: gainsNodePort
      expression: >-
        object.spec.?ports.orValue([]).exists(port, has(port.nodePort) && (variables.isNew ||
        !oldObject.spec.?ports.orValue([]).exists(old, old.?nodePort.orValue(0) == port.nodePort && old.protocol == port.protocol)))
    - name: gainsHealthCheckNodePort
      expression: >-
        has(object.spec.healthCheckNodePort) &&
        (variables.isNew || oldObject.spec.?healthCheckNodePort.orValue(0) != object.spec.healthCheckNodePort)
    - name: gainsExternalIP
      expression: >-
        object.spec.?externalIPs.orValue([]).exists(ip, variables.isNew || !(ip in oldObject.spec.?externalIPs.orValue([])))
    # Without a level, the label would also let the namespace's pods become root.
    - name: exemption
      expression: >-
        "To allow node ports, run: kubectl label --overwrite namespace " + request.namespace +
        (variables.hasLevel ? "" : " pod-security.kubernetes.io/enforce=baseline") +
        " 5spot.finos.org/host-access=allowed --kubeconfig CHILD (CHILD is this cluster's kubeconfig file)"
  validations:
    - expression: (variables.hasLabel && !variables.hasLevel) || !variables.gainsExternalIP
      reason: Forbidden
      message: >-
        spec.externalIPs would redirect the connections of workstations' owners; remove it. Only a
        namespace whose pods may be root on workstations can use it (the label
        5spot.finos.org/host-access=allowed without an enforced level)
    - expression: variables.hasLabel || !variables.gainsNodePort
      reason: Forbidden
      messageExpression: >-
        "a node port would be open on every address of a workstation; use the type ClusterIP, or a LoadBalancer" +
        " with allocateLoadBalancerNodePorts: false and no nodePort. " + variables.exemption
    - expression: variables.hasLabel || !variables.gainsHealthCheckNodePort
      reason: Forbidden
      messageExpression: >-
        "with externalTrafficPolicy: Local, a LoadBalancer opens a node port for health checks on every" +
        " workstation; use externalTrafficPolicy: Cluster. " + variables.exemption
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: service-addresses.5spot.finos.org
spec:
  policyName: service-addresses.5spot.finos.org
  validationActions: ["Deny"]
