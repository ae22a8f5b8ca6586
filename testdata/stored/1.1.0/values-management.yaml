# For a mirror, change the repository only. The digest stays the same.
image:
  repository: IMAGE_REPOSITORY
  digest: IMAGE_DIGEST

# Namespace of the controller. The chart creates it, unless it is the namespace of the Helm release.
namespace: 5spot-system

# One replica is the leader, the others are on standby.
replicas: 2

# Flags of the controller, without the dashes, for example suspend-eject: true. See
# `5spot-controller --help`.
flags: {}

# There is no CPU limit, because it would throttle removals.
resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi
