# Permissions of the controller on the management cluster. They are generated from the markers in
# the code that needs them, and the tests use every verb.
#
# These permissions include more than they seem to. RBAC cannot restrict Secrets by type, so list
# and watch on secrets give access to every Secret in every namespace, although the controller only
# requests those of type cluster.x-k8s.io/secret and those that a spec.kubeconfigSecretRef names.
# Some of them are the administrators' kubeconfigs
# of all child clusters, so a user who controls this ServiceAccount also controls those clusters.
# Restrict access to its namespace to administrators of the platform. To protect unrelated Secrets,
# use a management cluster only for Cluster API.
#
# The only bootstrap and infrastructure kinds are those of k0smotron. For another provider, bind a
# second ClusterRole to the ServiceAccount, with get, create, patch and delete on its kinds. Without
# it, the Ready condition of a ScheduledMachine with these kinds reports "forbidden".
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-controller
rules:
- apiGroups:
  - ""
  resourceNames:
  - kube-system
  resources:
  - namespaces
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - list
  - watch
- apiGroups:
  - 5spot.finos.org
  resources:
  - scheduledmachines
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - 5spot.finos.org
  resources:
  - scheduledmachines/status
  verbs:
  - patch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - k0sworkerconfigs
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters
  - machinedrainrules
  verbs:
  - list
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machines
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - remotemachines
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - spotschedules.5spot.finos.org
  resources:
  - '*'
  verbs:
  - get
  - list
  - watch
