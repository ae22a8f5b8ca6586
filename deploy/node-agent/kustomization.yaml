# Installs the reclaim agent on the opted-in nodes of a child cluster. CHILD is its kubeconfig file:
#   kubectl apply --server-side -k deploy/node-agent --kubeconfig CHILD
#   kubectl delete -k deploy/node-agent --kubeconfig CHILD   # also uninstalls the agent on every host
# The controller on the management cluster creates the label and the ConfigMap of each node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - rbac.yaml
  - daemonset.yaml
# The image that `make image` has built and that you have pushed: see docs/guides/install.md.
# To set the image in an overlay instead, use deploy/agent as its base.
images:
  - name: 5spot-reclaim-agent
    newName: localhost/5spot-reclaim-agent
    newTag: latest
