package replica

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// The leader loses an entry to a member if its own write takes at least slowWrite, and slowFactor times as long as the
	// member's round trip and write. The member must take less than fastMember.
	slowWrite  = 100 * time.Millisecond
	slowFactor = 4
	// fastMember keeps a hand-over, which costs about eight syncs of the members, near one second. A much longer one would
	// end locks whose renewals the slow leader has already delayed.
	fastMember = 150 * time.Millisecond
	// A streak lasts while it has lossesPerWin lost entries for each other one.
	lossesPerWin = 3
	// maxMargin limits the lost entries that a streak can save up, so that it ends soon after the disk has recovered.
	maxMargin = 8 * lossesPerWin
	// A streak proves that the member is faster once it has slowWrites lost entries, whose writes add up to slowTime. That is
	// less than the ten seconds in which a holder with a lease of 15 seconds must get a renewal through.
	slowTime   = 7 * time.Second
	slowWrites = 4
)

// writeTimes is how long one entry took on the leader's disk, and until a member had acknowledged it.
type writeTimes struct{ own, member time.Duration }

// streak is a series of entries, most of which the leader has lost to one member.
type streak struct {
	spent  time.Duration // on the leader's writes of the lost entries
	last   time.Time     // of the last loss
	times  writeTimes    // of the last loss
	losses int
	margin int // losses that other entries haven't made up for
}

func (s streak) isProof() bool { return s.losses >= slowWrites && s.spent >= slowTime }

// writeRace compares the leader's disk with those of the members. All write the same entry at the same time, so a load or a
// stall that they share makes none of them look faster.
type writeRace struct {
	proven chan struct{} // capacity 1: the leader has lost another entry to a faster member

	mu       sync.Mutex
	term     uint64 // of the streaks
	streaks  map[raft.ServerID]streak
	fastTerm uint64 // the last one in which the leader had a write below slowWrite
}

// record adds an entry that both the leader of a term and a member have stored.
func (r *writeRace) record(term uint64, id raft.ServerID, times writeTimes) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if term < r.term {
		return
	}
	if term > r.term || r.streaks == nil {
		r.term, r.streaks = term, make(map[raft.ServerID]streak)
	}
	if times.own < slowWrite {
		r.fastTerm = term
	}
	isLoss := times.member < fastMember && times.own >= max(slowWrite, slowFactor*times.member)
	if isLoss {
		r.addLoss(id, times)
	} else {
		r.addWin(id)
	}
}

func (r *writeRace) addWin(id raft.ServerID) {
	s := r.streaks[id]
	s.margin -= lossesPerWin
	if s.margin < 0 {
		delete(r.streaks, id)
		return
	}
	r.streaks[id] = s
}

func (r *writeRace) addLoss(id raft.ServerID, times writeTimes) {
	s := r.streaks[id]
	s.last, s.times = time.Now(), times
	s.spent += times.own
	s.losses++
	s.margin = min(s.margin+1, maxMargin)
	r.streaks[id] = s
	if !s.isProof() {
		return
	}
	select {
	case r.proven <- struct{}{}:
	default:
	}
}

// forget ends the streak of a member that doesn't answer, so that it must prove itself again after a restart.
func (r *writeRace) forget(id raft.ServerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.streaks, id)
}

// faster returns the members that are now known to be faster than the leader of a term, each with its last times.
func (r *writeRace) faster(term uint64) map[raft.ServerID]writeTimes {
	r.mu.Lock()
	defer r.mu.Unlock()
	found := make(map[raft.ServerID]writeTimes)
	for id, s := range r.streaks {
		isCurrent := term == r.term && time.Since(s.last) < outcomeTimeout
		if isCurrent && s.isProof() {
			found[id] = s.times
		}
	}
	return found
}

// wasFastIn reports whether the leader's disk has been fast at some time in a term.
func (r *writeRace) wasFastIn(term uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fastTerm == term
}
