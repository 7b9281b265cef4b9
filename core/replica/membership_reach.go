package replica

import (
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

// A leader that reaches all its followers can't tell whether they could elect one of themselves. So each node reports
// whom it can't reach, as a result of the status requests that it sends anyway.
//
// Invariant: only a reported failure counts. A node that hasn't asked yet reaches everybody.

// Cut is a voter that can't connect to another one, although both run.
type Cut struct{ From, To string }

// String says who can't reach whom.
func (c Cut) String() string { return "node " + c.From + " can't reach node " + c.To }

// reach is what a node knows about the connections between the voters.
type reach struct {
	quorum  int
	running []string // the voters that answer this node and run raft
	cuts    []Cut    // between those
}

// Cuts returns the failed connections that the other voters report.
func (r *Replica) Cuts() []Cut {
	ri, err := r.current()
	if err != nil {
		return nil
	}
	return ri.reach().cuts
}

// unreachable returns the members whose last status request has failed.
func (ri *raftInstance) unreachable() (ids []string) {
	for _, s := range ri.servers() {
		if p, _ := ri.r.lastSeen(string(s.ID)); p.err != nil {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}

// voters returns the IDs and raft addresses of the voters, ordered by ID.
func (ri *raftInstance) voters() []Member {
	lacksVote := func(s raft.Server) bool { return s.Suffrage != raft.Voter }
	return sorted(membersOf(slices.DeleteFunc(slices.Clone(ri.servers()), lacksVote)))
}

func (ri *raftInstance) reach() reach {
	voters := ri.voters()
	known := reach{quorum: len(voters)/2 + 1}
	for _, m := range voters {
		p, _ := ri.r.lastSeen(m.ID)
		switch p.health {
		case Unreachable, OutOfService, Diverged, NotJoined:
			continue
		}
		known.running = append(known.running, m.ID)
		for _, to := range p.status.Unreachable {
			known.cuts = append(known.cuts, Cut{m.ID, to})
		}
	}
	known.cuts = slices.DeleteFunc(known.cuts, func(c Cut) bool { return !slices.Contains(known.running, c.To) })
	return known
}

// without returns what remains while a voter is stopped.
func (r reach) without(id string) reach {
	r.running = slices.DeleteFunc(slices.Clone(r.running), func(other string) bool { return other == id })
	r.cuts = slices.DeleteFunc(slices.Clone(r.cuts), func(c Cut) bool { return c.From == id || c.To == id })
	return r
}

// connectivity says how well a voter is connected. Higher is better.
type connectivity int

const (
	cutOff    connectivity = iota // it reaches no majority
	oneWay                        // it can lead, but a voter that can't may have the newer log, and deny it the vote
	connected                     // it reaches a majority that also reaches it
)

func (r reach) connectivityOf(id string) connectivity {
	reached, mutual := 0, 0
	for _, other := range r.running {
		if slices.Contains(r.cuts, Cut{id, other}) {
			continue
		}
		reached++
		if !slices.Contains(r.cuts, Cut{other, id}) {
			mutual++
		}
	}
	switch {
	case mutual >= r.quorum:
		return connected
	case reached >= r.quorum:
		return oneWay
	}
	return cutOff
}

// whyNeeded returns the cuts that leave the other voters without a connected majority, or "". If too few of them
// run, the cuts are not the cause.
func (r reach) whyNeeded(id string) string {
	if len(r.cuts) == 0 || !slices.Contains(r.running, id) {
		return ""
	}
	rest := r.without(id)
	hasMajority := slices.ContainsFunc(rest.running, func(other string) bool { return rest.connectivityOf(other) == connected })
	if hasMajority || len(rest.running) < r.quorum {
		return ""
	}
	var texts []string
	for _, c := range rest.cuts {
		texts = append(texts, c.String())
	}
	return strings.Join(texts, ", ")
}

// reachMayHaveChanged reports whether a follower should ask the others before its next regular round, because a
// restart may depend on its report. It takes the news of a connection. Neither reason applies in an idle, healthy cluster.
func (ri *raftInstance) reachMayHaveChanged() bool {
	greeted := ri.r.greeted.Swap(false)
	_, leader := ri.raft.LeaderWithID()
	return leader != "" && (greeted || len(ri.unreachable()) > 0)
}
