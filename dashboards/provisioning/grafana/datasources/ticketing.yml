# Data sources for metrics and traces. Change the two addresses if Prometheus or Jaeger run
# elsewhere. Provisioning fails with two default data sources, or if only one of a name and its
# uid changes.
apiVersion: 1
datasources:
  - name: Ticketing metrics
    uid: ticketing-metrics
    type: prometheus
    access: proxy
    url: http://127.0.0.1:9090
    jsonData:
      timeInterval: 15s # at least the scrape_interval in prometheus.yml
      httpMethod: POST
      exemplarTraceIdDestinations:
        - name: trace_id
          datasourceUid: ticketing-jaeger
  - name: Ticketing traces
    uid: ticketing-jaeger
    type: jaeger
    access: proxy
    url: http://127.0.0.1:16686
