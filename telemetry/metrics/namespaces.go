package metrics

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

// otherKeys is the label of the keys outside of all namespaces, and of those in the namespace with the empty prefix.
// A server has only one of these two kinds.
const otherKeys = "*"

// namespaceBuckets are the released buckets of Durations. See also percentileBuckets.
var namespaceBuckets = [...]time.Duration{
	time.Millisecond, 10 * time.Millisecond, 100 * time.Millisecond, time.Second, 10 * time.Second, time.Minute, 10 * time.Minute, time.Hour, 24 * time.Hour,
}

// operations are the values of service.Denial.Op.
var operations = [...]string{"acquire", "renew", "release", "observe"}

// Durations is a histogram.
type Durations struct {
	Count   uint64
	Seconds float64 // their sum
	Longest time.Duration
	buckets [len(namespaceBuckets)]uint64
}

func (d *Durations) add(took time.Duration) {
	d.Count++
	d.Seconds += took.Seconds()
	d.Longest = max(d.Longest, took)
	for i := range namespaceBuckets {
		if took <= namespaceBuckets[i] {
			d.buckets[i]++
			return
		}
	}
}

func (d *Durations) metric(desc *prometheus.Desc, label string) prometheus.Metric {
	return classicHistogram(desc, label, d.Count, d.Seconds, namespaceBuckets[:], d.buckets[:])
}

// classicHistogram returns a namespace's histogram. counts has the observations between each bound and the one before.
func classicHistogram(desc *prometheus.Desc, label string, count uint64, sum float64, bounds []time.Duration, counts []uint64) prometheus.Metric {
	buckets, total := make(map[float64]uint64, len(bounds)), uint64(0)
	for i, bound := range bounds {
		total += counts[i]
		buckets[bound.Seconds()] = total
	}
	m, err := prometheus.NewConstHistogram(desc, count, sum, buckets, label)
	if err != nil {
		return prometheus.NewInvalidMetric(desc, err)
	}
	return m
}

// NamespaceCounts has the totals of a namespace since the start.
type NamespaceCounts struct {
	Waits, Holds           Durations // of grants
	LockQuota, WaiterQuota uint64    // acquires that its quotas rejected
	Busy                   uint64    // acquires that the server's limits or state rejected
	Denied                 uint64    // requests of all kinds
	LastDenial             service.Denial
	LastDenialAt           time.Time
	denials                [len(operations)]uint64
	runs                   runCounts
	traffic                trafficCounts
}

// countsOf returns the totals of a namespace. The caller holds the buffer's lock.
func (l *Locks) countsOf(n *service.Namespace) *NamespaceCounts {
	c := l.namespaces[n.Prefix]
	if c == nil {
		if len(l.namespaces) >= 2*config.MaxNamespaces {
			clear(l.namespaces) // many reloads have replaced them, and nobody has read the totals
		}
		c = new(NamespaceCounts)
		l.namespaces[n.Prefix] = c
	}
	return c
}

// countInNamespace calls count for the totals of a namespace, which may be nil. The series of otherKeys have totals of their own,
// so that they continue when a reload adds or removes the namespace with the empty prefix. The caller holds the buffer's lock.
func (l *Locks) countInNamespace(n *service.Namespace, count func(*NamespaceCounts)) {
	if n != nil {
		count(l.countsOf(n))
	}
	if n == nil || n.Prefix == "" {
		count(&l.others)
	}
}

// otherCounts returns the totals of otherKeys.
func (l *Locks) otherCounts() NamespaceCounts {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	return l.others
}

func (c *NamespaceCounts) add(e *event) {
	c.traffic.add(e)
	switch {
	case e.granted:
		c.Waits.add(e.took)
	case e.result == 0 && e.took > 0:
		c.Holds.add(e.took)
	default:
		c.addRejection(e.result, e.refused)
	}
}

func (c *NamespaceCounts) addRejection(result service.AcquireResult, why service.Refusal) {
	switch {
	case why == service.RefusedLockQuota:
		c.LockQuota++
	case why == service.RefusedWaiterQuota:
		c.WaiterQuota++
	case result == service.AcquireBusy:
		c.Busy++
	}
}

// countExpiry adds an expired grant to the totals of its namespace.
func (l *Locks) countExpiry(e *service.LeaseEvent) {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countInNamespace(e.Namespace, func(c *NamespaceCounts) {
		c.traffic.expiries++
		if e.Held > 0 {
			c.Holds.add(e.Held)
			c.traffic.holds.add(e.Held)
		}
	})
}

// Denied counts a request that a namespace didn't allow.
func (l *Locks) Denied(d *service.Denial) {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countInNamespace(d.Namespace, func(c *NamespaceCounts) { c.addDenial(d) })
}

func (c *NamespaceCounts) addDenial(d *service.Denial) {
	c.Denied++
	c.LastDenial, c.LastDenialAt = *d, time.Now()
	if i := slices.Index(operations[:], d.Op); i >= 0 {
		c.denials[i]++
	}
}

// NamespaceCounts returns the totals of all current namespaces, in their order. It forgets those of others.
func (l *Locks) NamespaceCounts(current []service.NamespaceUse) []NamespaceCounts {
	list, kept := make([]NamespaceCounts, len(current)), make(map[string]*NamespaceCounts, len(current))
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countBuffered()
	for i, n := range current {
		if c := l.namespaces[n.Prefix]; c != nil {
			list[i], kept[n.Prefix] = *c, c
		}
	}
	l.namespaces = kept
	return list
}

// namespaceState collects the metrics of the namespaces. Their label is not called namespace, because
// Kubernetes has such a label.
type namespaceState struct {
	collector
	metrics *Metrics

	grants, rejections, denials, runs, use, quota sendFunc
	waits, holds                                  *prometheus.Desc
	longestWait, stuck                            sendFunc
	traffic                                       trafficMetrics
}

func newNamespaceState(m *Metrics) *namespaceState {
	s := &namespaceState{metrics: m}
	s.grants = s.counter("ticketing_namespace_grants_total", "Total number of locks granted in a namespace.", "prefix")
	s.rejections = s.counter("ticketing_namespace_rejections_total",
		"Total number of lock requests in a namespace that were rejected because of a quota or a busy server.", "prefix", "reason")
	s.denials = s.counter("ticketing_namespace_denials_total",
		"Total number of requests that were denied because the client has no access to the namespace.", "prefix", "operation")
	s.runs = s.counter("ticketing_job_runs_total", "Total number of job runs that have ended, by outcome.", "prefix", "outcome")
	s.use = s.gauge("ticketing_namespace_in_use",
		"Number of locks or waiting requests that count toward a namespace's quota.", "prefix", "resource")
	s.quota = s.gauge("ticketing_namespace_quota",
		"Maximum number of locks or waiting requests in a namespace. Absent if it has no quota.", "prefix", "resource")
	s.waits = prometheus.NewDesc("ticketing_namespace_wait_seconds",
		"The same as ticketing_namespace_wait_duration_seconds, but with buckets too coarse for percentiles.", []string{"prefix"}, nil)
	s.holds = prometheus.NewDesc("ticketing_namespace_hold_seconds",
		"The same as ticketing_namespace_hold_duration_seconds, but with buckets too coarse for percentiles.", []string{"prefix"}, nil)
	s.descriptions = append(s.descriptions, s.waits, s.holds)
	s.longestWait = s.gauge("ticketing_namespace_longest_wait_seconds",
		"Age of the oldest request that is waiting for a lock in a namespace, in seconds, or 0 if there is none. Excludes standbys.", "prefix")
	s.stuck = s.gauge("ticketing_namespace_stuck_locks",
		"Number of locks in a namespace whose holder has caused timeouts or a possible deadlock for 3 minutes.",
		"prefix")
	s.traffic = newTrafficMetrics(&s.collector)
	return s
}

// Collect implements prometheus.Collector.
func (s *namespaceState) Collect(ch chan<- prometheus.Metric) {
	others := s.metrics.otherCounts()
	s.collectCounts(ch, &others, otherKeys)
	var current []service.NamespaceUse
	if read := s.metrics.sources.Load().Namespaces; read != nil {
		current = read()
	}
	known := s.metrics.knowsLocks()
	if known {
		s.collectLongestWaits(ch, current)
		s.collectStuck(ch, current)
	}
	for i, c := range s.metrics.NamespaceCounts(current) {
		n := current[i]
		label := n.Prefix + "*" // Prometheus drops an empty label
		if label != otherKeys {
			s.collectCounts(ch, &c, label)
		}
		if known {
			s.use(ch, float64(n.Locks), label, "locks")
			s.use(ch, float64(n.Waiters), label, "waiters")
		}
		if n.MaxLocks > 0 {
			s.quota(ch, float64(n.MaxLocks), label, "locks")
		}
		if n.MaxWaiters > 0 {
			s.quota(ch, float64(n.MaxWaiters), label, "waiters")
		}
	}
}

func (s *namespaceState) collectCounts(ch chan<- prometheus.Metric, c *NamespaceCounts, label string) {
	s.grants(ch, float64(c.Waits.Count), label)
	s.rejections(ch, float64(c.LockQuota), label, service.RefusedLockQuota.String())
	s.rejections(ch, float64(c.WaiterQuota), label, service.RefusedWaiterQuota.String())
	s.rejections(ch, float64(c.Busy), label, "busy")
	for i, operation := range operations {
		s.denials(ch, float64(c.denials[i]), label, operation)
	}
	s.traffic.collect(ch, &c.traffic, label)
	c.runs.send(ch, s.runs, label)
	ch <- c.Waits.metric(s.waits, label)
	ch <- c.Holds.metric(s.holds, label)
}

func (s *namespaceState) collectLongestWaits(ch chan<- prometheus.Metric, current []service.NamespaceUse) {
	var longest map[string]time.Duration
	if read := s.metrics.sources.Load().LongestWaits; read != nil {
		longest = read()
	}
	s.longestWait(ch, longest[""].Seconds(), otherKeys)
	for _, n := range current {
		if n.Prefix != "" {
			s.longestWait(ch, longest[n.Prefix].Seconds(), n.Prefix+"*")
		}
	}
}

func (s *namespaceState) collectStuck(ch chan<- prometheus.Metric, current []service.NamespaceUse) {
	var prefixes []string
	counts := map[string]int{"": 0}
	for _, n := range current {
		prefixes, counts[n.Prefix] = append(prefixes, n.Prefix), 0
	}
	if read := s.metrics.sources.Load().Stuck; read != nil {
		for _, l := range read().Alerting() {
			prefix, _ := scope.NamespaceOf(prefixes, l.Grant.Key)
			counts[prefix]++
		}
	}
	for prefix, count := range counts {
		s.stuck(ch, float64(count), prefix+"*")
	}
}
