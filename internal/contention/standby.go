package contention

// maxStandbys is the longest queue that can be the standbys of an election.
const maxStandbys = 8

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
	settled := behind.renewed || patience == Rerun
	return settled && sameCommand(waiter, behind.program)
}

// StandsBy reports whether a waiter is a standby now, or was one until the grant that it is about to get.
func (p Place) StandsBy() bool {
	a := p.account
	return a != nil && a.laneStandsBy(&a.lanes[p.lane])
}

// StoodBy reports whether a wait that ends now was that of a standby. A waiter that something else has held up was none,
// even if its last predecessor is its own kind.
func (p Place) StoodBy(v *Verdict) bool {
	if !p.StandsBy() {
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

// OnlyStandbys reports whether a key has waiters, and all of them are standbys.
func (a *Account) OnlyStandbys() bool {
	for i := range a.lanes {
		if l := &a.lanes[i]; l.waiting > 0 && !a.laneStandsBy(l) {
			return false
		}
	}
	return a.waiting > 0
}

func (a *Account) laneStandsBy(l *lane) bool {
	behind := debtorID{cause: a.vacancy}
	switch {
	case a.holders > 0:
		behind = a.current().debtorID
	case a.released != nil:
		behind = a.released.debtorID
	}
	return standsBy(l.program, l.patience, behind, a.waiting)
}
