# GKE admits a pod with a system priority class only if its namespace has a ResourceQuota for that
# class. Without `hard`, this quota limits nothing.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: 5spot-priority-class
  namespace: 5spot-system
spec:
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical]
