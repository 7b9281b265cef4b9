package service

import (
	"iter"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Proposer applies entries to the table of grants. The service calls its methods with its lock
// held. All times are elapsed times of the service (see Service.Now).
type Proposer interface {
	// Propose takes one entry, which it must not keep after it returns. If it applies the entry at
	// once, it returns the outcome and true. Otherwise it returns false, and another goroutine
	// reports the outcome with Service.Applied, Lost or Refused, and then calls Service.Next. These
	// calls are omitted if Follow or Elected is called first. At most one entry is in flight.
	Propose(e *lock.Entry) (out *lock.Outcome, done bool)
	// Current returns the key's grant at the given time, as of the last applied entry. The
	// grant's times are times of the service, even if the grant is older than the service.
	Current(key string, at time.Duration) (lock.Grant, bool)
	// Keys returns the keys that have a grant, in no order. Entries may be applied during the
	// iteration. A key whose grant begins or ends meanwhile may or may not be included.
	Keys() iter.Seq[string]
	// Len returns the number of grants and cooldowns.
	Len() int
	// Oldest returns the keys with the oldest grants, oldest first, at most limit.
	Oldest(limit int) []string
	// NextDeadline returns when the next lease, cooldown or pause or the grace period ends.
	// It returns false if there is none.
	NextDeadline() (at time.Duration, ok bool)
	// Summary describes the table as of the last applied entry.
	Summary() lock.Summary
	// Read calls f with that table, which doesn't change meanwhile.
	Read(f func(*lock.Machine))
}

// table is how the service reads the lock table and writes commands for it. It doesn't change the grants: only
// entries do. Its methods for cooldowns, jobs and views are in the files of those subjects.
//
// Invariant: while the node serves, summary is as of the last settled entry. All other reads go to the Proposer,
// which may already have applied the entry in flight. So a read only predicts what a command will do, and
// the service never grants a key without the outcome of an entry.
type table struct {
	proposer Proposer
	summary  lock.Summary
	clock    *clock
	steady   steadyClock
}

func newTable(p Proposer, c *clock) table {
	t := table{proposer: p, clock: c}
	t.setSteadyClock()
	return t
}

func (t *table) read(f func(*lock.Machine)) { t.proposer.Read(f) }

// identity also works on a follower, whose summary is outdated.
func (t *table) identity() lock.Identity { return t.proposer.Summary().Identity }

// size returns the numbers of grants and of cooldowns, also on a follower.
func (t *table) size() (held, cooling int) {
	cooling = t.proposer.Summary().Cooling
	return max(0, t.proposer.Len()-cooling), cooling
}

// current returns the grant or the cooldown that makes a key unavailable. It ignores an overdue
// cooldown, which the next entry ends first.
func (t *table) current(key string, at time.Duration) (g lock.Grant, taken bool) {
	g, taken = t.proposer.Current(key, at)
	if t.overdue(&g) {
		return lock.Grant{}, false
	}
	return g, taken
}

// attemptOf returns the attempt of a claim that has the key in the table, or 0. A lease that expires
// with the next entry counts, because its minimum may follow.
func (t *table) attemptOf(key string, claim lock.Claim) (attempt uint32) {
	t.read(func(m *lock.Machine) { attempt = m.Attempt(key, claim) })
	return attempt
}

// writeGrant makes an empty command the grant for an acquire.
func (t *table) writeGrant(cmd *lock.Command, w *waiter) {
	cmd.Kind, cmd.Key, cmd.Owner, cmd.Lease = lock.KindGrant, w.key, w.owner, w.lease
	cmd.Holder = w.session.holder
	if !w.claimed() {
		return
	}
	cmd.Kind, cmd.Claim, cmd.Attempt = w.claimKind(), w.claim, w.attempt
	cmd.Stoppable = w.stoppable
	t.setCooldown(cmd, w.minimum)
	if cmd.Kind != lock.KindClaim && w.options != nil {
		cmd.Options = &w.options.Options
	}
}

// writeTokenRequest makes an empty command a release or renewal.
func (t *table) writeTokenRequest(cmd *lock.Command, r *tokenRequest) {
	cmd.Kind, cmd.Key, cmd.Token, cmd.Lease, cmd.Attempt = r.kind(), r.key, r.token, r.renew, r.attempt
	if r.void { // no grant has this token
		cmd.Kind, cmd.Token, cmd.Lease = lock.KindRelease, 0, 0
	}
	if r.ext == nil || r.void || r.evicted {
		return
	}
	cmd.Claim = r.ext.claim
	t.setCooldown(cmd, r.ext.cooldown)
	if r.ext.report.Ending != 0 {
		cmd.Kind, cmd.Report = finishKind(r.ext.report), r.ext.report
	}
	if r.ext.countsIfLate() && t.summary.Level >= lock.ReserveLevel {
		cmd.Kind, cmd.Notice = lock.KindFinishInTime, &lock.Notice{Ago: r.ext.idle}
	}
}
