# Tests that each alert of ticketing.rules.yml fires when it must, and only then.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
tests:
  - name: a node that is down, and later all
    interval: 15s
    input_series:
      - series: up{job="ticketing", instance="a"}
        values: 1x39 0x40
      - series: up{job="ticketing", instance="b"}
        values: 1x9 0x70
      - series: up{job="other", instance="c"}
        values: 0x79
    alert_rule_test:
      - {eval_time: 2m, alertname: TicketingScrapeDown, exp_alerts: []}
      - {eval_time: 4m, alertname: TicketingScrapeDown, exp_alerts: []} # down, but not for two minutes
      - eval_time: 6m
        alertname: TicketingScrapeDown
        exp_alerts:
          - exp_labels: {job: ticketing, instance: b, severity: warning}
            exp_annotations:
              summary: "Prometheus can't scrape b"
              description: "Prometheus has not reached b (ticketing) for 2 minutes. The node or its admin address is down."
              runbook: /manual/RUNBOOK#ticketingscrapedown in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingscrapedown
      - {eval_time: 6m, alertname: TicketingAllDown, exp_alerts: []} # a is there
      - {eval_time: 10m30s, alertname: TicketingAllDown, exp_alerts: []} # not for a minute
      - eval_time: 12m
        alertname: TicketingAllDown
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "No node of ticketing can be scraped"
              description: "All nodes of ticketing are down or unreachable from Prometheus. Other alerts can't detect problems in this cluster until a node is back."
              runbook: /manual/RUNBOOK#ticketingalldown in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingalldown

  - name: leadership that is handed over, and that is lost
    interval: 15s
    input_series:
      - series: ticketing_raft_serving{job="ticketing", instance="a"}
        values: 1x9 0x70
      - series: ticketing_raft_serving{job="ticketing", instance="b"}
        values: 0x9 0 0 1x29 0x40 # two scrapes without a leader, from 2m30s on
    alert_rule_test:
      - {eval_time: 1m, alertname: TicketingNoLeader, exp_alerts: []}
      - {eval_time: 2m45s, alertname: TicketingNoLeader, exp_alerts: []}
      - {eval_time: 3m, alertname: TicketingNoLeader, exp_alerts: []}
      - eval_time: 12m
        alertname: TicketingNoLeader
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "ticketing has no leader"
              description: "ticketing has had no leader for 30 seconds. No locks are granted or released. An election normally takes about a second."
              runbook: /manual/RUNBOOK#ticketingnoleader in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnoleader

  - name: a leader that Prometheus does not reach, and one that leads and does not serve
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_serving{job="unseen", instance="a"}', values: 1x9 stale}
      - {series: 'ticketing_raft_serving{job="unseen", instance="b"}', values: 0x49}
      - {series: 'ticketing_raft_has_leader{job="unseen", instance="b"}', values: 1x49}
      - {series: 'ticketing_raft_state{job="unseen", instance="a", state="leader"}', values: 1x9 stale}
      - {series: 'ticketing_raft_state{job="unseen", instance="b", state="leader"}', values: 0x49}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 0x49}
      - {series: 'ticketing_raft_has_leader{job="ticketing", instance="a"}', values: 1x49}
      - {series: 'ticketing_raft_state{job="ticketing", instance="a", state="leader"}', values: 1x49}
    alert_rule_test:
      - eval_time: 10m
        alertname: TicketingNoLeader
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "ticketing has no leader"
              description: "ticketing has had no leader for 30 seconds. No locks are granted or released. An election normally takes about a second."
              runbook: /manual/RUNBOOK#ticketingnoleader in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnoleader

  - name: a node that starts, one that does not get ready, and a cluster without a leader
    interval: 1m
    input_series:
      - {series: 'ticketing_ready{job="ticketing", instance="a"}', values: 1x30}
      - {series: 'ticketing_ready{job="ticketing", instance="b"}', values: 0x2 1x28}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 0x30}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x30}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="c"}', values: 0x30}
      - {series: 'ticketing_ready{job="ticketing-lost", instance="a"}', values: 0x30}
      - {series: 'ticketing_raft_serving{job="ticketing-lost", instance="a"}', values: 0x30}
      - {series: 'ticketing_ready{job="ticketing-single", instance="a"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 3m, alertname: TicketingNotReady, exp_alerts: []}
      - eval_time: 10m
        alertname: TicketingNotReady
        exp_alerts:
          - exp_labels: {job: ticketing, instance: c, severity: warning}
            exp_annotations:
              summary: "c is not ready"
              description: "c (ticketing) is running but has not been ready for clients for 5 minutes. It can't take over if another node fails."
              runbook: /manual/RUNBOOK#ticketingnotready in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnotready

  - name: four elections in a quarter of an hour, which is not more than four
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_leader_changes_total{job="ticketing", instance="a"}', values: 1x40 2x3 3x3 4x3 5x100}
    alert_rule_test:
      - {eval_time: 14m30s, alertname: TicketingFlappingLeader, exp_alerts: []}
      - {eval_time: 16m, alertname: TicketingFlappingLeader, exp_alerts: []}
      - {eval_time: 22m, alertname: TicketingFlappingLeader, exp_alerts: []}

  - name: the three elections of a rolling restart
    interval: 1m
    input_series:
      - series: ticketing_raft_leader_changes_total{job="ticketing", instance="a"}
        values: 1x9 2 3 4 4x40
    alert_rule_test:
      - {eval_time: 12m, alertname: TicketingFlappingLeader, exp_alerts: []}
      - {eval_time: 14m, alertname: TicketingFlappingLeader, exp_alerts: []}
      - {eval_time: 20m, alertname: TicketingFlappingLeader, exp_alerts: []}

  - name: a cluster that does not settle
    interval: 1m
    input_series:
      - series: ticketing_raft_leader_changes_total{job="ticketing", instance="a"}
        values: 1x9 2+1x40
    alert_rule_test:
      - eval_time: 30m
        alertname: TicketingFlappingLeader
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "ticketing elects leaders too often"
              description: "ticketing had about 15 elections in 15 minutes. Each one interrupts clients for about a second, and requests in progress may end with an unknown result."
              runbook: /manual/RUNBOOK#ticketingflappingleader in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingflappingleader

  - name: elections while a voter and another node are missing don't delay the alerts
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x120}
      - {series: 'up{job="ticketing", instance="b"}', values: 1x120}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x120}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 3x8 2x11 0x11 2x30}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="b"}', values: 0x20 2x10 0x30}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="a"}', values: 2x60}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="a"}', values: 3x60}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 1x19 0x11 1x30}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x20 1x10 0x30}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 1x8 0x52}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="c"}', values: 0x8 5000x11 stale _x10 5000x30}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="b", peer="c"}', values: _x21 5000x9 stale}
      - {series: 'ticketing_raft_batch_commands_count{job="ticketing", instance="a"}', values: 0x60}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="TicketingQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="TicketingNotReady"}', value: 1}
          - {labels: '{alertname="TicketingFollowerLagging"}', value: 1}

  - name: a voter that is missing, a cluster of one, and one that has no leader
    interval: 1m
    input_series:
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 3x4 2x20}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="b"}', values: 0x24}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="a"}', values: 2x24}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="b"}', values: 2x24}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="a"}', values: 3x24}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing-one"}', values: 1x24}
      - {series: 'ticketing_raft_quorum{job="ticketing-one"}', values: 1x24}
      - {series: 'ticketing_raft_voters{job="ticketing-one"}', values: 1x24}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing-lost"}', values: 0x24} # TicketingNoLeader tells of it
      - {series: 'ticketing_raft_quorum{job="ticketing-lost"}', values: 2x24}
      - {series: 'ticketing_raft_voters{job="ticketing-lost"}', values: 3x24}
    alert_rule_test:
      - {eval_time: 8m, alertname: TicketingQuorumAtRisk, exp_alerts: []} # a restart; at 9m, Prometheus 2 and 3 differ
      - eval_time: 15m
        alertname: TicketingQuorumAtRisk
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "One more failure stops ticketing"
              description: "ticketing has had only 2 healthy voting nodes for 5 minutes. If one more fails, the cluster can't grant locks."
              runbook: /manual/RUNBOOK#ticketingquorumatrisk in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingquorumatrisk

  - name: a limit reached for a moment, and one reached for longer
    interval: 15s
    input_series:
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="keys"}', values: 0x3 1 1 0x40}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="waiters"}', values: 0x20 1x30}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: TicketingAdmissionLimitReached, exp_alerts: []}
      - {eval_time: 2m, alertname: TicketingAdmissionLimitReached, exp_alerts: []}
      - eval_time: 8m
        alertname: TicketingAdmissionLimitReached
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, resource: waiters, severity: warning}
            exp_annotations:
              summary: "ticketing rejects acquires: limit for waiters reached"
              description: "a (ticketing) reached its limit for waiters at least a minute ago. The leader rejects new acquires until use drops below 75% of the limit."
              runbook: /manual/RUNBOOK#ticketingadmissionlimitreached in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingadmissionlimitreached

  - name: rejections by a draining node, few, and many; and an idle cluster
    interval: 1m
    input_series:
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="granted"}', values: 0+540x40}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="busy"}', values: 0x5 0+6x34} # ten attempts each
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="a", resource="waiters", reason="at_limit"}', values: 0x5 0+60x34}
      - {series: 'ticketing_acquires_total{job="few", instance="a", outcome="granted"}', values: 0+990x40}
      - {series: 'ticketing_acquires_total{job="few", instance="a", outcome="busy"}', values: 0+10x40}
      - {series: 'ticketing_admission_rejections_total{job="few", instance="a", resource="keys", reason="at_limit"}', values: 0+10x40}
      - {series: 'ticketing_acquires_total{job="stops", instance="a", outcome="busy"}', values: 0+100x40}
      - {series: 'ticketing_admission_rejections_total{job="stops", instance="a", resource="acquires", reason="draining"}', values: 0+100x40}
      - {series: 'ticketing_acquires_total{job="idle", instance="a", outcome="granted"}', values: 0x40}
      - {series: 'ticketing_acquires_total{job="idle", instance="a", outcome="busy"}', values: 0x40}
      - {series: 'ticketing_admission_rejections_total{job="idle", instance="a", resource="keys", reason="at_limit"}', values: 0x40}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketingAcquiresRejected, exp_alerts: []}
      - {eval_time: 11m, alertname: TicketingAcquiresRejected, exp_alerts: []} # not for five minutes
      - eval_time: 30m
        alertname: TicketingAcquiresRejected
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "ticketing rejects acquires"
              description: "10% of the acquires on ticketing have been rejected as busy for 5 minutes."
              runbook: /manual/RUNBOOK#ticketingacquiresrejected in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingacquiresrejected

  - name: connections over the limit
    interval: 1m
    input_series:
      - {series: 'ticketing_connections_closed_total{job="ticketing", instance="a", reason="limit"}', values: 0x5 0+20x34}
      - {series: 'ticketing_connections_closed_total{job="ticketing", instance="a", reason="client_closed"}', values: 0+60x40}
      - {series: 'ticketing_accept_failures_total{job="ticketing", instance="a"}', values: 0x40}
      - {series: 'ticketing_connections_closed_total{job="ticketing", instance="b", reason="limit"}', values: 0x40}
      - {series: 'ticketing_connections_closed_total{job="ticketing", instance="b", reason="client_closed"}', values: 0+60x40}
      - {series: 'ticketing_accept_failures_total{job="ticketing", instance="b"}', values: 0x40}
    alert_rule_test:
      - {eval_time: 8m, alertname: TicketingConnectionLimitReached, exp_alerts: []}
      - eval_time: 30m
        alertname: TicketingConnectionLimitReached
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, severity: warning}
            exp_annotations:
              summary: "a rejects new connections"
              description: "a (ticketing) has been closing new connections for 5 minutes, about 40 in the last 2 minutes. The connection limit is reached, or no file descriptor is free."
              runbook: /manual/RUNBOOK#ticketingconnectionlimitreached in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingconnectionlimitreached

  - name: one refusal by a limit
    interval: 1m
    input_series:
      - {series: 'ticketing_limit_refusals_total{job="ticketing", instance="a", limit="watched_jobs"}', values: 0x5 1x20}
      - {series: 'ticketing_limit_refusals_total{job="ticketing", instance="a", limit="connections"}', values: 0x26}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketingLimitRefusesWork, exp_alerts: []}
      - eval_time: 8m
        alertname: TicketingLimitRefusesWork
        exp_alerts:
          - exp_labels: {job: ticketing, limit: watched_jobs, severity: warning}
            exp_annotations:
              summary: "ticketing refuses work: limit for watched_jobs reached"
              description: "In the last 5 minutes, the server refused connections or requests because of this limit. To see what to do, run: ticketing status"
              runbook: /manual/RUNBOOK#ticketinglimitrefuseswork in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglimitrefuseswork
      - {eval_time: 13m, alertname: TicketingLimitRefusesWork, exp_alerts: []}

  - name: handshakes that are refused in a burst, and for minutes
    interval: 30s
    input_series:
      - {series: 'ticketing_limit_refusals_total{job="ticketing", instance="a", limit="handshakes"}', values: 0x20 1+9x2 19x19 20+9x20}
    alert_rule_test:
      - {eval_time: 12m, alertname: TicketingLimitRefusesWork, exp_alerts: []}
      - {eval_time: 15m, alertname: TicketingLimitRefusesWork, exp_alerts: []}
      - eval_time: 28m
        alertname: TicketingLimitRefusesWork
        exp_alerts:
          - exp_labels: {job: ticketing, limit: handshakes, severity: warning}
            exp_annotations:
              summary: "ticketing refuses work: limit for handshakes reached"
              description: "In the last 5 minutes, the server refused connections or requests because of this limit. To see what to do, run: ticketing status"
              runbook: /manual/RUNBOOK#ticketinglimitrefuseswork in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglimitrefuseswork

  - name: waits of seconds, and of minutes; timeouts are for the clients to judge
    interval: 1m
    input_series:
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="a"}', values: 0+100x60}
      - {series: 'ticketing_tokens_granted_total{job="quick", instance="a"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="60"}', values: 0x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="120"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="+Inf"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="quick", instance="a", outcome="granted", le="5"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="quick", instance="a", outcome="granted", le="+Inf"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="quick", instance="a", outcome="timeout", le="120"}', values: 0x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="quick", instance="a", outcome="timeout", le="250"}', values: 0+100x60}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="quick", instance="a", outcome="timeout", le="+Inf"}', values: 0+100x60}
    alert_rule_test:
      - {eval_time: 9m, alertname: TicketingLongWaits, exp_alerts: []}
      - eval_time: 30m
        alertname: TicketingLongWaits
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "Acquires on ticketing wait too long"
              description: "For 10 minutes, 1% of the granted acquires on ticketing have waited longer than a minute."
              runbook: /manual/RUNBOOK#ticketinglongwaits in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglongwaits

  - name: one job that gave up, and jobs that give up behind a holder that hangs
    interval: 1m
    input_series:
      - {series: 'ticketing_long_waits_abandoned_total{job="once", instance="a"}', values: 0x10 1x90}
      - {series: 'ticketing_long_waits_abandoned_total{job="ticketing", instance="a"}', values: 0x10 1x4 2x4 3x4 4x77}
    alert_rule_test:
      - {eval_time: 15m, alertname: TicketingLongWaitsAbandoned, exp_alerts: []}
      - eval_time: 30m
        alertname: TicketingLongWaitsAbandoned
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "Jobs on ticketing don't get their locks"
              description: "About 4 acquires on ticketing gave up in the last 30 minutes, each after waiting for at least a minute. Their jobs did not run."
              runbook: /manual/RUNBOOK#ticketinglongwaitsabandoned in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglongwaitsabandoned
      - {eval_time: 80m, alertname: TicketingLongWaitsAbandoned, exp_alerts: []} # half an hour after the last one

  - name: a standby that waits for months, and a wait that does not end
    interval: 15s
    input_series:
      - {series: 'ticketing_oldest_waiter_seconds{job="standby", instance="a"}', values: 9000000+15x60}
      - {series: 'ticketing_waiter_overdue_seconds{job="standby", instance="a"}', values: 0x60}
      - {series: 'ticketing_waiter_overdue_seconds{job="ticketing", instance="a"}', values: 0+15x60}
    alert_rule_test:
      - {eval_time: 1m, alertname: TicketingWaiterOverdue, exp_alerts: []}
      - eval_time: 10m
        alertname: TicketingWaiterOverdue
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "ticketing does not answer a waiting acquire"
              description: "An acquire on ticketing is still unanswered 10m 0s after its wait limit ran out. This is a bug in the server."
              runbook: /manual/RUNBOOK#ticketingwaiteroverdue in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingwaiteroverdue

  - name: leases that end in time, and late
    interval: 1m
    input_series:
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="1"}', values: 0x40}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="2.5"}', values: 0+100x40}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0+100x40}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="prompt", instance="a", le="0.25"}', values: 0+100x40}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="prompt", instance="a", le="+Inf"}', values: 0+100x40}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketingExpiryLag, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingExpiryLag
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "Leases on ticketing expire late"
              description: "For 10 minutes, 1% of the expired leases on ticketing have ended more than a second late. The next waiter waits that much longer."
              runbook: /manual/RUNBOOK#ticketingexpirylag in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingexpirylag

  - name: a member that catches up, and one that does not
    interval: 1m
    input_series:
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="n2"}', values: 5000 4000 3000 2000 100x30}
      - {series: 'ticketing_raft_peer_lag_entries{job="ticketing", instance="a", peer="n3"}', values: 0x4 2000x30}
      - {series: 'ticketing_raft_batch_commands_count{job="ticketing", instance="a"}', values: 0+6000x34} # 100 a second
      - {series: 'ticketing_raft_peer_lag_entries{job="busy", instance="a", peer="n2"}', values: 1500x34}
      - {series: 'ticketing_raft_batch_commands_count{job="busy", instance="a"}', values: 0+120000x34} # 2,000 a second
    alert_rule_test:
      - {eval_time: 8m, alertname: TicketingFollowerLagging, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingFollowerLagging
        exp_alerts:
          - exp_labels: {job: ticketing, peer: n3, severity: warning}
            exp_annotations:
              summary: "n3 of ticketing is behind the leader"
              description: "n3 of ticketing has been more than 1,000 entries behind the leader for 5 minutes, not counting the last 3 seconds. It is now 2000 entries behind."
              runbook: /manual/RUNBOOK#ticketingfollowerlagging in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingfollowerlagging

  - name: a disk of milliseconds, and one of a quarter second
    interval: 1m
    input_series:
      - {series: 'ticketing_raft_fsync_seconds_bucket{job="ticketing", instance="a", le="0.1"}', values: 0x40}
      - {series: 'ticketing_raft_fsync_seconds_bucket{job="ticketing", instance="a", le="0.25"}', values: 0+100x40}
      - {series: 'ticketing_raft_fsync_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0+100x40}
      - {series: 'ticketing_raft_fsync_seconds_bucket{job="ticketing", instance="b", le="0.005"}', values: 0+100x40}
      - {series: 'ticketing_raft_fsync_seconds_bucket{job="ticketing", instance="b", le="+Inf"}', values: 0+100x40}
    alert_rule_test:
      - {eval_time: 9m, alertname: TicketingSlowFsync, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingSlowFsync
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, severity: warning}
            exp_annotations:
              summary: "The disk of a is slow"
              description: "For 10 minutes, 1% of the log writes on a (ticketing) have taken longer than 100 ms."
              runbook: /manual/RUNBOOK#ticketingslowfsync in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingslowfsync

  - name: snapshots that the disk does not take, and one that it took when it was tried again
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_snapshot_failing{job="ticketing", instance="a"}', values: 0x20 1x100 0x20}
      - {series: 'ticketing_raft_snapshot_failing{job="ticketing", instance="b"}', values: 0x20 1x2 0x120}
    alert_rule_test:
      - {eval_time: 4m, alertname: TicketingSnapshotFailing, exp_alerts: []}
      - eval_time: 7m
        alertname: TicketingSnapshotFailing
        exp_alerts: &failing
          - exp_labels: {job: ticketing, instance: a, severity: critical}
            exp_annotations:
              summary: "a can't write snapshots"
              description: "a (ticketing) has failed to write snapshots for a minute. Its log grows until the disk is full."
              runbook: /manual/RUNBOOK#ticketingsnapshotfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingsnapshotfailing
      - {eval_time: 20m, alertname: TicketingSnapshotFailing, exp_alerts: *failing}
      - {eval_time: 32m, alertname: TicketingSnapshotFailing, exp_alerts: []}

  - name: certificates that end in ten days, and in a month (time begins at 0)
    interval: 1m
    input_series:
      - {series: 'ticketing_certificate_expiration_timestamp_seconds{job="ticketing", instance="a", use="cluster"}', values: 864000x40}
      - {series: 'ticketing_certificate_expiration_timestamp_seconds{job="ticketing", instance="a", use="admin"}', values: 2592000x40}
      - {series: 'ticketing_certificate_expiration_timestamp_seconds{job="ticketing", instance="b", use="cluster"}', values: 300x40}
      - {series: 'ticketing_certificate_expiration_timestamp_seconds{job="ticketing", instance="c", use="admin"}', values: 2592000x40}
      - {series: 'ticketing_certificate_expiration_timestamp_seconds{job="ticketing", instance="c", use="cluster_ca"}', values: 7862400x40}
      - {series: 'ticketing_certificate_lifetime_seconds{job="ticketing", instance="a", use="cluster"}', values: 165888000x40}
      - {series: 'ticketing_certificate_lifetime_seconds{job="ticketing", instance="a", use="admin"}', values: 165888000x40}
      - {series: 'ticketing_certificate_lifetime_seconds{job="ticketing", instance="c", use="admin"}', values: 7776000x40}
      - {series: 'ticketing_certificate_lifetime_seconds{job="ticketing", instance="c", use="cluster_ca"}', values: 165888000x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: TicketingCertificateRenewalDue, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingCertificateRenewalDue
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, use: admin, severity: info}
            exp_annotations:
              summary: "A certificate of a is due for renewal"
              description: "The admin certificate of a (ticketing) expires in 29d 23h 40m 0s."
              runbook: /manual/RUNBOOK#ticketingcertificaterenewaldue in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcertificaterenewaldue
      - {eval_time: 5m, alertname: TicketingCertificateExpiring, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingCertificateExpiring
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, use: cluster, severity: warning}
            exp_annotations:
              summary: "A certificate of a must be renewed"
              description: "The cluster certificate of a (ticketing) expires in 9d 23h 40m 0s. Connections that verify an expired certificate fail."
              runbook: /manual/RUNBOOK#ticketingcertificateexpiring in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcertificateexpiring
          - exp_labels: {job: ticketing, instance: b, use: cluster, severity: warning}
            exp_annotations:
              summary: "A certificate of b must be renewed"
              description: "The cluster certificate of b (ticketing) has expired. Connections that verify an expired certificate fail."
              runbook: /manual/RUNBOOK#ticketingcertificateexpiring in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcertificateexpiring

  - name: credentials that differ during an installation, and for good
    interval: 1m
    input_series:
      - {series: 'ticketing_credentials_differing_members{job="ticketing", instance="a"}', values: 0 1 1 1 0x6 1x20}
      - {series: 'ticketing_credentials_differing_members{job="ticketing", instance="c"}', values: 0 2 2 2 0x6 2x20}
    alert_rule_test:
      - {eval_time: 3m, alertname: TicketingCredentialsDiffer, exp_alerts: []}
      - eval_time: 20m
        alertname: TicketingCredentialsDiffer
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "The nodes of ticketing have different credentials"
              description: "After a failover, ticketing may accept revoked tokens and reject current ones."
              runbook: /manual/RUNBOOK#ticketingcredentialsdiffer in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcredentialsdiffer

  - name: a collector that is gone for a moment, and for good
    interval: 1m
    input_series:
      - {series: 'ticketing_telemetry_dropped_total{job="ticketing", instance="a", signal="spans"}', values: 0+10x60}
      - {series: 'ticketing_telemetry_dropped_total{job="ticketing", instance="a", signal="traces"}', values: 0x60}
      - {series: 'ticketing_telemetry_export_failures_total{job="ticketing", instance="a"}', values: 0x60}
      - {series: 'ticketing_telemetry_dropped_total{job="ticketing", instance="b", signal="spans"}', values: 0 5x59}
      - {series: 'ticketing_telemetry_export_failures_total{job="ticketing", instance="b"}', values: 0x60}
    alert_rule_test:
      - {eval_time: 10m, alertname: TicketingTelemetryDropped, exp_alerts: []}
      - eval_time: 40m
        alertname: TicketingTelemetryDropped
        exp_alerts:
          - exp_labels: {job: ticketing, instance: a, severity: info}
            exp_annotations:
              summary: "a is losing traces"
              description: "a (ticketing) has been dropping traces, or failing to export them, for 15 minutes. Locks are not affected."
              runbook: /manual/RUNBOOK#ticketingtelemetrydropped in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingtelemetrydropped

  - name: a grant that an admin ended
    interval: 1m
    input_series:
      - {series: 'ticketing_forced_releases_total{job="ticketing", instance="a"}', values: 0x10 1x60}
    alert_rule_test:
      - {eval_time: 8m, alertname: TicketingForcedRelease, exp_alerts: []}
      - eval_time: 15m
        alertname: TicketingForcedRelease
        exp_alerts:
          - exp_labels: {job: ticketing, severity: info}
            exp_annotations:
              summary: "An admin released a lock on ticketing"
              description: "Locks on ticketing released by admins in the last 10 minutes: about 1. The previous holders may still be running."
              runbook: /manual/RUNBOOK#ticketingforcedrelease in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingforcedrelease
      - {eval_time: 40m, alertname: TicketingForcedRelease, exp_alerts: []}

  # Normal operation: no alert may fire.
  - name: a single server, which has no raft, at rest and busy
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x240}
      - {series: 'ticketing_ready{job="ticketing", instance="a"}', values: 1x240}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="granted"}', values: 0x120 0+100x120}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="busy"}', values: 0x240}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="a", resource="keys", reason="at_limit"}', values: 0x240}
      - {series: 'ticketing_admission_rejecting{job="ticketing", instance="a", resource="keys"}', values: 0x240}
      - {series: 'ticketing_oldest_waiter_seconds{job="ticketing", instance="a"}', values: 0x120 7x120}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="10"}', values: 0x120 0+100x120}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="+Inf"}', values: 0x120 0+100x120}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0x240}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 60m, exp_samples: []}

  - name: twenty elections that last, each with two standbys, and a deployment that moves them all
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x720}
      - {series: 'ticketing_ready{job="ticketing", instance="a"}', values: 1x720}
      - {series: 'ticketing_keys_held{job="ticketing", instance="a"}', values: 20x720}
      - {series: 'ticketing_waiters{job="ticketing", instance="a"}', values: 40x720}
      - {series: 'ticketing_longest_queue{job="ticketing", instance="a"}', values: 2x720}
      - {series: 'ticketing_oldest_waiter_seconds{job="ticketing", instance="a"}', values: 250x720}
      - {series: 'ticketing_longest_held_seconds{job="ticketing", instance="a", rank="1"}', values: 7776000+15x720}
      - {series: 'ticketing_longest_held_waiters{job="ticketing", instance="a", rank="1"}', values: 2x720}
      - {series: 'ticketing_long_waits_abandoned_total{job="ticketing", instance="a"}', values: 0x720}
      - {series: 'ticketing_renewals_total{job="ticketing", instance="a", outcome="renewed"}', values: 0+60x720}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="timeout"}', values: 0+2x720}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="granted"}', values: 20x240 20+1x60 80x420}
      - {series: 'ticketing_tokens_granted_total{job="ticketing", instance="a"}', values: 20x240 20+1x60 80x420}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="120"}', values: 20x240 20x60 20x420}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="250"}', values: 20x240 20+1x60 80x420}
      - {series: 'ticketing_acquire_wait_seconds_bucket{job="ticketing", instance="a", outcome="granted", le="+Inf"}', values: 20x240 20+1x60 80x420}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[3h])', eval_time: 3h, exp_samples: []}

  - name: trouble of half a minute, which is over when somebody is awake
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x120}
      - {series: 'up{job="ticketing", instance="b"}', values: 1x120}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x120}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="granted"}', values: 0+100x120}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="a", outcome="busy"}', values: 0x40 5000 9000 10000x78}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="a", resource="waiters", reason="at_limit"}', values: 0x40 5000 9000 10000x78}
      - {series: 'ticketing_connections_closed_total{job="ticketing", instance="a", reason="limit"}', values: 0x40 10 20 30x78}
      - {series: 'ticketing_accept_failures_total{job="ticketing", instance="a"}', values: 0x120}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="1"}', values: 0x120}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="2.5"}', values: 0x40 10 20 30x78}
      - {series: 'ticketing_expiry_lag_seconds_bucket{job="ticketing", instance="a", le="+Inf"}', values: 0x40 10 20 30x78}
      - {series: 'ticketing_telemetry_dropped_total{job="ticketing", instance="a", signal="spans"}', values: 0x40 10 20 30x78}
      - {series: 'ticketing_telemetry_export_failures_total{job="ticketing", instance="a"}', values: 0x120}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: a rolling restart of three nodes, one after the other, the leader last
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x39 0 0 1x118}
      - {series: 'up{job="ticketing", instance="b"}', values: 1x59 0 0 1x98}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x79 0 0 1x78}
      - {series: 'ticketing_ready{job="ticketing", instance="a"}', values: 1x39 stale _ 0 1x117}
      - {series: 'ticketing_ready{job="ticketing", instance="b"}', values: 1x59 stale _ 0 1x97}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 1x79 stale _ 0 1x77}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 0x39 stale _ 0x39 1x79}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x59 stale _ 0x98}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="c"}', values: 1x78 0 stale _ 0x78}
      - {series: 'ticketing_raft_has_leader{job="ticketing", instance="a"}', values: 1x39 stale _ 0 1x117}
      - {series: 'ticketing_raft_state{job="ticketing", instance="a", state="leader"}', values: 0x39 stale _ 0x39 1x79}
      - {series: 'ticketing_raft_state{job="ticketing", instance="b", state="leader"}', values: 0x59 stale _ 0x98}
      - {series: 'ticketing_raft_state{job="ticketing", instance="c", state="leader"}', values: 1x78 0 stale _ 0x78}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="c"}', values: 3x39 2x4 3x14 2x4 3x14 0 stale _ 0x78}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 0x39 stale _ 0x39 2x4 3x74}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="a"}', values: 2x39 stale _ 2x118}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="a"}', values: 3x39 stale _ 3x118}
      - {series: 'ticketing_raft_leader_changes_total{job="ticketing", instance="a"}', values: 5x39 stale _ 1x39 2x78}
      - {series: 'ticketing_raft_leader_changes_total{job="ticketing", instance="b"}', values: 5x59 stale _ 1x19 2x78}
      - {series: 'ticketing_raft_leader_changes_total{job="ticketing", instance="c"}', values: 5x79 stale _ 1x78}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="c", outcome="granted"}', values: 0+100x79 stale _ 0x78}
      - {series: 'ticketing_acquires_total{job="ticketing", instance="c", outcome="busy"}', values: 0x79 stale _ 0x78}
      - {series: 'ticketing_admission_rejections_total{job="ticketing", instance="c", resource="acquires", reason="draining"}', values: 0x78 40 stale _ 0x78}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: []}

  - name: one node of three is gone, which led
    interval: 15s
    input_series:
      - {series: 'up{job="ticketing", instance="a"}', values: 1x80}
      - {series: 'up{job="ticketing", instance="b"}', values: 1x80}
      - {series: 'up{job="ticketing", instance="c"}', values: 1x20 0x60}
      - {series: 'ticketing_ready{job="ticketing", instance="a"}', values: 1x80}
      - {series: 'ticketing_ready{job="ticketing", instance="b"}', values: 1x80}
      - {series: 'ticketing_ready{job="ticketing", instance="c"}', values: 1x20 stale}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="a"}', values: 0x20 1x60}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="b"}', values: 0x80}
      - {series: 'ticketing_raft_serving{job="ticketing", instance="c"}', values: 1x20 stale}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="a"}', values: 0x20 2x60}
      - {series: 'ticketing_raft_healthy_voters{job="ticketing", instance="c"}', values: 3x20 stale}
      - {series: 'ticketing_raft_quorum{job="ticketing", instance="a"}', values: 2x80}
      - {series: 'ticketing_raft_voters{job="ticketing", instance="a"}', values: 3x80}
      - {series: 'ticketing_raft_leader_changes_total{job="ticketing", instance="a"}', values: 1x20 2x60}
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="TicketingScrapeDown", severity="warning"}', value: 1}
          - {labels: '{alertname="TicketingQuorumAtRisk", severity="critical"}', value: 1}

  - name: a start on an empty data directory, and a restore
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_records_lost{job="ticketing", instance="a"}', values: 0x3 1x7 0x4}
    alert_rule_test:
      - {eval_time: 45s, alertname: TicketingRecordsLost, exp_alerts: []}
      - eval_time: 2m
        alertname: TicketingRecordsLost
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "ticketing has lost its records"
              description: "ticketing has started on an empty data directory. Jobs that have already run or were paused can run again, and missed runs are not reported."
              runbook: /manual/RUNBOOK#ticketingrecordslost in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingrecordslost
      - {eval_time: 4m, alertname: TicketingRecordsLost, exp_alerts: []}

  - name: a node whose state differs
    interval: 15s
    input_series:
      - {series: 'ticketing_raft_diverged_members{job="ticketing", instance="a"}', values: 0x3 1x4}
    alert_rule_test:
      - {eval_time: 45s, alertname: TicketingStateDiverged, exp_alerts: []}
      - eval_time: 1m
        alertname: TicketingStateDiverged
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "The nodes of ticketing have different states"
              description: "A node of ticketing has different data from the other nodes after applying the same log entry. A node that differs from the majority stops serving and must be replaced."
              runbook: /manual/RUNBOOK#ticketingstatediverged in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingstatediverged

  - name: a nightly job causes one of a namespace's rejections
    interval: 1m
    input_series:
      - {series: 'ticketing_namespace_rejections_total{job="ticketing", instance="a", prefix="a/*", reason="lock_quota"}', values: 0x5 1x25}
      - {series: 'ticketing_namespace_rejections_total{job="ticketing", instance="a", prefix="*", reason="busy"}', values: 0+5x30}
    alert_rule_test:
      - {eval_time: 20m, alertname: TicketingNamespaceOverQuota, exp_alerts: []}
      - eval_time: 8m
        alertname: TicketingNamespaceOverQuota
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "a/*", reason: lock_quota, severity: warning}
            exp_annotations:
              summary: "Namespace a/* of ticketing has reached a quota"
              description: "In the last 10 minutes, lock requests were rejected because the namespace was at its quota, so their work did not run."
              runbook: /manual/RUNBOOK#ticketingnamespaceoverquota in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnamespaceoverquota

  - name: a nightly job causes one of a namespace's denials
    interval: 1m
    input_series:
      - {series: 'ticketing_namespace_denials_total{job="ticketing", instance="a", prefix="a/*", operation="renew"}', values: 0x5 1x25}
      - {series: 'ticketing_namespace_denials_total{job="ticketing", instance="a", prefix="*", operation="renew"}', values: 3x30}
    alert_rule_test:
      - {eval_time: 20m, alertname: TicketingNamespaceDenials, exp_alerts: []}
      - eval_time: 8m
        alertname: TicketingNamespaceDenials
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "a/*", operation: renew, severity: warning}
            exp_annotations:
              summary: "Namespace a/* of ticketing denies requests"
              description: "In the last 10 minutes, a client tried to use keys in this namespace with a client token that isn't allowed there."
              runbook: /manual/RUNBOOK#ticketingnamespacedenials in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnamespacedenials

  - name: one lost lock alerts its team, also after the leader has died, and leases that only run out don't
    interval: 1m
    input_series:
      - {series: 'ticketing_namespace_lost_locks_total{job="ticketing", instance="a", prefix="a/*"}', values: 0x2 1 1 stale}
      - {series: 'ticketing_namespace_lost_locks_total{job="ticketing", instance="b", prefix="a/*"}', values: 0x20}
      - {series: 'ticketing_namespace_lost_locks_total{job="ticketing", instance="b", prefix="*"}', values: 0x5 1x14}
      - {series: 'ticketing_namespace_lost_locks_total{job="ticketing", instance="b", prefix="b/*"}', values: 3x20}
      - {series: 'ticketing_namespace_expiries_total{job="ticketing", instance="b", prefix="b/*"}', values: 3+100x20}
    alert_rule_test:
      - {eval_time: 2m, alertname: TicketingLocksLost, exp_alerts: []}
      - {eval_time: 17m, alertname: TicketingLocksLost, exp_alerts: []}
      - eval_time: 8m
        alertname: TicketingLocksLost
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "a/*", severity: warning}
            exp_annotations:
              summary: "Clients of ticketing have lost locks in a/*"
              description: "In the last 10 minutes, locks expired while their holders were still using them, so two clients may have worked at the same time. The leader's log names the keys and the clients."
              runbook: /manual/RUNBOOK#ticketinglockslost in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockslost
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Clients of ticketing have lost locks"
              description: "In the last 10 minutes, locks expired while their holders were still using them, so two clients may have worked at the same time. The leader's log names the keys and the clients."
              runbook: /manual/RUNBOOK#ticketinglockslost in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockslost

  - name: disk space is low for a moment, and then for minutes
    interval: 1m
    input_series:
      - {series: 'ticketing_disk_space_low{job="ticketing", instance="a"}', values: 0 1 0 1 1 1 0}
      - {series: 'ticketing_disk_space_low{job="ticketing", instance="b"}', values: 0x6}
    alert_rule_test:
      - {eval_time: 1m, alertname: TicketingDiskSpaceLow, exp_alerts: []}
      - {eval_time: 6m, alertname: TicketingDiskSpaceLow, exp_alerts: []}
      - eval_time: 5m
        alertname: TicketingDiskSpaceLow
        exp_alerts:
          - exp_labels: {severity: warning, job: ticketing, instance: a}
            exp_annotations:
              summary: "a is low on disk space"
              description: "If the disk of a (ticketing) keeps filling up, the node deletes its history files, and then stops serving."
              runbook: /manual/RUNBOOK#ticketingdiskspacelow in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingdiskspacelow
