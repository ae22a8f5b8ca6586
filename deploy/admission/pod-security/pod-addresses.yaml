# Allows only the volume types of the Pod Security level restricted. The level baseline also allows
# types such as nfs and iscsi, which the kubelet mounts over the host's own network: a pod could
# reach the owner's VPN and 127.0.0.1 with them. PersistentVolumes of all types keep working.
#
# The kubelet also sends probes and lifecycle hooks from the host's network. The level baseline
# forbids their field host only from Kubernetes 1.34.
#
# containerd pulls images over the host's network too. From the loopback interface it needs neither
# TLS nor a valid certificate, so a pod could run the images in the owner's registry on localhost.
#
# An existing pod keeps what it has. refusals.go and images.go in tools/kubectl-fivespot/check have
# the same rules.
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
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, pods/ephemeralcontainers]}
  matchConditions:
    # The removal of a finalizer must not fail, even for a pod that exceeds CEL's cost limit.
    - name: the-spec-changes
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    - name: hasLevel
      expression: namespaceObject.metadata.labels[?'pod-security.kubernetes.io/enforce'].orValue('') in ['baseline', 'restricted']
    # Volumes and probes cannot be changed. Without a level, binding.yaml refuses every new pod.
    - name: isNewWithLevel
      expression: oldObject == null && variables.hasLevel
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
    - name: containers
      expression: >-
        dyn(object.spec.containers) + dyn(object.spec.?initContainers.orValue([])) +
        dyn(object.spec.?ephemeralContainers.orValue([]))
    - name: oldContainers
      expression: >-
        oldObject == null ? [] :
        dyn(oldObject.spec.containers) + dyn(oldObject.spec.?initContainers.orValue([])) +
        dyn(oldObject.spec.?ephemeralContainers.orValue([]))
    - name: newContainerImages
      expression: >-
        variables.containers.filter(c, c.imagePullPolicy != 'Never' &&
        !variables.oldContainers.exists(old, old.name == c.name && old.image == c.image)).map(c, c.image)
    - name: newVolumeImages
      expression: >-
        oldObject != null ? [] :
        dyn(object.spec.?volumes.orValue([])).filter(v, has(v.image) && v.image.pullPolicy != 'Never').map(v, v.image.reference)
    # The first part of an image is a registry only if it is localhost, or has a dot, a colon or a
    # capital. The other patterns match the loopback's names, 127.0.0.0/8 and 0.0.0.0 (also in octal,
    # in hexadecimal and as one number), and ::1, :: and the IPv4 addresses mapped to IPv6.
    - name: loopbackImages
      expression: >-
        (variables.newContainerImages + variables.newVolumeImages).filter(image,
        image.matches(r'^(localhost|[^/]*[.:A-Z][^/]*)/') && (
        image.matches(r'(?i)^(([^/]*\.)?localhost[46]?(\.localdomain[46]?)?|ip6-localhost|ip6-loopback)\.?(:\d+)?/') ||
        image.matches(r'(?i)^(127|0+|0+177|0x[\da-f]+|\d{10,})(\.(\d+|0x[\da-f]+))*\.?(:\d+)?/') ||
        image.matches(r'(?i)^\[[0:]*(1|ffff:[0:.]*|ffff:(7f[\da-f]{2}:|127\.)[^/]*)?\](:\d+)?/')))
    # Without a level, the label would also let the namespace's pods become root.
    - name: exemption
      expression: >-
        "run: kubectl label --overwrite namespace " + request.namespace +
        (variables.hasLevel ? "" : " pod-security.kubernetes.io/enforce=baseline") +
        " 5spot.finos.org/host-access=allowed --kubeconfig CHILD (CHILD is this cluster's kubeconfig file)"
  validations:
    - expression: "!variables.isNewWithLevel || !variables.namesAHost"
      reason: Forbidden
      message: >-
        a workstation would send a probe or a lifecycle hook over its owner's networks; remove the
        field host, so that it goes to the pod
    - expression: "!variables.isNewWithLevel || size(variables.refused) == 0"
      reason: Forbidden
      messageExpression: >-
        "a workstation would mount the volume " + variables.refused[0] + " over its owner's networks; use a" +
        " PersistentVolumeClaim. To allow such volumes, " + variables.exemption
    - expression: size(variables.loopbackImages) == 0
      reason: Forbidden
      messageExpression: >-
        "a workstation would pull the image " + string(variables.loopbackImages[0]) + " from its owner's loopback" +
        " interface; use another registry, or the pull policy Never for an image that the hosts already have." +
        " To allow such images, " + variables.exemption
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: pod-addresses.5spot.finos.org
spec:
  policyName: pod-addresses.5spot.finos.org
  validationActions: ["Deny"]
