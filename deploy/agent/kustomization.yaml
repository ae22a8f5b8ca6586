# The base for your own overlay of a child cluster. It has the objects of deploy/node-agent, but
# names the image without a registry, as deploy/controller does:
#   images: [{name: 5spot-reclaim-agent, newName: REGISTRY/5spot-reclaim-agent, newTag: VERSION}]
# deploy/node-agent keeps the name localhost/5spot-reclaim-agent, because existing overlays select it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../node-agent
images:
  - name: localhost/5spot-reclaim-agent
    newName: 5spot-reclaim-agent
