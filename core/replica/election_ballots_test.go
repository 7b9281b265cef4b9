package replica

import (
	"testing"

	"github.com/hashicorp/raft"
)

var tailStates = []tailState{intactTail, tornWithLoss, tornWithoutLoss, recoveringWithLoss, recoveringLossless}

// candidacies are the marks in the vote requests of the nodes that may campaign.
var candidacies = map[tailState]string{intactTail: "", recoveringWithLoss: recoveringCandidate, recoveringLossless: losslessCandidate}

func voteRequest(term uint64, candidacy string) raft.RPC {
	//lint:ignore SA1019 see recoveringCandidate
	return raft.RPC{Command: &raft.RequestVoteRequest{Term: term, Candidate: []byte(candidacy)}}
}

// yesVoter grants every vote.
type yesVoter struct {
	Transport
	candidacy string // of the last request
	preVotes  int
}

func (v *yesVoter) RequestVote(_ raft.ServerID, _ raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	v.candidacy = string(args.Candidate) //lint:ignore SA1019 see recoveringCandidate
	resp.Granted = true
	return nil
}

func (v *yesVoter) RequestPreVote(_ raft.ServerID, _ raft.ServerAddress, _ *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	v.preVotes++
	resp.Granted = true
	return nil
}

// canvass asks a node for its pre-vote and its vote, after it has reported the state of its tail.
func (ri *raftInstance) canvass(term uint64, state tailState) (voter *yesVoter, preVote, vote bool) {
	voter = new(yesVoter)
	ri.r.recordAnswer(answer{member: Member{ID: "x"}, status: Status{Tail: state.tail, Lossless: state.lossless}}, 0)
	var preVoted raft.RequestPreVoteResponse
	var voted raft.RequestVoteResponse
	_ = campaign{voter, ri}.RequestPreVote("x", "x:1", &raft.RequestPreVoteRequest{Term: term}, &preVoted)
	_ = campaign{voter, ri}.RequestVote("x", "x:1", &raft.RequestVoteRequest{Term: term}, &voted)
	return voter, preVoted.Granted, voted.Granted
}

func TestANodeVotesOnlyForCandidatesWithItsOwnDuty(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri := s.nodes[0].running(s.t)
		for _, own := range tailStates {
			ri.r.setTail(s.t, own)
			for candidate, candidacy := range candidacies {
				if got := MayVote(ri, voteRequest(9, candidacy)); got != (own == candidate) {
					s.t.Errorf("%+v votes for %+v: got %t", own, candidate, got)
				}
			}
			if got := MayVote(ri, raft.RPC{Command: &raft.RequestPreVoteRequest{Term: ri.raft.CurrentTerm()}}); got != (own.tail != TailTorn) {
				s.t.Errorf("%+v gives a pre-vote: got %t", own, got)
			}
			if got := MayVote(ri, raft.RPC{Command: new(raft.TimeoutNowRequest)}); got != (own == intactTail) {
				s.t.Errorf("%+v takes over the leadership: got %t", own, got)
			}
		}
	})
}

// An older version would grant any request.
func TestACandidateAsksOnlyNodesWithItsOwnDuty(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri, term := s.nodes[0].running(s.t), uint64(9)
		for _, own := range tailStates {
			ri.r.setTail(s.t, own)
			for _, other := range tailStates {
				term++
				want := own == intactTail || own.tail == TailRecovering && own == other
				voter, preVote, vote := ri.canvass(term, other)
				if preVote != want || vote != want || vote && voter.candidacy != candidacies[own] {
					s.t.Errorf("%+v asks %+v: got pre-vote %t, vote %t, mark %q", own, other, preVote, vote, voter.candidacy)
				}
				if heard := voter.preVotes > 0; heard != (own.tail != TailTorn) {
					s.t.Errorf("%+v makes itself known to %+v: got %t", own, other, heard)
				}
			}
		}
	})
}

// Otherwise, the winner's duty would be on the disks of less than a majority.
func TestACandidateWhoseDutyChangesNeedsANewTerm(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri, term := s.nodes[0].running(s.t), uint64(9)
		for _, c := range []struct{ before, after tailState }{
			{intactTail, recoveringWithLoss},
			{intactTail, recoveringLossless},
			{recoveringLossless, recoveringWithLoss},
			{recoveringLossless, intactTail},
			{recoveringWithLoss, intactTail},
		} {
			term += 2
			ri.r.setTail(s.t, c.before)
			_, _, first := ri.canvass(term, c.before)
			ri.r.setTail(s.t, c.after)
			_, _, sameTerm := ri.canvass(term, c.after)
			_, _, nextTerm := ri.canvass(term+1, c.after)
			if !first || sameTerm || !nextTerm {
				s.t.Errorf("%+v: got votes %t, %t in the same term, and %t in the next", c, first, sameTerm, nextTerm)
			}
		}
	})
}

// The winner of that election may have replaced entries, and not yet committed its recovery.
func TestALeaderFromBeforeAnElectionDoesNotEndItsDuty(t *testing.T) {
	for name, takePart := range map[string]func(ri *raftInstance){
		"as a voter":     func(ri *raftInstance) { MayVote(ri, voteRequest(9, recoveringCandidate)) },
		"as a candidate": func(ri *raftInstance) { ri.canvass(9, recoveringWithLoss) },
	} {
		onSite(t, 1, func(s *site) {
			ri := s.nodes[0].running(s.t)
			ri.r.setTail(s.t, recoveringWithLoss)
			takePart(ri)
			MayVote(ri, voteRequest(7, recoveringCandidate)) // arrives late
			s.must(ri.mendTail(8))
			if got := ri.r.tailState(); got != recoveringWithLoss {
				s.t.Errorf("%s: got %+v", name, got)
			}
			s.must(ri.mendTail(9))
			if got := ri.r.tailState(); got != intactTail {
				s.t.Errorf("%s: got %+v under the winner", name, got)
			}
		})
	}
}

// The next election would spoil the one that the node is writing for.
func TestANodeGivesNoPreVoteWhileItWritesAVote(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri := s.nodes[0].running(s.t)
		s.must(ri.timeWrite(func() error {
			if MayVote(ri, raft.RPC{Command: new(raft.RequestPreVoteRequest)}) {
				s.t.Error("got a pre-vote")
			}
			return nil
		}))
	})
}

type refusingGuard struct{ Guard }

func (refusingGuard) MayVote() bool { return false }

func TestAnotherGuardDecidesAloneAboutVotes(t *testing.T) {
	if MayVote(refusingGuard{}, voteRequest(9, recoveringCandidate)) {
		t.Error("got a vote")
	}
}
