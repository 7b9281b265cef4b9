package httpapi

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// exchange is a session of the service for one request.
type exchange struct {
	server  *Server
	fast    *fastConn // completes the exchange; nil if a goroutine waits for it from the start
	release releaseID
	opened  time.Time
	token   service.TokenSum
	crowded bool
	session *service.Session
	queued  chan struct{}       // closed when place is set; nil without a poll
	answer  chan service.Answer // the zero Answer means that the outcome is unknown

	place   atomic.Pointer[wire.Fields] // of the latest answer with a stamp
	isFinal atomic.Bool                 // an answer has arrived that no other leader would be asked about
}

var (
	_ service.TokenSink    = (*exchange)(nil)
	_ service.BlockingSink = (*exchange)(nil)
)

// openExchange starts a session for a request, in the name of a task's client. It doesn't block. The exchange can outlive
// the task and the request, so it keeps neither.
func (s *Server) openExchange(t *task, r *request, fast *fastConn) *exchange {
	e := &exchange{server: s, fast: fast, release: r.release, opened: time.Now(), token: t.from.sum, crowded: t.Crowded}
	e.answer = make(chan service.Answer, 2) // an answer and the end
	if r.poll > 0 {
		e.queued = make(chan struct{})
	}
	e.session = s.openSession(e, t, r.name)
	return e
}

// openSession starts a session of a task's client. name is what the client calls itself, or "".
func (s *Server) openSession(sink service.Sink, t *task, name string) *service.Session {
	session := s.Service.Open(sink, lock.Holder{Name: t.from.name, Addr: input.Truncate(t.Addr, lock.MaxHolderAddr)})
	if name != "" {
		s.Service.Identify(session, name)
	}
	return session
}

// acquire returns an acquire as the service takes it.
func (r *request) acquire() service.Acquire {
	return service.Acquire{Key: r.key, Wait: r.Wait, Lease: r.Lease, Ext: &r.Fields, Stateless: true}
}

// submit passes the request to the service. It can block until the session ends, but calls WillBlock first.
func (e *exchange) submit(r *request) {
	svc := e.server.Service
	switch x := &r.Fields; r.op {
	case wire.OpAcquire:
		acquire := r.acquire()
		acquire.Crowded = e.crowded
		svc.Acquire(e.session, acquire)
	case wire.OpRenew:
		svc.RenewWith(e.session, 0, r.key, r.token, x)
	case wire.OpRelease:
		svc.ReleaseWith(e.session, 0, r.key, r.token, x)
	case wire.OpCancel:
		svc.CancelClaim(e.session, 0, r.key, r.Claim)
	case wire.OpObserve:
		svc.Observe(e.session, 0, r.key, x, e.crowded)
	}
}

// run submits the request and awaits its answer, until ctx ends.
func (e *exchange) run(ctx context.Context, r *request) service.Answer {
	stop := context.AfterFunc(ctx, func() { e.server.Service.Leave(e.session) })
	e.submit(r)
	stop()
	return e.await(ctx, r.poll)
}

// await returns the answer and ends the session. Only if the request waits in a queue for the time of a
// poll, it returns service.Queued, and the session stays open.
func (e *exchange) await(ctx context.Context, poll time.Duration) service.Answer {
	var pollEnd <-chan time.Time
	for queued := e.queued; ; queued = nil {
		select {
		case a := <-e.answer:
			e.leave()
			return taken(a)
		case <-ctx.Done():
			e.server.releases.note(e.release, false)
			return e.leave()
		case <-pollEnd:
			return service.Answer{Outcome: service.Queued}
		case <-queued:
			if poll > 0 {
				pollEnd = time.After(poll)
			}
		}
	}
}

// leave ends the session, and returns an answer that has arrived meanwhile.
func (e *exchange) leave() (last service.Answer) {
	e.server.Service.Leave(e.session)
	for len(e.answer) > 0 {
		if a := taken(<-e.answer); a.Outcome != 0 {
			last = a
		}
	}
	return last
}

// taken tells the service that an answer has left the exchange.
func taken(a service.Answer) service.Answer {
	if a.Sent != nil {
		a.Sent()
	}
	return a
}

// Deliver implements service.Sink.
func (e *exchange) Deliver(a service.Answer) {
	if hasStamp(&a) {
		if earlier := e.place.Swap(a.Ext); earlier == nil && e.queued != nil {
			close(e.queued)
		}
	}
	if a.Outcome == service.Released { // noted before the service can answer a copy of the release
		e.server.releases.note(e.release, true)
	}
	if a.Outcome == service.Queued {
		return
	}
	e.answer <- a
	e.isFinal.Store(a.Outcome != service.Busy)
}

// End implements service.Sink.
func (e *exchange) End(service.EndReason, string) {
	e.server.releases.note(e.release, false)
	e.answer <- service.Answer{}
}

// Leader implements service.Sink.
func (*exchange) Leader(string) {}

// TokenSum implements service.TokenSink.
func (e *exchange) TokenSum() service.TokenSum { return e.token }
