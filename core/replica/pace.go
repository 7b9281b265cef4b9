package replica

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// voteWrites is how often a node writes for one vote: the term, the candidate, and the term of the vote.
	voteWrites = 3
	// maxElectionTimeout limits the adapted timeout. Raft adds up to 100 %.
	maxElectionTimeout = 5 * time.Second
	// adoptPause lets raft adopt a new timeout before it sees a granted pre-vote. If both are waiting, it picks
	// one at random.
	adoptPause = 2 * time.Millisecond
	// voteStart is how soon after a granted pre-vote raft begins to write, if it has a majority.
	voteStart = 20 * time.Millisecond
)

// pace adapts elections to slow disks.
//
// An election has two rounds, and raft has one timeout for both. The pre-vote writes nothing, so it keeps the
// configured timeout. The vote includes the candidate's own writes, and then those of its voters. If they take
// longer than the timeout, every election fails.
//
// Raft sets its timer before the candidate's writes. So a vote starts with the longest timeout, and each
// write replaces that by what the disks need. On fast disks, that is the configured timeout again.
type pace struct {
	voting atomic.Bool  // this node has written since its last pre-vote
	write  atomic.Int64 // duration of the last write of the term or a part of the vote
	answer atomic.Int64 // duration of the last vote request that was answered

	// writing is true during such a write. The node refuses pre-votes meanwhile. Raft would grant them right
	// after the write, and the next election would spoil the one that it has just paid for.
	writing atomic.Bool
}

// timeout returns the timeout of the current round.
func (p *pace) timeout(configured time.Duration) time.Duration {
	if !p.voting.Load() {
		return configured
	}
	own := voteWrites * time.Duration(p.write.Load())
	others := max(own, time.Duration(p.answer.Load()))
	needed := own + others
	withMargin := needed + needed/2
	return max(configured, min(withMargin, maxElectionTimeout))
}

// timeWrite calls write, which stores the term or a part of the vote, and measures it.
func (g *generation) timeWrite(write func() error) error {
	g.pace.writing.Store(true)
	defer g.pace.writing.Store(false)
	start := time.Now()
	if err := write(); err != nil {
		return err
	}
	g.pace.write.Store(int64(time.Since(start)))
	g.pace.voting.Store(true)
	g.adaptElection()
	return nil
}

// adaptElection gives raft the timeout of the current round.
func (g *generation) adaptElection() { g.setElectionTimeout(g.pace.timeout(g.r.opts.Timers.Election)) }

// setElectionTimeout sets raft's timeout. If that changes it, a candidate starts its timer again.
func (g *generation) setElectionTimeout(timeout time.Duration) {
	if !g.started() {
		return
	}
	changed := g.reconfigure(func(c *raft.ReloadableConfig) { c.ElectionTimeout = timeout })
	if changed && g.raft.State() == raft.Candidate {
		g.checkTimeouts()
	}
}

// pacedTransport is a transport that follows the rounds of this node's elections.
type pacedTransport struct {
	Transport
	g *generation
}

// RequestPreVote asks whether the node would vote for this one.
func (t pacedTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	g := t.g
	g.pace.voting.Store(false)
	g.adaptElection()
	err := t.Transport.RequestPreVote(id, a, args, resp)
	if err != nil || !resp.Granted || g.pace.voting.Load() {
		return err
	}
	g.setElectionTimeout(max(maxElectionTimeout, g.r.opts.Timers.Election))
	time.Sleep(adoptPause)
	time.AfterFunc(voteStart, func() { // without a majority, no write follows
		if !g.pace.writing.Load() {
			g.adaptElection()
		}
	})
	return nil
}

// RequestVote asks for a vote. An answer that comes too late for its election is measured too.
func (t pacedTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	start := time.Now()
	if err := t.Transport.RequestVote(id, a, args, resp); err != nil {
		return err
	}
	t.g.pace.answer.Store(int64(time.Since(start)))
	t.g.adaptElection()
	return nil
}
