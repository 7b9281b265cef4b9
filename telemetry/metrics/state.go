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
	s.held = s.gauge("ticketing_keys_held", "Number of locks that are currently held.")
	s.cooling = s.gauge("ticketing_keys_cooling",
		"Number of locks in a cooldown, which keeps a lock unavailable for a while after its release.")
	s.waiters = s.gauge("ticketing_waiters", "Number of requests that are waiting for a lock.")
	s.observers = s.gauge("ticketing_observers", "Number of requests that are watching a lock to learn when its holder changes.")
	s.longest = s.gauge("ticketing_longest_queue", "Number of requests in the longest queue for a single lock.")
	s.oldest = s.gauge("ticketing_oldest_waiter_seconds",
		"Age of the oldest request that is waiting for a lock, in seconds, or 0 if there is none.")
	s.overdue = s.gauge("ticketing_waiter_overdue_seconds",
		"Longest time by which a waiting request has exceeded its timeout without getting an answer, in seconds.")
	s.longestHeld = s.gauge("ticketing_longest_held_seconds",
		"Time for which each of the longest-held locks has been held, in seconds. Rank 1 is the oldest. Unused ranks are 0.", "rank")
	s.longestHeldWaiters = s.gauge("ticketing_longest_held_waiters",
		"Number of requests waiting for each of the longest-held locks, by rank.", "rank")
	s.state = s.gauge("ticketing_admission_rejecting",
		"1 while the server rejects new lock requests because of this resource's limit, otherwise 0.", "resource")
	s.limit = s.gauge("ticketing_admission_limit", "Limit for a resource.", "resource")
	s.use = s.gauge("ticketing_admission_in_use", "Amount of a limited resource that is currently in use.", "resource")
	s.closeAt = s.gauge("ticketing_admission_reject_ratio", "Fraction of a limit at which the server starts rejecting new lock requests.")
	s.openAt = s.gauge("ticketing_admission_accept_ratio", "Fraction of a limit below which the server accepts new lock requests again.")
	s.inFlight = s.gauge("ticketing_requests_in_flight", "Number of requests that the server is currently processing, by type.", "type")
	s.inFlightLimit = s.gauge("ticketing_requests_in_flight_limit",
		"Maximum number of requests that the server processes at once, by type.", "type")
	s.draining = s.gauge("ticketing_draining",
		"1 while the node turns new clients away because it is about to stop or hand over leadership, otherwise 0.")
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
	s.inFlight(ch, float64(st.Renewals), "renewal")
	s.inFlightLimit(ch, float64(st.Limits.Acquires), "acquire")
	s.inFlightLimit(ch, float64(st.Limits.Releases), "release")
	s.inFlightLimit(ch, float64(st.Limits.Renewals), "renewal")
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
	s.open = s.gauge("ticketing_connections_open",
		"Number of open client connections, including those that haven't finished their handshake.")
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
