# Tests of when the alerts about jobs begin and end.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
tests:
  - name: an alert fires exactly while its incident is open, whatever the verdict says
    interval: 15s
    input_series:
      - {series: 'ticketing_jobs_known{job="ticketing", instance="a"}', values: 1x16}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*"}', values: 0x16}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", key="etl", state="failing"}', values: _x6 1x3 stale}
      - {series: 'ticketing_jobs_actionable{job="ticketing", instance="a", prefix="*", key="etl", state="failing"}', values: 1x6 stale}
      - {series: 'ticketing_jobs_undecided{job="ticketing", instance="a", prefix="*", key="etl"}', values: _x7 1x9}
    promql_expr_test:
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 1m15s
        exp_samples: []
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 1m30s
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 2m15s
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 2m30s
        exp_samples: []

  - name: a watched job has its machine and line, and those beyond the cap share one alert
    interval: 15s
    input_series:
      - {series: 'ticketing_jobs_known{job="ticketing", instance="a"}', values: 1x2}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*"}', values: 0x2}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", key="sync@web1", state="late", machine="web1", line="sync"}', values: 1x2}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="failing"}', values: 489x2}
    promql_expr_test:
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 15s
        exp_samples:
          - {labels: '{alertname="TicketingJobOverdue", prefix="*", key="sync@web1", machine="web1", line="sync"}', value: 1}
          - {labels: '{alertname="TicketingJobFailing", prefix="*"}', value: 1}

  - name: 10 minutes without a leader end no alert, and bring back none that has ended
    interval: 1m
    input_series:
      - {series: 'ticketing_jobs_known{job="ticketing", instance="a"}', values: 1x3 stale}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*"}', values: 0x3 stale}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", key="etl", state="failing"}', values: 1x3 stale}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", key="ended", state="slow"}', values: 1x1 stale}
      - {series: 'ticketing_jobs_known{job="ticketing", instance="b"}', values: 0x13 1x1}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="b", prefix="*"}', values: _x14 0x1}
    promql_expr_test:
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 13m45s
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 14m
        exp_samples: []

  - name: a server that starts without incidents ends no alert before it has decided
    interval: 15s
    input_series:
      - {series: 'ticketing_jobs_known{job="ticketing", instance="a"}', values: 1x3 stale}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="a", prefix="*", key="etl", state="failing"}', values: 1x3 stale}
      - {series: 'ticketing_jobs_known{job="ticketing", instance="b"}', values: _x12 1x8}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="b", prefix="*"}', values: _x12 0x8}
      - {series: 'ticketing_jobs_undecided{job="ticketing", instance="b", prefix="*", key="etl"}', values: _x12 1 stale}
      - {series: 'ticketing_job_incidents{job="ticketing", instance="b", prefix="*", key="etl", state="failing"}', values: _x13 1x3 stale}
    promql_expr_test:
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 2m45s
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 3m15s
        exp_samples:
          - {labels: '{alertname="TicketingJobFailing", prefix="*", key="etl"}', value: 1}
      - expr: count without (job, severity, alertstate) (ALERTS{alertstate="firing", alertname=~"TicketingJob.*"})
        eval_time: 4m15s
        exp_samples: []
