# Tests of the texts of the alerts about jobs, and of the alerts about deadlocks and the webhook.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 15s
tests:
  - name: overdue jobs, through a change of leader
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x23 0x40
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="overdue"}
        values: _x8 2x15 stale
      - series: ticketing_jobs_known{job="ticketing", instance="b"}
        values: 0x25 1x40
      - series: ticketing_job_incidents{job="ticketing", instance="b", prefix="*", state="overdue"}
        values: _x26 2x10 stale
    alert_rule_test:
      - {eval_time: 1m45s, alertname: TicketingJobOverdue, exp_alerts: []}
      - {eval_time: 12m, alertname: TicketingJobOverdue, exp_alerts: []}
      - eval_time: 6m15s
        alertname: TicketingJobOverdue
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Jobs on ticketing are late or overdue"
              description: "Jobs on ticketing that no host started on time, or that haven't succeeded within their --overdue limit: 2. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjoboverdue in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjoboverdue

  - name: a late job has the alert of an overdue one
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x40
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="late"}
        values: _x4 1x15 stale
    alert_rule_test:
      - {eval_time: 45s, alertname: TicketingJobOverdue, exp_alerts: []}
      - {eval_time: 7m, alertname: TicketingJobOverdue, exp_alerts: []}
      - eval_time: 4m
        alertname: TicketingJobOverdue
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Jobs on ticketing are late or overdue"
              description: "Jobs on ticketing that no host started on time, or that haven't succeeded within their --overdue limit: 1. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjoboverdue in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjoboverdue

  - name: a conflict
    interval: 1m
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x50
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="conflict"}
        values: _x31 1x19
    alert_rule_test:
      - {eval_time: 30m, alertname: TicketingJobConflict, exp_alerts: []}
      - eval_time: 36m
        alertname: TicketingJobConflict
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Jobs on ticketing have schedules in conflict"
              description: "Jobs on ticketing that have two schedules or time zones, or that cron starts more often than their schedule says: 1. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjobconflict in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobconflict

  - name: a record from the future, until it is reset
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x40
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="impossible"}
        values: 1x15 stale
    alert_rule_test:
      - {eval_time: 6m, alertname: TicketingJobRecordImpossible, exp_alerts: []}
      - eval_time: 3m
        alertname: TicketingJobRecordImpossible
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Records of jobs on ticketing have times in the future"
              description: "Jobs on ticketing with a time in the future in their history, because a clock was wrong: 1. Their runs can be rejected. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjobrecordimpossible in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobrecordimpossible

  - name: a failing job and a missed one share an alert
    interval: 15s
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x80
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="failing"}
        values: _x40 1x40
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="*", state="missed"}
        values: _x40 1x40
    alert_rule_test:
      - {eval_time: 6m, alertname: TicketingJobFailing, exp_alerts: []}
      - eval_time: 16m
        alertname: TicketingJobFailing
        exp_alerts:
          - exp_labels: {job: ticketing, prefix: "*", severity: warning}
            exp_annotations:
              summary: "Jobs on ticketing are failing"
              description: "Jobs on ticketing whose last run failed, or that missed a scheduled run: 2. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing

  - name: a job that keeps failing hides no other, and those beyond the cap are counted
    interval: 1m
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x30
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="failing"}
        values: 1x30
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="billing/*", key="billing/payroll", state="missed"}
        values: _x10 1x20
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="billing/*", state="failing"}
        values: _x10 3x20
    alert_rule_test:
      - eval_time: 9m
        alertname: TicketingJobFailing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning, prefix: "data/*", key: data/etl}
            exp_annotations:
              summary: "Job data/etl on ticketing is failing"
              description: "The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing
      - eval_time: 16m
        alertname: TicketingJobFailing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning, prefix: "data/*", key: data/etl}
            exp_annotations:
              summary: "Job data/etl on ticketing is failing"
              description: "The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing
          - exp_labels: {job: ticketing, severity: warning, prefix: "billing/*", key: billing/payroll}
            exp_annotations:
              summary: "Job billing/payroll on ticketing is failing"
              description: "The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing
          - exp_labels: {job: ticketing, severity: warning, prefix: "billing/*"}
            exp_annotations:
              summary: "Jobs in billing/* on ticketing are failing"
              description: "Jobs on ticketing whose last run failed, or that missed a scheduled run: 3. To see which, run: ticketing jobs"
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing

  - name: an alert lasts through 30 minutes without a leader, and ends when the next leader says so
    interval: 1m
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x9 stale
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="data/*", key="data/etl", state="failing"}
        values: 1x9 stale
      - series: ticketing_jobs_known{job="ticketing", instance="b"}
        values: 0x39 1x20
      - series: ticketing_job_incidents{job="ticketing", instance="b", prefix="data/*", key="data/etl", state="failing"}
        values: _x40 1x4 stale
    alert_rule_test:
      - eval_time: 39m
        alertname: TicketingJobFailing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning, prefix: "data/*", key: data/etl}
            exp_annotations:
              summary: "Job data/etl on ticketing is failing"
              description: "The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing
      - eval_time: 41m
        alertname: TicketingJobFailing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning, prefix: "data/*", key: data/etl}
            exp_annotations:
              summary: "Job data/etl on ticketing is failing"
              description: "The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing
      - {eval_time: 45m, alertname: TicketingJobFailing, exp_alerts: []}

  - name: a slow run, until it ends
    interval: 1m
    input_series:
      - series: ticketing_jobs_known{job="ticketing", instance="a"}
        values: 1x10
      - series: ticketing_job_incidents{job="ticketing", instance="a", prefix="data/*", key="data/backup", state="slow"}
        values: 1x4 stale
    alert_rule_test:
      - {eval_time: 5m, alertname: TicketingJobSlow, exp_alerts: []}
      - eval_time: 2m
        alertname: TicketingJobSlow
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning, prefix: "data/*", key: data/backup}
            exp_annotations:
              summary: "Job data/backup on ticketing runs too long"
              description: "The job has been running for longer than its --warn-after limit, and may be stuck. This alert doesn't stop it. To see its host, run ticketing jobs with the job's key."
              runbook: /manual/RUNBOOK#ticketingjobslow in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobslow

  - name: a dropped message
    interval: 15s
    input_series:
      - series: ticketing_webhook_messages_total{job="ticketing", instance="a", outcome="dropped"}
        values: 0x9 1x10
      - series: ticketing_webhook_messages_total{job="ticketing", instance="a", outcome="delivered"}
        values: 0+1x20
    alert_rule_test:
      - {eval_time: 2m, alertname: TicketingWebhookFailing, exp_alerts: []}
      - eval_time: 3m
        alertname: TicketingWebhookFailing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "ticketing can't deliver notifications"
              description: "ticketing dropped a notification in the last hour, or a receiver has accepted none for 20 minutes, so you may be missing alerts. Locks are not affected."
              runbook: /manual/RUNBOOK#ticketingwebhookfailing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingwebhookfailing

  - name: a receiver that puts off every message, and one that does so once
    interval: 1m
    input_series:
      - {series: 'ticketing_webhook_failing{job="ticketing", instance="a", receiver="pager"}', values: 1x22}
      - {series: 'ticketing_webhook_failing{job="ticketing-once", instance="a", receiver="pager"}', values: 1x15 0x6}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TicketingWebhookFailing"})', eval_time: 19m, exp_samples: []}
      - {expr: 'count by (job) (ALERTS{alertname="TicketingWebhookFailing"})', eval_time: 21m, exp_samples: [{labels: '{job="ticketing"}', value: 1}]}

  - name: a deadlock fires with its first scrape
    interval: 15s
    input_series:
      - series: ticketing_deadlocks{job="ticketing", instance="a"}
        values: 0x3 2x3 0x4
    alert_rule_test:
      - {eval_time: 45s, alertname: TicketingDeadlock, exp_alerts: []}
      - {eval_time: 2m, alertname: TicketingDeadlock, exp_alerts: []}
      - eval_time: 1m
        alertname: TicketingDeadlock
        exp_alerts:
          - exp_labels: {job: ticketing, severity: critical}
            exp_annotations:
              summary: "Clients of ticketing are deadlocked"
              description: "Clients are waiting for each other's locks, so none of them can continue. Deadlocks on ticketing: 2. To see which lock to release, run: ticketing status"
              runbook: /manual/RUNBOOK#ticketingdeadlock in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingdeadlock
