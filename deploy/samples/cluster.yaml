# A child cluster without workers, for the tutorial. Its control plane runs in pods of the management
# cluster, and the workstations connect to it through node ports. Do not run `kubectl delete -f`
# on this file: that deletes the whole namespace, and the SSH keys before the hosts are cleaned.
apiVersion: v1
kind: Namespace
metadata:
  name: team-a
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: K0smotronControlPlane
metadata: {name: team-a-child, namespace: team-a}
spec:
  version: v1.37.4-k0s.0
  service: {type: NodePort, apiPort: 30443, konnectivityPort: 30132}
  # While metrics-server has no Node, no namespace can be deleted. Remove this flag once the cluster
  # has a worker that is never lent.
  controlPlaneFlags: [--disable-components=metrics-server]
  k0sConfig:
    apiVersion: k0s.k0sproject.io/v1beta1
    kind: ClusterConfig
    spec:
      network:
        kuberouter:
          # Disables kube-router's metrics, which would occupy port 8080 on each workstation.
          metricsPort: 0
          # Disables GoBGP's admin API, which needs no login and would occupy port 50051 there.
          # Remove this line for k0s before 1.34, whose kube-router exits on that flag.
          extraArgs: {gobgp-admin-port: "0"}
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
