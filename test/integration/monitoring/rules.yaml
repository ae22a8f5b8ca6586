# Tests of the alerts for `promtool test rules`. hack/monitoring.sh creates alerts.yaml from
# deploy/monitoring/rules.yaml.
rule_files: [alerts.yaml]
evaluation_interval: 15s
tests:
  - name: no alert fires during a failover and a four-minute outage of a child cluster
    interval: 15s
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x119 stale}
      - {series: 'fivespot_leader{pod="b"}', values: 0x119 1x121}
      - {series: 'fivespot_eject_suspended{pod="a"}', values: 0x120 1x59 0x60}
      - {series: 'fivespot_child_clusters{state="connected"}', values: 3x240}
      - {series: 'fivespot_child_clusters{state="lost"}', values: 0x100 1x16 0x123}
      - {series: 'fivespot_errors_total{controller="emergency",kind="permission"}', values: 2x240}
      - {series: 'fivespot_errors_total{controller="emergency",kind="conflict"}', values: 0+1x240}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="1"}', values: 0+1x240}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="+Inf"}', values: 0+1x240}
      # A Machine may take longer: its host is cleaned first.
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="machine_gone",le="1"}', values: 0x240}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="machine_gone",le="60"}', values: 0+1x240}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="machine_gone",le="+Inf"}', values: 0+1x240}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
        eval_time: 1h
        exp_samples: []

  - name: FiveSpotNoLeader fires if no controller is scraped
    interval: 15s
    input_series:
      - {series: 'up{job="other"}', values: 1x10}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15s, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30s
        exp_samples: [{labels: '{alertname="FiveSpotNoLeader"}', value: 1}]

  - name: FiveSpotNoLeader fires 30 s after the leader is lost
    interval: 15s
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x39 stale}
      - {series: 'fivespot_leader{pod="b"}', values: 0x44}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m15s, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m30s
        exp_samples: [{labels: '{alertname="FiveSpotNoLeader"}', value: 1}]

  - name: FiveSpotNoLeader fires if there are two leaders for six and a half minutes
    interval: 15s
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x70}
      - {series: 'fivespot_leader{pod="b"}', values: 0x39 1x30}
    alert_rule_test:
      - {alertname: FiveSpotNoLeader, eval_time: 16m15s, exp_alerts: []}
      - alertname: FiveSpotNoLeader
        eval_time: 16m30s
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 2 5-Spot controllers are leader instead of one
              description: Workstations whose owners need them may stay in their clusters. Check the pods and the Lease in the controller's namespace.
              runbook_url: docs/on-call.md#fivespotnoleader

  - name: no alert fires if the leader changes while Prometheus is down
    interval: 15s
    input_series:
      # Without a stale marker, the last sample of the deleted pod counts for five minutes.
      - {series: 'fivespot_leader{pod="a"}', values: 1x39}
      - {series: 'fivespot_leader{pod="b"}', values: 0x39 _x4 1x60}
      - {series: 'fivespot_leader{pod="c"}', values: _x44 0x60}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[25m])', eval_time: 25m, exp_samples: []}

  - name: no alert fires in a rolling update that is scraped every 60 s
    interval: 1m
    input_series:
      # Prometheus writes the stale marker of a deleted pod two scrape intervals late.
      - {series: 'fivespot_leader{pod="a"}', values: 1x9 _ stale}
      - {series: 'fivespot_leader{pod="b"}', values: 0x9 1 _ stale}
      - {series: 'fivespot_leader{pod="c"}', values: _x10 0 1x14}
      - {series: 'fivespot_leader{pod="d"}', values: _x11 0x14}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[25m])', eval_time: 25m, exp_samples: []}

  - name: FiveSpotScheduleUnresolved fires once, and not for a schedule that is created again
    interval: 1m
    input_series:
      - {series: 'fivespot_unresolved_schedules{namespace="a",pod="a1"}', values: 40x10}
      - {series: 'fivespot_unresolved_schedules{namespace="a",pod="a2"}', values: 40x10}
      - {series: 'fivespot_unresolved_schedules{namespace="b"}', values: 0x2 40x3 0x4}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing",alertname="FiveSpotScheduleUnresolved"})
        eval_time: 6m
        exp_samples: [{labels: '{namespace="a"}', value: 1}]

  - name: FiveSpotWakeFailed fires once, and not for a host that answers a later attempt
    interval: 1m
    input_series:
      - {series: 'fivespot_wake_failed_machines{namespace="a",pod="a1"}', values: 3x70}
      - {series: 'fivespot_wake_failed_machines{namespace="a",pod="a2"}', values: 3x70}
      - {series: 'fivespot_wake_failed_machines{namespace="b"}', values: 1x50 0x19}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing",alertname="FiveSpotWakeFailed"})
        eval_time: 61m
        exp_samples: [{labels: '{namespace="a"}', value: 1}]

  - name: an API error and a blocked machine have one alert each, unless they are short
    interval: 1m
    input_series:
      - {series: 'fivespot_failing_machines{namespace="a",pod="a1"}', values: 40x20}
      - {series: 'fivespot_failing_machines{namespace="a",pod="a2"}', values: 0x20}
      - {series: 'fivespot_blocked_machines{namespace="a",reason="APIError"}', values: 40x20}
      - {series: 'fivespot_blocked_machines{namespace="a",reason="DiskPressure"}', values: 1x20}
      - {series: 'fivespot_failing_machines{namespace="b"}', values: 0x12 40x7}
      - {series: 'fivespot_blocked_machines{namespace="b",reason="MemoryPressure"}', values: 0x5 1x14}
    promql_expr_test:
      - expr: count by (alertname, namespace, reason) (ALERTS{alertstate="firing",alertname!="FiveSpotNoLeader"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="FiveSpotAPIError",namespace="a"}', value: 1}
          - {labels: '{alertname="FiveSpotMachineBlocked",namespace="a",reason="DiskPressure"}', value: 1}

  - name: an unfit host, a stuck deletion and a replacement that does not help alert within 30 minutes
    interval: 1m
    input_series:
      # A wait is counted after 10 minutes, and a Machine is replaced after 15.
      - {series: 'fivespot_blocked_machines{namespace="a",reason="HostUnfit"}', values: 0x10 2x20}
      - {series: 'fivespot_blocked_machines{namespace="a",reason="InfrastructureStuck"}', values: 0x10 20x20}
      - {series: 'fivespot_broken_machines{namespace="a"}', values: 0x16 1x14}
    promql_expr_test:
      - expr: count by (alertname, reason) (ALERTS{alertstate="firing",alertname!="FiveSpotNoLeader"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="FiveSpotMachineBlocked",reason="HostUnfit"}', value: 1}
          - {labels: '{alertname="FiveSpotMachineBlocked",reason="InfrastructureStuck"}', value: 1}
          - {labels: '{alertname="FiveSpotMachineReplaced"}', value: 1}

  - name: FiveSpotMachineBlocked does not repeat another alert
    interval: 1m
    input_series:
      - {series: 'fivespot_blocked_machines{reason="ReclaimWaiting"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="NotConnected"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="AgentNotArmed"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="SharedOutage"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="MachineReplaced"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="HostNotClean"}', values: 1x20}
      - {series: 'fivespot_blocked_machines{reason="ScheduleUnresolved"}', values: 1x20}
    alert_rule_test:
      - {alertname: FiveSpotMachineBlocked, eval_time: 20m, exp_alerts: []}

  - name: the alert for missing Pod Security names both steps
    interval: 1m
    input_series:
      - {series: 'fivespot_blocked_machines{reason="NoPodSecurity"}', values: 2x20}
    alert_rule_test:
      - alertname: FiveSpotMachineBlocked
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, reason: NoPodSecurity}
            exp_annotations:
              summary: "2 machines need a person: NoPodSecurity"
              description: >-
                In the child cluster, first label the namespaces that kubectl fivespot check names, and then apply install-pod-security.yaml.
                kubectl fivespot status -A lists the machines, each with its cause and the next step.
              runbook_url: docs/on-call.md#fivespotmachineblocked

  - name: each other alert fires
    interval: 15s
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x80}
      - {series: 'fivespot_eject_suspended{pod="a"}', values: 1x80}
      - {series: 'fivespot_child_clusters{state="lost"}', values: 1x80}
      - {series: 'fivespot_errors_total{controller="emergency",kind="permission"}', values: 0x60 1x20}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="5"}', values: 0x80}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="7.5"}', values: 0x70 1x10}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="+Inf"}', values: 0x70 1x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: [{labels: '{alertname="FiveSpotChildClusterLost"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="FiveSpotChildClusterLost"}', value: 1}
          - {labels: '{alertname="FiveSpotPermissionDenied"}', value: 1}
          - {labels: '{alertname="FiveSpotRemovalsSuspended"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="FiveSpotChildClusterLost"}', value: 1}
          - {labels: '{alertname="FiveSpotPermissionDenied"}', value: 1}
          - {labels: '{alertname="FiveSpotRemovalsSuspended"}', value: 1}
          - {labels: '{alertname="FiveSpotSlowRemoval"}', value: 1}

  - name: each installation needs one leader, however often its pods are scraped
    interval: 15s
    input_series:
      - {series: 'fivespot_leader{namespace="a",pod="a1",job="new"}', values: 1x240}
      - {series: 'fivespot_leader{namespace="a",pod="a1",job="old"}', values: 1x240}
      - {series: 'fivespot_leader{namespace="a",pod="a2",job="new"}', values: 0x240}
      - {series: 'fivespot_leader{namespace="gone",pod="b1",job="new"}', values: 1x40 stale}
      - {series: 'up{namespace="down",pod="c1",job="fivespot-controller-metrics"}', values: _x40 0x200}
      - {series: 'up{namespace="down-1.0",pod="d1",job="5spot-controller-metrics"}', values: _x40 0x200}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m, exp_samples: []}
      - expr: count by (namespace) (ALERTS{alertstate="firing",alertname="FiveSpotNoLeader"})
        eval_time: 1h
        exp_samples: [{labels: '{namespace="gone"}', value: 1}, {labels: '{namespace="down"}', value: 1}, {labels: '{namespace="down-1.0"}', value: 1}]

  - name: an owner without protection is one alert of the installation
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{namespace="a"}', values: 1x20}
      - {series: 'fivespot_reclaim_requests_waiting{namespace="a",job="new"}', values: 2x20}
      - {series: 'fivespot_reclaim_requests_waiting{namespace="a",job="old"}', values: 2x20}
      - {series: 'fivespot_unarmed_nodes{namespace="a",pod="a1"}', values: 1x20}
      - {series: 'fivespot_unarmed_nodes{namespace="a",pod="a2"}', values: 1x20}
      - {series: 'fivespot_hosts_not_clean{namespace="a",reason="KubeletRuns"}', values: 1x20}
      - {series: 'fivespot_broken_machines{namespace="a"}', values: 1x20}
      # A host that is off, and a replacement that helps.
      - {series: 'fivespot_hosts_not_clean{namespace="b",reason="HostSilent"}', values: 9x20}
      - {series: 'fivespot_broken_machines{namespace="b"}', values: 0x10 1x7 0x2}
    alert_rule_test:
      - alertname: FiveSpotRequestWaiting
        eval_time: 0s
        exp_alerts:
          - exp_labels: {namespace: a, severity: critical}
            exp_annotations:
              summary: 2 owners have waited for their workstations for more than 10 s
              description: Pods are still running beside the owners' programs. Condition ReclaimWaiting of the ScheduledMachines has the cause.
              runbook_url: docs/on-call.md#fivespotrequestwaiting
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="FiveSpotRequestWaiting"}', value: 1}
          - {labels: '{alertname="FiveSpotAgentNotArmed"}', value: 1}
          - {labels: '{alertname="FiveSpotHostNotClean"}', value: 1}
          - {labels: '{alertname="FiveSpotMachineReplaced"}', value: 1}

  - name: a shared outage is one alert, unless it is short
    interval: 1m
    input_series:
      - {series: 'fivespot_shared_outage_machines{namespace="a",pod="a1"}', values: 40x10}
      - {series: 'fivespot_shared_outage_machines{namespace="a",pod="a2"}', values: 40x10}
      - {series: 'fivespot_shared_outage_machines{namespace="b"}', values: 0x2 9x3 0x4}
    alert_rule_test:
      - {alertname: FiveSpotSharedOutage, eval_time: 4m, exp_alerts: []}
      - alertname: FiveSpotSharedOutage
        eval_time: 6m
        exp_alerts:
          - exp_labels: {namespace: a, severity: warning}
            exp_annotations:
              summary: 40 machines are affected by a shared outage
              description: They are replaced one at a time. Condition SharedOutage of their ScheduledMachines says what to check.
              runbook_url: docs/on-call.md#fivespotsharedoutage
