package httpapi

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// batchSession is the one session of the service for all entries of a batch. It outlasts the batch's reply while
// entries wait in a queue.
//
// Invariant: an entry has a slot of the window from before the service gets it until its first answer, which may be
// that it waits. The batch's goroutine owns an entry until expect, and again after takeEntries.
type batchSession struct {
	server     *Server
	session    *service.Session
	token      service.TokenSum
	share      *share
	progress   chan struct{} // gets a value when unanswered or waiters has become 0
	ended      chan struct{} // closed when the service has ended the session, or leave was called
	hasRefusal atomic.Bool   // an acquire wasn't granted at once

	mu         sync.Mutex // the service's lock may be held, so never call the service under it
	entries    []entry    // nil after takeEntries
	unanswered int        // entries that are expected
	waiters    int        // entries whose latest answer is that they wait
}

// entry is what the result of an entry is made from.
type entry struct {
	err error // why the entry is invalid, or nil
	terms
	decision
	isExpected bool // the service has got it, and hasn't answered yet
}

// terms are the parts of an entry that its result depends on. A whole request would need several times the memory.
type terms struct {
	key          string
	token, slots uint64
	lease, wait  time.Duration
	claim        wire.Claim
	release      releaseID
}

func termsOf(r *request) terms {
	return terms{r.key, r.token, r.Slots, r.Lease, r.Wait, r.Claim, r.release}
}

func (t *terms) restore(r *request) {
	r.key, r.token, r.Slots, r.Lease, r.Wait = t.key, t.token, t.slots, t.lease, t.wait
	r.Claim, r.release = t.claim, t.release
}

var _ service.TokenSink = (*batchSession)(nil)

// openBatch starts the session of a batch, and asks for its slots. The caller must leave the session and the share.
func (s *Server) openBatch(t *task) *batchSession {
	n := len(t.request.locks)
	b := &batchSession{server: s, token: t.from.sum, entries: make([]entry, n)}
	b.progress, b.ended = make(chan struct{}, 1), make(chan struct{})
	b.share = s.lanes[t.request.op].window.join(n)
	b.session = s.openSession(b, t, t.request.name)
	return b
}

// expect notes that the service is about to get a group. It returns false instead if the session has ended.
func (b *batchSession) expect(group []parsedEntry) (isOpen bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if isClosed(b.ended) {
		return false
	}
	for i := range group {
		b.entries[group[i].index].isExpected = true
	}
	b.unanswered += len(group)
	return true
}

// forget undoes expect for entries that the service hasn't taken.
func (b *batchSession) forget(group []parsedEntry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range group {
		b.settle(&b.entries[group[i].index])
	}
}

// settle stops expecting an entry, and frees its slot. It needs mu.
func (b *batchSession) settle(e *entry) {
	e.isExpected = false
	b.share.free(1)
	b.countDown(&b.unanswered)
}

// countDown lowers one of the counts. It needs mu.
func (b *batchSession) countDown(count *int) {
	*count--
	if *count == 0 && len(b.progress) == 0 {
		b.progress <- struct{}{}
	}
}

// awaitZero waits until one of the counts is 0, the session has ended, or canceled is closed.
func (b *batchSession) awaitZero(count *int, canceled <-chan struct{}) {
	for {
		b.mu.Lock()
		isZero := *count == 0
		b.mu.Unlock()
		if isZero {
			return
		}
		select {
		case <-b.progress:
		case <-b.ended:
			return
		case <-canceled:
			return
		}
	}
}

// awaitAnswers waits until each expected entry has an answer, or the session has ended.
func (b *batchSession) awaitAnswers() { b.awaitZero(&b.unanswered, nil) }

// takeEntries returns the entries with their latest answers. Unless the session is open, it must have been left, and
// its waiters then count as unanswered.
func (b *batchSession) takeEntries(isOpen bool) (entries []entry, hasWaiters bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	entries, b.entries = b.entries, nil
	for i := range entries {
		a := &entries[i].answer
		taken(*a)
		if !isOpen && a.Outcome == service.Queued {
			*a = service.Answer{}
		}
	}
	return entries, isOpen && b.waiters > 0
}

// leaveAfterWaiters leaves the session when none of its entries waits any longer, or when ctx ends.
func (b *batchSession) leaveAfterWaiters(ctx context.Context) {
	b.awaitZero(&b.waiters, ctx.Done())
	b.leave()
}

// leave ends the session. No answer arrives afterward.
func (b *batchSession) leave() {
	b.end()
	b.server.Service.Leave(b.session)
}

// end stops waiting for answers. A release without one may still take effect, so it says that to the leader's record
// before the service can answer a copy.
func (b *batchSession) end() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if isClosed(b.ended) {
		return
	}
	close(b.ended)
	for i := range b.entries {
		if e := &b.entries[i]; e.isExpected {
			b.server.releases.note(e.release, false)
		}
	}
}

// Deliver implements service.Sink. A waiter's answer replaces the one that said that it waits.
func (b *batchSession) Deliver(a service.Answer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	isQueued := a.Outcome == service.Queued
	if b.entries == nil { // the client's next request has replaced this waiter, or will receive its grant
		taken(a)
		if !isQueued {
			b.countDown(&b.waiters)
		}
		return
	}

	e := &b.entries[a.Owner]
	if a.Outcome != service.Granted {
		b.hasRefusal.Store(true)
	}
	if a.Outcome == service.Released { // noted before the service can answer a copy of the release
		b.server.releases.note(e.release, true)
	}
	if e.answer.Outcome == service.Queued {
		b.waiters--
	}
	if isQueued {
		b.waiters++
	}
	e.answer = a
	if hasStamp(&a) {
		e.place = a.Ext
	}
	if e.isExpected {
		b.settle(e)
	}
}

// End implements service.Sink.
func (b *batchSession) End(service.EndReason, string) { b.end() }

// Flush implements service.Sink.
func (*batchSession) Flush() {}

// Leader implements service.Sink.
func (*batchSession) Leader(string) {}

// TokenSum implements service.TokenSink.
func (b *batchSession) TokenSum() service.TokenSum { return b.token }
