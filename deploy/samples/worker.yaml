# A worker that is never lent, for DNS, webhooks and aggregated APIs. This is a plain Cluster API
# Machine, which 5-Spot does not manage. Set the k0s version of your cluster, and the address and the
# login of your server.
apiVersion: cluster.x-k8s.io/v1beta2
kind: Machine
metadata: {name: worker-1, namespace: team-a}
spec:
  clusterName: team-a-child
  version: v1.37.4+k0s.0
  bootstrap:
    configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: K0sWorkerConfig, name: worker-1}
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachine, name: worker-1}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: K0sWorkerConfig
metadata: {name: worker-1, namespace: team-a}
spec:
  # The default. It keeps this spec from being empty, which server-side apply may reject.
  useSystemHostname: false
---
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: RemoteMachine
metadata: {name: worker-1, namespace: team-a}
spec:
  address: worker-1.example.org
  port: 22
  user: root
  sshKeyRef: {name: worker-1-ssh}
