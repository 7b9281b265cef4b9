package httpapi

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// These limit how many entries of all batches the service may have at once. Beyond its own limits, the service serves
// renewals and releases in no order, and it can reject a namespace's acquires from half of its limit on. So batches
// leave room for others.
const (
	batchAcquires = wire.MaxAcquiresInFlight * 3 / 8
	batchRenewals = wire.MaxRenewalsInFlight * 7 / 8
	batchReleases = wire.MaxReleasesInFlight * 7 / 8
)

// lane has what all batches of one operation share on a node. Lanes share nothing, so that no other batch can delay
// a renewal.
type lane struct {
	memory memoryPool
	window window // for their entries in this node's service
}

func newLanes() map[wire.Op]*lane {
	return map[wire.Op]*lane{
		wire.OpAcquire: {window: window{size: batchAcquires}},
		wire.OpRenew:   {window: window{size: batchRenewals}},
		wire.OpRelease: {window: window{size: batchReleases}},
	}
}

// decideBatch answers a batch with this node's service.
func (s *Server) decideBatch(ctx context.Context, t *task) reply {
	memory := s.openAccount(t.request.op)
	defer memory.close()
	hasRoom := memory.add(t.batchSize())
	if !hasRoom {
		return noMemory.reply()
	}

	decide := s.decideEntries
	if t.request.op == wire.OpRenew {
		decide = s.decideRenewals
	}
	opened := time.Now()
	entries := decide(ctx, t)
	took := time.Since(opened)

	rs := newResults(len(t.request.locks))
	r := &request{op: t.request.op}
	for i := range entries {
		e := &entries[i]
		if e.err != nil {
			rs.add(refusalOf(e.err))
			continue
		}
		e.terms.restore(r)
		rs.add(s.replyTo(r, &e.decision, took, true))
	}
	for range len(t.request.locks) - len(entries) {
		rs.add(notTried.reply())
	}
	return rs.reply()
}

// decideEntries passes the entries of a batch to the service, until ctx ends. It returns them with their answers,
// except for those that an ordered batch hasn't tried. It never waits for a key.
func (s *Server) decideEntries(ctx context.Context, t *task) []entry {
	// When its client leaves, no further acquire may get a lock, so the session ends. Renewals keep their slots until
	// they are answered, or clients that give up and retry would fill the service beyond the window.
	patience := ctx
	if t.request.op == wire.OpRenew {
		var cancel context.CancelFunc
		patience, cancel = context.WithDeadline(s.running, t.arrived.Add(t.request.answerLimit()))
		defer cancel()
	}
	b := s.openBatch(t)
	defer b.share.leave()
	stop := context.AfterFunc(patience, b.leave) // also ends a call that blocks

	tried := s.submitEntries(ctx, t, b)
	b.share.withdraw()
	b.awaitAnswers()
	isOpen := stop() && !isClosed(b.ended)
	if !isOpen {
		b.leave()
	}
	entries, hasWaiters := b.takeEntries(isOpen)
	if hasWaiters {
		s.keepWaiters(t, b.leaveAfterWaiters)
	} else {
		b.leave()
	}
	return entries[:tried]
}

// submitEntries submits the entries in groups, as the window allows. It returns how many of them count as tried, which
// is all unless an ordered batch has stopped.
func (s *Server) submitEntries(ctx context.Context, t *task, b *batchSession) (tried int) {
	all := len(t.request.locks)
	for goOn := true; goOn && tried < all; {
		slots := b.share.take(ctx.Done(), b.ended)
		if slots == 0 {
			return all
		}
		if t.request.isOrdered && b.hasRefusal.Load() {
			break
		}
		tried, goOn = s.submitNext(t, b, tried, slots)
	}
	return tried
}

// parsedEntry is a valid entry, with its index in the batch.
type parsedEntry struct {
	request
	index int
}

// groups has the memory for groups of entries, because a request is too large to allocate for each renewal.
var groups = sync.Pool{New: func() any { return new([]parsedEntry) }}

// submitNext parses as many entries from start on as it has slots, and submits the valid ones as one group.
func (s *Server) submitNext(t *task, b *batchSession, start, slots int) (tried int, goOn bool) {
	memory := groups.Get().(*[]parsedEntry)
	defer groups.Put(memory)
	*memory = slices.Grow((*memory)[:0], slots)
	group, c := *memory, new(call)

	delay := time.Since(t.arrived) // it must not be too long, so it is measured before the service gets the entries
	for tried, goOn = start, true; goOn && tried < start+slots; tried++ {
		*c = call{Delay: delay}
		group = append(group, parsedEntry{index: tried})
		r, e := &group[len(group)-1].request, &b.entries[tried]
		e.err = t.parseEntry(t.request.locks[tried], r, c)
		if e.err != nil {
			group, goOn = group[:len(group)-1], !t.request.isOrdered
			continue
		}
		s.prepare(c, r)
		e.terms, e.delay = termsOf(r), delay
	}
	b.share.free(slots - len(group))

	isOpen := b.expect(group)
	if !isOpen {
		return len(t.request.locks), false
	}
	handled := s.submitGroup(b.session, &t.request, group)
	if handled < len(group) {
		b.forget(group[handled:])
		return group[handled].index, false
	}
	return tried, goOn
}

// submitGroup passes entries to the service with one call, so that they share a commit. It returns how many the service
// has taken, which is all unless the batch is ordered. It can block until the session ends.
func (s *Server) submitGroup(session *service.Session, batch *request, group []parsedEntry) (handled int) {
	if batch.op == wire.OpAcquire {
		acquires := make([]service.Acquire, len(group))
		for i := range group {
			acquires[i] = group[i].acquire()
			acquires[i].Owner = uint64(group[i].index)
		}
		return s.Service.AcquireAll(session, acquires, batch.isOrdered)
	}

	requests := make([]service.Release, len(group))
	for i := range group {
		e := &group[i]
		requests[i] = service.Release{ID: uint64(e.index), Key: e.key, Token: e.token, Ext: &e.Fields}
	}
	if batch.op == wire.OpRenew {
		s.Service.RenewAll(session, requests)
	} else {
		s.Service.ReleaseAll(session, requests)
	}
	return len(group)
}
