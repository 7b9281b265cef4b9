package replica

import (
	"bytes"
	"context"
	"errors"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

func oneSegment(o *Options) { o.segmentSize = 64 << 10 }

// tear damages the last batch of stopped nodes.
func (s *site) tear(nodes ...int) {
	for _, i := range nodes {
		s.edit(s.path(i, "log/*.wal"), func(b []byte) []byte {
			clear(b[len(bytes.TrimRight(b, "\x00"))-20:])
			return b
		})
	}
}

// mended checks that all nodes soon vote again, and have the leader's state.
func (s *site) mended() {
	s.t.Helper()
	time.Sleep(30 * time.Second)
	synctest.Wait()
	want := s.leader(s.t).Status()
	for _, n := range s.nodes {
		if st := n.Status(); st.Tail != TailIntact || !st.Ready || st.Next != want.Next || st.Held != want.Held {
			s.t.Fatalf("got %+v, but the leader has %+v", st, want)
		}
	}
}

func (s *site) noLeaderFor(d time.Duration) {
	s.t.Helper()
	time.Sleep(d)
	for _, n := range s.nodes {
		if st := n.Status(); st.Role == Leader {
			s.t.Fatalf("got a leader: %+v", st)
		}
	}
}

// The duty to recover survives a start that only erases the tail, and ends with the recovery.
func TestASingleServerRecoversFromATornTail(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.hold(3)
		s.halt(0)
		s.tear(0)
		if result, err := Salvage(s.options[0], true); err != nil || result.Damage != nil {
			s.t.Fatalf("Salvage: got %+v, %v", result, err)
		}
		s.boot(0)
		time.Sleep(GracePeriod - time.Second)
		s.safe()
		s.expire()
		s.hold(1)
		s.halt(0)
		s.boot(0)
		if s.safe() {
			s.t.Error("a second grace period")
		}
	}, oneSegment)
}

func TestATornFollowerCatchesUpWithoutAGracePeriod(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, one, _ := s.roles()
		s.hold(3)
		time.Sleep(time.Second)
		s.halt(one)
		s.tear(one)
		s.boot(one)
		s.mended()
		s.halt(leader)
		if s.safe() {
			s.t.Error("a grace period")
		}
	}, oneSegment)
}

// An interrupted recovery can leave a torn node with a term that is far ahead. Its replies depose every leader of a
// lower term, so the others must learn that term.
func TestATornNodeWithAFarHigherTermCausesNoOutage(t *testing.T) {
	const ofRecovery, ofPlaceholder = termJump, termJump - 1
	for _, c := range []struct {
		term     uint64
		powerCut bool // the others then recover, and ask the torn node for no vote
	}{{ofRecovery, false}, {ofPlaceholder, false}, {ofRecovery, true}, {ofPlaceholder, true}} {
		onSite(t, 3, func(s *site) {
			leader, one, other := s.roles()
			s.hold(3)
			time.Sleep(time.Second)
			s.halt(one)
			s.tear(one)
			stores, err := (&raftInstance{r: s.nodes[one].Replica}).openStores()
			s.must(err)
			s.must(stores.Stable.SetUint64(raftTermKey, c.term))
			s.must(stores.Close())
			if c.powerCut {
				s.halt(leader, other)
				s.cutPower(leader, other)
				s.boot(leader, other)
			}

			s.boot(one)
			s.mended()
			if got := s.leader(s.t).Status().Term; got <= termJump {
				s.t.Errorf("%+v: got a leader in term %d, want one after the recovery's term", c, got)
			}
			if s.safe() {
				s.t.Error("a grace period")
			}
		}, oneSegment)
	}
}

// loseLastGrant stops the followers, and leaves the last grant only on the leader.
func (s *site) loseLastGrant() (leader, torn, behind int) {
	leader, torn, behind = s.roles()
	s.halt(behind)
	s.hold(2)
	s.halt(torn)
	s.tear(torn)
	return leader, torn, behind
}

func TestATornNodeNeitherVotesNorCampaigns(t *testing.T) {
	onSite(t, 3, func(s *site) {
		leader, torn, behind := s.loseLastGrant()
		s.halt(leader)
		s.boot(torn)
		s.halt(torn)
		s.boot(torn, behind)
		s.noLeaderFor(bootTimeout - 2*time.Second)
		s.boot(leader)
		if s.mended(); s.safe() {
			s.t.Error("a grace period, although the intact nodes are a quorum")
		}
	}, oneSegment)
}

func TestNodesRecoverFromAPowerCutByThemselves(t *testing.T) {
	for _, nodes := range []int{2, 3, 5} {
		onSite(t, nodes, func(s *site) {
			s.hold(3)
			s.halt(s.all()...)
			s.tear(s.all()...)
			s.boot(s.all()...)
			if s.mended(); !s.safe() {
				s.t.Error("no grace period")
			}
		}, oneSegment)
	}
}

// A node has applied a grant that the others lose in its absence. It must not continue from that state.
func TestAnAbsentNodeDropsWhatTheOthersLost(t *testing.T) {
	for _, inSnapshot := range []bool{false, true} {
		var away atomic.Value // node ID
		onSite(t, 3, func(s *site) {
			leader, torn, behind := s.loseLastGrant()
			if inSnapshot {
				s.snapshot(leader, 100)
			}
			time.Sleep(time.Second)
			absent := s.options[leader].Self
			away.Store(absent.ID)
			s.mu.Lock()
			cut := s.transports[absent.Raft]
			delete(s.transports, absent.Raft)
			s.mu.Unlock()
			s.boot(torn, behind)
			if !s.safe() {
				s.t.Error("no grace period")
			}
			s.mu.Lock()
			for _, other := range s.transports {
				other.Connect(cut.LocalAddr(), cut)
				cut.Connect(other.LocalAddr(), other)
			}
			s.mu.Unlock()
			time.Sleep(20 * time.Second) // the comparison of states must not be what finds it
			if away.Store(""); !inSnapshot {
				s.mended()
			} else if st := s.nodes[leader].Status(); !st.Diverged {
				s.t.Errorf("got %+v", st)
			}
		}, oneSegment, func(o *Options) {
			ask, self := o.Ask, o.NodeID
			o.Ask = func(ctx context.Context, m Member) (Status, error) {
				if id := away.Load(); id == self || id == m.ID {
					return Status{}, errors.New("no route")
				}
				return ask(ctx, m)
			}
		})
	}
}

// If a recovering leader fails early, its voters must not elect a node that knows nothing of the recovery.
func TestElectionsOfRecoveringNodesAreSeparate(t *testing.T) {
	onSite(t, 1, func(s *site) {
		ri, _ := s.nodes[0].current()
		ordinary := raft.RPC{Command: &raft.RequestVoteRequest{Term: 9}}
		//lint:ignore SA1019 see recoveringCandidate
		recovering := raft.RPC{Command: &raft.RequestVoteRequest{Term: 9, Candidate: []byte(recoveringCandidate)}}
		for _, tail := range []Tail{TailIntact, TailTorn, TailRecovering} {
			s.must(ri.r.updateNote(func(n *note) { n.Tail = tail }))
			if MayVote(ri, ordinary) != (tail == TailIntact) || MayVote(ri, recovering) != (tail == TailRecovering) {
				s.t.Errorf("tail %q: wrong votes", tail)
			}
		}
		if s.must(ri.mendTail(8)); ri.r.tail() != TailRecovering {
			s.t.Error("a leader from before the vote has ended the recovery")
		}
	})
}

func TestARecoveryPrefersTheNewestLog(t *testing.T) {
	for range 3 {
		onSite(t, 3, func(s *site) {
			_, one, other := s.roles()
			s.hold(2)
			synctest.Wait()
			s.halt(s.all()...)
			s.tear(one, other)
			s.boot(s.all()...)
			if st := s.leader(s.t).Status(); st.Held != 2 {
				s.t.Errorf("got %+v", st)
			}
		}, oneSegment)
	}
}

// If more than one write is lost, a lease may have expired in it, and another client may hold the key.
func TestNoRenewalAfterALongLoss(t *testing.T) {
	for name, lose := range map[string]func(s *site){
		"salvaged": func(s *site) { s.salvage() },
		"salvaged, then torn": func(s *site) {
			_, err := Salvage(s.options[0], false)
			s.must(err)
			s.tear(0)
			s.boot(0)
		},
		"from an older version": func(s *site) {
			s.must(os.Remove(s.path(0, "log/mark")))
			s.boot(0)
		},
	} {
		onSite(t, 1, func(s *site) {
			s.hold(1)
			renew := lock.Command{Kind: lock.KindRenew, Key: s.held[0], Token: s.highest, Lease: time.Minute}
			s.hold(14)
			s.halt(0)
			s.must(os.Remove(s.path(0, "log/*.wal")))
			lose(s)
			if r := s.run(renew); r.Status != lock.NotCurrent || s.nodes[0].Status().Held == 0 {
				s.t.Errorf("%s: got %+v", name, r)
			}
		})
	}
}

// The last statuses that a node has received may be about entries that a recovery has replaced since.
func TestStatusesFromBeforeARecoveryProveNoDivergence(t *testing.T) {
	onSite(t, 3, func(s *site) {
		s.hold(1)
		time.Sleep(3 * commitTimeout)
		old := s.leader(s.t).Status()
		s.halt(s.all()...)
		s.tear(s.all()...)
		s.boot(s.all()...)
		s.mended()
		ri, err := s.nodes[0].current()
		s.must(err)
		for _, m := range ri.otherMembers() {
			ri.r.recordAnswer(answer{member: m, status: old}, 0)
		}
		ri.compareStates()
		s.mended()
	}, oneSegment)
}

// With the former members, it could recover beside a quorum of the current ones.
func TestANodeThatLostAChangeOfMembersStops(t *testing.T) {
	for _, restart := range []bool{false, true} {
		onSite(t, 3, func(s *site) {
			leader, one, other := s.roles()
			s.halt(other)
			ri, err := s.nodes[leader].current()
			s.must(err, ri.raft.AddNonvoter("x", "x:1", 0, 0).Error())
			if s.halt(leader, one); restart {
				s.boot(one)
				s.halt(one)
			}
			s.tear(one)
			if err := s.try(one); !errors.Is(err, ErrDamaged) {
				s.t.Errorf("got %v, want %v", err, ErrDamaged)
			}
		}, oneSegment)
	}
}
