package replica

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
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
	// intactTimeout is how long nodes wait for absent voters that could make a recovery unnecessary.
	intactTimeout = 10 * time.Second
	// recoveringCandidate marks the vote requests of a recovering node. It is sent in a field that raft no
	// longer reads.
	recoveringCandidate = "recovering"
)

var (
	errWithheld = errors.New("vote withheld: the end of a log was torn")
	errReplaced = fmt.Errorf("%w: the other nodes lost entries that this node has applied", raftfix.ErrRestart)
)

// ballots keeps ordinary elections and those of recovering nodes apart while the tail changes.
type ballots struct {
	mu         diskMutex
	ordinary   uint64 // the last term in which this node asked for ordinary votes
	recovering uint64 // the last term in which it sent or admitted the request of a recovering candidate

	outdone   atomic.Pointer[time.Time] // since when another voter has a newer log; nil if none has
	candidate atomic.Pointer[Member]    // see noteCandidate
}

func (r *Replica) tail() Tail { return r.currentNote().Tail }

// recordTorn records durably that this node may have lost entries that it acknowledged. With long, they
// may be more than one write.
func (r *Replica) recordTorn(long bool) error {
	return r.updateNote(func(n *note) {
		if bootstrapping := n.Prepared != "" && !n.HadState; !bootstrapping {
			n.Tail, n.LongTail = cmp.Or(n.Tail, TailTorn), n.LongTail || long
		}
	})
}

// MayVote reports whether a transport may pass a RequestVote, RequestPreVote or TimeoutNow request to
// raft. Unlike Guard.MayVote, it lets nodes with torn logs elect a leader.
func MayVote(guard Guard, rpc raft.RPC) bool {
	g, ok := guard.(*generation)
	if !ok {
		return guard.MayVote()
	}
	g.ballots.mu.Lock()
	defer g.ballots.mu.Unlock()
	recovering := g.r.tail() == TailRecovering
	switch request := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		g.noteCandidate(request.RPCHeader)
		return recovering || g.MayVote()
	case *raft.RequestVoteRequest:
		//lint:ignore SA1019 see recoveringCandidate
		if string(request.Candidate) == recoveringCandidate {
			if recovering {
				g.ballots.recovering = max(g.ballots.recovering, request.Term)
			}
			return recovering
		}
	}
	return g.MayVote()
}

// campaign is a transport that asks only for the votes that the node's tail allows.
type campaign struct {
	Transport
	g *generation
}

// mayAsk reports whether this node may ask another one. An older version would vote for a recovering node
// without knowing what that means.
func (c campaign) mayAsk(id raft.ServerID, tail Tail) bool {
	if since := c.g.ballots.outdone.Load(); tail != TailIntact && since != nil && time.Since(*since) < 2*intactTimeout {
		return false // with the newer log, less is lost
	}
	p, _ := c.g.r.lastSeen(string(id))
	return tail == TailIntact || tail == TailRecovering && p.status.Tail == TailRecovering
}

// RequestPreVote asks whether the node would vote for this one.
func (c campaign) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if tail := c.g.r.tail(); !c.mayAsk(id, tail) {
		if tail == TailRecovering { // only for the other node's noteCandidate
			_ = c.Transport.RequestPreVote(id, a, args, new(raft.RequestPreVoteResponse))
		}
		return errWithheld
	}
	return c.Transport.RequestPreVote(id, a, args, resp)
}

// RequestVote asks for a vote.
func (c campaign) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	request, b := *args, &c.g.ballots
	b.mu.Lock()
	tail := c.g.r.tail()
	allowed := c.mayAsk(id, tail)
	if tail == TailIntact {
		allowed = args.Term > b.recovering
		b.ordinary = max(b.ordinary, args.Term)
	} else {
		allowed = allowed && args.Term > b.ordinary
		b.recovering = max(b.recovering, args.Term)
		request.Candidate = []byte(recoveringCandidate) //lint:ignore SA1019 see recoveringCandidate
	}
	b.mu.Unlock()
	if !allowed {
		return errWithheld
	}
	return c.Transport.RequestVote(id, a, &request, resp)
}

// watchTail changes the state of the tail when this node has caught up, or when no leader can be elected.
func (g *generation) watchTail() {
	if g.r.opts.Single {
		return
	}
	if g.r.tail() != TailIntact {
		g.r.log.Warn("this node may have lost its last write; it withholds its vote until it has caught up")
	}
	var goal Status     // of a leader that served after this node's tail last changed
	var since time.Time // since when only a recovery could give a quorum
	for {
		pause := tailCheck
		if g.r.tail() == TailIntact {
			pause = askPause
		}
		select {
		case <-time.After(pause):
		case <-g.stop:
			return
		}
		var err error
		switch _, leader := g.raft.LeaderWithID(); {
		case leader == "":
			goal = Status{}
			since, err = g.seekQuorum(since)
		case g.r.tail() != TailIntact:
			since = time.Time{}
			goal, err = g.catchUp(string(leader), goal)
		default:
			since = time.Time{}
		}
		if err != nil {
			g.fail(err)
		}
	}
}

// catchUp makes the tail intact if this node has applied the whole log that its leader had at some time.
// The commit index isn't enough: the leader may still count an acknowledgement of a lost entry. catchUp takes
// and returns the leader's status at that time.
func (g *generation) catchUp(leader string, goal Status) (Status, error) {
	valid := func() bool { return goal.Role == Leader && goal.Ready && goal.Term == g.raft.CurrentTerm() }
	if leader == g.r.opts.NodeID {
		if !valid() {
			goal = g.r.Status()
		}
	} else if !valid() {
		for _, a := range g.r.askAll(slices.DeleteFunc(g.otherMembers(), func(m Member) bool { return m.ID != leader })) {
			goal = a.status
		}
	}
	if !valid() || g.raft.AppliedIndex() < goal.Last {
		return goal, nil
	}
	return goal, g.mendTail(goal.Term)
}

// mendTail makes the tail intact, unless this node has taken part in a recovery after the given term.
func (g *generation) mendTail(term uint64) error {
	g.ballots.mu.Lock()
	defer g.ballots.mu.Unlock()
	if term < g.ballots.recovering {
		return nil
	}
	g.r.log.Info("this node has caught up and votes again")
	return g.r.updateNote(func(n *note) { n.Tail, n.LongTail = TailIntact, false })
}

// seekQuorum makes this node recovering if the voters have a quorum only together with torn ones. It takes
// and returns since when that is so. It also makes a half-removed node campaign.
func (g *generation) seekQuorum(since time.Time) (time.Time, error) {
	term, follows := g.raft.CurrentTerm(), g.raft.State() == raft.Follower
	answers, own := g.r.askAll(g.otherMembers()), g.r.Status()
	newer := func(a answer) bool { return newerLog(a.status, own) }
	if slices.ContainsFunc(answers, func(a answer) bool {
		return a.err == nil && newer(a) && a.status.Supports >= lock.RecoveryLevel && g.votes(a.member.ID)
	}) && own.Tail != TailIntact {
		g.ballots.outdone.CompareAndSwap(nil, new(time.Now()))
	} else {
		g.ballots.outdone.Store(nil)
	}
	for _, a := range answers {
		if a.err == nil {
			g.r.recordAnswer(a, 0) // for mayAsk
		}
	}
	var voters, intact, torn, able int
	for _, a := range append(answers, answer{member: g.r.Self(), status: own}) {
		if a.err == nil && a.status.Leader.ID != "" {
			return time.Time{}, nil
		}
		if !g.votes(a.member.ID) {
			continue
		}
		voters++
		// A node that has its own removal votes for nobody who lacks that entry.
		if a.err != nil || len(a.status.Voters) == 0 || newer(a) && !slices.Contains(a.status.Voters, a.member.ID) {
			continue
		}
		if a.status.Tail == TailIntact {
			intact++
		} else {
			torn++
		}
		if a.status.Supports >= lock.RecoveryLevel {
			able++
		}
	}
	halfRemoved := g.halfRemoved(own, answers)
	if halfRemoved && own.Tail != TailTorn && follows && g.raft.CurrentTerm() == term { // so it hasn't led since the answers
		g.raft.Campaign()
	}
	if since.IsZero() {
		since = time.Now()
	}
	switch quorum := voters/2 + 1; {
	case g.r.opts.Level < lock.RecoveryLevel || g.r.tail() == TailRecovering:
		return time.Time{}, nil
	case g.neededForRecovery():
	case able < quorum, intact >= quorum && (!halfRemoved || own.Tail == TailIntact):
		return time.Time{}, nil
	case voters-torn >= quorum && time.Since(since) < intactTimeout:
		return since, nil
	}
	g.r.log.Warn("too few voters have an intact log; electing a leader that starts with a grace period", "intact", intact, "voters", voters)
	return time.Time{}, g.r.updateNote(func(n *note) { n.Tail = TailRecovering })
}

// recoverTail makes a new leader commit a recovery if its tail is not intact. That starts another epoch, so
// it takes and returns the current one.
func (g *generation) recoverTail(epoch uint64) (uint64, error) {
	n := g.r.currentNote()
	if n.Tail == TailIntact {
		return epoch, nil
	}
	st := g.r.Status()
	if st.Level < lock.RecoveryLevel && len(st.Voters) > 1 {
		// An absent node of an older version may have applied the lost batch. It would skip a recovery at one
		// of those indexes and continue. Behind them, the recovery stops it.
		for range raft.DefaultConfig().MaxAppendEntries {
			if err := g.barrier(); err != nil {
				return 0, err
			}
			g.progressed()
		}
	}
	recovery := lock.Recovery{Grace: g.r.opts.Timers.gracePeriod(false), Jump: lock.TailJump}
	if n.Skipped != nil {
		recovery.Skipped = *n.Skipped
	}
	long := n.LongTail || slices.ContainsFunc(st.Voters, func(id string) bool {
		p, _ := g.r.lastSeen(id)
		return p.status.LongTail
	})
	g.r.view(func(m *lock.Machine) { long = long || recovery.Skipped >= m.Skipped()+lock.TokenJump })
	if long { // or an operator's recovery is lost: any lease may have expired meanwhile
		recovery.Jump = lock.TokenJump
	}
	e := g.epochEntry(lock.Command{Kind: lock.KindRecover, Recovery: &recovery})
	out, err := g.apply(lock.AppendEntry(nil, &e), func() {})
	if err != nil {
		return 0, fmt.Errorf("recover from a torn log: %w", err)
	}
	g.r.log.Warn("the last grants may be lost with the end of the log; raised the fencing tokens and started the grace period")
	if st.Level < lock.RecoveryLevel {
		g.r.log.Warn("the recovery raised the feature level; a rollback is no longer possible", "level", lock.RecoveryLevel)
	}
	return out.Epoch, g.failOn(g.mendTail(out.Term))
}

// checkReplaced is called before raft stores entries from an index on. After a recovery without this node,
// they can replace entries that it has applied. The next generation then builds the state anew, unless a
// snapshot has them too.
func (g *generation) checkReplaced(index uint64) error {
	if !g.started() || index > g.raft.AppliedIndex() {
		return nil
	}
	list, err := g.stores.Snapshots.List()
	if err == nil && len(list) > 0 && index <= list[0].Index {
		return g.r.recordDiverged()
	}
	return errors.Join(errReplaced, err)
}

// raftFailed ends the generation. If replaced entries are only in the snapshot, raft never gets to checkReplaced.
func (g *generation) raftFailed(err error) {
	if errors.Is(err, raftfix.ErrContradicted) {
		err = fmt.Errorf("%w: %w", g.r.recordDiverged(), err)
	}
	g.fail(err)
}

// recordDiverged keeps this node out of service for good, and returns errDiverged.
func (r *Replica) recordDiverged() error {
	return errors.Join(errDiverged, r.updateNote(func(n *note) { n.Diverged = true }))
}
