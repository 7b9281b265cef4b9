package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// This file decides when nodes without a leader give up on an ordinary election, because of torn tails.

const (
	// intactTimeout is how long nodes wait for absent voters that could make a recovery unnecessary, if that
	// recovery costs no grace period.
	intactTimeout = 10 * time.Second
	// bootTimeout is how long they wait if it does. After a power cut, some machines boot much later than others.
	bootTimeout = 90 * time.Second
	// outdoneTimeout is how long a recovering node leaves the election to a voter with a newer log.
	outdoneTimeout = 2 * intactTimeout
)

// census counts the voters of this node's configuration.
type census struct {
	voters int
	// The other numbers cover only voters that have answered, and that could vote for this node.
	intact int
	torn   int // the tail is not intact
	lossy  int // torn, and not lossless
	whole  int // not lossy
}

func (c census) quorum() int { return c.voters/2 + 1 }

// whole reports whether the node has everything that it acknowledged, and owes no grace period.
func (st Status) whole() bool { return st.Tail == TailIntact || st.Lossless }

func (ri *raftInstance) takeCensus(own Status, answers []answer) (c census) {
	for _, a := range append(answers, answer{member: ri.r.Self(), status: own}) {
		if !ri.votes(a.member.ID) {
			continue
		}
		c.voters++
		st := a.status
		// A node that has its own removal votes for nobody who lacks that entry.
		removed := newerLog(st, own) && !slices.Contains(st.Voters, a.member.ID)
		if a.err != nil || len(st.Voters) == 0 || removed {
			continue
		}
		if st.Tail == TailIntact {
			c.intact++
		} else {
			c.torn++
		}
		if st.whole() {
			c.whole++
		} else {
			c.lossy++
		}
	}
	return c
}

// seekQuorum makes this node recovering if the voters have a quorum only together with torn ones. It takes
// and returns since when that is so. It also makes a half-removed node campaign.
func (ri *raftInstance) seekQuorum(since time.Time) (time.Time, error) {
	term, follows := ri.raft.CurrentTerm(), ri.raft.State() == raft.Follower
	answers, own := ri.r.askAll(ri.otherMembers()), ri.r.Status()
	ri.noteOutdone(own, answers)
	leaderKnown := own.Leader.ID != ""
	for _, a := range answers {
		if a.err == nil {
			ri.r.recordAnswer(a, 0) // for mayAsk
			leaderKnown = leaderKnown || a.status.Leader.ID != ""
		}
	}
	awaited := ri.firstAbsentNode(answers)
	ri.awaitedReturn.Store(&awaited)
	if leaderKnown || awaited != "" {
		return time.Time{}, nil
	}
	halfRemoved := ri.halfRemoved(own, answers)
	if halfRemoved && own.Tail != TailTorn && follows && ri.raft.CurrentTerm() == term { // so it hasn't led since the answers
		ri.raft.Campaign()
	}
	if candidate, needed := ri.neededForRecovery(); needed {
		return time.Time{}, ri.joinRecovery(candidate.Lossless)
	}

	c := ri.takeCensus(own, answers)
	mustCampaign := halfRemoved && own.Tail != TailIntact // nobody else has its entry
	if c.intact+c.torn < c.quorum() || c.intact >= c.quorum() && !mustCampaign {
		return time.Time{}, nil
	}
	wholeQuorum := c.whole >= c.quorum()
	lossless := wholeQuorum && own.whole()
	leftToOthers := wholeQuorum && !lossless && !mustCampaign
	joined := own.Tail == TailRecovering && (lossless || !own.Lossless)
	if leftToOthers || joined {
		return time.Time{}, nil
	}

	if since.IsZero() {
		since = time.Now()
	}
	if time.Since(since) < ri.waitForAbsent(c) {
		return since, nil
	}
	return time.Time{}, ri.joinRecovery(lossless)
}

// waitForAbsent returns how long to wait for absent voters with which the election would cost less. That is
// never longer than the grace period.
func (ri *raftInstance) waitForAbsent(c census) time.Duration {
	grace := ri.r.opts.Timers.gracePeriod(false)
	switch {
	case c.whole < c.quorum() && c.voters-c.lossy >= c.quorum():
		return min(bootTimeout, grace)
	case c.voters-c.torn >= c.quorum():
		return min(intactTimeout, grace)
	}
	return 0
}

// joinRecovery makes this node recovering. It stays lossless only if the election is.
func (ri *raftInstance) joinRecovery(lossless bool) error {
	before, marker := ri.r.currentNote(), ri.r.currentMarker()
	err := ri.r.updateNote(func(n *note) {
		n.noteUndone(marker)
		n.Lossless = lossless && n.whole()
		n.Tail = TailRecovering
	})
	switch after := ri.r.currentNote(); {
	case after == before:
	case after.Lossless:
		ri.r.log.Warn("a power cut interrupted the last write of too many voters; electing a leader that raises the fencing tokens")
	default:
		ri.r.log.Warn("too few voters have an intact log; electing a leader that starts with a grace period")
	}
	return err
}

// noteOutdone records whether a voter with a newer log could win the election of this recovering node.
func (ri *raftInstance) noteOutdone(own Status, answers []answer) {
	outdone := slices.ContainsFunc(answers, func(a answer) bool {
		eligible := a.err == nil && ri.votes(a.member.ID)
		sameKind := a.status.whole() || !own.Lossless
		return eligible && sameKind && newerLog(a.status, own)
	})
	switch {
	case !outdone:
		ri.ballots.outdone.Store(nil)
	case own.Tail == TailRecovering:
		ri.ballots.outdone.CompareAndSwap(nil, new(time.Now()))
	default: // the time counts from when this node joins
		ri.ballots.outdone.Store(new(time.Now()))
	}
}
