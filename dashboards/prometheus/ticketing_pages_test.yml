# Tests of the alerts about jobs for servers of 0.4.0, which store no incidents.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
tests:
  - name: a takeover of 10 minutes raises no alert, although the job is failing
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x48
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x48
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="failing"}
        values: 1x40 stale
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="data/*", key="data/etl"}
        values: 1x40 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 9m
        exp_samples: []

  - name: a resume raises no alert, although the job is missed
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x48
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x48
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="missed"}
        values: 1x48
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 9m
        exp_samples: []

  - name: a failure without a success, or a service that keeps crashing, alerts, also through a retry
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x40
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x40
      - series: ticketing_jobs_actionable{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="failing"}
        values: 1x11 stale
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="data/*", key="data/etl"}
        values: _x12 1x15 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 3m15s
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 6m45s
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 7m15s
        exp_samples: []

  - name: a late job stays late until its success, also without keys
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x40
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x11 1x15 0x12
      - series: ticketing_jobs_actionable{job="ticketing", instance="a", prefix="*", state="late"}
        values: 1x11 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="TicketingJobOverdue"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 6m45s
        exp_samples: [{labels: '{alertname="TicketingJobOverdue"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 7m15s
        exp_samples: []

  - name: a hung run with missed ticks is one alert
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x40
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x40
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="slow"}
        values: 1x40
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="missed"}
        values: 1x40
      - series: ticketing_jobs_actionable{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="slow"}
        values: 1x40
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]

  - name: a change of leader resolves no alert, and raises none for a takeover
    interval: 15s
    input_series:
      - series: up{job="ticketing", instance="b"}
        values: 1x50
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x23 stale
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*"}
        values: 0x23 stale
      - series: ticketing_jobs_actionable{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="slow"}
        values: 1x23 stale
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="*", key="taken-over", state="failing"}
        values: 1x23 stale
      - series: ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*", key="taken-over"}
        values: 1x23 stale
      - series: ticketing_jobs_known{job="ticketing", instance="b"}
        values: 0x35 1x14
      - series: ticketing_jobs_undecided{job="ticketing", instance="b", prefix="*"}
        values: _x36 0x14
      - series: ticketing_jobs_undecided{job="ticketing", instance="b", prefix="data/*", key="data/etl"}
        values: _x36 1 stale
      - series: ticketing_jobs_actionable{job="ticketing", instance="b", prefix="data/*", key="data/etl", state="slow"}
        values: _x37 1x6 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 5m45s
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 8m45s
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 9m15s
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 10m45s
        exp_samples: [{labels: '{alertname="TicketingJobSlow"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 11m15s
        exp_samples: []

  - name: the first leader after 0.3.0 resolves no alert
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x27 0x12
      - series: ticketing_jobs_alerting{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="failing"}
        values: 1x27 stale
      - series: ticketing_jobs_known{job="ticketing", instance="b"}
        values: 0x27 1x12
      - series: ticketing_jobs_undecided{job="ticketing", instance="b", prefix="*"}
        values: _x28 0x12
      - series: ticketing_jobs_undecided{job="ticketing", instance="b", prefix="data/*", key="data/etl"}
        values: _x28 1 stale
      - series: ticketing_jobs_actionable{job="ticketing", instance="b", prefix="data/*", key="data/etl", state="failing"}
        values: _x29 1x11
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 4m45s
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 7m
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 7m15s
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 7m30s
        exp_samples: [{labels: '{alertname="TicketingJobFailing"}', value: 1}]
