package metrics

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/ticketing-io/ticketing/core/service"
)

// Counts has the totals since the start, for the console.
type Counts struct {
	Acquires          map[service.AcquireResult]uint64
	Refusals          map[service.Refusal]uint64
	Released, Expired uint64
	Renewed           uint64
	Retried           uint64   // attempts that were rejected as busy, and are not in Acquires because their call went on
	Waits             []uint64 // granted acquires that waited at most Bounds[i] seconds; the last element is the total
	Bounds            []float64
}

// Counts returns the totals since the start.
func (l *Locks) Counts() Counts {
	l.Flush()
	c := Counts{
		Acquires: make(map[service.AcquireResult]uint64), Refusals: make(map[service.Refusal]uint64),
		Released: count(l.released), Expired: count(l.expiries), Renewed: count(l.renewed), Retried: l.retried.Load(),
	}
	for result, counter := range l.acquires {
		if counter != nil {
			c.Acquires[service.AcquireResult(result)] = count(counter)
		}
	}
	for why, counter := range l.refusals {
		if counter != nil {
			c.Refusals[service.Refusal(why)] = count(counter)
		}
	}
	// Only granted acquires: the others would show the timeouts that clients choose.
	c.setWaits(l.waits[service.AcquireGranted])
	return c
}

func count(c prometheus.Counter) uint64 {
	var m dto.Metric
	if c.Write(&m) != nil {
		return 0 // can't happen
	}
	return uint64(m.GetCounter().GetValue())
}

// setWaits copies the classic buckets of a histogram.
func (c *Counts) setWaits(o prometheus.Observer) {
	histogram, ok := o.(prometheus.Metric)
	var m dto.Metric
	if !ok || histogram.Write(&m) != nil {
		return
	}
	buckets := m.GetHistogram().GetBucket()
	// An exemplar beyond the last bound adds a bucket with the bound +Inf.
	if n := len(buckets); n > 0 && math.IsInf(buckets[n-1].GetUpperBound(), 1) {
		buckets = buckets[:n-1]
	}
	for _, b := range buckets {
		c.Bounds = append(c.Bounds, b.GetUpperBound())
		c.Waits = append(c.Waits, b.GetCumulativeCount())
	}
	c.Waits = append(c.Waits, m.GetHistogram().GetSampleCount())
}
