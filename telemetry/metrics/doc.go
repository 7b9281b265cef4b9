// Package metrics provides the Prometheus metrics of a node, which docs/METRICS.md lists. Start at
// Metrics. Locks, Connections and Raft count events as observers of the core packages. Each scrape
// reads the current state from Sources.
//
// Clients can't create label values, except for the keys of up to Jobs.MaxKeys jobs.
// Counters exist from the start with the value 0, so that a rate
// includes the first event.
package metrics
