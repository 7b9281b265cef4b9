package replica

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The token counter follows the wall clock, so that tokens rise after a return to an older copy of the data. No node
// can notice such a return: the copy may include its memory. So the leader compares before every grant.
//
// Invariant: while the clock is right, no token exceeds its time in microseconds plus the skipped tokens, and each is
// less than maxTokenLag below that. So a later grant has a higher token, in whichever copy. After a grant under a fast
// clock, that holds again when the right time has caught up: see tokentime.go.

const (
	// maxTokenLag is how far the counter may be behind the clock at a grant. A copy is older than this when it returns.
	maxTokenLag = time.Second
	// maxClockGain is how much more than its own running time a process adds to the counter. It limits the damage of a
	// clock that is far ahead to less than lock.TokenJump.
	maxClockGain = 365 * 24 * time.Hour
)

// tokenClock limits how far one process moves the counter. Only the proposing loop uses it.
type tokenClock struct {
	started time.Time
	gained  uint64 // tokens
	warned  bool
}

func microseconds(d time.Duration) uint64 { return uint64(d.Microseconds()) }

// step returns by how much to raise a counter that is lag tokens behind, or 0.
func (c *tokenClock) step(lag uint64) (step uint64, limited bool) {
	allowed := microseconds(maxClockGain+time.Since(c.started)) - c.gained
	step = min(lag, allowed)
	if step < microseconds(maxTokenLag) {
		step = 0
	}
	c.gained += step
	return step, lag > allowed+microseconds(maxTokenLag)
}

func (r *Replica) wallClock() time.Time {
	if r.opts.WallClock != nil {
		return r.opts.WallClock()
	}
	return time.Now()
}

// clockEntry returns the entry that must precede the next grants, or nil.
//
// It is an entry of its own, and so a write of its own. A damaged last write then loses either the step or the grants
// after it. lock.TailJump covers those, however the next leader's clock is set.
func (r *Replica) clockEntry() []byte {
	var last, target uint64
	r.view(func(m *lock.Machine) {
		if m.Level() >= lock.IdentityLevel && m.NextToken() > 0 {
			now := uint64(max(1, r.wallClock().UnixMicro()))
			last, target = m.NextToken()-1, min(now-1+min(m.Skipped(), lock.MaxClockToken), lock.MaxClockToken)
		}
	})
	if target <= last {
		return nil
	}
	step, limited := r.tokenClock.step(target - last)
	if limited && !r.tokenClock.warned {
		r.tokenClock.warned = true
		r.log.Warn("the clock is more than a year ahead of the fencing tokens; check it. If it is right, restart this server until this warning stops", "clock", r.wallClock())
	}
	if step == 0 {
		return nil
	}
	return counterEntry(last + step)
}

// counterEntry returns an entry that raises the counter to a token.
func counterEntry(token uint64) []byte {
	return lock.AppendEntry(nil, &lock.Entry{Commands: []lock.Command{{Kind: lock.KindClock, Token: token}}})
}

// followClock commits the clockEntry, if one is due. It reports whether the proposal may follow. Otherwise it has told
// the service, or the service has given the proposal up.
func (g *generation) followClock(next *proposal) (proceed bool) {
	if !next.grants {
		return true
	}
	data := g.r.clockEntry()
	if data == nil {
		return true
	}
	p := &g.r.proposing
	_, err := g.apply(data, func() { p.settle(next, g.r.service.Refused) })
	if err != nil {
		g.refuse(next)
		return false
	}
	return p.isInFlight(next)
}
