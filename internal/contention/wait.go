package contention

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Reason is what explains more than half of one wait.
type Reason uint8

// The reasons.
const (
	Unknown Reason = iota // a part of the wait that this node hasn't seen could change the answer
	OneHolder
	Queue // several grants, and the hand-overs between them
	Cooled
	Paused
	NoLeader
	Mixed // nothing does
)

// Verdict is why one acquire waited.
type Verdict struct {
	Reason Reason
	Part   time.Duration // of the wait

	// The grant of OneHolder. With Cooled, the one before the cooldown, unless it took several to explain the wait.
	Token  uint64
	Client lock.Holder
	Held   time.Duration
}

// sums are what an account would have charged one waiter since it was opened. They only grow, so the charges of a wait
// are the difference between two readings.
type sums struct {
	share                            time.Duration // to a grant that has lasted all the time
	queue, cooldown, pause, election time.Duration
}

func (s *sums) addVacancy(why Cause, passed time.Duration) {
	switch why {
	case Cooldown:
		s.cooldown += passed
	case Pause:
		s.pause += passed
	case Election:
		s.election += passed
	default:
		s.queue += passed
	}
}

// Mark is the start of a wait in the sums of an account. The zero Mark is none.
type Mark struct {
	sums
	opening uint64 // of the account; 0 for a wait that has met none
}

// pastGrant is an ended grant that may yet explain a wait.
type pastGrant struct {
	token       uint64
	client      lock.Holder
	from, to    time.Duration // in sums.share
	ended, held time.Duration
}

// lastCooldown names the cooldown that began last.
type lastCooldown struct {
	token  uint64 // of the grant before it
	client lock.Holder
	from   time.Duration // in sums.cooldown
}

// remember adds an ended grant to the past ones.
//
// Invariant: a past grant has been charged at least the time since its end. Any other can't explain half of a wait that
// still lasts. So each is longer than all later ones together, and there are a few dozen at most, however long the queue is.
func (a *Account) remember(g pastGrant) {
	a.past = slices.DeleteFunc(a.past, func(p pastGrant) bool { return p.to-p.from <= g.ended-p.ended })
	a.past = append(a.past, g)
}

// Cool names the grant after which the key cools down.
func (a *Account) Cool(token uint64, client lock.Holder) {
	if token != a.cooling.token {
		a.cooling = lastCooldown{token, client, a.sums.cooldown}
	}
}

// Mark returns the start of a wait that reaches the account now. earlier is the Mark of an earlier attempt, or zero.
func (a *Account) Mark(now time.Duration, earlier Mark) (m Mark, continued bool) {
	if earlier.opening == a.opening {
		return earlier, true
	}
	a.advance(now)
	return Mark{a.sums, a.opening}, false
}

// Backdate adds what a returning waiter has waited before it reached this node, like Ledger.Return does for the profile.
// began is the start of its wait. behind is the grant or the cooldown that it finds, or nil.
func (l *Ledger) Backdate(now time.Duration, m *Mark, began time.Duration, behind *lock.Grant) {
	outage := l.term
	if l.knowsLastServed {
		outage = min(l.lastServed, l.term)
	}
	m.election -= now - max(began, outage)
	if behind == nil || behind.Holders > 1 {
		return
	}

	// The table's clock stands still between two leaders.
	age := l.term - behind.Since
	before := max(0, min(outage-began, age))
	if behind.Cooling {
		m.cooldown -= before
		return
	}
	m.share -= before
	m.queue -= before
}

// Explain returns the reason of a wait that has taken waited until now. It never names the waiter's own grant.
func (a *Account) Explain(now time.Duration, m *Mark, waited time.Duration, own uint64) Verdict {
	a.advance(now)
	v := m.judge(&a.sums, waited)
	switch v.Reason {
	case Queue:
		if g := a.mostCharged(now, m, own); g.Part > v.whole/2 {
			g.Part = min(g.Part, waited)
			return g
		}
	case Cooled:
		last := a.sums.cooldown - a.cooling.from
		if a.cooling.from == 0 || last > v.whole/2 {
			v.Token, v.Client = a.cooling.token, a.cooling.client
		}
	}
	return v.Verdict
}

// Explain is like Account.Explain, for a wait that has met no account.
func (m *Mark) Explain(waited time.Duration) Verdict { return m.judge(&sums{}, waited).Verdict }

// judgement is a Verdict that doesn't tell one holder from a queue yet.
type judgement struct {
	Verdict
	whole time.Duration // of the wait; a client's figure can be a little too small
}

func (m *Mark) judge(now *sums, waited time.Duration) judgement {
	parts := [...]time.Duration{
		Queue: now.queue - m.queue, Cooled: now.cooldown - m.cooldown, Paused: now.pause - m.pause, NoLeader: now.election - m.election,
	}
	var seen time.Duration
	most := Unknown
	for reason, part := range parts {
		seen += part
		if part > parts[most] {
			most = Reason(reason)
		}
	}

	j := judgement{whole: max(waited, seen)}
	unseen := j.whole - seen
	switch {
	case parts[most] > j.whole/2:
		j.Reason, j.Part = most, min(parts[most], waited)
	case seen > 0 && parts[most]+unseen <= j.whole/2:
		j.Reason = Mixed
	}
	return j
}

// mostCharged returns the grant that has been charged most for a wait, if that can be more than half.
func (a *Account) mostCharged(now time.Duration, m *Mark, own uint64) (most Verdict) {
	consider := func(g *pastGrant) {
		part := g.to - max(g.from, m.share)
		if part > most.Part && g.token != own {
			most = Verdict{OneHolder, part, g.token, g.client, g.held}
		}
	}
	for i := range a.past {
		consider(&a.past[i])
	}
	if h := &a.first; h.debtor != nil {
		consider(&pastGrant{token: a.firstToken, client: h.client, from: h.from, to: a.sums.share, held: now - h.began})
	}
	return most
}
