# Tests the alert about stuck locks. The server decides which locks are stuck,
# so the rule only has to outlast a failover.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
group_eval_order: [ticketing.recording, ticketing.leader, ticketing.alerts]
tests:
  - name: locks are stuck from 5m to 15m, and node a dies at 10m
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x39 stale}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x41 1x38}
      - {series: 'ticketing_namespace_stuck_locks{job="ticketing", instance="a", prefix="*"}', values: 0x19 1x19 stale}
      - {series: 'ticketing_namespace_stuck_locks{job="ticketing", instance="b", prefix="*"}', values: _x42 0x1 1x15 0x20}
      - {series: 'ticketing_namespace_stuck_locks{job="ticketing", instance="a", prefix="order:*"}', values: 0x19 2x19 stale}
      - {series: 'ticketing_namespace_stuck_locks{job="ticketing", instance="b", prefix="order:*"}', values: _x42 0x1 2x15 0x20}
      - {series: 'ticketing_namespace_stuck_locks{job="ticketing", instance="a", prefix="data/*"}', values: 0x39 stale}
    alert_rule_test:
      - eval_time: 4m
        alertname: TicketingLockStuck
        exp_alerts: []
      - eval_time: 5m
        alertname: TicketingLockStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: ticketing, prefix: "*"}
            exp_annotations:
              summary: "A lock on ticketing is stuck"
              description: "For at least 3 minutes, one holder has been making other requests time out, or may be in a deadlock. Stuck locks: 1. To see the key and the holder, open the console's Overview, or run: ticketing status"
              runbook: /manual/RUNBOOK#ticketinglockstuck in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockstuck
          - exp_labels: {severity: warning, job: ticketing, prefix: "order:*"}
            exp_annotations:
              summary: "A lock on ticketing is stuck in order:*"
              description: "For at least 3 minutes, one holder has been making other requests time out, or may be in a deadlock. Stuck locks: 2. To see the key and the holder, open the console's Overview, or run: ticketing status"
              runbook: /manual/RUNBOOK#ticketinglockstuck in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockstuck
      - eval_time: 15m
        alertname: TicketingLockStuck
        exp_alerts: []
    promql_expr_test:
      # Both alerts fire in all 40 evaluations.
      - expr: 'count(count_over_time(ALERTS{alertname="TicketingLockStuck", alertstate="firing"}[20m]) == 40)'
        eval_time: 18m
        exp_samples: [{labels: '{}', value: 2}]
