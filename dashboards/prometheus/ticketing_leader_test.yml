# Tests that a change of leader resolves no alert whose cause lasts. Node a leads until it dies at 20m. The causes end at 30m.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
group_eval_order: [ticketing.recording, ticketing.leader, ticketing.alerts]
tests:
  - name: an election between two scrapes
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="b"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="d"}', values: 1x180}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x79 stale}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x79 1x39 1x60}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="b"}', values: 2x180}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="b"}', values: 3x180}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="b"}', values: 0x80 2x38 0x60}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="b"}', values: 0x79 2x39 3x60}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="keys"}', values: 1x79 stale}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="b", resource="keys"}', values: 0x80 1x38 0x60}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="c"}', values: 5000x79 stale}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="b", peer="c"}', values: _x80 5000x39 0x60}
      - {series: 'ticketing_raft_batch_commands_count{job="ticketing", instance="b"}', values: 0x180}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 0x119 1x60}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="busy"}', values: 0+10x79 stale}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="b", outcome="busy"}', values: 0x79 0+10x39 390x60}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="a", reason="at_limit"}', values: 0+10x79 stale}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="b", reason="at_limit"}', values: 0x79 0+10x39 390x60}
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="a"}', values: 0+50x79 stale}
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="b"}', values: 0x79 0+50x39 1950x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="120"}', values: 0+50x79 stale}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="b", outcome="granted", le="120"}', values: 0x79 0+50x39 1950x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="+Inf"}', values: 0+50x79 stale}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="b", outcome="granted", le="+Inf"}', values: 0x79 0+50x39 1950x60}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="4"}', values: 0+5x79 stale}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="b", le="4"}', values: 0x79 0+5x39 195x60}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0+5x79 stale}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="b", le="+Inf"}', values: 0x79 0+5x39 195x60}
    promql_expr_test:
      # One alert of each name fires in all 40 evaluations.
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing", alertname!="TicketingNoLeader"}[9m55s]) == 40)'
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="TicketingDeadlock"}', value: 1}
          - {labels: '{alertname="TicketingQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="TicketingAdmissionLimitReached"}', value: 1}
          - {labels: '{alertname="TicketingFollowerLagging"}', value: 1}
          - {labels: '{alertname="TicketingNotReady"}', value: 1}
          - {labels: '{alertname="TicketingAcquiresRejected"}', value: 1}
          - {labels: '{alertname="TicketingLongWaits"}', value: 1}
          - {labels: '{alertname="TicketingExpiryLag"}', value: 1}
      - {expr: 'count_over_time(ALERTS{instance="b"}[40m])', eval_time: 40m, exp_samples: []}
      - {expr: ALERTS, eval_time: 37m, exp_samples: []}

  - name: an election that one scrape sees
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="b"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="d"}', values: 1x180}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x79 stale}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x80 1x38 1x60}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="b"}', values: 2x180}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="b"}', values: 3x180}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="b"}', values: 0x81 2x37 0x60}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="b"}', values: 0x80 2x38 3x60}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="keys"}', values: 1x79 stale}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="b", resource="keys"}', values: 0x81 1x37 0x60}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="c"}', values: 5000x79 stale}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="b", peer="c"}', values: _x81 5000x38 0x60}
      - {series: 'ticketing_raft_batch_commands_count{job="ticketing", instance="b"}', values: 0x180}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 0x119 1x60}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="busy"}', values: 0+10x79 stale}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="b", outcome="busy"}', values: 0x80 0+10x38 380x60}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="a", reason="at_limit"}', values: 0+10x79 stale}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="b", reason="at_limit"}', values: 0x80 0+10x38 380x60}
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="a"}', values: 0+50x79 stale}
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="b"}', values: 0x80 0+50x38 1900x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="120"}', values: 0+50x79 stale}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="b", outcome="granted", le="120"}', values: 0x80 0+50x38 1900x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="+Inf"}', values: 0+50x79 stale}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="b", outcome="granted", le="+Inf"}', values: 0x80 0+50x38 1900x60}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="4"}', values: 0+5x79 stale}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="b", le="4"}', values: 0x80 0+5x38 190x60}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0+5x79 stale}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="b", le="+Inf"}', values: 0x80 0+5x38 190x60}
    promql_expr_test:
      # One alert of each name fires in all 40 evaluations.
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing", alertname!="TicketingNoLeader"}[9m55s]) == 40)'
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="TicketingDeadlock"}', value: 1}
          - {labels: '{alertname="TicketingQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="TicketingAdmissionLimitReached"}', value: 1}
          - {labels: '{alertname="TicketingFollowerLagging"}', value: 1}
          - {labels: '{alertname="TicketingNotReady"}', value: 1}
          - {labels: '{alertname="TicketingAcquiresRejected"}', value: 1}
          - {labels: '{alertname="TicketingLongWaits"}', value: 1}
          - {labels: '{alertname="TicketingExpiryLag"}', value: 1}
      - {expr: 'count_over_time(ALERTS{instance="b"}[40m])', eval_time: 40m, exp_samples: []}
      - {expr: ALERTS, eval_time: 37m, exp_samples: []}

  - name: five minutes without a leader
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="b"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="d"}', values: 1x180}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x79 stale}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x99 1x19 1x60}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="b"}', values: 2x180}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="b"}', values: 3x180}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="b"}', values: 0x100 2x18 0x60}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 2x79 stale}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="b"}', values: 0x99 2x19 3x60}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="keys"}', values: 1x79 stale}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="b", resource="keys"}', values: 0x100 1x18 0x60}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="c"}', values: 5000x79 stale}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="b", peer="c"}', values: _x100 5000x19 0x60}
      - {series: 'ticketing_raft_batch_commands_count{job="ticketing", instance="b"}', values: 0x180}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 0x119 1x60}
    promql_expr_test:
      # One alert of each name fires in all 40 evaluations.
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing", alertname!="TicketingNoLeader"}[9m55s]) == 40)'
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="TicketingDeadlock"}', value: 1}
          - {labels: '{alertname="TicketingQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="TicketingAdmissionLimitReached"}', value: 1}
          - {labels: '{alertname="TicketingFollowerLagging"}', value: 1}
          - {labels: '{alertname="TicketingNotReady"}', value: 1}
      - {expr: 'count_over_time(ALERTS{instance="b"}[40m])', eval_time: 40m, exp_samples: []}
      - {expr: ALERTS, eval_time: 37m, exp_samples: []}

  - name: a deadlock lasts through a reelection of the same node, and ends with the next change of leader
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="b"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x180}
      - {series: 'up{job="ticketing", instance="d"}', values: 1x180}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x19 0x20}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x19 1x20}
      - {series: 'ticketing_raft_term{job="ticketing", instance="a"}', values: 1x7 2x11 3x20}
      - {series: 'ticketing_deadlocks{job="ticketing", instance="a"}', values: 1x7 0 1x10 0x20}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TicketingDeadlock"})', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: ALERTS, eval_time: 5m30s, exp_samples: []}
