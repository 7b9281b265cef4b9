package replica

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
	"github.com/ticketing-io/ticketing/core/replica/internal/store"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
)

// Tail says in which elections a node takes part. DESIGN.md explains the rules.
type Tail string

// The states of the end of a log. A node returns to TailIntact when it has caught up with a leader that
// serves.
const (
	TailIntact     Tail = ""           // ordinary elections
	TailTorn       Tail = "torn"       // none, because it may have lost entries that it acknowledged
	TailRecovering Tail = "recovering" // only those whose winner commits a recovery before it serves
)

const (
	// tailCheck is how often a node whose tail is not intact asks for the status of others.
	tailCheck = 200 * time.Millisecond
	// recoveringCandidate marks the vote requests of a recovering node. It is sent in a field that raft no
	// longer reads.
	recoveringCandidate = "recovering"
	// losslessCandidate replaces it if the node has lost nothing.
	losslessCandidate = "recovering without loss"
)

var (
	errWithheld = errors.New("vote withheld: the end of a log was torn")
	errReplaced = fmt.Errorf("%w: the other nodes lost entries that this node has applied", raftfix.ErrRestart)
)

// ballots keeps the three kinds of elections apart while the tail changes: ordinary ones, those of recovering
// nodes that have lost nothing, and those of other recovering nodes.
type ballots struct {
	mu         diskMutex
	ordinary   uint64 // the last term in which this node asked for ordinary votes
	lossless   uint64 // the last term in which it asked for the votes of recovering nodes that have lost nothing
	recovering uint64 // the last term in which it sent or admitted the request of a recovering candidate

	outdone   atomic.Pointer[time.Time] // see noteOutdone; nil if no voter has a newer log
	candidate atomic.Pointer[Member]    // see noteCandidate
}

func (r *Replica) tail() Tail { return r.currentNote().Tail }

// whole reports whether the node has everything that it acknowledged, and owes no grace period.
func (n note) whole() bool { return n.Tail == TailIntact || n.Lossless }

// mend makes the tail intact.
func (n *note) mend() { n.Tail, n.LongTail, n.Lossless = TailIntact, false, false }

// candidacy returns the mark in the vote requests of a recovering node.
func (n note) candidacy() string {
	if n.Lossless {
		return losslessCandidate
	}
	return recoveringCandidate
}

// recordTorn records durably that this node has lost the end of its log.
func (r *Replica) recordTorn(loss store.Loss) error {
	noteLost := r.currentNote().NodeID == "" // it may have recorded an earlier loss
	return r.updateNote(func(n *note) {
		if bootstrapping := n.Prepared != "" && !n.HadState; bootstrapping {
			return
		}
		n.Lossless = n.whole() && !noteLost && loss == store.UnsyncedBatch
		n.LongTail = n.LongTail || loss == store.LastSegment
		n.Tail = cmp.Or(n.Tail, TailTorn)
	})
}

// MayVote reports whether a transport may pass a RequestVote, RequestPreVote or TimeoutNow request to
// raft. Unlike Guard.MayVote, it lets nodes with torn logs elect a leader.
func MayVote(guard Guard, rpc raft.RPC) bool {
	ri, ok := guard.(*raftInstance)
	if !ok {
		return guard.MayVote()
	}
	ri.ballots.mu.Lock()
	defer ri.ballots.mu.Unlock()
	n := ri.r.currentNote()
	recovering := n.Tail == TailRecovering
	switch request := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		ri.noteCandidate(request.RPCHeader)
		if ri.pace.isWriting() {
			return false
		}
		return recovering || ri.MayVote()
	case *raft.TimeoutNowRequest:
		if ri.leaving.Load() {
			return false
		}
	case *raft.RequestVoteRequest:
		candidacy := string(request.Candidate) //lint:ignore SA1019 see recoveringCandidate
		if candidacy != recoveringCandidate && candidacy != losslessCandidate {
			break
		}
		if !recovering || candidacy != n.candidacy() {
			return false
		}
		ri.ballots.recovering = max(ri.ballots.recovering, request.Term)
		return true
	}
	return ri.MayVote()
}

// campaign is a transport that asks only for the votes that the node's tail allows.
type campaign struct {
	Transport
	ri *raftInstance
}

// mayAsk reports whether this node may ask another one. A recovering node asks only those of its own kind.
func (c campaign) mayAsk(id raft.ServerID, n note) bool {
	if n.Tail != TailRecovering {
		return n.Tail == TailIntact && !c.ri.abstains.Load()
	}
	if since := c.ri.ballots.outdone.Load(); since != nil && time.Since(*since) < outdoneTimeout {
		return false // with the newer log, less is lost
	}
	p, _ := c.ri.r.lastSeen(string(id))
	return p.status.Tail == TailRecovering && p.status.Lossless == n.Lossless
}

// RequestPreVote asks whether the node would vote for this one.
func (c campaign) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if n := c.ri.r.currentNote(); !c.mayAsk(id, n) {
		if n.Tail == TailRecovering { // only for the other node's noteCandidate
			_ = c.Transport.RequestPreVote(id, a, args, new(raft.RequestPreVoteResponse))
		}
		return errWithheld
	}
	return c.Transport.RequestPreVote(id, a, args, resp)
}

// RequestVote asks for a vote.
func (c campaign) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	n, allowed := c.recordBallot(id, args.Term)
	if !allowed {
		return errWithheld
	}
	request := *args
	if n.Tail != TailIntact {
		request.Candidate = []byte(n.candidacy()) //lint:ignore SA1019 see recoveringCandidate
	}
	err := c.Transport.RequestVote(id, a, &request, resp)
	if err == nil && resp.Granted {
		c.ri.electors.add(args.Term, id)
	}
	return err
}

// recordBallot records that this node campaigns in a term. It returns the note that decides the kind of the
// election, and whether a node may be asked. All votes of one term must be of one kind. Otherwise, the
// winner's duty would be on the disks of less than a majority.
func (c campaign) recordBallot(id raft.ServerID, term uint64) (n note, allowed bool) {
	b := &c.ri.ballots
	b.mu.Lock()
	defer b.mu.Unlock()
	n = c.ri.r.currentNote()
	if n.Tail == TailIntact {
		b.ordinary = max(b.ordinary, term)
		return n, term > b.recovering
	}
	b.recovering = max(b.recovering, term)
	otherKind := b.ordinary
	if n.Lossless {
		b.lossless = max(b.lossless, term)
	} else {
		otherKind = max(otherKind, b.lossless)
	}
	return n, term > otherKind && c.mayAsk(id, n)
}

// watchTail changes the state of the tail when this node has caught up, or when no leader can be elected.
func (ri *raftInstance) watchTail() {
	if ri.r.opts.Single {
		return
	}
	if ri.r.tail() != TailIntact {
		ri.r.log.Warn("this node may have lost its last write; it withholds its vote until it has caught up")
	}
	var goal Status     // of a leader that served after this node's tail last changed
	var since time.Time // since when only a recovery could give a quorum
	for {
		pause := tailCheck
		if ri.r.tail() == TailIntact {
			pause = wakeup.Until(askPause) // the waits for a quorum are measured by the clock, and are never shorter
		}
		select {
		case <-time.After(pause):
		case <-ri.stop:
			return
		}
		var err error
		switch _, leader := ri.raft.LeaderWithID(); {
		case leader == "":
			goal = Status{}
			since, err = ri.seekQuorum(since)
		case ri.r.tail() != TailIntact:
			since = time.Time{}
			goal, err = ri.catchUp(string(leader), goal)
		default:
			since = time.Time{}
		}
		if err != nil {
			ri.fail(err)
		}
	}
}

// catchUp makes the tail intact if this node has caught up. It takes and returns the goal of approach.
func (ri *raftInstance) catchUp(leader string, goal Status) (Status, error) {
	goal, hasCaughtUp := ri.approach(leader, goal)
	if !hasCaughtUp {
		return goal, nil
	}
	return goal, ri.mendTail(goal.Term)
}

// approach reports whether this node has applied the whole log that its leader had at some time while it served.
// The commit index isn't enough: the leader may still count an acknowledgement of a lost entry. approach takes
// and returns the leader's status at that time.
func (ri *raftInstance) approach(leader string, goal Status) (_ Status, hasCaughtUp bool) {
	valid := func() bool { return goal.Role == Leader && goal.Ready && goal.Term == ri.raft.CurrentTerm() }
	if leader == ri.r.opts.NodeID {
		if !valid() {
			goal = ri.r.Status()
		}
	} else if !valid() {
		for _, a := range ri.r.askAll(slices.DeleteFunc(ri.otherMembers(), func(m Member) bool { return m.ID != leader })) {
			goal = a.status
		}
	}
	return goal, valid() && ri.raft.AppliedIndex() >= goal.Last
}

// mendTail makes the tail intact, unless this node has taken part in a recovery after the given term.
func (ri *raftInstance) mendTail(term uint64) error {
	ri.ballots.mu.Lock()
	defer ri.ballots.mu.Unlock()
	if term < ri.ballots.recovering {
		return nil
	}
	ri.r.log.Info("this node has caught up and votes again")
	defer ri.leadership.poke() // for updateMarker
	marker := ri.r.currentMarker()
	if n := ri.r.currentNote(); n.predates(marker) && !n.Undone.Recent() {
		ri.r.log.Warn("this node has caught up with the other voters, although its marker file knew of newer data: " +
			"either that file was stale, or this node's data was replaced by older data")
	}
	return ri.r.updateNote(func(n *note) {
		n.mend()
		n.outrank(ri.r.currentMarker(), ri.r.nextRank())
	})
}

// checkReplaced is called before raft stores entries from an index on. After a recovery without this node,
// they can replace entries that it has applied. The next instance then builds the state anew, unless a
// snapshot has them too.
func (ri *raftInstance) checkReplaced(index uint64) error {
	if !ri.started() {
		return nil
	}
	if _, _, applied := ri.indexes(); index > applied {
		return nil
	}
	list, err := ri.stores.Snapshots.List()
	if err == nil && len(list) > 0 && index <= list[0].Index {
		return ri.r.recordDiverged()
	}
	return errors.Join(errReplaced, err)
}

// raftFailed ends the raft instance. If replaced entries are only in the snapshot, raft never gets to checkReplaced.
func (ri *raftInstance) raftFailed(err error) {
	if errors.Is(err, raftfix.ErrContradicted) {
		err = fmt.Errorf("%w: %w", ri.r.recordDiverged(), err)
	}
	ri.fail(err)
}

// recordDiverged keeps this node out of service for good, and returns errDiverged.
func (r *Replica) recordDiverged() error {
	return errors.Join(errDiverged, r.updateNote(func(n *note) { n.Diverged = true }))
}
