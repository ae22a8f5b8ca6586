# Tests of the dashboard for `promtool test rules`. hack/monitoring.sh creates panels.yaml, which
# records each query of deploy/monitoring/dashboard.json as the series panel, for a range of one hour.
rule_files: [panels.yaml]
evaluation_interval: 2h
tests:
  - name: a healthy fleet without reclaims
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x120}
      - {series: 'fivespot_leader{pod="b"}', values: 0x120}
      - {series: 'fivespot_eject_suspended{pod="a"}', values: 0x120}
      - {series: 'fivespot_blocked_machines{pod="a",reason="Other"}', values: 0x120}
      - {series: 'fivespot_reclaim_duration_seconds_bucket{le="1"}', values: 0x120}
      - {series: 'fivespot_reclaim_duration_seconds_bucket{le="+Inf"}', values: 0x120}
    promql_expr_test:
      - expr: sum(panel{title="Leader"})
        eval_time: 2h
        exp_samples: [{value: 1}]
      - expr: sum(panel{title="Removals"})
        eval_time: 2h
        exp_samples: [{value: 0}]
      - expr: sum(panel{title="Machines that need a person"})
        eval_time: 2h
        exp_samples: [{value: 0}]
      - expr: sum(panel{title="Owners' wait"})
        eval_time: 2h
        exp_samples: []

  - name: a suspension, with waiting owners and machines that need a person
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x120}
      - {series: 'fivespot_leader{pod="b"}', values: 0x120}
      - {series: 'fivespot_eject_suspended{pod="a"}', values: 1x120}
      - {series: 'fivespot_reclaim_requests_waiting{pod="a"}', values: 4x120}
      - {series: 'fivespot_blocked_machines{pod="a",reason="DiskPressure"}', values: 2x120}
      - {series: 'fivespot_blocked_machines{pod="b",reason="Other"}', values: 2x120}
    promql_expr_test:
      - expr: sum(panel{title="Removals"})
        eval_time: 2h
        exp_samples: [{value: 1}]
      - expr: sum(panel{title="Owners waiting"})
        eval_time: 2h
        exp_samples: [{value: 4}]
      - expr: sum(panel{title="Machines that need a person"})
        eval_time: 2h
        exp_samples: [{value: 2}]
      - expr: sum(panel{title="Machines that need a person, by reason",reason="DiskPressure"})
        eval_time: 2h
        exp_samples: [{value: 2}]

  - name: a machine counts once, although the replicas disagree and one is scraped twice
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x120}
      - {series: 'fivespot_leader{pod="b"}', values: 0x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Active",scheduled="true"}', values: 6x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Active",scheduled="true",job="second"}', values: 6x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Disabled",scheduled="true"}', values: 3x120}
      - {series: 'fivespot_scheduledmachines{pod="b",phase="Active",scheduled="true"}', values: 9x120}
      - {series: 'fivespot_scheduledmachines{pod="b",phase="Disabled",scheduled="true"}', values: 0x120}
    promql_expr_test:
      - expr: sum(panel{title="Machines by phase"})
        eval_time: 2h
        exp_samples: [{value: 9}]
      - expr: sum(panel{title="Machines lent"})
        eval_time: 2h
        exp_samples: [{value: 6}]

  - name: one of two installations has no leader, and its machines still count
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x120}
      - {series: 'fivespot_leader{pod="b",namespace="other"}', values: 0x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Active",scheduled="true"}', values: 6x120}
      - {series: 'fivespot_scheduledmachines{pod="b",phase="Active",scheduled="true",namespace="other"}', values: 2x120}
    promql_expr_test:
      - expr: sum(panel{title="Leader"})
        eval_time: 2h
        exp_samples: [{value: 0}]
      - expr: sum(panel{title="Machines lent"})
        eval_time: 2h
        exp_samples: [{value: 8}]

  - name: a controller that is gone does not look healthy
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x60}
      - {series: 'fivespot_blocked_machines{pod="a",reason="Other"}', values: 0x60}
    promql_expr_test:
      - expr: sum(panel{title="Leader"})
        eval_time: 2h
        exp_samples: [{value: 0}]
      - expr: sum(panel{title="Machines that need a person"})
        eval_time: 2h
        exp_samples: []

  - name: opt-outs and the kill switch lose no hours
    interval: 1m
    input_series:
      - {series: 'fivespot_leader{pod="a"}', values: 1x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Pending",scheduled="true"}', values: 2x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Disabled",scheduled="true"}', values: 5x120}
      - {series: 'fivespot_scheduledmachines{pod="a",phase="Terminated",scheduled="true"}', values: 1x120}
    promql_expr_test:
      - expr: round(sum(panel{title="Machine-hours lost"}))
        eval_time: 2h
        exp_samples: [{value: 2}]

  - name: owners waited 15 minutes for a new pod, which acted before its first scrape
    interval: 1m
    input_series:
      - {series: 'fivespot_reclaim_duration_seconds_bucket{le="600"}', values: _x100 0x20}
      - {series: 'fivespot_reclaim_duration_seconds_bucket{le="900"}', values: _x100 3x20}
      - {series: 'fivespot_reclaim_duration_seconds_bucket{le="+Inf"}', values: _x100 3x20}
      - {series: 'fivespot_reclaim_duration_seconds_sum', values: _x100 2700x20}
      - {series: 'fivespot_reclaim_duration_seconds_count', values: _x100 3x20}
      - {series: 'fivespot_reclaim_observed_seconds_sum', values: _x100 2694x20}
      - {series: 'fivespot_reclaim_observed_seconds_count', values: _x100 3x20}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="1"}', values: _x100 0x20}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="2"}', values: _x100 3x20}
      - {series: 'fivespot_removal_step_seconds_bucket{cause="request",step="node_deleted",le="+Inf"}', values: _x100 3x20}
    promql_expr_test:
      - expr: round(sum(panel{title="Owners' wait",query="B"}))
        eval_time: 2h
        exp_samples: [{value: 897}]
      - expr: round(sum(panel{title="Average time from the request",query="A"}))
        eval_time: 2h
        exp_samples: [{value: 898}]
      - expr: round(sum(panel{title="Average time from the request",query="B"}))
        eval_time: 2h
        exp_samples: [{value: 900}]
      - expr: round(sum(panel{title="Removal by step (p99)"}))
        eval_time: 2h
        exp_samples: [{value: 2}]

  - name: reclaims count from the start of a pod, but not from before the range
    interval: 1m
    input_series:
      - {series: 'fivespot_requests_total{outcome="accepted",pod="old"}', values: 50x80 51x10}
      - {series: 'fivespot_requests_total{outcome="accepted",pod="new"}', values: _x100 3x10 4x9}
      - {series: 'fivespot_requests_total{outcome="accepted",pod="scraped-once"}', values: _x120 2}
      - {series: 'fivespot_requests_total{outcome="accepted",pod="scraped-with-a-gap"}', values: 70x30 _x50 70x39}
    promql_expr_test:
      - expr: round(sum(panel{title="Reclaims"}))
        eval_time: 2h
        exp_samples: [{value: 7}]
