package replica

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

const (
	sampleCounter    = 6_700_417 * reachedStep // the clock of all combinations, in microseconds
	sampleGeneration = 5
)

// A dimension sets one field of the evidence to each of its values, and calls next for each.
type dimension func(next func())

func vary[T any](field *T, values ...T) dimension {
	return func(next func()) {
		for _, *field = range values {
			next()
		}
	}
}

func combine(visit func(), dimensions ...dimension) {
	if len(dimensions) == 0 {
		visit()
		return
	}
	dimensions[0](func() { combine(visit, dimensions[1:]...) })
}

// forAllEvidence visits every possible combination, with numbers on both sides of each threshold.
func forAllEvidence(visit func(recoveryEvidence)) {
	e := recoveryEvidence{fullGrace: GracePeriod, reached: sampleCounter}
	const some = 3 * lock.TokenJump
	visitIfPossible := func() {
		hasState := e.skipped != 0 || e.graceLeft != 0
		hasGrantedNumbers := e.grantedSkipped != 0 || e.grantedReached != 0
		switch {
		case e.isFirstEpoch && hasState:
		case hasGrantedNumbers && !e.hasGrantedFile:
		case e.isLossless && !e.isTorn:
		default:
			visit(e)
		}
	}
	combine(visitIfPossible,
		vary(&e.isFirstEpoch, false, true),
		vary(&e.skipped, 0, some),
		vary(&e.graceLeft, 0, time.Second),
		vary(&e.hasGrantedFile, false, true),
		vary(&e.grantedSkipped, 0, some),
		vary(&e.grantedReached, 0, sampleCounter+9*reachedStep),
		vary(&e.owesWait, false, true),
		vary(&e.leasesEnded, false, true),
		vary(&e.isTorn, false, true),
		vary(&e.isLossless, false, true),
		vary(&e.servedSkipped, 0, some, some+lock.TailJump, some+lock.TokenJump),
		vary(&e.generation, 1, sampleGeneration),
		vary(&e.lostSeveralWrites, false, true),
		vary(&e.undoneRank, 0, sampleGeneration, sampleGeneration+1),
		vary(&e.markerSkipped, 0, some, some+lock.TailJump, some+lock.TokenJump),
	)
}

// settlement is a model of a leader that has committed all its decisions. It follows the documentation of lock.Recovery.
type settlement struct {
	recoveryEvidence
	recoveries int
	longest    uint64 // jump
}

func settle(e recoveryEvidence) settlement {
	s := settlement{recoveryEvidence: e}
	for s.recoveries < maxRecoveryRounds {
		d := decideRecovery(s.recoveryEvidence)
		if d.cause != noRecovery {
			s.commit(d)
		} else if !s.isFirstEpoch {
			s.reached = max(s.reached+s.skipped, d.counter) - s.skipped
			break
		}
		s.isFirstEpoch = false
	}
	return s
}

func (s *settlement) commit(d recoveryDecision) {
	s.recoveries++
	s.longest = max(s.longest, d.recovery.Jump)
	s.skipped = max(s.skipped, d.recovery.Skipped) + d.recovery.Jump
	s.graceLeft = max(s.graceLeft, d.recovery.Grace)
	if d.recovery.Grace == 0 {
		s.graceLeft = 0
	}
	if d.lifeAfter != 0 {
		s.generation = d.lifeAfter + 1
	}
	if d.cause.concernsTail() {
		s.isTorn = false
	}
}

// losses says what may have happened before a leader found some evidence.
type losses struct {
	discard bool // the locks were discarded
	leases  bool // leases from before the first start may be live
	entries bool // committed entries are gone
	many    bool // they may be more than one write
}

func possibleLosses(e recoveryEvidence) (l losses) {
	l.discard = e.isFirstEpoch && e.hasGrantedFile
	l.leases = e.isFirstEpoch && !e.leasesEnded && (e.hasGrantedFile || e.owesWait)
	accounted := e.skipped
	if l.discard {
		accounted = e.grantedSkipped + reachedStep
	}
	skipped := max(e.markerSkipped, e.servedSkipped)
	l.entries = e.isTorn && (!e.isLossless || skipped > accounted)
	l.many = l.entries && (e.lostSeveralWrites || skipped >= accounted+lock.TokenJump)
	return l
}

// highestPossibleToken returns the highest token that a client may have.
func highestPossibleToken(e recoveryEvidence, l losses) uint64 {
	reached := max(e.reached, e.grantedReached)
	highest := reached + e.skipped
	if l.discard {
		highest = reached + e.grantedSkipped + reachedStep
	}
	if e.markerSkipped > e.skipped {
		highest = max(highest, e.reached+e.markerSkipped+lock.TailJump)
	}

	beforeLoss := e.reached + max(e.skipped, e.markerSkipped, e.servedSkipped)
	if e.isTorn {
		highest = max(highest, beforeLoss+lock.TailJump)
	}
	if l.many {
		highest = max(highest, beforeLoss+lock.TokenJump)
	}
	return highest
}

// brokenPromise returns the first promise that the decisions for some evidence break, or "".
func brokenPromise(e recoveryEvidence, after settlement) string {
	l := possibleLosses(e)
	needsWait := l.leases || l.entries
	recoversAtOnce := l.discard || l.leases
	lacksSkipped := e.markerSkipped > e.skipped
	isIntact := !recoversAtOnce && !e.isTorn && !lacksSkipped
	undoesLife := e.isTorn && e.undoneRank > e.generation
	wantedTime := max(e.reached, e.grantedReached)

	switch {
	case after.recoveries > 2 || after.isTorn:
		return "two recoveries are enough"
	case after.reached+after.skipped < highestPossibleToken(e, l):
		return "new tokens exceed all that may have been granted"
	case after.graceLeft < e.graceLeft:
		return "only an admin shortens a grace period"
	case needsWait && after.graceLeft != e.fullGrace:
		return "grants that may be lost cause a full wait"
	case !needsWait && after.graceLeft != e.graceLeft:
		return "intact data causes no wait"
	case isIntact && after.recoveries > 0:
		return "intact data keeps its tokens"
	case l.many != (after.longest >= lock.TokenJump):
		return "all renewals end after a long loss, and only then"
	case after.skipped%lock.TailJump != 0:
		return "grantedFile can store the skipped tokens"
	case after.reached != wantedTime:
		return "the counter regains exactly its time"
	case undoesLife && after.generation <= e.undoneRank:
		return "a new life follows the one that was undone"
	case !undoesLife && after.generation != e.generation:
		return "the identity stays unless a life was undone"
	}
	return ""
}

// Each decision sees only the evidence that the previous entry has left, as it would after a crash between the two.
func TestRecoveryKeepsItsPromisesForAllEvidence(t *testing.T) {
	causes := map[recoveryCause]bool{}
	forAllEvidence(func(e recoveryEvidence) {
		causes[decideRecovery(e).cause] = true
		after := settle(e)
		if promise := brokenPromise(e, after); promise != "" {
			t.Fatalf("broken promise: %s\nbefore: %+v\nafter: %+v", promise, e, after)
		}
	})
	if len(causes) != int(skippedElsewhere)+1 {
		t.Errorf("the combinations reach only the causes %v", causes)
	}
}

func TestTheRecoveryMatchesTheWorstPossibleLoss(t *testing.T) {
	const tail, long = lock.TailJump, lock.TokenJump
	for name, c := range map[string]struct {
		evidence recoveryEvidence
		want     lock.Recovery
	}{
		"nothing":             {recoveryEvidence{isLossless: true}, lock.Recovery{Jump: tail}},
		"one write":           {recoveryEvidence{}, lock.Recovery{Grace: GracePeriod, Jump: tail}},
		"several writes":      {recoveryEvidence{lostSeveralWrites: true}, lock.Recovery{Grace: GracePeriod, Jump: long}},
		"a recovery":          {recoveryEvidence{isLossless: true, servedSkipped: tail}, lock.Recovery{Grace: GracePeriod, Jump: tail, Skipped: tail}},
		"an admin's recovery": {recoveryEvidence{servedSkipped: long}, lock.Recovery{Grace: GracePeriod, Jump: long, Skipped: long}},
	} {
		c.evidence.isTorn = true
		c.evidence.fullGrace = GracePeriod
		if got := decideRecovery(c.evidence).recovery; got != c.want {
			t.Errorf("%s is lost: got %+v, want %+v", name, got, c.want)
		}
	}
}
