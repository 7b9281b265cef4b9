package coretest

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

const (
	heldLease  = 30 * time.Second
	longOutage = 251 * time.Second
)

// inSceneWithHolder is inScene with the real grace period, and a lock "held" that all nodes know of.
func inSceneWithHolder(t *testing.T, do func(s scene, token uint64)) {
	inScene(t, func(s scene) {
		stopAll(s.existing())
		s.config.Timers.Grace = replica.GracePeriod
		restartAll(s.existing())
		s.settle()
		token := s.ask(func(c *Client) *Operation { return c.Acquire(within(s.t, settleTime), "held", 0, heldLease) }).Token
		s.Run(2 * time.Second)
		do(s, token)
	})
}

func (s scene) ask(request func(*Client) *Operation) *Operation {
	s.t.Helper()
	client := s.NewClient(0)
	defer client.Close()
	o := request(client)
	if o == nil {
		s.t.Fatal(s.withDiagnosis(replica.ErrNotLeader))
	}
	return o
}

// wantCrashGrace checks that the next leader grants and renews nothing, and returns for how long.
func (s scene) wantCrashGrace(token uint64) time.Duration {
	s.t.Helper()
	st := s.nextLeaderStatus()
	ctx := within(s.t, settleTime)
	renewal := s.ask(func(c *Client) *Operation { return c.Renew(ctx, "held", token, heldLease) })
	acquire := s.ask(func(c *Client) *Operation { return c.Acquire(ctx, "free", time.Second, time.Second) })
	if !st.AfterCrash || renewal.Outcome != NotCurrent || acquire.Outcome != Busy {
		s.t.Fatalf("after a crash: %v, renewal: %v, acquire: %v", st.AfterCrash, renewal, acquire)
	}
	return st.GracePeriod
}

func (s scene) wantNoGrace() {
	s.t.Helper()
	if grace := s.nextLeaderStatus().GracePeriod; grace > 0 {
		s.t.Fatalf("got a grace period of %v", grace)
	}
}

func TestGracePeriodOfAClusterOutlastsAFailover(t *testing.T) {
	inSceneWithHolder(t, func(s scene, token uint64) {
		stopAll(s.existing())
		s.Run(longOutage)
		restartAll(s.existing())
		restarted := time.Now()
		if got := s.wantCrashGrace(token); got != heldLease || time.Since(restarted) > 5*time.Second {
			t.Errorf("got a grace period of %v, after %v", got, time.Since(restarted))
		}

		s.Run(5 * time.Second)
		s.Leader().stop()
		left := s.wantCrashGrace(token)
		if left < heldLease-6*time.Second || left > heldLease-4*time.Second {
			t.Errorf("after the failover, %v are left", left)
		}
		s.Run(left)
		s.grant()
	})
}

func TestDoubtOutlastsAStartWithoutAMajority(t *testing.T) {
	inSceneWithHolder(t, func(s scene, token uint64) {
		stopAll(s.existing())
		s.Run(longOutage)
		for _, n := range s.existing() {
			n.restart()
			s.Run(time.Minute)
			n.stop()
		}
		restartAll(s.existing()[:2])
		s.wantCrashGrace(token)
	})
}

func TestIdleClusterRestartsWithoutAGracePeriod(t *testing.T) {
	inSceneWithHolder(t, func(s scene, _ uint64) {
		s.Run(heldLease + longOutage)
		stopAll(s.existing())
		restartAll(s.existing())
		s.wantNoGrace()
	})
}

// withOldFollower crashes a follower, and lets the others serve until its data is old.
func (s scene) withOldFollower() (old *Node, others []*Node) {
	old = s.follower()
	old.stop()
	s.Run(longOutage)
	return old, slices.DeleteFunc(s.existing(), func(n *Node) bool { return n == old })
}

func TestOldNodeJoinsAServingMajorityAndLeadsWithoutAGracePeriod(t *testing.T) {
	inSceneWithHolder(t, func(s scene, _ uint64) {
		old, _ := s.withOldFollower()
		old.restart()
		s.settle()
		s.must(s.Leader().TransferTo(old.Name, settleTime))
		s.settle()
		s.wantNoGrace()
	})
}

func TestOldNodeLeavesTheElectionToARecentMajority(t *testing.T) {
	inSceneWithHolder(t, func(s scene, _ uint64) {
		old, others := s.withOldFollower()
		stopAll(others)
		restartAll([]*Node{old, others[0]})
		s.Run(5 * time.Second)
		others[1].restart()
		s.wantNoGrace()
	})
}

// The absent node may share a grant with the old one, whose disk may have been rolled back since.
func TestRecentLeaderThatNeedsAnOldVoteTakesTheGracePeriod(t *testing.T) {
	inSceneWithHolder(t, func(s scene, token uint64) {
		old, _ := s.withOldFollower()
		s.grant()
		s.Leader().stop()
		old.restart()
		s.wantCrashGrace(token)
		if s.Leader() == old {
			t.Error("the old node leads")
		}
	})
}

func TestAReservationOutlastsAGracePeriodWithoutLengtheningIt(t *testing.T) {
	inSceneWithHolder(t, func(s scene, token uint64) {
		grant := s.ask(func(c *Client) *Operation {
			return c.Acquire(within(s.t, settleTime), "reserved", 0, time.Second)
		})
		wantExtension := func(want Outcome) {
			o := &Operation{Key: grant.Key, Token: grant.Token, Lease: 2 * time.Hour, reserves: true}
			s.ask(func(c *Client) *Operation { return c.do(within(s.t, settleTime), o) })
			if o.Outcome != want {
				s.t.Fatalf("got %v, want %v", o, want)
			}
		}
		wantExtension(Renewed)
		s.Run(2 * time.Second)
		stopAll(s.existing())
		s.Run(longOutage)
		restartAll(s.existing())
		if grace := s.wantCrashGrace(token); grace != heldLease {
			s.t.Fatalf("got a grace period of %v", grace)
		}
		wantExtension(Busy)
		s.Run(heldLease + time.Second)
		wantExtension(Renewed)
	})
}
