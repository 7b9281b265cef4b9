package replica

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
)

// The leader reports the health of its cluster and the lag of each member. Followers report
// their last contact to the leader.
func TestStatsOfAWholeCluster(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		st := leader.Stats()
		if st.State != Leader || !st.HasLeader || !st.Serving || st.LastContact != 0 || st.Term == 0 || st.Applied == 0 {
			t.Errorf("leader: got %+v", st)
		}
		if st.Members != 3 || st.Voters != 3 || st.HealthyVoters != 3 || st.Quorum != 2 {
			t.Errorf("members on the leader: got %+v", st)
		}
		if len(st.Peers) != 2 || slices.ContainsFunc(st.Peers, func(p PeerLag) bool { return p.Lag > 0 || p.ID == leader.opts.NodeID }) {
			t.Errorf("peers on the leader: got %v", st.Peers)
		}
		for _, n := range m.others(leader) {
			st := n.Stats()
			if st.State != Follower || !st.HasLeader || st.Serving || st.HealthyVoters != 0 || st.Quorum != 2 || len(st.Peers) != 0 {
				t.Errorf("follower: got %+v", st)
			}
			if st.LastContact > DefaultTimers().Heartbeat {
				t.Errorf("last contact of a follower: %v ago", st.LastContact)
			}
			if st.LeaderChanges != 1 {
				t.Errorf("leader changes on a follower: got %d, want 1", st.LeaderChanges)
			}
		}
	})
}

// A member that is down is not healthy, and its lag grows.
func TestStatsOfAMemberThatIsGone(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		gone := m.others(leader)[0]
		gone.end(t)
		if st := gone.Stats(); st.State != Stopped || st.HasLeader || st.LastContact != 0 {
			t.Errorf("stopped node: got %+v", st)
		}
		who := meshMember(gone.opts.NodeID)
		who.Admin = who.ID + ":3"
		if err := leader.AddMember(context.Background(), who); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * peerFresh)
		synctest.Wait()
		st := leader.Stats()
		if st.HealthyVoters != 2 || st.Voters != 3 {
			t.Errorf("healthy voters: got %d of %d, want 2 of 3", st.HealthyVoters, st.Voters)
		}
		for _, p := range st.Peers {
			if behind := p.Lag > 0; behind != (p.ID == who.ID) {
				t.Errorf("%s has a lag of %d, and %s is down", p.ID, p.Lag, who.ID)
			}
		}
	})
}

// Each new leader is counted. A node without a cluster reports since when.
func TestStatsOfElections(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		first := m.leader(t)
		first.end(t)
		second := m.leader(t, first)
		time.Sleep(time.Second)
		synctest.Wait()
		for _, n := range m.others(first) {
			if st := n.Stats(); st.LeaderChanges != 2 || !st.HasLeader {
				t.Errorf("%s: got %+v, want a leader and 2 leader changes", n.opts.NodeID, st)
			}
		}
		second.end(t)
		time.Sleep(time.Minute)
		synctest.Wait()
		last := slices.DeleteFunc(m.others(first), func(n *meshNode) bool { return n == second })[0]
		st := last.Stats()
		if st.HasLeader || st.Serving || st.State == Leader || st.LeaderChanges != 2 {
			t.Errorf("last node: got %+v", st)
		}
		if st.LastContact < time.Minute-time.Second || st.LastContact > time.Minute+time.Second {
			t.Errorf("last contact: got %v ago, want about a minute", st.LastContact)
		}
	})
}

// Every node knows since when another one is down, also after a change of leader and without
// a leader.
func TestMembersThatAreDown(t *testing.T) {
	down := func(t *testing.T, by, gone *meshNode, least time.Duration) {
		t.Helper()
		list := by.Members()
		i := slices.IndexFunc(list, func(m MemberState) bool { return m.ID == gone.opts.NodeID })
		if len(list) != 3 || i < 0 {
			t.Fatalf("%s lists %+v", by.opts.NodeID, list)
		}
		if m := list[i]; m.Health != Unreachable || m.For < least || m.For > least+2*followerRounds*askPause || m.Why == "" || !m.Voter {
			t.Errorf("%s lists %+v, which has been down for %v", by.opts.NodeID, m, least)
		}
	}
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		first := m.leader(t)
		time.Sleep(followerRounds * askPause)
		gone := m.others(first)[0]
		gone.end(t)
		time.Sleep(time.Minute)
		down(t, first, gone, time.Minute-askTimeout)
		second := slices.DeleteFunc(m.others(first), func(n *meshNode) bool { return n == gone })[0]
		if err := first.TransferLeadership(context.Background(), second.opts.NodeID); err != nil {
			t.Fatal(err)
		}
		m.leader(t, first)
		down(t, second, gone, time.Minute-followerRounds*askPause-askTimeout)
		first.end(t)
		time.Sleep(time.Hour)
		down(t, second, gone, time.Hour+time.Minute-followerRounds*askPause-askTimeout)
		down(t, second, first, time.Hour-followerRounds*askPause-askTimeout)
	})
}

func TestStatusNamesMissingMembersAtTheFirstStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &mesh{transports: make(map[string]*raft.InmemTransport)}
		members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
		a := m.start(t, members[0], members, nil)
		m.start(t, members[1], members, nil)
		defer m.end(t)
		time.Sleep(time.Minute)
		st := a.Status()
		if st.Role != Waiting || st.Ready || st.Reason != "cluster not started yet: c: connection refused" {
			t.Errorf("status: got %+v", st)
		}
		var health []Health
		for _, m := range a.Members() {
			health = append(health, m.Health)
		}
		if want := []Health{NotJoined, NotJoined, Unreachable}; !slices.Equal(health, want) {
			t.Errorf("health of the members: got %v, want %v", health, want)
		}
	})
}

func TestAMemberSaysRemovedOnlyWhileItRejectsThisNode(t *testing.T) {
	r, b := &Replica{log: slog.New(slog.DiscardHandler), peers: map[string]peerState{}}, Member{ID: "b"}
	removed := fmt.Errorf("dial b: %w", link.ErrRemoved)
	for _, err := range []error{removed, link.ErrRefused, removed, nil} {
		r.recordAnswer(answer{member: b, err: err}, 0)
		if got := r.memberState(b, &Status{}); got.SaysRemoved != (err == removed) {
			t.Errorf("after the error %v: got %+v", err, got)
		}
	}
}

func TestARestartingMemberDoesNotLagByTheWholeLog(t *testing.T) {
	for name, c := range map[string]struct {
		status  Status
		lag     uint64
		isKnown bool
	}{
		"opens its log":        {Status{Starting: true}, 0, false},
		"waits for the leader": {Status{Last: 4990}, 10, true},
		"applies slowly":       {Status{Last: 5000, Commit: 5000, Applied: 3000}, 2000, true},
		"is new":               {Status{}, 5000, true},
	} {
		member := peerState{status: c.status, at: time.Now()}
		if lag, isKnown := member.lagBehind(5000); lag != c.lag || isKnown != c.isKnown {
			t.Errorf("a member that %s: got %d, %v, want %d, %v", name, lag, isKnown, c.lag, c.isKnown)
		}
	}
}
