// Package bench measures how fast a server grants and releases locks, and checks that no two workers
// hold one at the same time.
package bench

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mattn/go-isatty"

	"github.com/ticketing-io/ticketing/client"
)

const (
	// backoff is the pause after an acquire that failed at once, so that workers don't flood a busy or
	// unreachable server.
	backoff = 5 * time.Millisecond
	// progressPeriod is the time between two progress lines.
	progressPeriod = 500 * time.Millisecond
	// yieldEvery is the number of grants after which a loop yields the processor while it holds its key.
	// Otherwise it holds the key for a few nanoseconds, too short to detect a second holder. Yielding at
	// each grant would cost a tenth of the throughput.
	yieldEvery = 64
	// cacheLine is the padding in bytes that keeps the data of different workers on separate cache lines.
	cacheLine = 64
	// maxHistograms is the number of histograms that the loops share: few enough for the processor's
	// cache, and enough that loops rarely compete for one.
	maxHistograms = 64
)

// Plan says what to measure.
type Plan struct {
	Prefix                string // of the keys
	Workers, Keys         int    // with 0 keys, each worker has its own
	Connections, Pipeline int
	Duration              time.Duration
	Count                 int64 // of pairs, instead of the duration
	Wait, Lease, Hold     time.Duration
}

// Loops returns the number of pairs in flight.
func (p Plan) Loops() int { return p.Workers * p.Pipeline }

// benchmark is one measurement.
type benchmark struct {
	plan    Plan
	kindOf  func(error) string
	brokers []*client.Broker
	keys    []lockKey
	loops   []loopState
	latency []histogram // loop i uses histogram i modulo their number
	stop    atomic.Bool
	took    time.Duration
}

// lockKey is a key and its check.
type lockKey struct {
	name   string
	holder atomic.Pointer[client.Ticket]
	last   atomic.Uint64 // the last token
	_      [cacheLine]byte
}

// loopState has the results of one loop that acquires and releases locks.
type loopState struct {
	pairs   atomic.Int64 // read while it runs, for the progress line
	faults  atomic.Int64
	errors  map[string]int64
	double  int64 // grants of a key that was held
	falling int64 // grants whose token was not above the key's last
	_       [cacheLine]byte
}

// Run measures until the plan is complete or the context ends, and then finishes the pairs in flight. It
// counts errors by the kind that kindOf returns. If stderr is a terminal, it shows the progress there.
func Run(ctx context.Context, plan Plan, brokers []*client.Broker, kindOf func(error) string, stderr io.Writer) Result {
	b := newBenchmark(plan, brokers, kindOf)
	b.run(ctx, stderr)
	return b.result()
}

func newBenchmark(plan Plan, brokers []*client.Broker, kindOf func(error) string) *benchmark {
	b := &benchmark{plan: plan, kindOf: kindOf, brokers: brokers, loops: make([]loopState, plan.Loops())}
	b.latency = make([]histogram, min(plan.Loops(), maxHistograms))
	n := plan.Keys
	if n == 0 {
		n = plan.Loops()
	}
	b.keys = make([]lockKey, n)
	for i := range b.keys {
		b.keys[i].name = plan.Prefix + strconv.Itoa(i)
	}
	for i := range b.loops {
		b.loops[i].errors = make(map[string]int64)
	}
	return b
}

func (b *benchmark) run(ctx context.Context, stderr io.Writer) {
	start := time.Now()
	var loops sync.WaitGroup
	for i := range b.loops {
		loops.Go(func() { b.loop(i) })
	}
	done := make(chan struct{})
	go func() { loops.Wait(); close(done) }()
	b.watch(ctx, stderr, start, done)
	b.took = time.Since(start)
}

// watch shows the progress and stops the loops in time.
func (b *benchmark) watch(ctx context.Context, stderr io.Writer, start time.Time, done <-chan struct{}) {
	var timeUp <-chan time.Time
	if b.plan.Count == 0 {
		timeUp = time.After(b.plan.Duration)
	}
	progress := newProgress(stderr)
	defer progress.clear()
	ticker := time.NewTicker(progressPeriod)
	defer ticker.Stop()
	ended := ctx.Done()
	for {
		select {
		case <-done:
			return
		case <-timeUp:
			b.stop.Store(true)
		case <-ended:
			b.stop.Store(true)
			ended = nil
		case <-ticker.C:
			progress.show(b.pairs(), b.errorCount(), time.Since(start))
		}
	}
}

// loop acquires, checks and releases locks until the end.
func (b *benchmark) loop(i int) {
	l, latency := &b.loops[i], &b.latency[i%len(b.latency)]
	worker := i / b.plan.Pipeline
	broker := b.brokers[worker%len(b.brokers)]
	ctx := context.Background() // each call has its own timeout
	for n := 0; !b.stop.Load() && (b.plan.Count == 0 || int64(n) < b.share(i)); n++ {
		key := &b.keys[i%len(b.keys)]
		if b.plan.Keys > 0 {
			key = &b.keys[(i+n)%len(b.keys)]
		}
		start := time.Now()
		ticket, err := broker.Acquire(ctx, key.name, b.plan.Wait, b.plan.Lease, 0)
		took := time.Since(start)
		if err != nil {
			l.fail(b.kindOf(err))
			if took < backoff {
				time.Sleep(backoff)
			}
			continue
		}
		latency.add(took)
		l.check(key, ticket)
		if b.plan.Hold > 0 {
			time.Sleep(b.plan.Hold)
		} else if n%yieldEvery == 0 {
			runtime.Gosched()
		}
		key.holder.CompareAndSwap(ticket, nil)
		if err := ticket.Release(ctx); err != nil {
			l.fail(b.kindOf(err))
			continue
		}
		l.pairs.Add(1)
	}
}

// share returns the number of pairs that loop i runs, if the plan has a count.
func (b *benchmark) share(i int) int64 {
	n := int64(len(b.loops))
	share := b.plan.Count / n
	if int64(i) < b.plan.Count%n {
		share++
	}
	return share
}

// check verifies that no other loop holds the key, and that the key's tokens increase. An expired ticket
// doesn't count: after the machine was suspended, the key may have a new holder.
func (l *loopState) check(key *lockKey, ticket *client.Ticket) {
	if before := key.holder.Swap(ticket); before != nil && before.Remaining() > 0 {
		l.double++
	}
	if last := key.last.Swap(ticket.Token()); last >= ticket.Token() && ticket.Remaining() > 0 {
		l.falling++
	}
}

func (l *loopState) fail(kind string) {
	l.errors[kind]++
	l.faults.Add(1)
}

func (b *benchmark) pairs() int64 {
	var n int64
	for i := range b.loops {
		n += b.loops[i].pairs.Load()
	}
	return n
}

func (b *benchmark) errorCount() int64 {
	var n int64
	for i := range b.loops {
		n += b.loops[i].faults.Load()
	}
	return n
}

// progress is the line that shows the progress. Without a terminal, it prints nothing.
type progress struct {
	w         io.Writer
	lastPairs int64
	lastAt    time.Duration
}

func newProgress(stderr io.Writer) *progress {
	if f, ok := stderr.(*os.File); !ok || !isatty.IsTerminal(f.Fd()) {
		return &progress{}
	}
	return &progress{w: stderr}
}

func (p *progress) show(pairs, errors int64, at time.Duration) {
	if p.w == nil {
		return
	}
	rate := float64(pairs-p.lastPairs) / (at - p.lastAt).Seconds()
	p.lastPairs, p.lastAt = pairs, at
	fmt.Fprintf(p.w, "\r\x1b[K%5.1fs  %d pairs  %.0f pairs/s  %d errors", at.Seconds(), pairs, rate, errors)
}

func (p *progress) clear() {
	if p.w != nil {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
