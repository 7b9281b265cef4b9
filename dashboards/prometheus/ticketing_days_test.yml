# Tests of the alerts that look back for days. Evaluating all rules every 15 s would take a minute.
rule_files:
  - ticketing.rules.yml
evaluation_interval: 10m
tests:
  - name: backups, by the leader of that time, until the second day (time begins at 0)
    interval: 30m
    input_series:
      - {series: 'ticketing_raft_voters{job="ticketing", instance="a"}', values: 3x300}
      - {series: 'ticketing_raft_backup_timestamp_seconds{job="ticketing", instance="a"}', values: 0 1800x40 0x260}
      - {series: 'ticketing_raft_backup_timestamp_seconds{job="ticketing", instance="b"}', values: 0x47 86400x253}
      - {series: 'ticketing_raft_voters{job="ticketing-new", instance="a"}', values: 0x300}
      - {series: 'ticketing_raft_backup_timestamp_seconds{job="ticketing-new", instance="a"}', values: 0x300}
    alert_rule_test:
      - {eval_time: 40h, alertname: TicketingBackupMissing, exp_alerts: []}
      - {eval_time: 59h, alertname: TicketingBackupMissing, exp_alerts: []}
      - eval_time: 61h
        alertname: TicketingBackupMissing
        exp_alerts:
          - exp_labels: {job: ticketing, severity: warning}
            exp_annotations:
              summary: "ticketing has no recent backup"
              description: "No snapshot of ticketing has been saved for 36 hours. If all nodes lose their data, all locks and fencing tokens since the last backup are lost."
              runbook: /manual/RUNBOOK#ticketingbackupmissing in the console, or monitoring/RUNBOOK.md in the bundle
              runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingbackupmissing
