package service

import (
	"cmp"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// marksKept is for how many interrupted claims a leader remembers the start of the wait.
const marksKept = 4096

// slowCommit is the commit time from which the acquire of a free key gets a cause.
const slowCommit = 100 * time.Millisecond

// The shortest waits that count as unlimited. Clients that wait without a limit request the longest wait each
// time, minus the time that they needed to find the leader. That is 255 s without the extension.
const (
	plainUnlimitedWait = 200 * time.Second
	longUnlimitedWait  = wire.MaxLongWait - time.Hour
)

// isUnlimited reports whether a client that requests this wait seems to wait without a limit.
func isUnlimited(wait time.Duration, claimed bool) bool {
	plainMaximum := !claimed && wait >= plainUnlimitedWait && wait <= wire.MaxWait*time.Second
	return plainMaximum || wait >= longUnlimitedWait
}

// patience says whether an acquire may be a standby.
func (p *profiler) patience(w *waiter) contention.Patience {
	unlimited := isUnlimited(w.waited+w.wait, w.claimed())
	switch {
	case w.hasPeriod() && p.isBehindOtherWork(w):
		return contention.Limited
	case w.hasPeriod(), w.isService(), unlimited && w.share().Note != "":
		return contention.Standby
	case w.isJob():
		return contention.Rerun
	}
	return contention.Limited
}

// isBehindOtherWork reports whether the key of a run is held for something else than the run's own period. That
// holder's success doesn't spare the run, so the run is not a standby.
func (p *profiler) isBehindOtherWork(w *waiter) bool {
	g, taken := p.table.current(w.key, p.clock.now)
	if !taken || g.Cooling {
		return false
	}
	if !p.isRun(&g) {
		return true
	}
	end := p.table.job(w.key).Running.PeriodEnd
	return end != 0 && end <= w.options.Start
}

// isRun reports whether a current grant is a run of its key's job.
func (p *profiler) isRun(g *lock.Grant) bool {
	if g.Slots > 1 {
		return false
	}
	j := p.table.job(g.Key)
	return j != nil && j.Running.Token == g.Token
}

// markOf returns the start of an acquire's wait in an account, which may be nil.
func (p *profiler) markOf(w *waiter, a *contention.Account) (m contention.Mark) {
	var earlier contention.Mark
	if w.waited > 0 {
		earlier = p.interrupted.get(w.claim)
	}
	continued := false
	if a != nil {
		m, continued = a.Mark(p.clock.now, earlier)
	}
	if continued || !p.ledger.Expects(p.clock.now, w.parsedAt) {
		return m
	}

	var behind *lock.Grant
	g, taken := p.table.current(w.key, p.clock.now)
	if taken && w.state == parked {
		behind = &g
	}
	p.ledger.Backdate(p.clock.now, &m, w.parsedAt, behind)
	return m
}

// explain returns why an acquire has waited until now. own is the token of its grant, or 0.
func (p *profiler) explain(w *waiter, own uint64) contention.Verdict {
	waited := p.clock.now - w.parsedAt
	if a := w.profiled.Account(); a != nil {
		return a.Explain(p.clock.now, &w.mark, waited, own)
	}

	// This attempt hasn't been in the queue, but the wait can have begun before it.
	beganEarlier := w.waited > 0 || p.ledger.Expects(p.clock.now, w.parsedAt)
	if p.ledger == nil || !beganEarlier {
		return contention.Verdict{}
	}
	a := p.ledger.Find(w.key)
	m := p.markOf(w, a)
	if a == nil {
		return p.ledger.Explain(&m, waited)
	}
	return a.Explain(p.clock.now, &m, waited, own)
}

var causeKinds = [...]CauseKind{
	contention.OneHolder: CauseHolder, contention.Queue: CauseQueue, contention.Cooled: CauseCooldown,
	contention.Paused: CausePause, contention.NoLeader: CauseNoLeader, contention.Mixed: CauseMixed,
}

// causeOf completes the ledger's verdict with what only the acquire knows.
func (p *profiler) causeOf(w *waiter, v *contention.Verdict) WaitCause {
	c := WaitCause{Kind: causeKinds[v.Reason], Explains: v.Part, Token: v.Token, Holder: v.Client, Held: v.Held}
	half := (p.clock.now - w.parsedAt) / 2
	switch v.Reason {
	case contention.Unknown:
		commit := w.commitTime(p.clock.now)
		foundFree := p.ledger != nil && w.profiled.Account() == nil
		if foundFree && commit > max(half, slowCommit) {
			return WaitCause{Kind: CauseCommit, Explains: commit}
		}
	case contention.OneHolder:
		c.Writer = w.writerAhead(c.Holder)
	case contention.Queue:
		wasNext := w.position <= 1 && w.attempt <= 1 // in a long queue, even quick hand-overs add up
		if wasNext && v.HandOver > half {
			return WaitCause{Kind: CauseCommit, Explains: v.HandOver}
		}
		slots := w.share().Slots
		if slots > 1 && int64(v.Holders) >= int64(slots) {
			c.Slots = slots
		} else {
			c.Writer = w.writerAhead(lock.Holder{})
		}
	}
	return c
}

// noteWriter remembers the exclusive waiter at the head of the queue, if a parked acquire would otherwise fit beside the holders.
func (w *waiter) noteWriter(p *prospect) {
	first := w.queue.waiters.first()
	couldJoin := w.slots() > 1 && p.held && w.fits(&p.current, p.held)
	if couldJoin && first.slots() == 1 {
		w.options.writer = new(first.session.holder)
	}
}

// writerAhead returns WaitCause.Writer. A writer whose own hold is blamed for the wait needs no second mention.
func (w *waiter) writerAhead(blamed lock.Holder) string {
	if w.options == nil || w.options.writer == nil || *w.options.writer == blamed {
		return ""
	}
	return cmp.Or(w.options.writer.Name, w.options.writer.Addr)
}

// commitTime returns how long the server has worked on the grant of an acquire. For a free key, that includes the wait for the
// entry before it.
func (w *waiter) commitTime(now time.Duration) time.Duration {
	switch {
	case w.proposedAt == 0:
		return 0
	case w.profiled.Account() != nil:
		return now - w.proposedAt
	}
	return now - w.waitStart - w.waited
}

// onlyStandbys reports whether a key has waiters, and each is a standby.
func (p *profiler) onlyStandbys(key string) bool {
	a := p.ledger.Find(key)
	return a != nil && a.OnlyStandbys(p.clock.now)
}
