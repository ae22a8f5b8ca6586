# Applies the node agent's manifests to every child cluster with the label. Run on the management
# cluster, in the namespace of the Cluster objects:
#   kubectl apply -n NAMESPACE -k deploy/node-agent/clusterresourceset
# `make generate` writes node-agent.yaml from deploy/node-agent. So set the image there, run it, and
# apply this. Each child cluster also needs the admission policies: see "With a ClusterResourceSet" in
# docs/guides/install.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - clusterresourceset.yaml
configMapGenerator:
  - name: 5spot-node-agent
    files: [node-agent.yaml]
generatorOptions:
  # The ClusterResourceSet refers to the ConfigMap by name.
  disableNameSuffixHash: true
