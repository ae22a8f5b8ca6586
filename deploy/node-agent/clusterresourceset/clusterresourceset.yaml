# To install the agent on a child cluster: kubectl label --field-manager=5spot cluster NAME
# 5spot.finos.org/node-agent=enabled
apiVersion: addons.cluster.x-k8s.io/v1beta2 # Cluster API before 1.11: v1beta1, with the same fields
kind: ClusterResourceSet
metadata:
  name: 5spot-node-agent
spec:
  clusterSelector:
    matchLabels:
      5spot.finos.org/node-agent: enabled
  resources:
    - kind: ConfigMap
      name: 5spot-node-agent
  # Reconcile applies a changed ConfigMap again, for example one with a new image; ApplyOnce would
  # not. Neither deletes anything when the label or this object is removed. To uninstall, run this with
  # the child cluster's kubeconfig file as CHILD:
  #   kubectl delete -k deploy/node-agent --kubeconfig CHILD
  strategy: Reconcile
