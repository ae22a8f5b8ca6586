# For a mirror, change the repository only. The digest stays the same.
image:
  repository: IMAGE_REPOSITORY
  digest: IMAGE_DIGEST

# Install the policies of install-pod-security.yaml, without which no machine with an owner joins.
# They refuse pods in namespaces that do not enforce the Pod Security level baseline or restricted,
# node ports, externalIPs, and volumes such as nfs. Label the namespaces first: see SECURITY.md.
enforcePodSecurity: false

# Resources of the installer's pod. The agent itself runs under systemd.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 128Mi

# Secrets in the namespace of the pods, for example [{name: registry}].
imagePullSecrets: []

# Your labels are added to these. A machine with killIfCommands that the installer does not run on
# gets no pods.
nodeSelector:
  kubernetes.io/os: linux
  5spot.finos.org/reclaim-agent: enabled

# The default tolerates every taint. Another list has to include 5spot.finos.org/agent-not-armed.
tolerations:
  - operator: Exists
