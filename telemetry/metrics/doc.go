// Package metrics provides a node's Prometheus metrics, which docs/reference/METRICS.md lists. Start reading at Metrics. The types Locks,
// Connections and Raft count the events that the core packages report, and each scrape reads the current state from Sources.
//
// To keep the number of time series bounded, clients can't create label values, except for the keys of up to Jobs.MaxKeys jobs.
// Counters start at 0 before their first event, so that a rate includes that event.
package metrics
