package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// LateRequest is a client's renewal or release of a grant whose lease has expired, under this leader or an earlier one. It is also
// the release of a current grant that its holder has given up, as happens after an outage.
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

	GaveUp bool          // the grant was still current, so After is 0
	Idle   time.Duration // the work had ended at least this long before the request arrived; 0 if that is unknown

	Loss     wire.Loss     // as in a ReleaseEvent; a renewal has none
	LossTime time.Duration // as in a ReleaseEvent
}

// InTime reports whether the holder's work is known to have ended before the lease did.
func (l *LateRequest) InTime() bool { return l.Idle > l.After }

// LostLock reports whether the request is the first proof that a holder has lost its lock. An expiry alone proves
// nothing, because some programs let a lease run out on purpose. A job's loss is a RunEvent instead. l may be nil.
func (l *LateRequest) LostLock() bool { return l != nil && l.First && !l.Job }

// lateGrantsKept is how many grants with a late request a leader remembers at least. The table remembers no more expiries.
const lateGrantsKept = 16384

// lateGrants finds a client's first late request for each grant. The table alone can't, because it also notices forced
// releases, and requests whose outcome never reached the service.
type lateGrants struct {
	termStart time.Duration        // the machine time at which this node began to serve
	reported  recent[uint64, bool] // by fencing token
}

func newLateGrants(t *table) (l lateGrants) {
	l.reported.kept = lateGrantsKept
	t.read(func(m *lock.Machine) { l.termStart = m.Now() })
	return l
}

// add notes a late request, and reports whether it is the first for its grant.
func (l *lateGrants) add(token uint64, grant *lock.Expiry) (isFirst bool) {
	earlierLeaderKnew := grant.Noticed <= l.termStart
	if earlierLeaderKnew || l.reported.get(token) {
		return false
	}
	l.reported.set(token, true)
	return true
}

// lateRequest returns nil unless a client's request has found its grant expired.
func (r *reporter) lateRequest(request *tokenRequest, result *lock.Result) *LateRequest {
	hasEnded := result.Status == lock.NotCurrent || result.Status == lock.RecordedLate
	if !hasEnded || request.session == nil {
		return nil
	}
	var (
		grant   lock.Expiry
		expired bool
		now     time.Duration
	)
	key, token := request.key, request.token // so that the request doesn't escape to the heap
	r.table.read(func(m *lock.Machine) {
		grant, expired = m.Expiry(key, token)
		now = m.Now()
	})
	if !expired {
		return nil
	}

	late := &LateRequest{
		Key: key, Token: token, Owner: grant.Owner, Holder: grant.Holder, Job: grant.Job, Namespace: request.space.rules,
		Lease: grant.Lease, Held: grant.Deadline - grant.Since,
		After: now - grant.Deadline, At: r.clock.timeOf(r.clock.now), Renewal: request.renews(),
	}
	late.First = r.lateGrants.add(token, &grant)
	if request.ext != nil {
		late.Trace, late.TraceState = request.ext.trace, request.ext.traceState
		late.Idle = r.lateGrants.certainIdle(request.ext, &grant, now)
		late.Loss, late.LossTime = request.ext.loss, request.ext.lossTime
	}
	return late
}

// driftPart is the divisor for how much faster than the server's clock a client's may run. NTP slews each by up to 1/2000.
const driftPart = 1000

// inTimeMargin keeps the end of work that was in time ahead of its lease's end after both were rounded.
const inTimeMargin = 10 * time.Millisecond

// certainIdle returns the part of a release's idle time that may clear its holder of an overlap. now is the machine time.
func (l *lateGrants) certainIdle(release *tokenTerms, grant *lock.Expiry, now time.Duration) time.Duration {
	if release.inTime && release.idle > 0 { // the client's own count depends on neither our clock nor the network
		return max(release.idle, now-grant.Deadline+inTimeMargin)
	}

	idle := release.idle - time.Millisecond - release.idle/driftPart // clients send 1 ms instead of 0
	renewed := grant.Deadline - grant.Lease
	expiredOnOtherClock := grant.Deadline <= l.termStart
	endedBeforeRenewal := renewed > l.termStart && now-idle < renewed // so one of the two clocks has jumped or stood still
	if expiredOnOtherClock || endedBeforeRenewal {
		return 0
	}
	return max(0, idle)
}

// givenUp describes the successful release of a lock that its holder had counted as lost.
func givenUp(e *ReleaseEvent) *LateRequest {
	return &LateRequest{
		Key: e.Key, Token: e.Token, Owner: e.Owner, Holder: e.Holder, Job: e.Job, Namespace: e.Namespace, Lease: e.Lease, Held: e.Held,
		At: e.At, First: true, Trace: e.Trace, TraceState: e.TraceState, GaveUp: true,
		Loss: e.Loss, LossTime: e.LossTime,
	}
}
