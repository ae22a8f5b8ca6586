# Ingress: metrics, from namespaces with the label 5spot.finos.org/metrics. The kubelet's probes are
# not subject to policies.
#
# Egress: DNS, and TCP to any address and port. A child cluster's kubeconfig can refer to an API
# server in this cluster or outside, behind a NodePort or a load balancer. k0smotron's default port
# is 30443, Cluster API's is 6443, and others are valid. With a list of ports, emergency removals
# would fail as soon as a cluster uses another one. If all API servers and workstations (SSH) are
# known, restrict this in an overlay. UDP ports 7 and 9 are for spec.wakeOnLAN.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: 5spot-controller
  namespace: 5spot-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: 5spot-controller
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              5spot.finos.org/metrics: "true"
      ports:
        - port: metrics
  egress:
    - ports:
        - port: 53
          protocol: UDP
        - protocol: TCP
        - port: 7
          protocol: UDP
        - port: 9
          protocol: UDP
