package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// voteWrites is how often a node writes for one vote at most. Usually the term and the vote share one write.
	voteWrites = 2
	// syncsPerVoteWrite is how many syncs each of those writes takes.
	syncsPerVoteWrite = 3
	// voteTimeout is how long a candidate repeats its request to one voter. A vote takes up to 12 seconds at two seconds per sync.
	voteTimeout = 30 * time.Second
	// maxElectionTimeout has room for the candidate's own vote, and then for those of the others.
	maxElectionTimeout = 2 * voteTimeout
	// quickFailure is the time within which a failed request counts as rejected, rather than as timed out.
	quickFailure = time.Second
	// maxTransferStep limits the adapted timeout for each step of a leadership transfer, during which no locks are granted.
	maxTransferStep = 5 * time.Second
	// adoptPause lets raft adopt a new timeout before it sees a granted pre-vote. If both are waiting, it picks
	// one at random.
	adoptPause = 2 * time.Millisecond
	// voteStart is how soon after a granted pre-vote raft begins to write, if it has a majority.
	voteStart = 20 * time.Millisecond
	// probeDivisor sets the part of the election timeout after which a candidate asks a silent voter for its status.
	probeDivisor = 10
)

var errLeaving = errors.New("this node is stopping, so it doesn't campaign")

// pace adapts elections to slow disks.
//
// An election has two rounds, and raft has one timeout for both. The pre-vote writes nothing, so it keeps the
// configured timeout. The vote includes the candidate's own writes, and then those of its voters. If they take
// longer than the timeout, every election fails.
type pace struct {
	mu           sync.Mutex
	preVotes     int           // granted within the last voteStart
	writingSince time.Time     // zero unless the node is writing the term or the vote
	write        time.Duration // of the last such write
	answer       time.Duration // of the last vote request that was answered
	round        voteRound     // zero during a pre-vote
}

// voteRound counts a candidate's vote requests in one term.
type voteRound struct {
	term    uint64
	open    int // unanswered requests to voters that have answered a status request
	missing int // answers until a majority has voted, for whichever candidate
}

// electionTimeout returns the timeout that raft must have now.
func (p *pace) electionTimeout(configured time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.preVotes > 0, !p.writingSince.IsZero(): // raft sets its timer before the candidate's writes
		return max(configured, maxElectionTimeout)
	case p.round.open == 0, p.round.open < p.round.missing:
		return configured
	case p.round.missing > 0:
		return max(configured, maxElectionTimeout)
	}
	// The vote is split. Waiting for the remaining voters pays only while it's faster than another election.
	return max(configured, min(2*p.write, voteTimeout))
}

// transferTimeout returns how long each step of a leadership transfer may take, judging by this node's own election.
func (p *pace) transferTimeout(configured time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	own := voteWrites * p.write
	election := own + max(own, p.answer)
	withMargin := election + election/2
	return max(configured, min(withMargin, maxTransferStep))
}

// isWriting reports whether the node is storing a term or a vote. It refuses pre-votes meanwhile. Raft would grant them right
// after the write, and the next election would spoil the one that it has just paid for.
func (p *pace) isWriting() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.writingSince.IsZero()
}

// isWritingSlowly reports whether the node is storing a term or a vote, and this write or the previous one was slow.
func (p *pace) isWritingSlowly() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.writingSince.IsZero() {
		return false
	}
	return max(p.write, time.Since(p.writingSince)) >= syncsPerVoteWrite*slowWrite
}

// isInRound reports whether this node's latest requests were for votes in the given term.
func (p *pace) isInRound(term uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.round.term == term
}

// updatePace applies a change, and gives raft the resulting timeout. If that differs, a candidate starts its timer again.
func (ri *raftInstance) updatePace(change func(*pace)) {
	ri.pace.mu.Lock()
	change(&ri.pace)
	ri.pace.mu.Unlock()
	if !ri.started() {
		return
	}
	changed := ri.reconfigure(func(c *raft.ReloadableConfig) { c.ElectionTimeout = ri.pace.electionTimeout(ri.r.opts.Timers.Election) })
	if changed && ri.raft.State() == raft.Candidate {
		ri.checkTimeouts()
	}
}

// timeWrite calls write, which stores the term or the vote, and measures it.
func (ri *raftInstance) timeWrite(write func() error) error {
	start := time.Now()
	ri.updatePace(func(p *pace) { p.writingSince = start })
	defer ri.updatePace(func(p *pace) { p.writingSince, p.write = time.Time{}, time.Since(start) })
	return write()
}

// slowVoters returns the IDs of the voters that are known to be storing a vote on a slow disk.
func (ri *raftInstance) slowVoters() (ids []string) {
	for _, m := range ri.voters() {
		p, _ := ri.r.lastSeen(m.ID)
		isSlow := p.err == nil && p.status.SlowVote
		if m.ID == ri.r.opts.NodeID {
			isSlow = ri.pace.isWritingSlowly()
		}
		if isSlow {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// pacedTransport is a transport that follows the rounds of this node's elections.
type pacedTransport struct {
	Transport
	ri *raftInstance
}

// RequestPreVote asks whether the node would vote for this one.
func (t pacedTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	ri := t.ri
	if ri.leaving.Load() {
		return errLeaving
	}
	ri.updatePace(func(p *pace) {
		if p.round.term < args.Term {
			p.round = voteRound{}
		}
	})
	err := t.Transport.RequestPreVote(id, a, args, resp)
	if err != nil || !resp.Granted {
		return err
	}
	ri.updatePace(func(p *pace) { p.preVotes++ })
	time.Sleep(adoptPause)
	time.AfterFunc(voteStart, func() { ri.updatePace(func(p *pace) { p.preVotes-- }) })
	return nil
}

// RequestVote asks for a vote, and keeps the election open while it waits.
func (t pacedTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	othersNeeded := len(t.ri.voters()) / 2
	t.ri.updatePace(func(p *pace) {
		if p.round.term < args.Term {
			p.round = voteRound{term: args.Term, missing: othersNeeded}
		}
	})
	ctx, cancel := context.WithCancel(t.ri.r.ctx)
	var probe sync.WaitGroup
	defer probe.Wait()
	defer cancel()
	probe.Go(func() { t.ri.holdElectionOpen(ctx, Member{ID: string(id), Raft: string(a)}, args.Term) })

	start := time.Now()
	err := t.awaitVote(id, a, args, resp)
	t.ri.updatePace(func(p *pace) {
		if err == nil && p.round.term == args.Term {
			p.round.missing--
			p.answer = time.Since(start)
		}
	})
	return err
}

// holdElectionOpen counts a vote request as open until ctx ends, if the voter answers a status request. That tells a slow disk
// from a frozen or unreachable node.
func (ri *raftInstance) holdElectionOpen(ctx context.Context, voter Member, term uint64) {
	pause(ctx, ri.r.opts.Timers.Election/probeDivisor)
	if ctx.Err() != nil {
		return
	}
	reply := ri.r.askAllWithin(ctx, []Member{voter})[0]
	if reply.err != nil {
		return
	}
	addOpen := func(n int) {
		ri.updatePace(func(p *pace) {
			if p.round.term == term {
				p.round.open += n
			}
		})
	}
	addOpen(1)
	<-ctx.Done()
	addOpen(-1)
}

// awaitVote repeats a request that has timed out, as long as the voter is reachable. A voter answers a repeated request
// like the first one, without writing again.
func (t pacedTransport) awaitVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	ri, start := t.ri, time.Now()
	for {
		sent := time.Now()
		err := t.Transport.RequestVote(id, a, args, resp)
		timedOut := err != nil && time.Since(sent) >= quickFailure
		isNeeded := ri.raft.State() == raft.Candidate && ri.pace.isInRound(args.Term)
		if !timedOut || !isNeeded || time.Since(start) >= voteTimeout {
			return err
		}
		voter := ri.r.askAll([]Member{{ID: string(id), Raft: string(a)}})[0]
		if voter.err != nil {
			return err
		}
	}
}
