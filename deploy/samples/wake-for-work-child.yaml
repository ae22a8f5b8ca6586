# The account that the CronJob in wake-for-work.yaml uses to list pods. Set the namespace of your
# workloads, and apply this file with the child cluster's --kubeconfig. See docs/guides/wake-on-demand.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: wake-for-work, namespace: work}
---
apiVersion: v1
kind: Secret
metadata:
  name: wake-for-work
  namespace: work
  annotations: {kubernetes.io/service-account.name: wake-for-work}
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: wake-for-work, namespace: work}
rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: wake-for-work, namespace: work}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: wake-for-work}
subjects: [{kind: ServiceAccount, name: wake-for-work, namespace: work}]
