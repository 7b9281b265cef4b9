package events

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// ringMax is how many events can wait to be passed on. They use 3 MiB and last for 50 ms at 160,000
// grants per second.
const ringMax = 16384

// SlowWait is the wait from which an acquire is an unusual event.
const SlowWait = time.Second

// shortWait is the wait below which a grant is not recorded, unless somebody watches its key. The end of
// the grant contains the same information. Passing every grant to another CPU core cost a tenth of
// the throughput.
const shortWait = 100 * time.Millisecond

// Recorder records events and passes them on from its own goroutine. It is an observer of the
// service. Its methods are safe for concurrent use.
type Recorder struct {
	service.NopObserver
	store   func(list []Event, lost uint64)
	filters atomic.Pointer[map[Filter]bool] // of the open watches; nil if there are none

	mu        sync.Mutex
	ring      []Event // the goroutine reads the events after delivered without the lock; they are not overwritten
	seq       uint64  // of the last event
	delivered uint64  // the last event that was passed on
	lost      uint64  // events dropped because the ring was full
	tries     tallies
	triesDue  *time.Timer // fires when the tallies are to be stored
	watch     map[*Watch]struct{}
	wake      chan struct{} // there is an event to pass on
	halfFull  chan struct{} // the ring is half full
	stop      chan struct{}
	done      chan struct{}
}

// New returns a recorder that passes all events to store, in order. lost is how many events before
// them were dropped because store was too slow. The list is only valid until store returns. Call
// Close to stop the recorder.
func New(store func(list []Event, lost uint64)) *Recorder {
	r := &Recorder{
		store: store, ring: make([]Event, ringMax), watch: make(map[*Watch]struct{}), wake: make(chan struct{}, 1), halfFull: make(chan struct{}, 1),
		stop: make(chan struct{}), done: make(chan struct{}), triesDue: time.NewTimer(tallyTime),
	}
	go r.run()
	return r
}

// Close passes on the remaining events and ends all watches. Later events are ignored.
func (r *Recorder) Close() {
	close(r.stop)
	<-r.done
	r.mu.Lock()
	defer r.mu.Unlock()
	for w := range r.watch {
		close(w.events)
	}
	clear(r.watch)
}

// Add records an event that the service doesn't report. It sets Unusual, and At if that is zero.
func (r *Recorder) Add(e Event) {
	if e.At.IsZero() {
		e.At = time.Now()
	}
	e.Unusual = true
	r.add(&e)
}

func (r *Recorder) add(e *Event) {
	r.mu.Lock()
	waiting := r.seq - r.delivered
	if waiting == ringMax {
		r.lost++
		r.mu.Unlock()
		return
	}
	e.Seq = r.seq + 1
	r.ring[r.seq%ringMax] = *e
	r.seq++
	r.mu.Unlock()
	switch waiting {
	case 0:
		signal(r.wake)
	case ringMax / 2:
		signal(r.halfFull)
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default: // already signaled
	}
}

// AcquireDecided implements service.Observer.
func (r *Recorder) AcquireDecided(e *service.AcquireEvent) (answered func()) {
	r.Acquired(e, "")
	return nil
}

// Acquired records the end of an acquire. trace is the ID of its trace, or "".
func (r *Recorder) Acquired(e *service.AcquireEvent, trace string) {
	kind := outcome.Of(e)
	if kind.IsTry() {
		hasRoom := r.countTry(e)
		if !hasRoom {
			return
		}
	}
	// The end of a grant has neither its wait nor its note.
	needed := kind == outcome.Granted && (e.Waited >= shortWait || e.Note != "") || kind == outcome.Skipped
	if !needed && !unusual(e, kind) && !r.isWatched(e.Key) {
		return
	}
	note := Event{
		At: e.At.Add(e.Waited), Kind: Kind(e.Result.String()), Key: e.Key, Token: e.Token, Owner: e.Owner,
		Holder: e.Holder, Waited: e.Waited, Unusual: unusual(e, kind), Attempt: e.Attempt, Details: shareDetails(e.Share),
		Cause: CauseOf(&e.Cause), Standby: e.StoodBy,
	}
	if e.Refused != 0 {
		note.Text = e.Refused.String()
	}
	if c := &e.Cause; note.Unusual && c.Token != 0 {
		note.Behind = &Behind{c.Token, c.Holder, c.Held, c.Kind == CauseCooldown}
	}
	if note.Unusual {
		note.Details, note.Holding = note.Details.traced(trace), e.Holding
	}
	reachedLimit := kind == outcome.Timeout && !e.Standby()
	if reachedLimit {
		note.Details = note.Details.withWaitLimit(e.Wait)
	}
	r.add(&note)
}

// unusual reports whether people may ask about an acquire later. That excludes attempts with wait 0
// on a locked key, skipped and paused runs, and redirected or interrupted acquires, because the leader records their end.
func unusual(e *service.AcquireEvent, kind outcome.Kind) bool {
	switch kind {
	case outcome.FailedTry, outcome.JobTry, outcome.Skipped, outcome.Continued:
		return false
	case outcome.Granted, outcome.Cancelled, outcome.StoodBy:
		return e.Waited >= SlowWait || e.Result == service.AcquireDropped
	}
	return true
}

// ReleaseDecided implements service.Observer.
func (r *Recorder) ReleaseDecided(e *service.ReleaseEvent) { r.Released(e, "") }

// Released records a release, unless it was part of a run's end. trace is the ID of the trace of a failed run, or "".
func (r *Recorder) Released(e *service.ReleaseEvent, trace string) {
	if !e.EndsRun {
		r.addRelease(e, trace)
	}
}

func (r *Recorder) addRelease(e *service.ReleaseEvent, trace string) {
	switch {
	case e.Current && e.Forced:
		r.add(new(ended(Forced, e.Key, &e.End, shareDetails(lock.Share{Slots: e.Slots}).traced(trace), true)))
	case e.Current:
		details, unusual := releaseDetails(e)
		if e.GaveUp {
			details, unusual = details.withLoss(e), true
		}
		note := ended(Released, e.Key, &e.End, details.traced(trace), unusual)
		if e.GaveUp || e.Report.Ending > lock.Succeeded {
			note.Lease, note.Unrenewed, note.Stopped = e.Lease, e.Unrenewed, e.Stopped
		} else {
			note.PlainLease = uint32(min(e.Lease.Milliseconds(), math.MaxUint32))
		}
		r.add(&note)
	default:
		note := Event{At: e.At.Add(-e.Took), Key: e.Key, Token: e.Token, Holder: e.By, Text: "release"}
		if e.EndsRun { // its result has replaced the loss of the run
			note.Details = ReportDetails(e.Report).traced(trace)
		}
		note.Details = note.Details.withLoss(e)
		r.addStale(&note, e.Late)
	}
}

// addStale records a request for a grant that had ended. Its time is that of its arrival, so that a slow commit doesn't make it
// look late. late may be nil.
func (r *Recorder) addStale(note *Event, late *service.LateRequest) {
	note.Kind, note.Unusual = NotCurrent, true
	if late != nil {
		note.Lease, note.Unrenewed = late.Lease, late.Lease+late.After
	}
	r.add(note)
}

// LeaseRenewed implements service.Observer. It always records failed renewals, but successful ones
// only while a watch wants those of the key. Otherwise, most events would be renewals.
func (r *Recorder) LeaseRenewed(e *service.RenewEvent) {
	switch {
	case !e.Current:
		r.addStale(&Event{At: e.At.Add(-e.Took), Key: e.Key, Token: e.Token, Holder: e.Holder, Text: "renewal"}, e.Late)
	case r.wantsRenewals(e.Key):
		r.add(&Event{At: e.At, Kind: Renewed, Key: e.Key, Token: e.Token, Owner: e.Owner, Holder: e.Holder, Held: e.Held, Renewals: e.Renewals})
	}
}

// LeaseEnded implements service.Observer.
func (r *Recorder) LeaseEnded(e *service.LeaseEvent) { r.Expired(e, "") }

// Expired is like Released, for an expired lease.
func (r *Recorder) Expired(e *service.LeaseEvent, trace string) {
	if !e.EndsRun {
		r.addExpiry(e, trace)
	}
}

func (r *Recorder) addExpiry(e *service.LeaseEvent, trace string) {
	details := shareDetails(lock.Share{Slots: e.Slots}).traced(trace).withReason(e.Loss)
	note := ended(Expired, e.Key, &e.End, details, true)
	note.Lease, note.Unrenewed, note.Stopped = e.Lease, e.Lease+e.Lag, e.Stopped
	r.add(&note)
}

func ended(kind Kind, key string, e *service.End, details *Details, unusual bool) Event {
	return Event{
		At: e.At, Kind: kind, Key: key, Token: e.Token, Owner: e.Owner, Holder: e.Holder, Held: e.Held, Renewals: e.Renewals,
		Cooldown: e.Cooldown, Unusual: unusual, Details: details.withRemarks(e),
	}
}

// GateChanged implements service.Observer.
func (r *Recorder) GateChanged(g service.Gate, closed bool) {
	text := g.String() + ": accepting new acquires again"
	if closed {
		text = g.String() + ": limit reached, rejecting new acquires"
	}
	r.Add(Event{Kind: Gate, Text: text})
}
