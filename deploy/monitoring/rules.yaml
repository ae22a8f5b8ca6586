# Alerts for the Prometheus operator. docs/on-call.md has the steps for each alert.
#
# Each installation of the controller has its own namespace, and gets its own alerts. A pod counts
# once, even if it is scraped through two Services.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: 5spot-controller
  namespace: 5spot-system
spec:
  groups:
    - name: 5spot-controller
      rules:
        - alert: FiveSpotNoLeader
          # The terms with 0 are for an installation whose pods are down or gone, and if none is scraped.
          # The last sample of a deleted leader can count for five minutes, so the last term counts
          # only pods that also led six minutes ago.
          expr: >-
            (sum by (cluster, namespace) (max by (cluster, namespace, pod, instance) (fivespot_leader))
            or 0 * max by (cluster, namespace) (up{job=~"(5|five)spot-controller.*"})
            or 0 * max by (cluster, namespace) (max_over_time(fivespot_leader[1d]))
            or on () vector(0)) < 1
            or sum by (cluster, namespace) (max by (cluster, namespace, pod, instance) (fivespot_leader * fivespot_leader offset 6m)) > 1
          for: 30s
          labels: {severity: critical}
          annotations:
            summary: "{{ $value }} 5-Spot controllers are leader instead of one"
            description: "Workstations whose owners need them may stay in their clusters. Check the pods and the Lease in the controller's namespace."
            runbook_url: docs/on-call.md#fivespotnoleader
        - alert: FiveSpotRequestWaiting
          expr: max by (cluster, namespace) (fivespot_reclaim_requests_waiting) > 0
          labels: {severity: critical}
          annotations:
            summary: "{{ $value }} owners have waited for their workstations for more than 10 s"
            description: "Pods are still running beside the owners' programs. Condition ReclaimWaiting of the ScheduledMachines has the cause."
            runbook_url: docs/on-call.md#fivespotrequestwaiting
        - alert: FiveSpotHostNotClean
          # The other reasons are normal for a host that is switched off.
          expr: max by (cluster, namespace) (fivespot_hosts_not_clean{reason="KubeletRuns"}) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "k0s still runs on {{ $value }} workstations that have left their cluster"
            description: "Condition HostNotClean of their ScheduledMachines has the next step."
            runbook_url: docs/on-call.md#fivespothostnotclean
        - alert: FiveSpotAgentNotArmed
          expr: max by (cluster, namespace) (fivespot_unarmed_nodes) > 0
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} Nodes have no armed agent"
            description: "They take no new pods. Those that run are deleted after ten minutes, or earlier by the host if its agent has failed and a listed program runs. Condition AgentReady of their ScheduledMachines has the cause."
            runbook_url: docs/on-call.md#fivespotagentnotarmed
        - alert: FiveSpotMachineReplaced
          expr: max by (cluster, namespace) (fivespot_broken_machines) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} machines were replaced and do not work yet"
            description: "Condition Replacement of their ScheduledMachines has the cause and the time of the next attempt."
            runbook_url: docs/on-call.md#fivespotmachinereplaced
        - alert: FiveSpotAPIError
          expr: max by (cluster, namespace) (fivespot_failing_machines) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "The 5-Spot controller's requests for {{ $value }} machines keep failing"
            description: "They do not follow their schedules. Their condition Ready or the event APIError has the API server's answer; check the admission webhooks first."
            runbook_url: docs/on-call.md#fivespotapierror
        - alert: FiveSpotMachineBlocked
          # The reasons that are left out have alerts of their own.
          expr: >-
            max by (cluster, namespace, reason)
            (fivespot_blocked_machines{reason!~"APIError|ReclaimWaiting|NotConnected|AgentNotArmed|SharedOutage|MachineReplaced|HostNotClean|ScheduleUnresolved"}) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} machines need a person: {{ $labels.reason }}"
            description: >-
              {{ if eq $labels.reason "NoPodSecurity" }}In the child cluster, first label the namespaces that kubectl fivespot check names,
              and then apply install-pod-security.yaml. {{ end }}kubectl fivespot status -A lists the machines, each with its cause and the next step.
            runbook_url: docs/on-call.md#fivespotmachineblocked
        - alert: FiveSpotScheduleUnresolved
          expr: max by (cluster, namespace) (fivespot_unresolved_schedules) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} machines cannot read their shared schedule"
            description: "They leave when its last known state expires, and do not join again. Condition SpotScheduleResolved of their ScheduledMachines has the cause."
            runbook_url: docs/on-call.md#fivespotscheduleunresolved
        - alert: FiveSpotSharedOutage
          expr: max by (cluster, namespace) (fivespot_shared_outage_machines) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} machines are affected by a shared outage"
            description: "They are replaced one at a time. Condition SharedOutage of their ScheduledMachines says what to check."
            runbook_url: docs/on-call.md#fivespotsharedoutage
        - alert: FiveSpotWakeFailed
          expr: max by (cluster, namespace) (fivespot_wake_failed_machines) > 0
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} workstations do not answer after Wake-on-LAN packets"
            description: "They are not lent, or are woken for nothing. Condition WakeFailed of their ScheduledMachines says what to check."
            runbook_url: docs/on-call.md#fivespotwakefailed
        - alert: FiveSpotSlowRemoval
          expr: >-
            histogram_quantile(0.99, sum by (cluster, namespace, le) (max by (cluster, namespace, pod, instance, le)
            (rate(fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted"}[1h])))) > 5
          labels: {severity: warning}
          annotations:
            summary: "Workstations take {{ $value | humanizeDuration }} to leave their cluster after a request"
            description: "The Node should be gone within a second, but custom clean-up commands with a kubelet older than 1.37 can delay that beyond five seconds. So can an attached volume, which needs no action. Otherwise, compare the steps in the dashboard, and the child clusters' API servers."
            runbook_url: docs/on-call.md#fivespotslowremoval
        - alert: FiveSpotChildClusterLost
          expr: max by (cluster, namespace) (fivespot_child_clusters{state="lost"}) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} child clusters are not connected"
            description: "Removal requests of their Nodes are not observed. Condition ChildClusterReachable of their ScheduledMachines has the error."
            runbook_url: docs/on-call.md#fivespotchildclusterlost
        - alert: FiveSpotRemovalsSuspended
          expr: max by (cluster, namespace) (fivespot_eject_suspended) == 1
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: "Removals that Nodes request are suspended"
            description: "Remove the variable FIVESPOT_SUSPEND_EJECT from deployment 5spot-controller once spec.killIfCommands is corrected."
            runbook_url: docs/on-call.md#fivespotremovalssuspended
        - alert: FiveSpotPermissionDenied
          expr: max by (cluster, namespace) (increase(fivespot_errors_total{kind="permission"}[15m])) > 0
          labels: {severity: warning}
          annotations:
            summary: "An API server denies the 5-Spot controller a permission"
            description: "A role or a kubeconfig was changed. The controller's log names the object and the verb."
            runbook_url: docs/on-call.md#fivespotpermissiondenied
