package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

// Jobs is the state of the clients' work, and of the webhook that reports it.
type Jobs struct {
	Records            []*lock.Job // none on a follower, whose copy can be old
	Deadlocks          int
	Delivered, Dropped uint64 // messages of the webhook
}

// jobState collects the metrics of Jobs.
type jobState struct {
	collector
	metrics                   *Metrics
	jobs, deadlocks, messages sendFunc
}

func newJobState(m *Metrics) *jobState {
	s := &jobState{metrics: m}
	s.jobs = s.gauge("ticketing_jobs", "Number of jobs by state. 0 on followers.", "state")
	s.deadlocks = s.gauge("ticketing_deadlocks", "Number of cycles of clients that wait for each other, up to 16.")
	s.messages = s.counter("ticketing_webhook_messages_total", "Total number of messages for the webhook by outcome.", "outcome")
	return s
}

// Collect implements prometheus.Collector.
func (s *jobState) Collect(ch chan<- prometheus.Metric) {
	var st Jobs
	if read := s.metrics.sources.Load().Jobs; read != nil {
		st = read()
	}
	s.messages(ch, float64(st.Delivered), "delivered")
	s.messages(ch, float64(st.Dropped), "dropped")
	if !s.metrics.knowsLocks() {
		return
	}
	for state, n := range jobs.Count(st.Records, time.Now()) {
		s.jobs(ch, float64(n), string(state))
	}
	s.deadlocks(ch, float64(st.Deadlocks))
}
