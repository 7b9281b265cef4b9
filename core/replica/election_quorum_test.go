package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// script changes the statuses that the nodes of a mesh receive.
type script struct {
	mu     sync.Mutex
	answer func(id string, real Status, err error) (Status, error) // nil changes nothing
}

func (s *script) set(answer func(id string, real Status, err error) (Status, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

// install is a change of the options.
func (s *script) install(o *Options) {
	ask := o.Ask
	o.Ask = func(ctx context.Context, m Member) (Status, error) {
		st, err := ask(ctx, m)
		s.mu.Lock()
		answer := s.answer
		s.mu.Unlock()
		if answer == nil {
			return st, err
		}
		return answer(m.ID, st, err)
	}
}

var errNoRoute = errors.New("no route")

// running returns the raft instance of a node.
func (n *meshNode) running(t *testing.T) *raftInstance {
	t.Helper()
	ri, err := n.current()
	if err != nil {
		t.Fatal(err)
	}
	return ri
}

// tailState is the part of a note that decides in which elections a node takes part.
type tailState struct {
	tail     Tail
	lossless bool
}

var (
	intactTail         = tailState{TailIntact, false}
	tornWithLoss       = tailState{TailTorn, false}
	tornWithoutLoss    = tailState{TailTorn, true}
	recoveringWithLoss = tailState{TailRecovering, false}
	recoveringLossless = tailState{TailRecovering, true}
)

func (r *Replica) tailState() tailState {
	n := r.currentNote()
	return tailState{n.Tail, n.Lossless}
}

func (r *Replica) setTail(t *testing.T, to tailState) {
	t.Helper()
	if err := r.updateNote(func(n *note) { n.Tail, n.Lossless = to.tail, to.lossless }); err != nil {
		t.Fatal(err)
	}
}

// peer changes the status of an intact node with the same log into that of another node. A nil peer is absent.
type peer func(st *Status)

func (s tailState) peer(st *Status) { st.Tail, st.Lossless = s.tail, s.lossless }

func (p peer) and(q peer) peer { return func(st *Status) { p(st); q(st) } }

var (
	intactPeer   peer = intactTail.peer
	lossyPeer    peer = tornWithLoss.peer
	losslessPeer peer = tornWithoutLoss.peer
	newerPeer    peer = func(st *Status) { st.Last++ }
	emptyPeer    peer = func(st *Status) { st.Voters = nil }
	ledPeer      peer = func(st *Status) { st.Leader.ID = "elsewhere" }
	// unlistedPeer is no voter in its own configuration.
	unlistedPeer peer = func(st *Status) {
		st.Voters = slices.DeleteFunc(slices.Clone(st.Voters), func(id string) bool { return id == st.Self.ID })
	}
)

// lonely is the only running node of a cluster. It has no leader, and the test plays the other members.
type lonely struct {
	*raftInstance
	mesh   *mesh
	script *script
	others []string // IDs of the other voters
}

// nonVoter is the ID of a lonely node's only member without a vote.
const nonVoter = "x"

// alone runs a test on a lonely node. change may be nil, or modify the options of each node.
func alone(t *testing.T, voters int, change func(*Options), do func(t *testing.T, l lonely)) {
	t.Helper()
	deserted(t, voters, change, func(t *testing.T, l lonely) {
		time.Sleep(2 * time.Second)
		do(t, l)
	})
}

// deserted is like alone, but the node has not yet noticed that it no longer leads.
func deserted(t *testing.T, voters int, change func(*Options), do func(t *testing.T, l lonely)) {
	t.Helper()
	s := new(script)
	inMesh(t, voters, func(o *Options) {
		s.install(o)
		if change != nil {
			change(o)
		}
	}, func(t *testing.T, m *mesh) {
		last := m.leader(t)
		l := lonely{raftInstance: last.running(t), mesh: m, script: s}
		if err := l.raft.AddNonvoter(nonVoter, "x:1", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		for _, n := range m.others(last) {
			l.others = append(l.others, n.opts.NodeID)
			n.end(t)
		}
		do(t, l)
	})
}

// meet makes the other voters, and then the non-voter, answer like the peers.
func (l lonely) meet(peers ...peer) {
	byID := map[string]peer{}
	for i, p := range peers {
		byID[append(slices.Clone(l.others), nonVoter)[i]] = p
	}
	own := l.r.Status()
	l.script.set(func(id string, _ Status, _ error) (Status, error) {
		st := Status{Self: Member{ID: id}, Voters: own.Voters, Last: own.Last, LastTerm: own.LastTerm, Supports: lock.Level, Introduction: own.Introduction}
		if byID[id] == nil {
			return st, errNoRoute
		}
		byID[id](&st)
		return st, nil
	})
}

// impersonate returns a transport and a header with which the test sends the requests of another voter.
func (l lonely) impersonate() (Transport, raft.RPCHeader) {
	other := meshMember(l.others[0])
	return l.mesh.join(other.Raft), raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(other.ID), Addr: []byte(other.Raft)}
}

// heartbeats returns a function that sends the node the heartbeat of a leader. Like a leader, it sends one at a
// time: a second one would be answered before raft has recorded the sender of the first.
func (l lonely) heartbeats() func() {
	leader, header := l.impersonate()
	self := l.r.Self()
	turn := make(chan struct{}, 1)
	return func() {
		turn <- struct{}{}
		defer func() { <-turn }()
		beat := &raft.AppendEntriesRequest{RPCHeader: header, Term: l.raft.CurrentTerm()}
		_ = leader.AppendEntries(raft.ServerID(self.ID), raft.ServerAddress(self.Raft), beat, new(raft.AppendEntriesResponse))
	}
}

// A node joins the cheapest election that has a quorum, after waiting for absent voters that could make it cheaper.
func TestWhichElectionANodeJoinsAndWhen(t *testing.T) {
	const never = bootTimeout + time.Second
	removedPeer := newerPeer.and(unlistedPeer)
	type scene struct {
		own   tailState
		peers []peer
		after time.Duration
		want  tailState
	}
	for voters, scenes := range map[int]map[string]scene{
		3: {
			"the intact are a quorum":          {intactTail, []peer{intactPeer, lossyPeer}, never, intactTail},
			"the others are an intact quorum":  {tornWithoutLoss, []peer{intactPeer, intactPeer}, never, tornWithoutLoss},
			"the others have lost nothing":     {tornWithLoss, []peer{intactPeer, losslessPeer}, never, tornWithLoss},
			"no quorum answers":                {tornWithLoss, nil, never, tornWithLoss},
			"a non-voter completes no quorum":  {tornWithLoss, []peer{nil, nil, lossyPeer}, never, tornWithLoss},
			"nor does an empty node":           {tornWithLoss, []peer{lossyPeer.and(emptyPeer)}, never, tornWithLoss},
			"nor a removed one":                {tornWithLoss, []peer{lossyPeer.and(removedPeer)}, never, tornWithLoss},
			"another node knows a leader":      {tornWithLoss, []peer{lossyPeer.and(ledPeer)}, never, tornWithLoss},
			"a voter lacks its promotion":      {tornWithLoss, []peer{lossyPeer.and(unlistedPeer)}, 0, recoveringWithLoss},
			"two have lost entries":            {intactTail, []peer{lossyPeer, lossyPeer}, 0, recoveringWithLoss},
			"two have lost power":              {intactTail, []peer{losslessPeer, losslessPeer}, 0, recoveringLossless},
			"a loss outside of the quorum":     {tornWithoutLoss, []peer{intactPeer, lossyPeer}, 0, recoveringLossless},
			"an absent voter saves the jump":   {intactTail, []peer{losslessPeer}, intactTimeout, recoveringLossless},
			"an absent voter saves the grace":  {tornWithoutLoss, []peer{lossyPeer}, bootTimeout, recoveringWithLoss},
			"the other has joined with a loss": {recoveringLossless, []peer{recoveringWithLoss.peer, lossyPeer}, 0, recoveringWithLoss},
			"a duty is never given up":         {recoveringWithLoss, []peer{losslessPeer, losslessPeer}, never, recoveringWithLoss},
		},
		4: {
			"half are no quorum":        {tornWithLoss, []peer{lossyPeer}, never, tornWithLoss},
			"half without a loss":       {tornWithoutLoss, []peer{intactPeer, lossyPeer, lossyPeer}, 0, recoveringWithLoss},
			"half are intact":           {intactTail, []peer{intactPeer, losslessPeer, losslessPeer}, 0, recoveringLossless},
			"a non-voter is not intact": {intactTail, []peer{intactPeer, lossyPeer, lossyPeer, intactPeer}, 0, recoveringWithLoss},
		},
	} {
		alone(t, voters, nil, func(t *testing.T, l lonely) {
			for _, name := range slices.Sorted(maps.Keys(scenes)) {
				c := scenes[name]
				l.meet()
				time.Sleep(2 * askPause)
				l.r.setTail(t, c.own)
				l.meet(c.peers...)
				time.Sleep(c.after - time.Millisecond)
				if got := l.r.tailState(); c.after > 0 && got != c.own {
					t.Errorf("%s: got %+v before %v", name, got, c.after)
				}
				time.Sleep(2*askPause + time.Millisecond)
				synctest.Wait()
				if got := l.r.tailState(); got != c.want {
					t.Errorf("%s: got %+v, want %+v", name, got, c.want)
				}
			}
		})
	}
}

func TestNodesWaitNoLongerThanTheGracePeriodThatTheyCouldSave(t *testing.T) {
	const grace = 5 * time.Second
	alone(t, 3, func(o *Options) { o.Timers.Grace = grace }, func(t *testing.T, l lonely) {
		l.meet(lossyPeer)
		time.Sleep(grace + 2*askPause)
		if got := l.r.tailState(); got != recoveringWithLoss {
			t.Errorf("got %+v", got)
		}
	})
}

// It takes on the candidate's duty, and never drops its own.
func TestANodeWithOutdatedMembersJoinsTheElectionOfItsCandidate(t *testing.T) {
	alone(t, 3, nil, func(t *testing.T, l lonely) {
		for _, c := range []struct{ own, candidate, want tailState }{
			{intactTail, intactTail, intactTail},
			{intactTail, recoveringLossless, recoveringLossless},
			{intactTail, recoveringWithLoss, recoveringWithLoss},
			{recoveringLossless, recoveringWithLoss, recoveringWithLoss},
			{tornWithLoss, recoveringLossless, recoveringWithLoss},
		} {
			promoted := func(st *Status) { st.Voters = []string{l.r.opts.NodeID, nonVoter} }
			l.r.setTail(t, c.own)
			l.meet(nil, nil, newerPeer.and(promoted).and(c.candidate.peer))
			MayVote(l.raftInstance, raft.RPC{Command: &raft.RequestPreVoteRequest{RPCHeader: raft.RPCHeader{ID: []byte(nonVoter)}}})
			time.Sleep(2 * askPause)
			if got := l.r.tailState(); got != c.want {
				t.Errorf("%+v: got %+v", c, got)
			}
		}
	})
}

// The newer log has lost less. But its node may never win, so the others don't wait forever.
func TestARecoveringNodeLetsANewerLogCampaignFirst(t *testing.T) {
	alone(t, 7, nil, func(t *testing.T, l lonely) { // three nodes are no quorum, so only the test changes the tail
		asks := func() bool { return campaign{ri: l.raftInstance}.mayAsk(raft.ServerID(l.others[0]), l.r.currentNote()) }
		for name, c := range map[string]struct {
			own             tailState
			voter, nonVoter peer
			yields          bool
		}{
			"a newer voter":             {recoveringWithLoss, lossyPeer.and(newerPeer), nil, true},
			"both have lost nothing":    {recoveringLossless, losslessPeer.and(newerPeer), nil, true},
			"the same log":              {recoveringWithLoss, lossyPeer, nil, false},
			"a non-voter":               {recoveringWithLoss, nil, newerPeer, false},
			"only the other has a loss": {recoveringLossless, lossyPeer.and(newerPeer), nil, false},
		} {
			l.r.setTail(t, tailState{TailTorn, c.own.lossless})
			l.meet(c.own.peer, c.voter, nil, nil, nil, nil, c.nonVoter)
			time.Sleep(outdoneTimeout + askPause) // doesn't count
			l.r.setTail(t, c.own)
			time.Sleep(outdoneTimeout - askPause)
			if asks() == c.yields {
				t.Errorf("%s: campaigns: got %t", name, asks())
			}
			time.Sleep(2 * askPause)
			if !asks() {
				t.Errorf("%s: it still waits", name)
			}
		}

		l.r.setTail(t, tornWithLoss)
		l.meet(recoveringWithLoss.peer, newerPeer)
		time.Sleep(askPause)
		l.r.setTail(t, recoveringWithLoss)
		l.meet(recoveringWithLoss.peer)
		time.Sleep(askPause)
		if !asks() {
			t.Error("it waits for a voter that is gone")
		}
	})
}

// halfRemoved runs a test on a former leader of three voters that alone has its own removal. The peer is one
// that lacks it.
func halfRemoved(t *testing.T, do func(t *testing.T, l lonely, lacking peer)) {
	t.Helper()
	deserted(t, 3, nil, func(t *testing.T, l lonely) {
		before := l.r.Status()
		if l.raft.RemoveServer(raft.ServerID(l.r.opts.NodeID), 0, 0).Error() == nil {
			t.Fatal("the removal was committed")
		}
		time.Sleep(2 * time.Second)
		do(t, l, func(st *Status) { st.Voters, st.Last = before.Voters, before.Last })
	})
}

func TestAHalfRemovedNodeCampaignsWithTheDutyOfItsTail(t *testing.T) {
	for own, want := range map[tailState]tailState{intactTail: intactTail, tornWithoutLoss: recoveringLossless, tornWithLoss: recoveringWithLoss} {
		halfRemoved(t, func(t *testing.T, l lonely, lacking peer) {
			term := l.raft.CurrentTerm()
			l.r.setTail(t, own)
			l.meet(intactPeer, intactPeer)
			time.Sleep(2 * askPause)
			if l.raft.CurrentTerm() != term {
				t.Errorf("%+v: it campaigns although the others have its removal", own)
			}
			l.meet(lacking, lacking)
			time.Sleep(intactTimeout - askPause)
			if own != intactTail && l.raft.CurrentTerm() != term {
				t.Errorf("%+v: it campaigns while it is torn", own)
			}
			time.Sleep(5 * askPause)
			if got := l.r.tailState(); got != want || l.raft.CurrentTerm() != term+1 {
				t.Errorf("%+v: got %+v after %d elections", own, got, l.raft.CurrentTerm()-term)
			}
		})
	}
}

// It may have led and committed its removal meanwhile. As a leader, it would then never step down.
func TestAHalfRemovedNodeDoesNotCampaignOnAnswersFromAnEarlierTerm(t *testing.T) {
	halfRemoved(t, func(t *testing.T, l lonely, lacking peer) {
		rival, header := l.impersonate()
		self := l.r.Self()
		l.meet(lacking, lacking.and(func(*Status) {
			request := &raft.RequestVoteRequest{RPCHeader: header, Term: l.raft.CurrentTerm() + 1}
			_ = rival.RequestVote(raft.ServerID(self.ID), raft.ServerAddress(self.Raft), request, new(raft.RequestVoteResponse))
			time.Sleep(time.Millisecond) // until raft is idle again
		}))
		for range 30 {
			time.Sleep(askPause / 10)
			if l.raft.State() != raft.Follower {
				t.Fatal("it campaigns")
			}
		}
	})
}

// Time under a leader is no time of waiting for absent voters.
func TestTheWaitForAbsentVotersStartsAgainAfterALeader(t *testing.T) {
	alone(t, 3, nil, func(t *testing.T, l lonely) {
		beat := l.heartbeats()
		for own, voter := range map[tailState]peer{intactTail: losslessPeer, tornWithoutLoss: intactPeer} {
			l.r.setTail(t, own)
			l.meet(voter)
			time.Sleep(intactTimeout / 2)
			for range 20 {
				beat()
				time.Sleep(askPause / 10)
			}
			time.Sleep(intactTimeout - askPause)
			if got := l.r.tailState(); got != own {
				t.Errorf("got %+v, want %+v", got, own)
			}
			l.meet()
			time.Sleep(2 * askPause)
		}
	})
}

func TestANodeThatFindsALeaderWhileItAsksJoinsNoRecovery(t *testing.T) {
	alone(t, 3, nil, func(t *testing.T, l lonely) {
		beat := l.heartbeats()
		l.meet(lossyPeer, lossyPeer.and(func(*Status) { beat() }))
		time.Sleep(5 * askPause)
		if got := l.r.tailState(); got != intactTail {
			t.Errorf("got %+v", got)
		}
	})
}
