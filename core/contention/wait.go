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

	// With Queue: the part in which the key had no holder, and how many it usually had in the rest.
	HandOver time.Duration
	Holders  int

	behind debtorID // of OneHolder
}

// sums are what an account would have charged one waiter since it was opened. They only grow, so the charges of a wait
// are the difference between two readings.
type sums struct {
	share                            time.Duration // to a grant that has lasted all the time
	queue, cooldown, pause, election time.Duration
	handOver                         time.Duration // a part of queue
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
		s.handOver += passed
	}
}

// Mark is the start of a wait in the sums of an account. The zero Mark is none.
type Mark struct {
	sums
	opening uint64 // of the account; 0 for a wait that has met none

	// The part of the wait before the leadership. It is divided only when the wait is explained, because the first waiters return
	// before the ledger knows the outage.
	beforeLeadership time.Duration
	age              time.Duration // at the start of the leadership, of the grant or the cooldown that the waiter found
	cooling          bool
}

// pastGrant is an ended grant that may yet explain a wait.
type pastGrant struct {
	token       uint64
	client      lock.Holder
	from, to    time.Duration // in sums.share
	ended, held time.Duration
	debtor      debtorID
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
	return Mark{sums: a.sums, opening: a.opening}, false
}

// Backdate adds what a returning waiter has waited before it reached this node, like Ledger.Return does for the profile.
// began is the start of its wait. behind is the grant or the cooldown that it finds, or nil.
func (l *Ledger) Backdate(now time.Duration, m *Mark, began time.Duration, behind *lock.Grant) {
	m.election -= now - l.leadership
	m.beforeLeadership = l.leadership - began
	if behind != nil && behind.Holders <= 1 {
		// The table's clock stands still between two leaders.
		m.age, m.cooling = max(0, l.leadership-behind.Since), behind.Cooling
	}
}

// start returns the sums at the start of a wait. While the outage is unknown, the time before the leadership counts as unseen.
func (l *Ledger) start(m *Mark) sums {
	start := m.sums
	if !l.knowsLastServed {
		return start
	}
	inOutage := min(m.beforeLeadership, max(0, l.leadership-l.lastServed))
	start.election -= inOutage

	before := min(m.beforeLeadership-inOutage, m.age)
	if m.cooling {
		start.cooldown -= before
		return start
	}
	start.share -= before
	start.queue -= before
	return start
}

// Explain returns the reason of a wait that has taken waited until now. It never names the waiter's own grant.
func (a *Account) Explain(now time.Duration, m *Mark, waited time.Duration, own uint64) Verdict {
	a.advance(now)
	start := a.ledger.start(m)
	v := judge(&start, &a.sums, waited)
	switch v.Reason {
	case Queue:
		g := a.mostCharged(now, &start, own)
		if g.Part > v.whole/2 {
			g.Part = min(g.Part, waited)
			return g
		}
		v.HandOver = a.sums.handOver - start.handOver
		held, share := a.sums.queue-start.queue-v.HandOver, a.sums.share-start.share
		v.Holders = int((held + share/2) / max(1, share))
	case Cooled:
		last := a.sums.cooldown - a.cooling.from
		if a.cooling.from == 0 || last > v.whole/2 {
			v.Token, v.Client = a.cooling.token, a.cooling.client
		}
	}
	return v.Verdict
}

// Explain is like Account.Explain, for a wait that has met no account.
func (l *Ledger) Explain(m *Mark, waited time.Duration) Verdict {
	start := l.start(m)
	return judge(&start, &sums{}, waited).Verdict
}

// judgement is a Verdict that doesn't tell one holder from a queue yet.
type judgement struct {
	Verdict
	whole time.Duration // of the wait; a client's figure can be a little too small
}

func judge(start, now *sums, waited time.Duration) judgement {
	parts := [...]time.Duration{
		Queue: now.queue - start.queue, Cooled: now.cooldown - start.cooldown,
		Paused: now.pause - start.pause, NoLeader: now.election - start.election,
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
func (a *Account) mostCharged(now time.Duration, start *sums, own uint64) (most Verdict) {
	consider := func(g *pastGrant) {
		part := g.to - max(g.from, start.share)
		if part > most.Part && g.token != own {
			most = Verdict{Reason: OneHolder, Part: part, Token: g.token, Client: g.client, Held: g.held, behind: g.debtor}
		}
	}
	for i := range a.past {
		consider(&a.past[i])
	}
	if h := &a.first; h.debtor != nil {
		consider(&pastGrant{token: a.firstToken, client: h.client, from: h.from, to: a.sums.share, held: now - h.began, debtor: h.debtor.debtorID})
	}
	return most
}
