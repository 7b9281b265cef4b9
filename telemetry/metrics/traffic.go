package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// percentileBuckets are close enough for percentiles: up to an hour, each is at most 2.5 times the one before.
var percentileBuckets = [...]time.Duration{
	500 * time.Microsecond, time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond,
	10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2500 * time.Millisecond, 5 * time.Second, 10 * time.Second, 25 * time.Second,
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 25 * time.Minute, time.Hour, 6 * time.Hour, 24 * time.Hour,
}

// distribution is a histogram with percentileBuckets.
type distribution struct {
	count       uint64
	nanoseconds float64
	buckets     [len(percentileBuckets) + 1]uint64 // the last has no upper bound
}

func (d *distribution) add(took time.Duration) {
	bucket := 0 // frequent locks are short, so this beats a binary search
	for bucket < len(percentileBuckets) && took > percentileBuckets[bucket] {
		bucket++
	}
	d.buckets[bucket]++
	d.count++
	d.nanoseconds += float64(took)
}

func (d *distribution) metric(desc *prometheus.Desc, label string) prometheus.Metric {
	return classicHistogram(desc, label, d.count, d.nanoseconds/float64(time.Second), percentileBuckets[:], d.buckets[:])
}

// trafficCounts has the rate, the errors and the latency of a namespace.
type trafficCounts struct {
	acquires                        [service.LastAcquireResult + 1]uint64
	failedTries, timeouts, rejected uint64
	expiries, lost, givenUp         uint64
	waits, holds                    distribution
}

func (c *trafficCounts) add(e *event) {
	if e.result == 0 {
		c.holds.add(e.took)
		return
	}
	c.acquires[e.result]++
	switch {
	case e.kind == outcome.FailedTry:
		c.failedTries++
	case e.kind == outcome.Timeout:
		c.timeouts++
	case e.kind == outcome.Rejected:
		c.rejected++
	case e.kind == outcome.Granted && e.hasWait:
		c.waits.add(e.took)
	}
}

// countLoss counts a lost lock, if a request has revealed one. late may be nil.
func (l *Locks) countLoss(late *service.LateRequest) {
	if !late.LostLock() {
		return
	}
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countInNamespace(late.Namespace, func(c *NamespaceCounts) {
		if late.GaveUp {
			c.traffic.givenUp++
		} else {
			c.traffic.lost++
		}
	})
}

// trafficMetrics are the metrics of trafficCounts.
type trafficMetrics struct {
	acquires, failures, expiries, lost, givenUp sendFunc
	waits, holds                                *prometheus.Desc
}

func newTrafficMetrics(c *collector) (m trafficMetrics) {
	m.acquires = c.counter("ticketing_namespace_acquires_total",
		"Total number of lock requests in a namespace that have ended, by outcome.", "prefix", "outcome")
	m.failures = c.counter("ticketing_namespace_failures_total",
		"Total number of lock requests in a namespace that failed, by reason. "+
			"Unlike the outcome timeout of other metrics, the reason timeout excludes failed tries and standbys.", "prefix", "reason")
	m.expiries = c.counter("ticketing_namespace_expiries_total",
		"Total number of locks in a namespace whose lease expired before the holder released them.", "prefix")
	m.lost = c.counter("ticketing_namespace_lost_locks_total",
		"Total number of expired locks in a namespace whose holder later tried to renew or release them. Excludes jobs.", "prefix")
	m.givenUp = c.counter("ticketing_namespace_given_up_locks_total",
		"Total number of locks in a namespace that their holder gave up as lost, and released before they expired, as after an outage. Excludes jobs.", "prefix")
	m.waits = prometheus.NewDesc("ticketing_namespace_wait_duration_seconds",
		"Time that clients waited before they got a lock in a namespace, in seconds. Excludes standbys.",
		[]string{"prefix"}, nil)
	m.holds = prometheus.NewDesc("ticketing_namespace_hold_duration_seconds",
		"Time for which locks in a namespace were held, in seconds.", []string{"prefix"}, nil)
	c.descriptions = append(c.descriptions, m.waits, m.holds)
	return m
}

func (m *trafficMetrics) collect(ch chan<- prometheus.Metric, c *trafficCounts, label string) {
	for result := service.AcquireGranted; result <= service.LastAcquireResult; result++ {
		m.acquires(ch, float64(c.acquires[result]), label, result.String())
	}
	m.failures(ch, float64(c.failedTries), label, "failed_try")
	m.failures(ch, float64(c.timeouts), label, "timeout")
	m.failures(ch, float64(c.rejected), label, "rejected")
	m.expiries(ch, float64(c.expiries), label)
	m.lost(ch, float64(c.lost), label)
	m.givenUp(ch, float64(c.givenUp), label)
	ch <- c.waits.metric(m.waits, label)
	ch <- c.holds.metric(m.holds, label)
}
