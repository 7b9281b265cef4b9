package events

import (
	"sync/atomic"
	"time"
)

const (
	// queueMax is how many events can wait in a Watch.
	queueMax = 256
	// batchMax is how many events are passed on at once. After that, the ring can reuse their
	// memory.
	batchMax = 1024
	// batchPause is the pause between two batches. Passing on each event at once would need more
	// CPU time than the locks.
	batchPause = 25 * time.Millisecond
)

// Filter selects the events of a watch.
type Filter struct {
	Key string // "" for all keys
	// Renewals includes successful renewals. It needs a Key, because the renewals of all keys would
	// push all other events out of the queue.
	Renewals bool
}

// Watch receives the events that match a filter.
type Watch struct {
	Filter
	from     uint64 // the last event before the watch started
	recorder *Recorder
	events   chan Event
	dropped  atomic.Uint64
}

// Watch starts a watch for all events from now on. Call Close to end it.
func (r *Recorder) Watch(f Filter) *Watch {
	r.mu.Lock()
	defer r.mu.Unlock()
	f.Renewals = f.Renewals && f.Key != ""
	w := &Watch{Filter: f, from: r.seq, recorder: r, events: make(chan Event, queueMax)}
	select {
	case <-r.stop:
		close(w.events)
		return w
	default:
	}
	r.watch[w] = struct{}{}
	r.publishFilters()
	return w
}

// Events returns the channel of events. It is closed when the recorder is closed.
func (w *Watch) Events() <-chan Event { return w.events }

// Dropped returns how many events were dropped since the last call, because the receiver was too
// slow.
func (w *Watch) Dropped() uint64 { return w.dropped.Swap(0) }

// Close ends the watch.
func (w *Watch) Close() {
	r := w.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.watch[w]; ok {
		delete(r.watch, w)
		r.publishFilters()
	}
}

// publishFilters replaces the set of filters, which the lock service reads for every acquire without
// taking the recorder's lock. The caller must hold that lock.
func (r *Recorder) publishFilters() {
	if len(r.watch) == 0 {
		r.filters.Store(nil)
		return
	}
	filters := make(map[Filter]bool)
	for w := range r.watch {
		filters[w.Filter] = true
		filters[Filter{Key: w.Key}] = true // a watch with renewals also wants the key's other events
	}
	r.filters.Store(&filters)
}

// isWatched reports whether a watch wants the events of a key.
func (r *Recorder) isWatched(key string) bool {
	filters := r.filters.Load()
	return filters != nil && ((*filters)[Filter{}] || (*filters)[Filter{Key: key}])
}

// wantsRenewals reports whether a watch wants the renewals of a key.
func (r *Recorder) wantsRenewals(key string) bool {
	filters := r.filters.Load()
	return filters != nil && (*filters)[Filter{Key: key, Renewals: true}]
}

// run passes events on until Close.
func (r *Recorder) run() {
	defer close(r.done)
	var to []*Watch
	for stopped := false; !stopped; {
		select {
		case <-r.wake:
		case <-r.halfFull:
		case <-r.triesDue.C:
			r.storeTries()
		case <-r.stop:
			stopped = true
			r.storeTries()
		}
		for {
			var batch []Event
			var lost, left uint64
			batch, to, lost, left = r.next(to[:0])
			if len(batch) == 0 && lost == 0 {
				break
			}
			if r.store != nil {
				r.store(batch, lost)
			}
			for _, w := range to {
				w.deliver(batch, lost, left)
			}
			r.advance(len(batch))
		}
		select {
		case <-time.After(batchPause):
		case <-r.halfFull:
		case <-r.stop:
		}
	}
}

// next returns the next batch of events, all watches, the number of lost events, and how many
// events are left after the batch. The batch is a part of the ring, so it needs no copy under the
// lock.
func (r *Recorder) next(to []*Watch) (_ []Event, _ []*Watch, lost, left uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for w := range r.watch {
		to = append(to, w)
	}
	first := r.delivered % ringMax
	n := min(r.seq-r.delivered, ringMax-first, batchMax)
	lost, r.lost = r.lost, 0
	return r.ring[first : first+n], to, lost, r.seq - r.delivered - n
}

// advance lets the ring reuse the memory of n delivered events.
func (r *Recorder) advance(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.delivered += uint64(n)
}

// deliver queues the events that match the filter. If more events are left than fit into the queue,
// a watch of all keys drops this batch, because the latest events are more useful.
func (w *Watch) deliver(batch []Event, lost, left uint64) {
	w.dropped.Add(lost)
	for i := range batch {
		e := &batch[i]
		switch {
		case e.Seq <= w.from || w.Key != "" && e.Key != w.Key || e.Kind == Renewed && !w.Renewals:
		case w.Key == "" && left >= queueMax:
			w.dropped.Add(1)
		default:
			w.offer(e)
		}
	}
}

func (w *Watch) offer(e *Event) {
	select {
	case w.events <- *e:
	default:
		w.dropped.Add(1)
	}
}
