# Users with the role view, edit or admin in a namespace can read its schedules, and so refer to them.
# No role includes changing them, because that changes when machines are lent.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: 5spot-schedule-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [spotschedules.5spot.finos.org]
    resources: [capitalmarketsschedules, timebasedspotschedules]
    verbs: [get, list, watch]
