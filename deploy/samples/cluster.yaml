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
    # These settings need k0s 1.34 or later. For a running cluster, see docs/guides/kube-router.md.
    spec:
      images:
        kuberouter:
          # Before 2.12.1, kube-router deletes firewall rules of a workstation's owner, so no
          # workstation joins. Remove this pin once your k0s ships that version or a later one.
          cni: {image: quay.io/k0sproject/kube-router, version: v2.12.1-iptables1.8.13-k0s.0}
      network:
        kuberouter:
          # Disables kube-router's metrics, which would occupy port 8080 on each workstation.
          metricsPort: 0
          extraArgs:
            # Disables GoBGP's admin API, which needs no login and would occupy port 50051 there.
            gobgp-admin-port: "0"
            # Otherwise, while a lent host sleeps, a new Node has no DNS or Services for six minutes.
            bgp-graceful-restart-deferral-time: 10s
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
  # These ranges must not overlap the networks of the workstations. kind, minikube and flannel also
  # use 10.244.0.0/16. Choose the ranges before you create the cluster, and never change them later.
  clusterNetwork:
    pods: {cidrBlocks: [10.244.0.0/16]}
    services: {cidrBlocks: [10.96.0.0/12]}
