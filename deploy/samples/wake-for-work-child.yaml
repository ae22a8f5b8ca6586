# The account with which the job of wake-for-work.yaml counts pods. Apply this file to the child
# cluster, with the namespace of your work: docs/guides/night.md#wake-only-for-work.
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
