package replica

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The token counter follows the wall clock, so that tokens rise after a return to an older copy of the data. No node
// can notice such a return: the copy may include its memory. So the leader compares before every grant.
//
// Invariant: while the clock is right, no token exceeds its time in microseconds plus the skipped tokens, and each is
// less than maxTokenLag below that. So a later grant has a higher token, in whichever copy. After a grant under a fast
// clock, that holds again when the right time has caught up: see token_time.go.
//
// Invariant: on a majority of the voters, the write with a grant moves the counter by less than lock.TailJump. So the tokens
// rise after that write is torn, however the next leader's clock is set. DESIGN.md has the argument.

const (
	// maxTokenLag is how far the counter may be behind the clock at a grant. A copy is older than this when it returns.
	maxTokenLag = time.Second
	// maxSharedStep is the longest step in an entry with grants. The rest of lock.TailJump is for the commands of one write.
	maxSharedStep = 16500 * time.Millisecond
	// stepInterval is the time between steps without a grant. With maxTokenLag and a late timer, it fits into maxSharedStep.
	stepInterval = 15 * time.Second
	// maxSteppedQuiet is how long those steps continue after a grant. It covers hourly jobs, and spares an unused server's disk.
	maxSteppedQuiet = 2 * time.Hour
	// maxClockGain is how much more than its own running time a process adds to the counter. It limits the damage of a
	// clock that is far ahead to less than lock.TokenJump.
	maxClockGain = 365 * 24 * time.Hour
)

// tokenClock limits how far one process moves the counter. Only the proposing loop uses it.
type tokenClock struct {
	started time.Time
	gained  uint64 // tokens
	highest uint64 // the token up to which steps are counted in gained
	warned  bool
}

func microseconds(d time.Duration) uint64 { return uint64(d.Microseconds()) }

// step returns by how much to raise a counter from its last token towards a higher target, or 0. A step that is repeated counts
// only once, because raft refuses many entries in a row during a leadership transfer.
func (c *tokenClock) step(last, target uint64) (step uint64, limited bool) {
	lag := target - last
	counted := max(c.highest, last) - last
	allowed := microseconds(maxClockGain+time.Since(c.started)) - c.gained + counted
	step = min(lag, allowed)
	if step < microseconds(maxTokenLag) {
		step = 0
	}
	if step > counted {
		c.gained += step - counted
		c.highest = last + step
	}
	return step, lag > allowed+microseconds(maxTokenLag)
}

func (r *Replica) wallClock() time.Time {
	if r.opts.WallClock != nil {
		return r.opts.WallClock()
	}
	return time.Now()
}

// readClock returns the time of day in microseconds, at least 1.
func (r *Replica) readClock() uint64 { return uint64(max(1, r.wallClock().UnixMicro())) }

// counterStep raises the counter to a token.
type counterStep struct {
	token  uint64
	length uint64 // in tokens; 0 if no step is due
}

// takeStep returns the step towards a time of day, and counts it against maxClockGain.
func (r *Replica) takeStep(now uint64) counterStep {
	var last, target uint64
	r.view(func(m *lock.Machine) {
		if m.NextToken() > 0 {
			last, target = m.NextToken()-1, min(now-1+min(m.Skipped(), lock.MaxClockToken), lock.MaxClockToken)
		}
	})
	if target <= last {
		return counterStep{}
	}
	length, limited := r.tokenClock.step(last, target)
	if limited && !r.tokenClock.warned {
		r.tokenClock.warned = true
		r.log.Warn("the clock is more than a year ahead of the fencing tokens; check it. If it is right, restart this server until this warning stops", "clock", r.wallClock())
	}
	return counterStep{token: last + length, length: length}
}

// counterEntry returns an entry that raises the counter to a token.
func counterEntry(token uint64) []byte {
	return lock.AppendEntry(nil, &lock.Entry{Commands: []lock.Command{{Kind: lock.KindClock, Token: token}}})
}

// movesCounter reports whether an entry may raise the counter by more than its commands use up.
func movesCounter(e *lock.Entry) bool {
	beginsEpoch := e.First != 0
	hasStep := len(e.Commands) > 0 && e.Commands[0].Kind == lock.KindClock
	return beginsEpoch || hasStep
}

// followClock adds a short step to a proposal with grants, or commits a long one. It reports whether the proposal may follow.
// Otherwise it has told the service, or the service has given the proposal up.
func (ri *raftInstance) followClock(next *proposal) (proceed bool) {
	if !next.grants {
		return true
	}
	now := ri.r.readClock()
	ri.lastGrant = clockReading{epoch: next.epoch, wall: now, at: time.Now()}
	step := ri.r.takeStep(now)
	if step.length == 0 {
		return true
	}
	if step.length <= microseconds(maxSharedStep) {
		next.addStep(step.token)
		return true
	}

	p := &ri.r.proposing
	_, err := ri.apply(counterEntry(step.token), func() { p.settle(next, ri.r.service.Refused) })
	if err != nil {
		ri.refuse(next)
		return false
	}
	return p.isInFlight(next)
}

// addStep makes a step the first command of the entry.
func (p *proposal) addStep(token uint64) {
	var e lock.Entry
	if err := lock.DecodeEntry(p.data, &e); err != nil {
		panic(err) // lock.AppendEntry encodes only what can be decoded
	}
	e.Commands = slices.Insert(e.Commands, 0, lock.Command{Kind: lock.KindClock, Token: token})
	p.data = lock.AppendEntry(nil, &e)
	p.hasStep = true
}

// hideStep removes the step from the entry's outcome, because the service finds its commands by their positions.
func (p *proposal) hideStep(out *lock.Outcome) {
	if !p.hasStep {
		return
	}
	out.Results = out.Results[1:]
	for i := range out.Runs {
		out.Runs[i].Applied = max(0, out.Runs[i].Applied-1) // an expired run ends even before the step
	}
}

// clockReading is the time of day at which a leader proposed grants.
type clockReading struct {
	epoch uint64    // 0 before the first reading
	wall  uint64    // in microseconds; a time.Time would be compared by its monotonic part
	at    time.Time // for the monotonic time since then
}

// stepBetweenGrants commits a step if one is due, so that the step of the next grant is short. It doesn't follow a clock that
// has jumped forward since the last grant.
func (ri *raftInstance) stepBetweenGrants() {
	last := ri.lastGrant
	quiet := time.Since(last.at)
	isInUse := ri.r.proposing.serves(last.epoch) && quiet <= maxSteppedQuiet
	if !isInUse {
		return
	}
	expected := last.wall + microseconds(quiet)
	step := ri.r.takeStep(min(ri.r.readClock(), expected))
	if step.length == 0 {
		return
	}
	_, _ = ri.apply(counterEntry(step.token), func() {}) // after a failure, the next step is longer
}
