package coretest

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// elected returns a node that raft has elected, even if it doesn't serve, or nil.
func (s scene) elected() *Node {
	for _, n := range s.existing() {
		if r := n.Replica(); r != nil && r.Status().Role == replica.Leader {
			return n
		}
	}
	return nil
}

func (s scene) wantService() {
	s.t.Helper()
	if s.AwaitLeader(10*time.Minute) == nil {
		s.t.Error("no node serves")
	}
}

// appendToOldData adds an entry to the logs of stopped nodes.
func (s scene) appendToOldData(nodes []*Node, kind raft.LogType, data []byte) {
	for _, n := range nodes {
		entry := &raft.Log{Index: n.Disk.Last() + 1, Term: 1, Type: kind, Data: data, AppendedAt: time.Now()}
		s.must(n.Disk.OpenLog().StoreLog(entry))
	}
}

// addOldNonVoter gives the old data a member without a vote, which is still empty and has no list of members.
func (s scene) addOldNonVoter() {
	voters := s.existing()
	s.newNode(s.nextName(), nil).stop()
	var c raft.Configuration
	for _, n := range s.existing() {
		server := raft.Server{ID: raft.ServerID(n.Name), Address: raft.ServerAddress(n.address())}
		if !slices.Contains(voters, n) {
			server.Suffrage = raft.Nonvoter
		}
		c.Servers = append(c.Servers, server)
	}
	s.appendToOldData(voters, raft.LogConfiguration, raft.EncodeConfiguration(c))
}

func TestLeaderThatAloneCannotReachAFounderGivesWay(t *testing.T) {
	inStoppedScene(t, func(s scene) {
		s.foundWithoutThird(false)
		leader, third := s.elected(), s.third()
		s.Network.Cut(leader.raftAddr(), third.raftAddr())
		s.Network.Cut(third.raftAddr(), leader.raftAddr())
		third.restart()
		s.wantService()
	})
}

func TestEmptyMemberJoinsALeaderThatWaitsForIt(t *testing.T) {
	inOldScene(t, func(s scene) {
		s.addOldNonVoter()
		restartAll(s.existing())
		s.wantService()
	})
}

func TestFollowerIsNeverReadyBeforeTheFirstIdentity(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()[:2]
		restartAll(nodes)
		for range 200 {
			s.Run(100 * time.Millisecond)
			if slices.ContainsFunc(nodes, func(n *Node) bool { return n.Replica().Status().Ready }) {
				t.Fatal("a node is ready")
			}
		}
	})
}

func TestCrashesAroundTheFirstIdentityLeaveOneIdentity(t *testing.T) {
	for round := range 12 {
		inOldScene(t, func(s scene) {
			nodes := s.existing()
			if round%2 == 1 {
				s.readdress(nodes...)
			}
			for i, n := range nodes {
				next := nodes[(i+1)%len(nodes)]
				s.Network.Slow(n.raftAddr(), next.raftAddr(), 2*time.Millisecond)
				s.Network.Slow(next.raftAddr(), n.raftAddr(), 2*time.Millisecond)
			}
			restartAll(nodes)
			leader := s.elected()
			for began := time.Now(); leader == nil; leader = s.elected() {
				if time.Since(began) > healTimeout {
					t.Fatal("no node was elected")
				}
				s.Run(time.Millisecond)
			}

			s.Run(time.Duration(2*round) * time.Millisecond)
			if round%3 == 0 {
				leader.stop()
				s.Run(5 * time.Second)
			} else {
				stopAll(nodes)
			}
			restartAll(nodes)
			s.settle()
			for _, n := range nodes {
				if got := n.Replica().Identity(); got != s.identity() || got.Generation != 1 {
					t.Errorf("round %d: %s has %v, and the leader %v", round, n.Name, got, s.identity())
				}
			}
		})
	}
}

func TestMoveWritesNothingWhileOldDataWaitsForAMember(t *testing.T) {
	inOldScene(t, func(s scene) {
		voters := s.existing()
		s.addOldNonVoter()
		life := &lock.Lineage{Identity: lock.Identity{Origin: 1, Life: 2, Generation: 1}}
		for _, n := range voters {
			r, err := replica.New(n.options())
			s.must(err)
			life.Continues = append(life.Continues, r.Introduction().Directory)
		}
		identity := lock.Entry{Commands: []lock.Command{{Kind: lock.KindLife, Lineage: life}}}
		s.appendToOldData(voters, raft.LogCommand, lock.AppendEntry(nil, &identity))

		s.readdress(voters...)
		restartAll(voters)
		s.Run(10 * time.Second)
		leader := s.elected().Replica()
		before := leader.Status().Last
		s.Run(time.Minute)
		if st := leader.Status(); st.Last != before || st.ReasonCode != replica.ReasonAbsentMember {
			t.Errorf("after the index %d: got %+v", before, st)
		}
	})
}
