package replica

import (
	"cmp"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// recoveryCause says why a new leader must commit a recovery.
type recoveryCause int

const (
	noRecovery       recoveryCause = iota
	discardedLocks                 // the cluster starts on a data directory whose locks were discarded
	unfinishedWait                 // the founders stopped waiting for earlier leases, to allow a restore
	lostEntries                    // the log may lack committed entries, because it is torn or older than the marker
	interruptedWrite               // a power cut tore a write that was never acknowledged
	skippedElsewhere               // the log is complete, but a member has skipped more tokens with other data
	outdatedData                   // the leader owes its election to data that may be an old copy
)

// concernsTail reports whether the recovery makes the leader's tail intact.
func (c recoveryCause) concernsTail() bool { return c == lostEntries || c == interruptedWrite }

// recoveryDecision is the next thing that a new leader must commit before it serves.
type recoveryDecision struct {
	cause    recoveryCause
	recovery lock.Recovery // the tokens to skip and the grace period
	// lifeAfter is the generation that a new life must exceed, or 0 if the identity stays.
	lifeAfter uint64
	// counter is the token to which the counter must rise, or 0. It is set only when no recovery is due.
	counter uint64
}

// decideRecovery decides every automatic recovery. It depends only on its argument. After the leader has committed a
// recovery, it asks again with new evidence.
func decideRecovery(e recoveryEvidence) recoveryDecision {
	d := recoveryDecision{cause: e.cause()}
	mustWait := false
	switch d.cause {
	case noRecovery:
		d.counter = e.regainedCounter()
		return d
	case outdatedData: // probably nothing is lost, and if it is, the tokens still follow the clock
		d.recovery = lock.CrashRecovery(graceAfterCrash(e.longestLease, e.fullGrace))
		return d
	case discardedLocks:
		mustWait = !e.leasesEnded
		d.recovery = lock.Recovery{Skipped: e.grantedSkipped, Jump: reachedStep}
	case unfinishedWait:
		mustWait = true
	case lostEntries:
		mustWait = !e.followsIdleStop
		d.recovery = lock.Recovery{Skipped: e.everSkipped(), Jump: e.jumpAfterLoss()}
	case interruptedWrite: // the jump lets fences hold even if damage has looked like a power cut
		d.recovery = lock.Recovery{Skipped: e.everSkipped(), Jump: lock.TailJump}
	case skippedElsewhere:
		d.recovery = lock.Recovery{Skipped: e.markerSkipped, Jump: lock.TailJump}
	}

	// A Grace of 0 would end a running grace period. Any other value can only extend it.
	d.recovery.Grace = e.graceLeft
	if mustWait {
		d.recovery.Grace = e.fullGrace
	}

	if d.cause.concernsTail() {
		d.lifeAfter = e.undoneGeneration()
	}
	return d
}

// cause returns the cause of the recovery that is due first.
func (e recoveryEvidence) cause() recoveryCause {
	if e.isFirstEpoch {
		return e.causeAtFirstEpoch()
	}

	// A lossless leader was elected only by lossless nodes, so it has all committed entries.
	hasAllEntries := e.isLossless && e.everSkipped() <= e.skipped
	switch {
	case e.isTorn && hasAllEntries:
		return interruptedWrite
	case e.isTorn:
		return lostEntries
	case e.markerSkipped > e.skipped:
		return skippedElsewhere
	case e.isInDoubt:
		return outdatedData
	}
	return noRecovery
}

func (e recoveryEvidence) causeAtFirstEpoch() recoveryCause {
	switch {
	case e.hasGrantedFile:
		return discardedLocks
	case e.owesWait && !e.leasesEnded:
		return unfinishedWait
	}
	return noRecovery
}

// graceAfterCrash returns the length of the grace period for outdated data. longestLease is 0 if it is unknown.
func graceAfterCrash(longestLease, fullGrace time.Duration) time.Duration {
	return min(cmp.Or(longestLease, fullGrace), fullGrace)
}

// everSkipped returns how many tokens may have been skipped before the end of the log was lost.
func (e recoveryEvidence) everSkipped() uint64 { return max(e.markerSkipped, e.servedSkipped) }

// jumpAfterLoss returns how many tokens to skip for lost entries. The long jump also ends the renewals of all grants,
// because any of them may have expired in those entries.
func (e recoveryEvidence) jumpAfterLoss() uint64 {
	if e.followsIdleStop { // a developer may switch between two directories more often than long jumps would allow
		return lock.TailJump
	}
	lostAdminsRecovery := e.everSkipped() >= e.skipped+lock.TokenJump
	if e.lostSeveralWrites || lostAdminsRecovery {
		return lock.TokenJump
	}
	return lock.TailJump
}

// regainedCounter returns the token that brings the counter back to the time in grantedFile, or 0 if it isn't behind.
// The recovery or restore that follows a loss has skipped the rest of that reachedStep.
func (e recoveryEvidence) regainedCounter() uint64 {
	if e.isFirstEpoch || e.reached >= e.grantedReached {
		return 0
	}
	return e.grantedReached + e.skipped
}

// undoneGeneration returns the generation of the later life that the voters give up, or 0. Clients that have used
// that life refuse every earlier one.
func (e recoveryEvidence) undoneGeneration() uint64 {
	if e.undoneRank <= e.generation {
		return 0
	}
	return e.undoneRank
}
