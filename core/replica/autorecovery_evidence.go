package replica

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// recoveryEvidence is everything that a new leader knows about grants that its state may lack.
type recoveryEvidence struct {
	fullGrace time.Duration // the length of a new grace period

	// From the replicated state.
	isFirstEpoch bool          // no epoch has begun yet
	skipped      uint64        // the number of skipped tokens
	reached      uint64        // the time that the counter has reached; see token_time.go
	graceLeft    time.Duration // the rest of a running grace period

	// From grantedFile, which remains when the locks are discarded.
	hasGrantedFile bool
	grantedSkipped uint64
	grantedReached uint64

	// From the founders of the cluster.
	owesWait    bool // they stopped waiting for earlier leases, to allow a restore
	leasesEnded bool // they have waited for those leases, or an admin has waived that

	// From node.json.
	isTorn        bool   // the tail is not intact
	isLossless    bool   // it lacks nothing that was acknowledged
	servedSkipped uint64 // the skipped tokens when this node last began to serve
	generation    uint64 // of the cluster's identity; 0 before the first epoch

	// From this node and the last status of the other members.
	lostSeveralWrites bool   // a voter may have lost more than its last write
	undoneRank        uint64 // the highest rank in the marker of a voter that has older data, or 0
	markerSkipped     uint64 // the most skipped tokens that a member's marker or a founder has reported

	// From the marker file of an address.
	followsIdleStop bool // the tail is torn only because the data is older, and the newer data had no lock

	// From the leader's electors. recoverAutomatically adds these, because it has to ask for them.
	isInDoubt    bool          // see wasElectedInDoubt
	longestLease time.Duration // 0 if unknown
}

// collectEvidence reads the evidence from memory. The node must have applied all committed entries.
func (ri *raftInstance) collectEvidence() recoveryEvidence {
	own := ri.r.Status()
	e := recoveryEvidence{
		fullGrace:         ri.r.opts.Timers.gracePeriod(false),
		isFirstEpoch:      own.Epoch == 0,
		graceLeft:         own.GracePeriod,
		grantedReached:    own.Reached,
		owesWait:          own.Founding.OwesWait,
		leasesEnded:       own.LeasesEnded,
		isTorn:            own.Tail != TailIntact,
		isLossless:        own.Lossless,
		generation:        ri.r.Identity().Generation,
		lostSeveralWrites: own.LongTail,
		undoneRank:        own.Undoes,
		markerSkipped:     max(own.MarkerSkipped, own.Founding.Skipped),
		followsIdleStop:   own.Undoes != 0 && ri.r.followsIdleStop.Load(),
	}
	ri.r.view(func(m *lock.Machine) {
		e.skipped = m.Skipped()
		e.reached = reachedBy(m)
	})
	if own.Skipped != nil {
		e.hasGrantedFile = true
		e.grantedSkipped = *own.Skipped
	}
	if served := ri.r.currentNote().Skipped; served != nil {
		e.servedSkipped = *served
	}

	for _, m := range ri.otherMembers() {
		p, _ := ri.r.lastSeen(m.ID) // an old status counts too, because the member may have failed since it voted
		e.markerSkipped = max(e.markerSkipped, p.status.MarkerSkipped)
		if slices.Contains(own.Voters, m.ID) {
			e.lostSeveralWrites = e.lostSeveralWrites || p.status.LongTail
			e.undoneRank = max(e.undoneRank, p.status.Undoes)
		}
	}
	return e
}
