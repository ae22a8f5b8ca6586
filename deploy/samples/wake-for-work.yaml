# Lends workstations only while pods need them. See docs/guides/wake-on-demand.md. First apply
# wake-for-work-child.yaml to the child cluster, then apply this file to the management cluster.
#
# Each schedule covers one group of machines, called a step in the script. Give all schedules the
# same hours. The job sets spec.enabled, so keep that field out of Git.
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: desks-1, namespace: team-a}
spec: {daysOfWeek: [mon-sun], hoursOfDay: ["19-6"], timezone: Europe/Zurich}
---
apiVersion: spotschedules.5spot.finos.org/v1alpha1
kind: TimeBasedSpotSchedule
metadata: {name: desks-2, namespace: team-a}
spec: {daysOfWeek: [mon-sun], hoursOfDay: ["19-6"], timezone: Europe/Zurich}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: wake-for-work, namespace: team-a}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: wake-for-work, namespace: team-a}
rules:
  - apiGroups: [spotschedules.5spot.finos.org]
    resources: [timebasedspotschedules]
    resourceNames: [desks-1, desks-2]
    verbs: [get, patch]
  - apiGroups: [5spot.finos.org]
    resources: [scheduledmachines]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: wake-for-work, namespace: team-a}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: wake-for-work}
subjects: [{kind: ServiceAccount, name: wake-for-work, namespace: team-a}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: wake-for-work, namespace: team-a}
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 180
      template:
        spec:
          serviceAccountName: wake-for-work
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
          volumes:
            - {name: child, secret: {secretName: wake-for-work, optional: true}}
            - {name: home, emptyDir: {}}
          containers:
            - name: job
              # Any image with sh, date, grep and kubectl will do.
              image: alpine/kubectl:1.34.1
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 512Mi}}
              volumeMounts:
                - {name: child, mountPath: /child, readOnly: true}
                - {name: home, mountPath: /home/job}
              env:
                # The schedules, in the order in which they are enabled. List them in the Role, too.
                - {name: SCHEDULES, value: desks-1 desks-2}
                # The namespace of the workloads in the child cluster, and an optional label selector.
                - {name: WORK_NAMESPACE, value: work}
                - {name: WORK_SELECTOR, value: ""}
                # How long hosts get to wake and join before the next schedule is enabled.
                - {name: STEP_MINUTES, value: "15"}
                # How long a schedule stays enabled without work.
                - {name: IDLE_MINUTES, value: "30"}
                # The address of the child cluster's API server.
                - {name: CHILD_SERVER, value: "https://team-a-child.example.org:6443"}
                - {name: CHILD_SECRET, value: /child}
                - {name: HOME, value: /home/job}
              command:
                - sh
                - -euc
                - |
                  now=$(date +%s) status=0
                  # Prints the Node of each pod of the work, or "?" if it waits for one.
                  work() {
                    printf '{"current-context": "child", "contexts": [{"name": "child", "context": {"user": "job"}}],
                      "users": [{"name": "job", "user": {"tokenFile": "%s/token"}}]}' "$CHILD_SECRET" >"$HOME/child"
                    kubectl get pods --kubeconfig="$HOME/child" --server="$CHILD_SERVER" \
                      --certificate-authority="$CHILD_SECRET/ca.crt" --request-timeout=20s \
                      --namespace="$WORK_NAMESPACE" --selector="$WORK_SELECTOR" \
                      --field-selector=status.phase!=Succeeded,status.phase!=Failed -o go-template='
                      {{- range .items}}{{$counts := not (or .metadata.deletionTimestamp .spec.schedulingGates)}}
                        {{- range .metadata.ownerReferences}}{{if eq .kind "DaemonSet"}}{{$counts = false}}{{end}}{{end}}
                        {{- if $counts}}{{or .spec.nodeName "?" | println}}{{end}}
                      {{- end}}'
                  }
                  # machines SCHEDULE FIELD prints a field of the status of a step's ScheduledMachines.
                  machines() {
                    kubectl get scheduledmachines -o jsonpath="{range .items[?(@.spec.schedule.name=='$1')]}{.status.$2}{'\n'}{end}"
                  }
                  # store SCHEDULE ENABLED OPENED BUSY writes a schedule, with two times in seconds.
                  store() {
                    kubectl patch timebasedspotschedule "$1" --type=merge --field-manager=5spot -p '{"spec": {"enabled": '"$2"'},
                      "metadata": {"annotations": {"example.org/opened": "'"$3"'", "example.org/busy": "'"$4"'"}}}'
                  }
                  # stored SCHEDULE prints what store has written. A missing time is the present one.
                  stored() {
                    kubectl get timebasedspotschedule "$1" -o go-template='{{.spec.enabled}} {{with .metadata.annotations}}
                      {{- or (index . "example.org/opened") '"$now"'}} {{or (index . "example.org/busy") '"$now"'}}
                      {{- else}}'"$now $now"'{{end}}'
                  }

                  if ! work >"$HOME/nodes"; then
                    echo "The pods cannot be read, so the schedules open as if some waited." >&2
                    echo '?' >"$HOME/nodes"
                    status=1
                  fi
                  waits=false
                  if grep -qxF '?' "$HOME/nodes"; then waits=true; fi
                  opens=$waits
                  for step in $SCHEDULES; do
                    state=$(stored "$step")
                    set -- $state
                    enabled=$1 opened=$2 busy=$3
                    if [ "$enabled" = false ]; then
                      if $opens; then store "$step" true "$now" "$now"; fi
                      opens=false
                      continue
                    fi
                    # Outside its hours a step cannot take the work, so its time has not begun.
                    in_schedule=$(machines "$step" inSchedule)
                    case $in_schedule in
                      *true* | '') ;;
                      *) opened=$now ;;
                    esac
                    if [ $((now - opened)) -lt $((STEP_MINUTES * 60)) ]; then opens=false; fi
                    desks=$(machines "$step" nodeRef.name)
                    if $waits; then busy=$now; fi
                    for desk in $desks; do
                      if grep -qxF -e "$desk" "$HOME/nodes"; then busy=$now; fi
                    done
                    if [ $((now - busy)) -ge $((IDLE_MINUTES * 60)) ]; then enabled=false; fi
                    store "$step" "$enabled" "$opened" "$busy"
                  done
                  exit $status
