# Scrapes a Ticketing server on this machine. Define one job per cluster: alerts and dashboards
# aggregate by job. The name of the job must begin with "ticketing".
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - ticketing.rules.yml
# The Alertmanager that sends notifications. Without it, alerts are only shown.
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: [127.0.0.1:9093]
scrape_configs:
  - job_name: ticketing
    scrape_interval: 5s # so that TicketingStateDiverged fires within 10 seconds
    params:
      histograms: [classic] # dashboards and alerts need these buckets, also with native histograms on
    static_configs:
      - targets:
          - 127.0.0.1:5280 # admin.listen of each node; uncomment the next lines for "make cluster"
          # - 127.0.0.1:5290
          # - 127.0.0.1:5300
