package trace

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// recentMax is how many traces of each class are kept in memory, which take about one megabyte.
	recentMax = 512
	// slowestMax is how many of the slowest acquires are kept for each outcome.
	slowestMax = 32
	// examplesKept is how many keys keep their latest failure at least. At most twice as many do.
	examplesKept = 2 * budgetKeys
)

// Ring keeps the most recent traces of each class, a recent failure of each key and the slowest acquires of each
// outcome in memory, so that they can be viewed without a collector. Traces are built only when they are read. Its
// methods are safe for concurrent use.
type Ring struct {
	build func([]*Trace, *request) []*Trace

	mu      sync.Mutex
	recent  [classes]lastRequests
	added   uint64
	slowest [service.LastAcquireResult + 1][]request // by result, the slowest first

	examples, olderExamples map[string]*request // by key
}

// lastRequests has up to recentMax requests.
type lastRequests struct {
	list []request // a ring buffer once it is full
	next int
}

func (l *lastRequests) add(q *request) {
	if len(l.list) < recentMax {
		l.list = append(l.list, *q)
		return
	}
	l.list[l.next] = *q
	l.next = (l.next + 1) % recentMax
}

func newRing(build func([]*Trace, *request) []*Trace) *Ring { return &Ring{build: build} }

func (r *Ring) add(list []request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range list {
		r.added++
		list[i].number = r.added
		r.recent[list[i].class()].add(&list[i])
		if list[i].isExample {
			r.addExample(list[i])
		}
		e := list[i].acquire
		canBeSlow := e != nil && !e.StoodBy && !e.Standby()
		if canBeSlow {
			r.addSlow(&list[i])
		}
	}
}

// addExample replaces a key's example. It forgets the older half of all examples when the newer one is full.
func (r *Ring) addExample(q request) {
	if r.examples == nil || len(r.examples) == examplesKept {
		r.examples, r.olderExamples = map[string]*request{}, r.examples
	}
	r.examples[q.acquire.Key] = &q
}

func (r *Ring) addSlow(q *request) {
	list := r.slowest[q.acquire.Result]
	if n := len(list); n == slowestMax && list[n-1].took() >= q.took() {
		return
	}
	at, _ := slices.BinarySearchFunc(list, q.took(), func(o request, d time.Duration) int {
		if o.took() >= d { // keep older ones first
			return -1
		}
		return 1
	})
	list = slices.Insert(list, at, *q)
	r.slowest[q.acquire.Result] = list[:min(len(list), slowestMax)]
}

// Recent returns the most recent traces, the newest first. The caller must not modify them.
func (r *Ring) Recent() []*Trace {
	r.mu.Lock()
	var list []request
	for _, last := range r.recent {
		list = append(list, last.list...)
	}
	for _, examples := range []map[string]*request{r.examples, r.olderExamples} {
		for _, q := range examples {
			list = append(list, *q)
		}
	}
	r.mu.Unlock()
	slices.SortFunc(list, func(a, b request) int { return cmp.Compare(a.number, b.number) })
	list = slices.CompactFunc(list, func(a, b request) bool { return a.number == b.number })
	traces := r.traces(list)
	slices.Reverse(traces)
	return traces
}

// Slowest returns the slowest acquires with an outcome, the slowest first, without standbys. The outcome is the
// string of a service.AcquireResult.
func (r *Ring) Slowest(outcome string) []*Trace {
	for result := range r.slowest {
		if result != 0 && service.AcquireResult(result).String() == outcome {
			r.mu.Lock()
			list := slices.Clone(r.slowest[result])
			r.mu.Unlock()
			return r.traces(list)
		}
	}
	return nil
}

func (r *Ring) traces(list []request) []*Trace {
	traces := make([]*Trace, 0, len(list))
	for i := range list {
		traces = r.build(traces, &list[i])
	}
	return traces
}
