# A child cluster without workers, for the tutorial. Its control plane runs in pods of the management
# cluster, and the workstations connect to it through node ports.
apiVersion: v1
kind: Namespace
metadata:
  name: team-a
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: team-a-child, namespace: team-a}
spec:
  version: v1.37.2-k0s.0
  service: {type: NodePort, apiPort: 30443, konnectivityPort: 30132}
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteCluster
metadata: {name: team-a-child, namespace: team-a}
spec: {}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: team-a-child, namespace: team-a}
spec:
  controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: K0smotronControlPlane, name: team-a-child}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteCluster, name: team-a-child}
  # These ranges must not overlap the network of the workstations.
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
    services: {cidrBlocks: [10.96.0.0/12]}
