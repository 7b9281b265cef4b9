package contention

import "time"

const (
	// maxStandbys is the longest queue that can be the standbys of an election.
	maxStandbys = 8
	// leaderHold is how long an exclusive grant must have lasted before its holder counts as the leader of an election.
	// Copies of a program that take turns release the lock sooner.
	leaderHold = 5 * time.Minute
)

// Patience is what a request says about the purpose of its wait.
type Patience uint8

// The kinds of waits.
const (
	Limited   Patience = iota
	Unlimited          // a standby, if the holder looks like the leader of an election
	Rerun              // the run of a job without a period: a standby, if the holder looks like the same job
	Standby
)

// standsBy is the only rule that identifies a standby: a waiter whose purpose is to take over if the holder fails.
//
// Most libraries wait without a limit by default, so that alone says nothing. The holder must look like the leader of an
// election among copies of one program. In a long queue, work piles up.
func standsBy(waiter Program, patience Patience, behind debtorID, queue int) bool {
	switch {
	case patience == Standby:
		return true
	case patience == Limited, queue > maxStandbys:
		return false
	case patience == Rerun && behind.cause != Held:
		return behind.cause == Cooldown
	}
	settled := behind.leads || patience == Rerun
	return settled && sameCommand(waiter, behind.program)
}

// StandsBy reports whether a waiter is a standby now, or was one until the grant that it is about to get.
// v is the reason of its wait so far. A waiter that has mostly waited behind a leader remains a standby when another
// copy takes over, or its long wait would suddenly count.
func (p Place) StandsBy(v *Verdict) bool {
	a := p.account
	if a == nil {
		return false
	}
	l := &a.lanes[p.lane]
	waitedForLeader := v.Reason == OneHolder && v.behind.leads && sameCommand(l.program, v.behind.program)
	return a.laneStandsBy(l) || waitedForLeader && p.MayStandBy()
}

// MayStandBy reports whether an undeclared waiter will be a standby if the holder keeps its grant for leaderHold.
// Until then its wait counts as contention, but must not raise an alert, because every election begins that way.
func (p Place) MayStandBy() bool {
	a := p.account
	if a == nil {
		return false
	}
	l, behind := &a.lanes[p.lane], a.obstacle()
	if behind.cause == HandOver || behind.cause == Election { // the next holder isn't known yet
		behind.program = l.program
	}
	behind.leads = behind.leads || a.first.mayLead || a.holders == 0
	return l.patience == Unlimited && standsBy(l.program, l.patience, behind, a.waiting)
}

// StoodBy reports whether a wait that ends now was that of a standby. A waiter that something else has held up was none,
// even if its last predecessor is its own kind.
func (p Place) StoodBy(v *Verdict, how Ending) bool {
	// Without the protocol's extension, an unlimited wait is a series of attempts that each time out before leaderHold.
	repeats := how == TimedOut && v.Reason == OneHolder && p.MayStandBy()
	if repeats {
		return sameCommand(p.account.lanes[p.lane].program, v.behind.program)
	}
	if !p.StandsBy(v) {
		return false
	}
	a := p.account
	l := &a.lanes[p.lane]
	switch v.Reason {
	case OneHolder:
		return standsBy(l.program, l.patience, v.behind, a.waiting)
	case Paused:
		return standsBy(l.program, l.patience, debtorID{cause: Pause}, a.waiting)
	}
	return true
}

// OnlyStandbys reports whether a key has waiters, and all of them are standbys of its current holder.
func (a *Account) OnlyStandbys(now time.Duration) bool {
	a.advance(now)
	for i := range a.lanes {
		if l := &a.lanes[i]; l.waiting > 0 && !a.laneStandsBy(l) {
			return false
		}
	}
	return a.waiting > 0
}

func (a *Account) laneStandsBy(l *lane) bool {
	return standsBy(l.program, l.patience, a.obstacle(), a.waiting)
}

// obstacle returns what the waiters wait for now, or what they waited for last if the key is being handed over.
func (a *Account) obstacle() debtorID {
	switch {
	case a.holders > 0:
		return a.current().debtorID
	case a.released != nil:
		return a.released.debtorID
	}
	return debtorID{cause: a.vacancy}
}

// noteLeader moves the only holder to the debtor of a leader, if its grant has lasted leaderHold by then. The waiting before
// that moment stays with the old debtor, so it counts as contention.
func (a *Account) noteLeader(until time.Duration) {
	h := &a.first
	leadsFrom := h.began + leaderHold
	if !h.mayLead || until < leadsFrom {
		return
	}
	a.chargeCauses(leadsFrom)
	a.settle(h.debtor, -1)
	h.debtor, h.mayLead = a.debtor(debtorID{program: h.debtor.program, leads: true}), false
	a.settle(h.debtor, 1)
}
