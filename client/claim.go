package client

import (
	"crypto/rand"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// closeCancelTimeout is how long Close tries to cancel a claim without a minimum. It is short,
// because most such claims only waited, and a grant would end with its lease.
const closeCancelTimeout = time.Second

// claim is what the attempts of Hold for one key have in common (DESIGN.md).
type claim struct {
	secret  wire.Claim
	minimum time.Duration
	began   time.Duration // of the first attempt
	wait    time.Duration // HoldOptions.Wait, or 0 with Try
	span    *span         // of all attempts; may be nil
	terms   *wire.Options // may be nil
	holding wire.Tokens

	forHandle bool

	// These belong to the call of the latest attempt, and to Hold between attempts.
	mayHold bool     // it may have a grant that no ticket holds
	sentOn  *session // nil unless the latest attempt was sent

	// Guarded by the broker's mu.
	attempt uint64
	stamp   wire.Stamp
	answer  jobAnswer
}

// lateAttempt is from which delay a first attempt says how long its acquire has waited, such as for a leader.
const lateAttempt = 100 * time.Millisecond

func (h *holder) newClaim(holding wire.Tokens) *claim {
	k := &claim{minimum: h.options.Minimum, began: h.b.clock.mono(), terms: h.terms, holding: holding}
	k.forHandle = h.forHandle
	if !h.options.Try {
		k.wait = h.options.Wait
	}
	rand.Read(k.secret[:])
	return k
}

// noteAnswer records what a reply to the attempt c says about its claim. Callers hold b.mu, as for
// all functions below.
func (k *claim) noteAnswer(c *call, r wire.Reply) {
	if r.Ext != nil && r.Ext.Stamp != (wire.Stamp{}) {
		k.stamp = r.Ext.Stamp
	}
	if r.Op == wire.OpAcquire {
		c.trace.noteGrant(r.Ext)
	}
	// The answer to a cancel, or of a busy server, may lack what an earlier one has said.
	if r.Ext != nil && r.Op != wire.OpBusy && (r.Ext.PeriodEnd != 0 || k.answer.periodEnd == 0) {
		k.answer = jobAnswer{r.Ext.JobInfo, r.Ext.PeriodEnd}
	}
	if (r.Op == wire.OpDone || r.Op == wire.OpTimeout && c.cancelled == nil) && c.purpose == forCaller {
		k.mayHold = false
	}
}

// discardGrant releases the grant of an acquire that can't use it. The grant of a claim stays,
// because a later attempt may receive the same token. Hold resends or cancels the claim.
func (b *Broker) discardGrant(c *call, token uint64, now time.Duration) {
	if !c.hasClaim() {
		b.compensate(c.key, token, now)
	}
}

// returnClaims ends the attempts that wait on s, so that Hold sends them to the next session. It also
// ends the requests of observers, unless the node still leads.
func (s *session) returnClaims(why error, now time.Duration) {
	s.sentAcquires.each(func(c *call) {
		if (c.hasClaim() || c.isQuery() && why != errReplaced) && c.purpose == forCaller && c.cancelled == nil {
			s.b.abandon(c, &fault{kind: ErrIndeterminate, cause: why}, now)
		}
	})
}

// cancelClaim frees the grant of k in the background, if it has one. k must not be sent again.
func (b *Broker) cancelClaim(key string, k *claim) {
	now := b.clock.mono()
	if c := b.newCompensation(key, backgroundReleaseTimeout, now); c != nil {
		c.op, c.claim = wire.OpCancel, k
		if b.closing {
			b.hurry(c)
		}
		b.admit(c, now)
	}
}
