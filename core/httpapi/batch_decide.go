package httpapi

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// batchRenewals is how many entries of all batches the service may have at once. The service lets renewals fill three
// quarters of wire.MaxReleasesInFlight, and serves any further ones in no order. So batches leave an eighth to others.
const batchRenewals = wire.MaxReleasesInFlight * 5 / 8

// batchSession is the one session of the service for all entries of a batch.
//
// Invariant: an entry has a slot of the window from before the service gets it until its answer arrives. Deliver writes
// outcome and fields under the service's lock, so they may be read only after Leave.
type batchSession struct {
	token    service.TokenSum
	entries  []entryState
	share    *share
	answered chan struct{}      // gets a value for each answer
	end      context.CancelFunc // says that no further answer will come
}

// entryState is what the result of an entry is made from.
type entryState struct {
	err     error // why the entry is invalid, or nil
	lease   time.Duration
	outcome service.Outcome // 0 without an answer
	fields  *wire.Fields
}

var _ service.TokenSink = (*batchSession)(nil)

// decideBatch answers a batch with this node's service.
func (s *Server) decideBatch(ctx context.Context, t *task) reply {
	memory := s.batches.memory.open()
	defer memory.close()
	hasRoom := memory.add(t.batchSize())
	if !hasRoom {
		return noMemory.reply()
	}

	rs := newResults(len(t.request.locks))
	r := &request{op: wire.OpRenew}
	for _, e := range s.renewEntries(ctx, t) {
		if e.err != nil {
			rs.add(failure(wire.CodeInvalid, e.err.Error()))
			continue
		}
		r.Lease = e.lease
		body := s.bodyOf(&t.call, r, &service.Answer{Outcome: e.outcome, Ext: e.fields}, 0)
		if p, failed := body.(problem); failed {
			rs.add(p.reply())
		} else {
			rs.add(success(body))
		}
	}
	return rs.reply()
}

// renewEntries passes the entries of a batch to the service, until ctx ends. Even then it waits for their answers until
// the request's deadline, or clients that give up and retry would fill the service beyond the window.
func (s *Server) renewEntries(ctx context.Context, t *task) []entryState {
	open, end := context.WithDeadline(s.running, t.arrived.Add(t.request.answerLimit()))
	defer end()
	n := len(t.request.locks)
	b := &batchSession{token: t.from.sum, entries: make([]entryState, n), answered: make(chan struct{}, n), end: end}
	b.share = s.batches.window.join(n)
	defer b.share.leave()
	session := s.openSession(b, t, t.request.name)
	defer s.Service.Leave(session)
	stop := context.AfterFunc(open, func() { s.Service.Leave(session) }) // ends a call that blocks
	defer stop()

	submitted := 0
	r := new(request)
	for i, entry := range t.request.locks {
		hasSlot := b.share.take(ctx.Done(), open.Done())
		if !hasSlot {
			break
		}
		c, err := t.parseEntry(entry, r)
		if err != nil {
			b.entries[i].err = err
			b.share.free()
			continue
		}
		s.prepare(&c, r)
		b.entries[i].lease = r.Lease
		s.Service.RenewWith(session, uint64(i), r.key, r.token, &r.Fields)
		submitted++
	}
	b.share.withdraw()

	for range submitted {
		select {
		case <-b.answered:
		case <-open.Done():
		}
	}
	return b.entries
}

// Deliver implements service.Sink.
func (b *batchSession) Deliver(a service.Answer) {
	e := &b.entries[a.Owner]
	e.outcome, e.fields = a.Outcome, a.Ext
	b.share.free()
	b.answered <- struct{}{}
}

// End implements service.Sink.
func (b *batchSession) End(service.EndReason, string) { b.end() }

// Flush implements service.Sink.
func (*batchSession) Flush() {}

// Leader implements service.Sink.
func (*batchSession) Leader(string) {}

// TokenSum implements service.TokenSink.
func (b *batchSession) TokenSum() service.TokenSum { return b.token }
