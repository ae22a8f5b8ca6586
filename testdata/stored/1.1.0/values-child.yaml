# For a mirror, change the repository only. The digest stays the same.
image:
  repository: IMAGE_REPOSITORY
  digest: IMAGE_DIGEST

# Resources of the installer's pod. The agent itself runs under systemd.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 128Mi
