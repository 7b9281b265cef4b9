package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/service"
)

// collector is embedded by the collectors of metrics that are read at each scrape.
type collector struct{ descriptions []*prometheus.Desc }

// Describe implements prometheus.Collector.
func (r *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range r.descriptions {
		ch <- d
	}
}

// sendFunc sends the current value of a metric.
type sendFunc func(ch chan<- prometheus.Metric, value float64, labels ...string)

func (r *collector) gauge(name, help string, labels ...string) sendFunc {
	return r.add(prometheus.GaugeValue, name, help, labels)
}

func (r *collector) counter(name, help string, labels ...string) sendFunc {
	return r.add(prometheus.CounterValue, name, help, labels)
}

func (r *collector) add(kind prometheus.ValueType, name, help string, labels []string) sendFunc {
	d := prometheus.NewDesc(name, help, labels, nil)
	r.descriptions = append(r.descriptions, d)
	return func(ch chan<- prometheus.Metric, value float64, values ...string) {
		m, err := prometheus.NewConstMetric(d, kind, value, values...)
		if err != nil {
			m = prometheus.NewInvalidMetric(d, err) // MustNewConstMetric would panic and end the process
		}
		ch <- m
	}
}

func boolValue(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// serviceState collects the metrics of the service.
type serviceState struct {
	collector
	metrics *Metrics

	held, waiters, longest, oldest     sendFunc
	cooling, overdue, observers        sendFunc
	state, limit, use, closeAt, openAt sendFunc
	inFlight, inFlightLimit, draining  sendFunc
	longestHeld, longestHeldWaiters    sendFunc
}

// ranks are the label values of the longest-held locks, as many as the dashboard lists. The label
// is not the key, because that would reveal keys to everybody who can read metrics and create a
// series for each.
var ranks = []string{"1", "2", "3", "4", "5", "6", "7", "8"}

func newServiceState(m *Metrics) *serviceState {
	s := &serviceState{metrics: m}
	s.held = s.gauge("ticketing_keys_held", "Number of locked keys.")
	s.cooling = s.gauge("ticketing_keys_cooling", "Number of keys that are cooling down. They have no holder.")
	s.waiters = s.gauge("ticketing_waiters", "Number of waiting acquires.")
	s.observers = s.gauge("ticketing_observers", "Number of requests that wait for a change of a key's holders.")
	s.longest = s.gauge("ticketing_longest_queue", "Number of waiting acquires for the most contended key.")
	s.oldest = s.gauge("ticketing_oldest_waiter_seconds", "Age of the oldest waiting acquire in seconds, or 0 if none is waiting.")
	s.overdue = s.gauge("ticketing_waiter_overdue_seconds", "Longest time by which an unanswered acquire has outlasted its wait in seconds.")
	s.longestHeld = s.gauge("ticketing_longest_held_seconds", "Time since the grant of the longest-held locks in seconds, by rank. 0 if fewer locks are held.", "rank")
	s.longestHeldWaiters = s.gauge("ticketing_longest_held_waiters", "Number of waiting acquires for the longest-held locks, by rank.", "rank")
	s.state = s.gauge("ticketing_admission_rejecting", "Whether an admission limit rejects new acquires (1) or accepts them (0).", "resource")
	s.limit = s.gauge("ticketing_admission_limit", "Admission limit of a resource.", "resource")
	s.use = s.gauge("ticketing_admission_in_use", "Current use of a resource that has an admission limit.", "resource")
	s.closeAt = s.gauge("ticketing_admission_reject_ratio", "Ratio of use to limit at which new acquires are rejected.")
	s.openAt = s.gauge("ticketing_admission_accept_ratio", "Ratio of use to limit below which new acquires are accepted again.")
	s.inFlight = s.gauge("ticketing_requests_in_flight", "Number of requests in flight by type.", "type")
	s.inFlightLimit = s.gauge("ticketing_requests_in_flight_limit", "Maximum number of requests in flight by type.", "type")
	s.draining = s.gauge("ticketing_draining", "Whether the node is draining (1), before it stops or transfers leadership.")
	return s
}

// Collect implements prometheus.Collector.
func (s *serviceState) Collect(ch chan<- prometheus.Metric) {
	var st service.Stats
	if read := s.metrics.sources.Load().Service; read != nil {
		st = read()
	}
	known := s.metrics.knowsLocks()
	if known {
		s.collectLocks(ch, &st)
	}
	for _, g := range gates {
		gate := st.Gates[g]
		s.state(ch, boolValue(gate.Closed), g.String())
		s.limit(ch, float64(gate.Limit), g.String())
		if known {
			s.use(ch, float64(gate.Use), g.String())
		}
	}
	s.closeAt(ch, service.RejectPercent/100.)
	s.openAt(ch, service.AcceptPercent/100.)
	s.inFlight(ch, float64(st.Acquires), "acquire")
	s.inFlight(ch, float64(st.Releases), "release")
	s.inFlightLimit(ch, float64(st.Limits.Acquires), "acquire")
	s.inFlightLimit(ch, float64(st.Limits.Releases), "release")
	s.draining(ch, boolValue(st.Draining))
}

func (s *serviceState) collectLocks(ch chan<- prometheus.Metric, st *service.Stats) {
	s.held(ch, float64(st.Held))
	s.cooling(ch, float64(st.Cooling))
	s.overdue(ch, st.Overdue.Seconds())
	s.waiters(ch, float64(st.Waiters))
	s.observers(ch, float64(st.Observers))
	s.longest(ch, float64(st.LongestQueue))
	s.oldest(ch, st.OldestWait.Seconds())
	s.collectLongestHeld(ch)
}

func (s *serviceState) collectLongestHeld(ch chan<- prometheus.Metric) {
	held := make([]service.Key, len(ranks))
	if read := s.metrics.sources.Load().LongestHeld; read != nil {
		copy(held, read(len(ranks)))
	}
	for i, rank := range ranks {
		s.longestHeld(ch, held[i].HeldFor.Seconds(), rank)
		s.longestHeldWaiters(ch, float64(held[i].Waiters), rank)
	}
}

// serverState collects the metrics of the connections.
type serverState struct {
	collector
	metrics                              *Metrics
	open, limit, received, sent, pending sendFunc
}

func newServerState(m *Metrics) *serverState {
	s := &serverState{metrics: m}
	s.open = s.gauge("ticketing_connections_open", "Number of open client connections, including those in their handshake.")
	s.limit = s.gauge("ticketing_connections_limit", "Maximum number of open client connections.")
	s.received = s.counter("ticketing_received_bytes_total", "Total number of bytes received from clients, including handshakes and TLS.")
	s.sent = s.counter("ticketing_sent_bytes_total", "Total number of bytes sent to clients, including handshakes and TLS.")
	s.pending = s.gauge("ticketing_pending_replies", "Number of replies waiting to be sent to clients.")
	return s
}

// Collect implements prometheus.Collector.
func (s *serverState) Collect(ch chan<- prometheus.Metric) {
	var st server.Stats
	if read := s.metrics.sources.Load().Server; read != nil {
		st = read()
	}
	s.open(ch, float64(st.Connections))
	s.limit(ch, float64(st.Limit))
	s.received(ch, float64(st.Received))
	s.sent(ch, float64(st.Sent))
	s.pending(ch, float64(st.Pending))
}
