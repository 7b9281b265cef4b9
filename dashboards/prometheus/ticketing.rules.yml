# Recording rules and alerts for Ticketing. RUNBOOK.md has a section for each alert.
# Each job must be one cluster or one single server, and its name must begin with "ticketing".
# Severities: page someone for critical, handle a warning within the day, info needs no action.
# The rules use classic histogram buckets, which every Prometheus version supports. The "for" of an
# alert is longer than the range of its expression, so that a short problem that is over pages nobody.
# A p99 is exact only at the bounds of buckets. So the thresholds are such bounds, and no alert quotes a p99.
groups:
  - name: ticketing.recording
    interval: 15s
    rules:
      - record: job:ticketing_acquires:rate2m
        expr: sum by (job) (rate(ticketing_acquires_total[2m]))
      - record: job:ticketing_admission_rejections:rate2m
        expr: sum by (job) (rate(ticketing_admission_rejections_total{reason!="draining"}[2m]))
      - record: job:ticketing_acquire_wait_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(ticketing_acquire_wait_seconds_bucket{outcome="granted"}[5m])))
      - record: job:ticketing_expiry_lag_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, le) (rate(ticketing_expiry_lag_seconds_bucket[5m])))
      - record: instance:ticketing_raft_fsync_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ticketing_raft_fsync_seconds_bucket[5m])))

  # Only the leader has these series, and a new leader needs a moment until its clients are back. Each rule that ends in
  # "held" keeps its last result meanwhile, so that a change of leader resolves no alert. The range of a rate does that
  # by itself. These rules must be in one group, in this order.
  - name: ticketing.leader
    interval: 2s
    rules:
      # Exists unless a node has served for 30 seconds. That ends 6 hours after the last node has vanished.
      - record: job:ticketing_leader:changing
        expr: |
          group by (job) (last_over_time(ticketing_raft_serving[6h]))
          unless on (job) (
            ticketing_raft_serving == 1 and ticketing_raft_serving offset 30s == 1
            unless on (job, instance) ticketing_raft_term != ticketing_raft_term offset 30s
          )
      - record: job:ticketing_deadlocks:held
        expr: |
          max by (job) (ticketing_deadlocks) > 0
          or job:ticketing_deadlocks:held and on (job) job:ticketing_leader:changing
      - record: job_prefix:ticketing_namespace_stuck_locks:held
        expr: |
          max by (job, prefix) (ticketing_namespace_stuck_locks) > 0
          or job_prefix:ticketing_namespace_stuck_locks:held and on (job) job:ticketing_leader:changing
      # The range ignores a voter that is away for less than a minute.
      - record: job:ticketing_raft_last_healthy_voters:held
        expr: |
          max by (job) (max_over_time(ticketing_raft_healthy_voters[1m])) <= max by (job) (ticketing_raft_quorum)
          and max by (job) (max_over_time(ticketing_raft_healthy_voters[1m])) > 0
          and max by (job) (ticketing_raft_voters) > 1
          or job:ticketing_raft_last_healthy_voters:held and on (job) job:ticketing_leader:changing
      # The leader polls the members once a second, so the lag includes the entries of about a second.
      - record: job_peer:ticketing_raft_long_lag_entries:held
        expr: |
          max by (job, peer) (max_over_time(ticketing_raft_peer_lag_entries[1m]))
          > on (job) group_left () (1000 + 3 * sum by (job) (rate(ticketing_raft_batch_commands_count[2m])))
          or job_peer:ticketing_raft_long_lag_entries:held and on (job) job:ticketing_leader:changing
      # The label instance stays that of the node that reached the limit first. Another label would be another alert.
      - record: instance_resource:ticketing_admission_rejecting:held
        expr: |
          instance_resource:ticketing_admission_rejecting:held and on (job, resource) ticketing_admission_rejecting == 1
          or instance_resource:ticketing_admission_rejecting:held and on (job) job:ticketing_leader:changing
          or on (job, resource) max by (job, instance, resource) (ticketing_admission_rejecting) == 1

      - alert: TicketingDeadlock
        expr: job:ticketing_deadlocks:held
        labels:
          severity: critical
        annotations:
          summary: "Clients of {{ $labels.job }} are deadlocked"
          description: "Clients are waiting for each other's locks, so none of them can continue. Deadlocks on {{ $labels.job }}: {{ $value }}. To see which lock to release, run: ticketing status"
          runbook: /manual/RUNBOOK#ticketingdeadlock in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingdeadlock

      - alert: TicketingLockStuck
        # The server counts a lock only after 3 minutes, so the alert needs no "for".
        expr: job_prefix:ticketing_namespace_stuck_locks:held
        labels:
          severity: warning
        annotations:
          summary: "A lock on {{ $labels.job }} is stuck{{ if ne $labels.prefix `*` }} in {{ $labels.prefix }}{{ end }}"
          description: "For at least 3 minutes, one holder has been making other requests time out, or may be in a deadlock. Stuck locks: {{ $value }}. To see the key and the holder, open the console's Overview, or run: ticketing status"
          runbook: /manual/RUNBOOK#ticketinglockstuck in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockstuck

  - name: ticketing.alerts
    interval: 15s
    rules:
      - alert: TicketingScrapeDown
        expr: up{job=~"ticketing.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus can't scrape {{ $labels.instance }}"
          description: "Prometheus has not reached {{ $labels.instance }} ({{ $labels.job }}) for 2 minutes. The node or its admin address is down."
          runbook: /manual/RUNBOOK#ticketingscrapedown in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingscrapedown

      - alert: TicketingAllDown
        expr: max by (job) (up{job=~"ticketing.*"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} can be scraped"
          description: "All nodes of {{ $labels.job }} are down or unreachable from Prometheus. Other alerts can't detect problems in this cluster until a node is back."
          runbook: /manual/RUNBOOK#ticketingalldown in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingalldown

      - alert: TicketingAllTargetsMissing
        # Service discovery removes the target of a deleted pod, so its "up" is not 0 but gone.
        expr: |
          group by (job) (last_over_time(up{job=~"ticketing.*"}[1d])) unless on (job) up{job=~"ticketing.*"}
          or on () absent(up{job=~"ticketing.*"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus has no target for {{ or $labels.job `Ticketing` }}"
          description: "All nodes are gone, or Prometheus doesn't discover them. Other alerts can't detect problems until a target is back."
          runbook: /manual/RUNBOOK#ticketingalltargetsmissing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingalltargetsmissing

      - alert: TicketingTargetMissing
        expr: max by (job) (ticketing_raft_voters) - count by (job) (up{job=~"ticketing.*"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node of {{ $labels.job }} is not monitored"
          description: "For 5 minutes, Prometheus has had no target for {{ $value }} of the voting nodes of {{ $labels.job }}."
          runbook: /manual/RUNBOOK#ticketingtargetmissing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingtargetmissing

      - alert: TicketingHistogramBucketsMissing
        expr: count by (job) (ticketing_build_info unless on (job, instance) ticketing_acquire_wait_seconds_bucket)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus drops the histogram buckets of {{ $labels.job }}"
          description: "Without classic buckets, the alerts for long waits, late expiries, lagging followers and slow disks can't fire."
          runbook: /manual/RUNBOOK#ticketinghistogrambucketsmissing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinghistogrambucketsmissing

      - alert: TicketingNotReady
        # Without a leader no node is ready. TicketingNoLeader covers that, but an alert that already fires stays.
        expr: |
          max by (job, instance) (ticketing_ready) == 0
          unless on (job) max by (job) (max_over_time(ticketing_raft_serving[1m])) == 0
          or max by (job, instance) (ticketing_ready) == 0 and on (job, instance) ALERTS{alertname="TicketingNotReady",alertstate="firing"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: "{{ $labels.instance }} ({{ $labels.job }}) is running but has not been ready for clients for 5 minutes. It can't take over if another node fails."
          runbook: /manual/RUNBOOK#ticketingnotready in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnotready

      - alert: TicketingNoLeader
        # Stays silent if the nodes follow a leader that Prometheus can't scrape.
        expr: |
          max by (job) (ticketing_raft_serving) == 0
          unless max by (job) (ticketing_raft_has_leader) > max by (job) (ticketing_raft_state{state="leader"})
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader"
          description: "{{ $labels.job }} has had no leader for 30 seconds. No locks are granted or released. An election normally takes about a second."
          runbook: /manual/RUNBOOK#ticketingnoleader in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnoleader

      - alert: TicketingFlappingLeader
        # increase() extrapolates to the ends of its range: 4 elections are shown as 4.07.
        expr: max by (job) (increase(ticketing_raft_leader_changes_total[15m])) > 4.5
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} elects leaders too often"
          description: "{{ $labels.job }} had about {{ $value | humanize }} elections in 15 minutes. Each one interrupts clients for about a second, and requests in progress may end with an unknown result."
          runbook: /manual/RUNBOOK#ticketingflappingleader in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingflappingleader

      - alert: TicketingQuorumAtRisk
        expr: job:ticketing_raft_last_healthy_voters:held
        for: 4m
        labels:
          severity: critical
        annotations:
          summary: "One more failure stops {{ $labels.job }}"
          description: "{{ $labels.job }} has had only {{ $value }} healthy voting nodes for 5 minutes. If one more fails, the cluster can't grant locks."
          runbook: /manual/RUNBOOK#ticketingquorumatrisk in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingquorumatrisk

      - alert: TicketingAdmissionLimitReached
        expr: instance_resource:ticketing_admission_rejecting:held
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} rejects acquires: limit for {{ $labels.resource }} reached"
          description: "{{ $labels.instance }} ({{ $labels.job }}) reached its limit for {{ $labels.resource }} at least a minute ago. The leader rejects new acquires until use drops below 75% of the limit."
          runbook: /manual/RUNBOOK#ticketingadmissionlimitreached in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingadmissionlimitreached

      - alert: TicketingAcquiresRejected
        # A call is one acquire, but each of its retries can be a rejection. So the rejections replace the busy calls in the total.
        expr: |
          job:ticketing_admission_rejections:rate2m / (
            job:ticketing_acquires:rate2m + job:ticketing_admission_rejections:rate2m
            - sum by (job) (rate(ticketing_acquires_total{outcome="busy"}[2m]))
          ) > 0.05
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} rejects acquires"
          description: "{{ $value | humanizePercentage }} of the acquires on {{ $labels.job }} have been rejected as busy for 5 minutes."
          runbook: /manual/RUNBOOK#ticketingacquiresrejected in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingacquiresrejected

      - alert: TicketingLocksLost
        # The metric excludes jobs, which have their own alerts, and holders that let a lease run out on purpose.
        expr: sum by (job, prefix) (increase(ticketing_namespace_lost_locks_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Clients of {{ $labels.job }} have lost locks{{ if ne $labels.prefix `*` }} in {{ $labels.prefix }}{{ end }}"
          description: "In the last 10 minutes, locks expired while their holders were still using them, so two clients may have worked at the same time. The leader's log names the keys and the clients."
          runbook: /manual/RUNBOOK#ticketinglockslost in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglockslost

      - alert: TicketingNamespaceOverQuota
        expr: sum by (job, prefix, reason) (increase(ticketing_namespace_rejections_total{reason=~"lock_quota|waiter_quota"}[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Namespace {{ $labels.prefix }} of {{ $labels.job }} has reached a quota"
          description: "In the last 10 minutes, lock requests were rejected because the namespace was at its quota, so their work did not run."
          runbook: /manual/RUNBOOK#ticketingnamespaceoverquota in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnamespaceoverquota

      - alert: TicketingNamespaceDenials
        expr: sum by (job, prefix, operation) (increase(ticketing_namespace_denials_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Namespace {{ $labels.prefix }} of {{ $labels.job }} denies requests"
          description: "In the last 10 minutes, a client tried to use keys in this namespace with a client token that isn't allowed there."
          runbook: /manual/RUNBOOK#ticketingnamespacedenials in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingnamespacedenials

      - alert: TicketingConnectionLimitReached
        expr: |
          sum by (job, instance) (increase(ticketing_connections_closed_total{reason="limit"}[2m]))
          + sum by (job, instance) (increase(ticketing_accept_failures_total[2m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} rejects new connections"
          description: "{{ $labels.instance }} ({{ $labels.job }}) has been closing new connections for 5 minutes, about {{ $value | humanize }} in the last 2 minutes. The connection limit is reached, or no file descriptor is free."
          runbook: /manual/RUNBOOK#ticketingconnectionlimitreached in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingconnectionlimitreached

      - alert: TicketingLimitRefusesWork
        # Clients try again after the limits for handshakes and reports, so a burst at midnight must last to alert.
        expr: |
          sum by (job, limit) (increase(ticketing_limit_refusals_total{limit!~"handshakes|reports"}[5m])) > 0
          or (
            sum by (job, limit) (increase(ticketing_limit_refusals_total{limit=~"handshakes|reports"}[2m])) > 0
            and sum by (job, limit) (increase(ticketing_limit_refusals_total[2m] offset 4m)) > 0
            and sum by (job, limit) (increase(ticketing_limit_refusals_total[2m] offset 2m)) > 0
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} refuses work: limit for {{ $labels.limit }} reached"
          description: "In the last 5 minutes, the server refused connections or requests because of this limit. To see what to do, run: ticketing status"
          runbook: /manual/RUNBOOK#ticketinglimitrefuseswork in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglimitrefuseswork

      - alert: TicketingLongWaits
        # p99 needs at least 100 grants. A standby that takes over has waited long, too.
        expr: |
          job:ticketing_acquire_wait_seconds:p99_5m > 60
          and sum by (job) (increase(ticketing_tokens_granted_total[5m])) >= 100
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Acquires on {{ $labels.job }} wait too long"
          description: "For 10 minutes, 1% of the granted acquires on {{ $labels.job }} have waited longer than a minute."
          runbook: /manual/RUNBOOK#ticketinglongwaits in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglongwaits

      - alert: TicketingLongWaitsAbandoned
        # The metric excludes standbys, which wait without a limit. One abandoned wait is up to
        # its caller. Three in 30 minutes mean that a holder keeps its lock too long.
        expr: sum by (job) (increase(ticketing_long_waits_abandoned_total[30m])) > 2.5
        labels:
          severity: warning
        annotations:
          summary: "Jobs on {{ $labels.job }} don't get their locks"
          description: "About {{ $value | humanize }} acquires on {{ $labels.job }} gave up in the last 30 minutes, each after waiting for at least a minute. Their jobs did not run."
          runbook: /manual/RUNBOOK#ticketinglongwaitsabandoned in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketinglongwaitsabandoned

      - alert: TicketingWaiterOverdue
        # The age of a waiter says nothing: a standby waits for months. A change of leader ends the cause.
        expr: max by (job) (ticketing_waiter_overdue_seconds) > 15
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} does not answer a waiting acquire"
          description: "An acquire on {{ $labels.job }} is still unanswered {{ $value | humanizeDuration }} after its wait limit ran out. This is a bug in the server."
          runbook: /manual/RUNBOOK#ticketingwaiteroverdue in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingwaiteroverdue

      - alert: TicketingExpiryLag
        expr: job:ticketing_expiry_lag_seconds:p99_5m > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Leases on {{ $labels.job }} expire late"
          description: "For 10 minutes, 1% of the expired leases on {{ $labels.job }} have ended more than a second late. The next waiter waits that much longer."
          runbook: /manual/RUNBOOK#ticketingexpirylag in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingexpirylag

      - alert: TicketingFollowerLagging
        expr: job_peer:ticketing_raft_long_lag_entries:held
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.peer }} of {{ $labels.job }} is behind the leader"
          description: "{{ $labels.peer }} of {{ $labels.job }} has been more than 1,000 entries behind the leader for 5 minutes, not counting the last 3 seconds. It is now {{ $value }} entries behind."
          runbook: /manual/RUNBOOK#ticketingfollowerlagging in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingfollowerlagging

      - alert: TicketingSlowFsync
        expr: instance:ticketing_raft_fsync_seconds:p99_5m > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow"
          description: "For 10 minutes, 1% of the log writes on {{ $labels.instance }} ({{ $labels.job }}) have taken longer than 100 ms."
          runbook: /manual/RUNBOOK#ticketingslowfsync in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingslowfsync

      - alert: TicketingDiskSpaceLow
        expr: max by (job, instance) (ticketing_disk_space_low) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is low on disk space"
          description: "If the disk of {{ $labels.instance }} ({{ $labels.job }}) keeps filling up, the node deletes its history files, and then stops serving."
          runbook: /manual/RUNBOOK#ticketingdiskspacelow in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingdiskspacelow

      - alert: TicketingSnapshotFailing
        # A failed snapshot is retried within seconds.
        expr: max by (job, instance) (ticketing_raft_snapshot_failing) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} can't write snapshots"
          description: "{{ $labels.instance }} ({{ $labels.job }}) has failed to write snapshots for a minute. Its log grows until the disk is full."
          runbook: /manual/RUNBOOK#ticketingsnapshotfailing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingsnapshotfailing

      - alert: TicketingBackupMissing
        # The range keeps a backup that only a former member knew. Only a cluster that is older than 36 hours is checked.
        expr: |
          max by (job) (max_over_time(ticketing_raft_backup_timestamp_seconds[36h])) < time() - 36 * 3600
          and on (job) max by (job) (ticketing_raft_voters offset 36h) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has no recent backup"
          description: "No snapshot of {{ $labels.job }} has been saved for 36 hours. If all nodes lose their data, all locks and fencing tokens since the last backup are lost."
          runbook: /manual/RUNBOOK#ticketingbackupmissing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingbackupmissing

      - alert: TicketingCertificateRenewalDue
        # A short-lived certificate is due only in the last quarter of its life.
        expr: |
          min by (job, instance, use) (
            ticketing_certificate_expiration_timestamp_seconds - time()
            < clamp_max(ticketing_certificate_lifetime_seconds / 4, 90 * 86400)
          ) >= 14 * 86400
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "A certificate of {{ $labels.instance }} is due for renewal"
          description: "The {{ $labels.use }} certificate of {{ $labels.instance }} ({{ $labels.job }}) expires in {{ $value | humanizeDuration }}."
          runbook: /manual/RUNBOOK#ticketingcertificaterenewaldue in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcertificaterenewaldue

      - alert: TicketingCertificateExpiring
        expr: min by (job, instance, use) (ticketing_certificate_expiration_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} must be renewed"
          description: "The {{ $labels.use }} certificate of {{ $labels.instance }} ({{ $labels.job }}) {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}.{{ else }}has expired.{{ end }} Connections that verify an expired certificate fail."
          runbook: /manual/RUNBOOK#ticketingcertificateexpiring in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcertificateexpiring

      - alert: TicketingCredentialsDiffer
        expr: max by (job) (ticketing_credentials_differing_members) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The nodes of {{ $labels.job }} have different credentials"
          description: "After a failover, {{ $labels.job }} may accept revoked tokens and reject current ones."
          runbook: /manual/RUNBOOK#ticketingcredentialsdiffer in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingcredentialsdiffer

      - alert: TicketingTelemetryDropped
        expr: |
          sum by (job, instance) (increase(ticketing_telemetry_dropped_total[5m]))
          + sum by (job, instance) (increase(ticketing_telemetry_export_failures_total[5m])) > 0
        for: 15m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} is losing traces"
          description: "{{ $labels.instance }} ({{ $labels.job }}) has been dropping traces, or failing to export them, for 15 minutes. Locks are not affected."
          runbook: /manual/RUNBOOK#ticketingtelemetrydropped in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingtelemetrydropped

      - alert: TicketingForcedRelease
        expr: sum by (job) (increase(ticketing_forced_releases_total[10m])) > 0
        labels:
          severity: info
        annotations:
          summary: "An admin released a lock on {{ $labels.job }}"
          description: "Locks on {{ $labels.job }} released by admins in the last 10 minutes: about {{ $value | humanize }}. The previous holders may still be running."
          runbook: /manual/RUNBOOK#ticketingforcedrelease in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingforcedrelease

      - alert: TicketingWebhookFailing
        # A receiver that keeps answering with Retry-After fails without a dropped message.
        expr: |
          sum by (job) (increase(ticketing_webhook_messages_total{outcome="dropped"}[1h])) > 0
          or count by (job) (min_over_time(ticketing_webhook_failing[20m]) == 1 and ticketing_webhook_failing offset 20m == 1)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} can't deliver notifications"
          description: "{{ $labels.job }} dropped a notification in the last hour, or a receiver has accepted none for 20 minutes, so you may be missing alerts. Locks are not affected."
          runbook: /manual/RUNBOOK#ticketingwebhookfailing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingwebhookfailing

  - name: ticketing.jobs
    interval: 15s
    rules:
      # The jobs with an open incident, while the jobs are known. The server decides, so the alerts add no delay.
      - record: job_key:ticketing_job_incidents:open
        expr: max by (job, prefix, key, state, machine, line) (ticketing_job_incidents) > 0
      # The same with 0 for each incident that is known to have ended. Without a leader, that is unknown. It is also unknown
      # for an undecided job if the server has just started, because it has no incidents after a restore.
      - record: job_key:ticketing_job_incidents:known
        expr: |
          job_key:ticketing_job_incidents:open
          or (
            0 * last_over_time(job_key:ticketing_job_incidents:open[6h])
            and on (job) ticketing_jobs_known == 1
            unless on (job, prefix, key) (ticketing_jobs_undecided > 0 unless on (job) ticketing_job_incidents offset 1m)
          )
      # The incidents that were open when they were last known. So no alert resolves in the first 6 hours without a leader.
      - record: job_key:ticketing_jobs_actionable:held
        expr: last_over_time(job_key:ticketing_job_incidents:known[6h]) > 0

      - alert: TicketingJobOverdue
        expr: sum by (job, prefix, key, machine, line) (job_key:ticketing_jobs_actionable:held{state=~"overdue|late"})
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.key }}Job {{ $labels.key }} on {{ $labels.job }} is late or overdue{{ else }}Jobs {{ if and $labels.prefix (ne $labels.prefix \"*\") }}in {{ $labels.prefix }} {{ end }}on {{ $labels.job }} are late or overdue{{ end }}"
          description: "{{ if $labels.key }}No host started the job at its scheduled time, or the job hasn't succeeded within its --overdue limit. To see why, run ticketing jobs with the job's key.{{ else }}Jobs on {{ $labels.job }} that no host started on time, or that haven't succeeded within their --overdue limit: {{ $value }}. To see which, run: ticketing jobs{{ end }}"
          runbook: /manual/RUNBOOK#ticketingjoboverdue in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjoboverdue

      - alert: TicketingJobFailing
        expr: sum by (job, prefix, key, machine, line) (job_key:ticketing_jobs_actionable:held{state=~"failing|missed"})
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.key }}Job {{ $labels.key }} on {{ $labels.job }} is failing{{ else }}Jobs {{ if and $labels.prefix (ne $labels.prefix \"*\") }}in {{ $labels.prefix }} {{ end }}on {{ $labels.job }} are failing{{ end }}"
          description: "{{ if $labels.key }}The job's last run failed, the job keeps crashing, or it didn't get its lock in time for a scheduled run. To see why, run ticketing jobs with the job's key.{{ else }}Jobs on {{ $labels.job }} whose last run failed, or that missed a scheduled run: {{ $value }}. To see which, run: ticketing jobs{{ end }}"
          runbook: /manual/RUNBOOK#ticketingjobfailing in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobfailing

      - alert: TicketingJobSlow
        expr: sum by (job, prefix, key, machine, line) (job_key:ticketing_jobs_actionable:held{state="slow"})
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.key }}Job {{ $labels.key }} on {{ $labels.job }} runs too long{{ else }}Jobs {{ if and $labels.prefix (ne $labels.prefix \"*\") }}in {{ $labels.prefix }} {{ end }}on {{ $labels.job }} run too long{{ end }}"
          description: "{{ if $labels.key }}The job has been running for longer than its --warn-after limit, and may be stuck. This alert doesn't stop it. To see its host, run ticketing jobs with the job's key.{{ else }}Jobs on {{ $labels.job }} whose run has lasted longer than their --warn-after: {{ $value }}. To see which, run: ticketing jobs{{ end }}"
          runbook: /manual/RUNBOOK#ticketingjobslow in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobslow

      - alert: TicketingJobConflict
        expr: sum by (job, prefix, key, machine, line) (job_key:ticketing_jobs_actionable:held{state="conflict"})
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.key }}Job {{ $labels.key }} on {{ $labels.job }} has a schedule in conflict{{ else }}Jobs {{ if and $labels.prefix (ne $labels.prefix \"*\") }}in {{ $labels.prefix }} {{ end }}on {{ $labels.job }} have schedules in conflict{{ end }}"
          description: "{{ if $labels.key }}The job's hosts use different schedules or time zones, or cron starts it more often than its --schedule says. To see the cause, run ticketing jobs with the job's key.{{ else }}Jobs on {{ $labels.job }} that have two schedules or time zones, or that cron starts more often than their schedule says: {{ $value }}. To see which, run: ticketing jobs{{ end }}"
          runbook: /manual/RUNBOOK#ticketingjobconflict in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobconflict

      - alert: TicketingJobRecordImpossible
        expr: sum by (job, prefix, key, machine, line) (job_key:ticketing_jobs_actionable:held{state="impossible"})
        labels:
          severity: warning
        annotations:
          summary: "{{ if $labels.key }}Job {{ $labels.key }} on {{ $labels.job }} has a time in the future{{ else }}Records of jobs {{ if and $labels.prefix (ne $labels.prefix \"*\") }}in {{ $labels.prefix }} {{ end }}on {{ $labels.job }} have times in the future{{ end }}"
          description: "{{ if $labels.key }}The job's history contains a time in the future, because a clock was wrong. Its runs can be rejected until you correct the clock or reset the job.{{ else }}Jobs on {{ $labels.job }} with a time in the future in their history, because a clock was wrong: {{ $value }}. Their runs can be rejected. To see which, run: ticketing jobs{{ end }}"
          runbook: /manual/RUNBOOK#ticketingjobrecordimpossible in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingjobrecordimpossible

  - name: ticketing.safety
    interval: 2s
    rules:
      - alert: TicketingStateDiverged
        expr: max by (job) (ticketing_raft_diverged_members) > 0
        labels:
          severity: critical
        annotations:
          summary: "The nodes of {{ $labels.job }} have different states"
          description: "A node of {{ $labels.job }} has different data from the other nodes after applying the same log entry. A node that differs from the majority stops serving and must be replaced."
          runbook: /manual/RUNBOOK#ticketingstatediverged in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingstatediverged

      - alert: TicketingRecordsLost
        expr: max by (job) (ticketing_raft_records_lost) > 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has lost its records"
          description: "{{ $labels.job }} has started on an empty data directory. Jobs that have already run or were paused can run again, and missed runs are not reported."
          runbook: /manual/RUNBOOK#ticketingrecordslost in the console, or monitoring/RUNBOOK.md in the bundle
          runbook_url: http://127.0.0.1:5280/manual/RUNBOOK#ticketingrecordslost
