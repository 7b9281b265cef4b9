package contention

import "time"

// maxStandbys is the longest queue of a job's runs that can be its standbys.
const maxStandbys = 8

// Patience is what a request says about the purpose of its wait.
type Patience uint8

// The kinds of waits.
const (
	Limited Patience = iota
	Rerun            // the run of a job without a period: a standby, if the holder is a run too
	Standby
)

// standsBy is the only rule that identifies a standby: a waiter whose purpose is to take over if the holder fails.
// In a long queue of a job's runs, work piles up.
func standsBy(patience Patience, behind debtorID, queue int) bool {
	switch {
	case patience == Standby:
		return true
	case patience == Limited, queue > maxStandbys:
		return false
	case behind.cause != Held:
		return behind.cause == Cooldown
	}
	return behind.isRun
}

// StandsBy reports whether a waiter is a standby now, or was one until the grant that it is about to get.
func (p Place) StandsBy() bool {
	return p.account != nil && p.account.laneStandsBy(&p.account.lanes[p.lane])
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
		return standsBy(l.patience, v.behind, a.waiting)
	case Paused:
		return standsBy(l.patience, debtorID{cause: Pause}, a.waiting)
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
	return standsBy(l.patience, a.obstacle(), a.waiting)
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
