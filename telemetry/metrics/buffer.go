package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// bufferSize is how many requests are counted together. That takes about ten microseconds, while
// the service's lock is held.
const bufferSize = 64

// buffer holds finished requests that are not counted yet. The counters and histograms of one request
// occupy a dozen cache lines, which the cores of a busy server would fight over with each request. A
// buffered event needs less than one.
type buffer struct {
	mu     sync.Mutex
	n      int
	events [bufferSize]event
}

// event is a finished acquire, or a release of the current token.
type event struct {
	took    time.Duration // acquire: time waited; release: time held
	depth   int32
	result  service.AcquireResult // 0 for a release
	refused service.Refusal
	granted bool
	kind    outcome.Kind
	hasWait bool
	trace   trace.TraceID // of an acquire; zero if it is not recorded

	namespace *service.Namespace // may be nil
}

// add buffers an event, and counts all of them if the buffer is full.
func (l *Locks) add(e event) {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.buffer.events[l.buffer.n] = e
	l.buffer.n++
	if l.buffer.n == bufferSize {
		l.countBuffered()
	}
}

// Flush counts the buffered events. Each scrape starts with it.
func (l *Locks) Flush() {
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countBuffered()
}

// countBuffered counts and removes the buffered events. Only the slowest recorded acquire becomes an
// exemplar, because one exemplar costs as much as counting a dozen requests.
func (l *Locks) countBuffered() {
	slowest := -1
	for i := range l.buffer.events[:l.buffer.n] {
		e := &l.buffer.events[i]
		if e.trace != (trace.TraceID{}) && l.waits[e.result] != nil && (slowest < 0 || e.took > l.buffer.events[slowest].took) {
			slowest = i
		}
	}
	for i := range l.buffer.events[:l.buffer.n] {
		e := &l.buffer.events[i]
		l.countInNamespace(e.namespace, func(c *NamespaceCounts) { c.add(e) })
		if e.result == 0 {
			l.countRelease(e)
		} else {
			l.countAcquire(e, i == slowest)
		}
	}
	l.countOutcomes(l.buffer.events[:l.buffer.n])
	l.buffer.n = 0
}

// countOutcomes adds to each counter only once, because atomic operations are slow.
func (l *Locks) countOutcomes(events []event) {
	var byResult [len(l.acquires)]int
	tokens := 0
	for i := range events {
		byResult[events[i].result]++
		if events[i].granted {
			tokens++
		}
	}
	l.tokens.Add(float64(tokens))
	l.released.Add(float64(byResult[0]))
	for result := service.AcquireGranted; result <= service.LastAcquireResult; result++ {
		if byResult[result] > 0 {
			l.acquires[result].Add(float64(byResult[result]))
		}
	}
}

func (l *Locks) countRelease(e *event) {
	if e.took > 0 {
		l.holdReleased.Observe(e.took.Seconds())
	}
}

func (l *Locks) countAcquire(e *event, exemplar bool) {
	if c := l.refusals[e.refused]; c != nil {
		c.Inc()
	}
	wait := l.waits[e.result]
	if wait == nil {
		return
	}
	l.depth.Observe(float64(e.depth))
	if !exemplar {
		wait.Observe(e.took.Seconds())
		return
	}
	wait.(prometheus.ExemplarObserver).ObserveWithExemplar(e.took.Seconds(), prometheus.Labels{"trace_id": e.trace.String()})
}
