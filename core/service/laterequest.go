package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// LateRequest is a client's renewal or release of a grant whose lease has expired, under this leader or an earlier one.
type LateRequest struct {
	Key       string
	Token     uint64
	Owner     uint64
	Holder    lock.Holder   // of the grant
	Job       bool          // the grant was the run of a job
	Namespace *Namespace    // nil if the key is in none
	Lease     time.Duration // as requested last
	Held      time.Duration // from the grant to the end of its lease

	After      time.Duration // from the end of the lease to the request, without the time in which no node served
	At         time.Time     // when the request was decided
	Renewal    bool          // otherwise it is a release
	First      bool          // no earlier request for the grant was late
	Trace      wire.Trace    // the caller's; may be zero
	TraceState string        // as in an AcquireEvent
}

// LostLock reports whether the request is the first proof that a holder went on without its lock. An expiry alone proves
// nothing, because some programs let a lease run out on purpose. A job's loss is a RunEvent instead. l may be nil.
func (l *LateRequest) LostLock() bool { return l != nil && l.First && !l.Job }

// noticed has the grants whose first late request came at one machine time, which several requests can share.
type noticed struct {
	at     time.Duration
	tokens map[uint64]bool
}

// add reports whether a grant is new.
func (n *noticed) add(token uint64, at time.Duration) (isNew bool) {
	if at != n.at {
		n.at, n.tokens = at, make(map[uint64]bool)
	}
	isNew = !n.tokens[token]
	n.tokens[token] = true
	return isNew
}

// lateRequest returns nil unless a client's request has failed because its grant has expired.
func (r *reporter) lateRequest(request *tokenRequest, result *lock.Result) *LateRequest {
	if result.Status != lock.NotCurrent || request.session == nil {
		return nil
	}
	var (
		grant   lock.Expiry
		expired bool
	)
	key, token := request.key, request.token // so that the request doesn't escape to the heap
	r.table.read(func(m *lock.Machine) { grant, expired = m.Expiry(key, token) })
	if !expired {
		return nil
	}

	late := &LateRequest{
		Key: key, Token: token, Owner: grant.Owner, Holder: grant.Holder, Job: grant.Job, Namespace: request.space.rules,
		Lease: grant.Lease, Held: grant.Deadline - grant.Since,
		After: r.entryTime - grant.Deadline, At: r.clock.timeOf(r.clock.now), Renewal: request.renews(),
	}
	if grant.Noticed == r.entryTime {
		late.First = r.noticed.add(token, r.entryTime)
	}
	if request.ext != nil {
		late.Trace, late.TraceState = request.ext.trace, request.ext.traceState
	}
	return late
}
