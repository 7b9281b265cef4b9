package replica

import (
	"errors"
	"fmt"

	"github.com/ticketing-io/ticketing/core/lock"
)

// This file commits what decideRecovery decides. It chooses no numbers of its own.
//
// Invariant: the evidence for a recovery lasts until that recovery is committed. So if a leader fails between two
// entries, the next leader finds what is still due.

// maxRecoveryRounds limits the decisions in one attempt to serve. Three are enough, unless new evidence arrives meanwhile.
const maxRecoveryRounds = 5

var errRecoveryStillDue = errors.New("another recovery is due")

// firstEpochRecovery returns the recovery that belongs into the entry of a cluster's first epoch, if any. It can't have an
// entry of its own, because after that epoch, grantedFile no longer shows a loss.
func (ri *raftInstance) firstEpochRecovery() []lock.Command {
	e := ri.collectEvidence()
	if !e.isFirstEpoch {
		return nil
	}
	d := decideRecovery(e)
	if d.cause == noRecovery {
		return nil
	}
	ri.r.logRecovery(e, d)
	return ri.r.recoveryCommands(d)
}

// recoverAutomatically commits everything that is due after a leader has begun its epoch. Each recovery starts another
// epoch, so it takes and returns the current one.
//
// It recovers the tail only once. After a rival's vote request for a later term, mendTail leaves the tail as it is, although
// raft may have rejected that request and kept this leader. No further recovery in this term would change that.
func (ri *raftInstance) recoverAutomatically(epoch uint64) (uint64, error) {
	hasRecoveredTail := false
	term := ri.raft.CurrentTerm()
	isInDoubt := term != ri.judgedTerm && ri.wasElectedInDoubt(term)
	for range maxRecoveryRounds {
		e := ri.collectEvidence()
		e.isTorn = e.isTorn && !hasRecoveredTail
		if isInDoubt {
			e.isInDoubt, e.longestLease = true, ri.r.longestLease()
		}
		d := decideRecovery(e)
		if d.cause == noRecovery {
			ri.judgedTerm = term
			return epoch, ri.raiseCounter(d.counter)
		}

		var err error
		epoch, err = ri.commitRecovery(d)
		if err != nil {
			return 0, err
		}
		ri.r.logRecovery(e, d)
		hasRecoveredTail = hasRecoveredTail || d.cause.concernsTail()
		isInDoubt = isInDoubt && d.cause != outdatedData
	}
	return 0, errRecoveryStillDue
}

// commitRecovery commits a recovery, and returns the epoch that it starts.
func (ri *raftInstance) commitRecovery(d recoveryDecision) (uint64, error) {
	if d.cause.concernsTail() { // in a new life, the data no longer looks older
		marker := ri.r.currentMarker()
		if err := ri.r.updateNote(func(n *note) { n.noteUndone(marker) }); err != nil {
			return 0, ri.failOn(err)
		}
	}

	entry := ri.epochEntry(ri.r.recoveryCommands(d)...)
	if d.cause == outdatedData {
		entry = ri.crashEpochEntry(d.recovery)
	}
	out, err := ri.apply(lock.AppendEntry(nil, &entry), func() {})
	if err != nil {
		return 0, fmt.Errorf("commit a recovery: %w", err)
	}
	if d.cause.concernsTail() {
		err = ri.failOn(ri.mendTail(out.Term))
	}
	return out.Epoch, err
}

// recoveryCommands returns the commands for a decision, and draws the ID of its new life. They must share one entry.
func (r *Replica) recoveryCommands(d recoveryDecision) []lock.Command {
	commands := []lock.Command{{Kind: lock.KindRecover, Recovery: &d.recovery}}
	if d.lifeAfter != 0 {
		life := r.restoredLife(lock.Identity{Generation: d.lifeAfter})
		commands = append(commands, lock.Command{Kind: lock.KindLife, Lineage: life})
	}
	return commands
}

// raiseCounter raises the token counter, unless token is 0.
func (ri *raftInstance) raiseCounter(token uint64) error {
	if token == 0 {
		return nil
	}
	if _, err := ri.apply(counterEntry(token), func() {}); err != nil {
		return fmt.Errorf("raise the fencing tokens: %w", err)
	}
	ri.r.log.Warn("raised the fencing tokens to those that this data directory had before", "file", ri.r.hints.granted.path)
	return nil
}

func (r *Replica) logRecovery(e recoveryEvidence, d recoveryDecision) {
	switch {
	case d.cause == discardedLocks && d.recovery.Grace > 0:
		r.log.Warn("earlier locks were discarded, and clients may still hold them: starting with a grace period", "file", r.hints.granted.path)
	case d.cause == interruptedWrite:
		r.log.Warn("a power cut interrupted a write that was never acknowledged; no lock is lost, and the fencing tokens were raised")
	case d.cause == lostEntries && e.followsIdleStop:
		r.log.Warn("raised the fencing tokens above those of the last server at this address")
	case d.cause == lostEntries && e.undoneRank != 0:
		r.log.Warn("the data is older than what was served before, because a mount is back, a disk was rolled back, " +
			"or the data was copied here after a trial start; " +
			"raised the fencing tokens and started the grace period")
	case d.cause == lostEntries:
		r.log.Warn("the last grants may be lost with the end of the log; raised the fencing tokens and started the grace period")
	case d.cause == skippedElsewhere:
		r.log.Warn("raised the fencing tokens above those that were granted with an earlier data directory")
	}
}
