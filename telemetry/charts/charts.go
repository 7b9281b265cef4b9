// Package charts provides the data for the web console's charts. It keeps the server's statistics for the last 15 minutes and the
// last day in memory. Users who need a longer history use Prometheus instead. Start reading at Charts.
package charts

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// The two spans, and the distance and number of their points.
const (
	shortStep   = 2 * time.Second
	shortPoints = 450 // 15 minutes
	longStep    = 2 * time.Minute
	longPoints  = 720 // a day
)

// The periods for which Now returns rates and waits.
const (
	rateTime     = 10 * time.Second
	quantileTime = time.Minute
)

// Sample is a snapshot of the server's statistics: counters since its start, and current values.
type Sample struct {
	// Serving means that this node grants locks. A follower doesn't know the locks, and copies its
	// points from the leader (Merge).
	Serving bool

	Granted, Released, Renewed, Expired, Timeout, Busy, Unknown uint64
	// Waits are cumulative counts: Waits[i] acquires waited at most Bounds[i] seconds. The last one
	// counts all acquires.
	Waits  []uint64
	Bounds []float64

	Waiters, Held, Connections int
	Standbys                   int // of Waiters
}

// Rates are events per second.
type Rates struct {
	Granted  float64 `json:"granted"`
	Released float64 `json:"released"`
	Renewed  float64 `json:"renewed"`
	Expired  float64 `json:"expired"`
	Timeout  float64 `json:"timeout"`
	Busy     float64 `json:"busy"`
	Unknown  float64 `json:"unknown"`
}

// Waits are upper limits for quantiles of the time that acquires waited, in ms. They are nil if there were no
// acquires.
type Waits struct {
	P50 *float64 `json:"p50"`
	P99 *float64 `json:"p99"`
}

// timed is a sample with its time.
type timed struct {
	at time.Time
	Sample
}

// Charts collects the points of both spans. Its methods are safe for concurrent use.
type Charts struct {
	source func() Sample
	stop   chan struct{}
	done   chan struct{}

	mu      sync.Mutex
	short   span
	long    span
	samples []timed // of the last minute (quantileTime)
}

// New returns charts that call source every two seconds. Call Close to stop them.
func New(source func() Sample) *Charts {
	c := &Charts{
		source: source, stop: make(chan struct{}), done: make(chan struct{}),
		short: newSpan(shortStep, shortPoints), long: newSpan(longStep, longPoints),
	}
	c.take()
	go c.run()
	return c
}

// Close stops the collection.
func (c *Charts) Close() {
	close(c.stop)
	<-c.done
}

// run takes a sample at every even second, so that the points of all nodes have the same times.
func (c *Charts) run() {
	defer close(c.done)
	for {
		select {
		case <-time.After(wakeup.Until(shortStep)):
			c.take()
		case <-c.stop:
			return
		}
	}
}

func (c *Charts) take() {
	s := timed{time.Now(), c.source()}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.samples = append(c.samples, s)
	for len(c.samples) > 1 && s.at.Sub(c.samples[0].at) > quantileTime {
		c.samples = c.samples[1:]
	}
	c.short.take(&s)
	c.long.take(&s)
}

// Now returns the rates of the last 10 seconds and the waits of the last minute.
func (c *Charts) Now() (Rates, Waits) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := &c.samples[len(c.samples)-1]
	from := &c.samples[0]
	for i := range c.samples {
		if last.at.Sub(c.samples[i].at) <= rateTime {
			return rates(&c.samples[i], last), waits(from, last)
		}
	}
	return rates(from, last), waits(from, last)
}
