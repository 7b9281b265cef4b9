package coretest

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// scene is a cluster of three without faults or a workload, in which a test makes one mistake.
type scene struct {
	*Cluster
	t *testing.T
}

func inScene(t *testing.T, do func(s scene)) {
	inStoppedScene(t, func(s scene) {
		restartAll(s.existing())
		s.settle()
		do(s)
	})
}

// inOldScene begins with nodes that have the data of an old version, without an identity, and don't run.
func inOldScene(t *testing.T, do func(s scene)) {
	inStoppedScene(t, func(s scene) {
		s.storeOldData(lock.IdentityLevel - 1)
		for _, n := range s.existing() { // one at a time, for the ID of its data directory
			n.restart()
			s.Run(time.Second)
			n.stop()
		}
		do(s)
	})
}

func inStoppedScene(t *testing.T, do func(s scene)) {
	synctest.Test(t, func(t *testing.T) {
		timers := replica.DefaultTimers()
		timers.Grace = time.Second
		s := scene{prepare(Config{Seed: 1, Nodes: 3, Timers: timers}), t}
		defer s.Close()
		s.exited = func(n *Node, err error) { t.Errorf("%s exited: %v", n.Name, err) }
		s.Ledger.fork(false)
		do(s)
	})
}

func (s scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s scene) settle() {
	s.t.Helper()
	time.Sleep(settleTime)
	s.must(await(healTimeout, s.agrees))
}

// grant returns the token of a new lock, which it releases.
func (s scene) grant() uint64 {
	s.t.Helper()
	client := s.NewClient(0)
	defer client.Close()
	o := client.Acquire(within(s.t, settleTime), "k", 0, time.Second)
	if o == nil || o.Outcome != Granted {
		s.t.Fatalf("no grant: %v", o)
	}
	client.Release(within(s.t, settleTime), o.Key, o.Token)
	return o.Token
}

func (s scene) identity() lock.Identity { return s.Leader().Replica().Identity() }

func (s scene) follower() *Node {
	leader := s.Leader()
	nodes := s.existing()
	return nodes[slices.IndexFunc(nodes, func(n *Node) bool { return n != leader })]
}

func (s scene) backup() *bytes.Buffer {
	var b bytes.Buffer
	s.must(s.Leader().Replica().SaveSnapshot(s.t.Context(), &b))
	return &b
}

// plan stops the nodes, and runs recover on them with themselves as the voters.
func (s scene) plan(nodes ...*Node) (err error) {
	file, err := writePeers(nodes)
	s.must(err)
	defer os.Remove(file)
	stopAll(nodes)
	time.Sleep(settleTime)
	for _, n := range nodes {
		_, errNode := replica.Recover(n.options(), file, false)
		err = errors.Join(err, errNode)
	}
	return err
}

func (s scene) wantStranger(at *Node, id string) {
	s.t.Helper()
	if got := at.Replica().Strangers(); !slices.ContainsFunc(got, func(x replica.Stranger) bool { return x.ID == id }) {
		s.t.Errorf("%s names the strangers %v, want %s", at.Name, got, id)
	}
}

func loseStatuses(_ string, request any) mishap {
	if kindOf(request) == statusRPC {
		return mishap{kind: lostRequest}
	}
	return mishap{}
}

func TestForgottenNodeDoesNotUndoARestore(t *testing.T) {
	inScene(t, func(s scene) {
		before, old, backup := s.identity(), s.existing(), s.backup()
		for range 5 { // so that the old log looks newer than the restored one
			s.must(s.Leader().TransferTo("", time.Minute))
			s.settle()
		}
		s.rebuild()
		s.settle()
		s.must(s.Leader().Replica().RestoreSnapshot(s.t.Context(), backup, false))
		s.settle()
		after, token := s.identity(), s.grant()
		if !after.Supersedes(before) || after.Life == before.Life {
			s.t.Fatalf("got the identity %v after %v", after, before)
		}

		// It can't ask for the status, so it keeps campaigning while the others restart.
		forgotten, restored := old[2], s.existing()
		s.Network.redirect(old[0].raftAddr(), restored[0].raftAddr())
		s.Network.redirect(old[1].raftAddr(), restored[1].raftAddr())
		s.Network.setMishaps(loseStatuses)
		kept := forgotten.Disk.Last()
		stopAll(restored)
		forgotten.restart()
		restartAll(restored[:1])
		time.Sleep(settleTime)
		restartAll(restored[1:])
		s.Network.setMishaps(nil)
		s.settle()

		if next := s.grant(); s.identity() != after || next <= token {
			s.t.Errorf("got %v and token %d, after %v and token %d", s.identity(), next, after, token)
		}
		if st := forgotten.Replica().Status(); st.Successor == nil || st.Role != replica.Stopped || forgotten.Disk.Last() != kept {
			s.t.Errorf("the forgotten node has not stopped with its log: %+v", st)
		}
		time.Sleep(2 * time.Minute)
		s.wantStranger(s.Leader(), forgotten.Name)
	})
}

func TestMemberThatMissedARestoreGetsIn(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		backup := s.backup()
		s.rebuild()
		s.settle()
		absent, leader := s.follower(), s.Leader()
		absent.stop()
		s.must(leader.Replica().RestoreSnapshot(s.t.Context(), backup, false))
		want := leader.Replica().Identity()
		time.Sleep(time.Second)
		leader.destroy() // so its vote is needed
		absent.restart()
		s.settle()
		if got := absent.Replica().Identity(); got != want {
			s.t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestMemberThatMissedTheFirstIdentityGetsIn(t *testing.T) {
	inOldScene(t, func(s scene) {
		absent := s.existing()[2]
		restartAll(s.existing()[:2])
		s.wantWaitFor(absent)
		absent.restart()
		s.Run(time.Millisecond)
		absent.Disk.Hang()
		leader := s.AwaitLeader(healTimeout)
		if got := absent.Replica().Identity(); got != (lock.Identity{}) {
			s.t.Fatalf("the member has learned the identity %v", got)
		}
		absent.stop()
		absent.Disk.Resume()
		want := s.identity()
		time.Sleep(time.Second)
		leader.destroy() // so its vote is needed
		absent.restart()
		s.settle()
		if got := absent.Replica().Identity(); got != want || want == (lock.Identity{}) {
			s.t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestSurvivorThatMissedARecoveryGetsIn(t *testing.T) {
	inScene(t, func(s scene) {
		nodes, before := s.existing(), s.identity()
		nodes[2].destroy()
		s.must(s.plan(nodes[:2]...))
		nodes[0].restart()
		time.Sleep(500 * time.Millisecond) // so that they don't look at each other at the same time
		nodes[1].restart()
		hasBegun := func(n *Node) bool { return n.Replica().Identity() != before }
		for !slices.ContainsFunc(nodes[:2], hasBegun) {
			time.Sleep(time.Millisecond)
		}
		late := nodes[slices.IndexFunc(nodes[:2], func(n *Node) bool { return !hasBegun(n) })]
		late.stop()
		time.Sleep(time.Minute)
		late.restart()
		s.settle()
		if got := late.Replica().Identity(); got != s.identity() || !got.Supersedes(before) {
			s.t.Errorf("got %v in the cluster %v, after %v", got, s.identity(), before)
		}
	})
}

func TestRecoverIsRefusedBesideAMajority(t *testing.T) {
	inScene(t, func(s scene) {
		hasty, before := s.follower(), s.identity()
		if err := s.plan(hasty); !errors.Is(err, replica.ErrAlive) {
			s.t.Fatalf("got %v, want ErrAlive", err)
		}

		withLeader, err := writePeers([]*Node{hasty, s.Leader()})
		s.must(err)
		defer os.Remove(withLeader)
		if _, err := replica.Recover(hasty.options(), withLeader, false); !errors.Is(err, replica.ErrAlive) {
			s.t.Fatalf("with the leader in the file: got %v, want ErrAlive", err)
		}

		s.Isolate(hasty)
		s.must(s.plan(hasty))
		s.Network.Heal()
		hasty.restart()
		time.Sleep(time.Minute)
		if st := hasty.Replica().Status(); !st.RecoveryRefused || !strings.Contains(st.Reason, "--withdraw") {
			s.t.Fatalf("its start has not refused the plan: %+v", st)
		}

		hasty.stop()
		withdrawn, err := replica.WithdrawRecovery(hasty.options())
		s.must(err)
		hasty.restart()
		s.settle()
		if !withdrawn || s.identity() != before {
			s.t.Errorf("withdrawn: %v; got %v, want %v", withdrawn, s.identity(), before)
		}
	})
}

func TestOldNodesStopForARecoveryAndCanBeRecoveredThemselves(t *testing.T) {
	inScene(t, func(s scene) {
		hasty, old := s.existing()[0], s.existing()[1:]
		stopAll(old)
		s.must(s.plan(hasty))
		hasty.restart()
		time.Sleep(settleTime)
		token, recovered := s.grant(), s.identity()

		s.Network.Slow(hasty.raftAddr(), old[0].raftAddr(), time.Second)
		periods := s.periods.Load()
		restartAll(old)
		time.Sleep(settleTime)
		s.wantStranger(hasty, old[0].Name)
		s.wantStranger(old[0], hasty.Name)
		if err := s.plan(old...); !errors.Is(err, replica.ErrAlive) {
			s.t.Errorf("recover beside the later life: got %v", err)
		}
		hasty.stop()
		restartAll(old)
		time.Sleep(settleTime)
		if s.periods.Load() != periods {
			s.t.Fatal("the old nodes have served")
		}

		s.must(s.plan(old...))
		restartAll(old)
		time.Sleep(settleTime)
		if next := s.grant(); !s.identity().Supersedes(recovered) || next <= token {
			s.t.Errorf("got %v and token %d, after %v and token %d", s.identity(), next, recovered, token)
		}

		periods = s.periods.Load()
		hasty.restart()
		time.Sleep(settleTime)
		if st := hasty.Replica().Status(); s.periods.Load() != periods || st.Successor == nil {
			s.t.Errorf("the abandoned node has served: %+v", st)
		}
	})
}

func TestManySupersededNodesCanBeRecoveredTogether(t *testing.T) {
	inScene(t, func(s scene) {
		o := &operator{c: s.Cluster, deadline: time.Now().Add(time.Hour)}
		s.must(errors.Join(o.grow(), o.grow()))
		s.settle()
		hasty, old := s.existing()[0], s.existing()[1:]
		stopAll(old)
		s.must(s.plan(hasty))
		restartAll(s.existing()[:1])
		time.Sleep(settleTime)
		restartAll(old)
		time.Sleep(settleTime)
		hasty.destroy()

		s.must(s.plan(old...))
		for _, n := range old {
			n.restart()
			time.Sleep(300 * time.Millisecond) // so that they finish their plans one after the other
		}
		s.settle()
	})
}

func TestRecoveryOfANodeWithoutTheIdentityLeavesTheOthersAlone(t *testing.T) {
	inOldScene(t, func(s scene) {
		nodes := s.existing()
		hasty := nodes[0]
		toCopy := hasty.Disk.copy()
		restartAll(nodes)
		s.settle()

		stopAll(nodes)
		toCopy()
		s.must(s.plan(hasty))
		hasty.restart()
		time.Sleep(settleTime)
		restartAll(nodes)
		time.Sleep(settleTime)
		for _, n := range nodes {
			if n != hasty {
				s.wantStranger(hasty, n.Name)
			}
		}
	})
}

func TestRestoreDrillDoesNotStopProduction(t *testing.T) {
	inScene(t, func(s scene) {
		production, backup := s.Leader(), s.backup()
		drill := s.newNode("drill", []replica.Member{(&Node{Name: "drill"}).member()})
		s.must(production.Replica().AddMember(s.t.Context(), drill.member())) // by mistake, before it runs
		s.Isolate(drill)
		drill.Start()
		time.Sleep(time.Minute)
		s.must(drill.Replica().RestoreSnapshot(s.t.Context(), backup, false))
		s.Network.Heal()
		if err := drill.Replica().AddMember(s.t.Context(), production.member()); err == nil {
			s.t.Error("the drill has added a node of production")
		}
		time.Sleep(time.Minute)
		if !production.Serves() || !drill.Replica().Identity().Supersedes(production.Replica().Identity()) {
			s.t.Errorf("got %+v", production.Replica().Status())
		}
		s.wantStranger(production, drill.Name)
	})
}

func TestTokensRiseAfterAReturnToACopy(t *testing.T) {
	inScene(t, func(s scene) {
		s.grant()
		nodes := s.existing()
		stopAll(nodes)
		copied := time.Now()
		var returns []func()
		for _, n := range nodes {
			returns = append(returns, n.Disk.copy())
		}
		restartAll(nodes)
		s.settle()
		s.grant()
		lost := s.grant()

		stopAll(nodes)
		// Any sign of the return would start a recovery, which raises the tokens by itself.
		for i, n := range nodes {
			returns[i]()
			n.marker.Store(nil)
			n.clock.skew.Store(-int64(time.Since(copied))) // as in a copy that includes the running process
		}
		restartAll(nodes)
		s.settle()
		for _, n := range nodes {
			n.clock.skew.Store(0)
		}
		if got := s.grant(); got <= lost {
			s.t.Errorf("got token %d after %d", got, lost)
		}
	})
}

func TestWrongClockGainsAYearPerStart(t *testing.T) {
	const year = uint64(365 * 24 * time.Hour / time.Microsecond)
	inScene(t, func(s scene) {
		nodes, last := s.existing(), s.grant()
		for _, n := range nodes {
			n.clock.skew.Store(int64(100 * 365 * 24 * time.Hour))
		}
		for range 2 {
			for range 3 { // the limit is for the sum of all steps
				s.grant()
				time.Sleep(time.Minute)
			}
			token := s.grant()
			if gain := token - last; gain < year || gain > year+year/365 {
				s.t.Errorf("the tokens gained %d, want about %d", gain, year)
			}
			last = token
			stopAll(nodes)
			restartAll(nodes)
			s.settle()
		}
	})
}

func TestTheUnsyncedEntriesOfAForgottenNodeDontConflictWithANewCluster(t *testing.T) {
	inScene(t, func(s scene) {
		forgotten := s.follower()
		forgotten.Disk.FailSyncs(true)
		s.grant()
		s.rebuild()
		s.settle()
		s.grant()

		forgotten.Disk.FailSyncs(false)
		forgotten.restart()
		s.Run(time.Second)
		forgotten.stop()
		s.must(s.Network.rules.err())
	})
}
