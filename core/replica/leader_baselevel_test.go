package replica

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// oldLog returns the log of a cluster that an old version has served without an identity. The key "held" is locked.
func oldLog(members []Member, extra ...raft.Server) []*raft.Log {
	servers := extra
	epoch := lock.Entry{First: uint64(time.Now().UnixMicro())}
	epoch.Commands = []lock.Command{{Kind: lock.KindLevel, Level: lock.IdentityLevel - 1}}
	for _, m := range members {
		servers = append(servers, raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Raft)})
		epoch.Commands = append(epoch.Commands, lock.Command{Kind: lock.KindMember, Member: &lock.Member{ID: m.ID}})
	}
	grant := lock.Entry{Epoch: 1, Commands: []lock.Command{{Kind: lock.KindGrant, Key: "held", Lease: GracePeriod}}}
	log := []*raft.Log{
		configurationEntry(1, servers),
		{Term: 2, Type: raft.LogCommand, Data: lock.AppendEntry(nil, &epoch)},
		{Term: 2, Type: raft.LogCommand, Data: lock.AppendEntry(nil, &grant)},
	}
	for i, entry := range log {
		entry.Index = uint64(i + 1)
	}
	return log
}

// inOldMesh runs a test on stopped nodes that have an oldLog. extra are further members.
func inOldMesh(t *testing.T, nodes int, do func(t *testing.T, m *mesh), extra ...raft.Server) {
	t.Helper()
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		var members []Member
		for i := range nodes {
			members = append(members, meshMember(string(rune('a'+i))))
		}
		log := oldLog(members, extra...)
		withLog := func(o *Options) {
			stores, err := o.Stores()
			noError(t, err)
			noError(t, stores.Log.StoreLogs(log))
			noError(t, stores.Stable.SetUint64(raftTermKey, 2))
			noError(t, note{NodeID: o.NodeID, HadState: true}.write(o.Notes))
		}
		for _, who := range members {
			n := m.start(t, who, members, withLog)
			m.run(time.Millisecond) // until it has an ID for its data directory
			n.end(t)
		}
		do(t, m)
	})
}

// wantBaseLevel expects that the nodes serve at the base level with one identity, and returns that.
func wantBaseLevel(t *testing.T, m *mesh, nodes ...*meshNode) lock.Identity {
	t.Helper()
	want := m.leader(t).Identity()
	if level := wantEqualStates(t, nodes...).Level; level != lock.BaseLevel {
		t.Fatalf("got level %d", level)
	}
	for _, n := range nodes {
		if got := n.Identity(); got != want || got == (lock.Identity{}) {
			t.Fatalf("node %s has the identity %v, and the leader %v", n.opts.NodeID, got, want)
		}
	}
	return want
}

// wantWaitFor expects that the nodes keep naming an absent member, without a new election or entry.
// It returns their leader.
func wantWaitFor(t *testing.T, m *mesh, absent string, nodes ...*meshNode) (leader *meshNode) {
	t.Helper()
	m.run(10 * time.Second)
	before := nodes[0].Status()
	m.run(time.Minute)
	for _, n := range nodes {
		st := n.Status()
		namesIt := st.ReasonCode == ReasonAbsentMember && strings.Contains(st.Reason, "members: "+absent+": ")
		if !namesIt || st.Ready || n.service.Serves() || st.Level >= lock.BaseLevel {
			t.Fatalf("want a wait for %s, got %+v", absent, st)
		}
		if st.Term != before.Term || st.Last != before.Last {
			t.Fatalf("got term %d and index %d, after %d and %d", st.Term, st.Last, before.Term, before.Last)
		}
		if st.Role == Leader {
			leader = n
		}
	}
	return leader
}

func TestOldDataIsServedOnlyWhenAllMembersAnswer(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		m.reboot(t, m.nodes[:2]...)
		wantWaitFor(t, m, "c", m.nodes[:2]...)

		m.reboot(t, m.nodes[2])
		wantBaseLevel(t, m, m.nodes...)
		if st := m.leader(t).Status(); st.Held != 1 || st.GracePeriod != 0 {
			t.Errorf("got %+v", st)
		}

		m.nodes[2].end(t)
		m.reboot(t, m.nodes[:2]...)
		if r := m.commitGrant(t, "free"); r.Status != lock.Granted {
			t.Errorf("a majority at the base level: got %+v", r)
		}
	})
}

func TestOldDataWaitsForAMemberWithoutAVote(t *testing.T) {
	d := meshMember("d")
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		m.reboot(t, m.nodes...)
		wantWaitFor(t, m, "d", m.nodes...)
		m.start(t, d, m.nodes[0].opts.Members, nil)
		wantBaseLevel(t, m, m.nodes...)
	}, raft.Server{ID: "d", Address: raft.ServerAddress(d.Raft), Suffrage: raft.Nonvoter})
}

func TestOldDataWaitsForAMemberThatLacksTheBaseLevel(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		c := m.nodes[2]
		c.opts.Level = lock.BaseLevel - 1
		c.opts.Timers.Heartbeat, c.opts.Timers.Election = time.Hour, time.Hour // so that another node leads
		m.reboot(t, m.nodes...)
		wantWaitFor(t, m, "c", m.nodes[:2]...)
	})
}

func TestRecoveryEndsTheWaitOfOldData(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		survivors := m.nodes[:2]
		m.reboot(t, survivors...)
		wantWaitFor(t, m, "c", survivors...)

		planRecovery(t, survivors, false, survivors...)
		m.reboot(t, survivors...)
		wantBaseLevel(t, m, survivors...)
		if st := m.leader(t).Status(); st.Held != 1 || st.GracePeriod == 0 {
			t.Errorf("got %+v", st)
		}
		if err := m.leader(t).Admit("c", m.nodes[2].Introduction()); err == nil {
			t.Error("the omitted member is admitted")
		}
	})
}

func TestOldDataRisesNoFurtherThanTheBaseLevel(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		inOldMesh(t, nodes, func(t *testing.T, m *mesh) {
			for _, n := range m.nodes {
				n.opts.Level = lock.BaseLevel + 1
			}
			m.reboot(t, m.nodes...)
			wantBaseLevel(t, m, m.nodes...)
			m.reboot(t, m.nodes...)
			wantBaseLevel(t, m, m.nodes...)
		})
	}
}

func TestNewClusterStartsAtTheNewestLevelOfAllFounders(t *testing.T) {
	r := &Replica{opts: Options{Level: lock.BaseLevel + 2}}
	for supports, want := range map[uint32]uint32{0: 0, 1: 1, 2: 2, 3: 2} {
		founders := []answer{{status: Status{Supports: lock.BaseLevel + supports}}}
		if got := r.startingLevel(founders); got != lock.BaseLevel+want {
			t.Errorf("a founder supports %d: got level %d", lock.BaseLevel+supports, got)
		}
	}
}

func TestNextLeaderRaisesOldDataIfTheFirstFails(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		m.reboot(t, m.nodes[:2]...)
		first := wantWaitFor(t, m, "c", m.nodes[:2]...)
		first.disk.blockFrom.Store(first.Status().Last + 1)
		m.reboot(t, m.nodes[2])
		m.run(time.Minute)
		first.disk.unblock()
		m.reboot(t, first)
		wantBaseLevel(t, m, m.nodes...)
	})
}

func TestLeaderMakesNoSecondIdentity(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		var directories []uint64
		for _, n := range m.nodes {
			directories = append(directories, n.Introduction().Directory)
		}
		c, lost := m.nodes[2], firstLife(directories)
		noError(t, c.learnLineage(*lost))
		m.reboot(t, m.nodes[:2]...)
		wantWaitFor(t, m, "c", m.nodes[:2]...)

		m.reboot(t, c)
		if got := wantBaseLevel(t, m, m.nodes...); got != lost.Identity {
			t.Errorf("got the identity %v, want %v", got, lost.Identity)
		}
	})
}

func TestLeaderTakesAnIdentityThatOnlyAMemberWithoutAVoteHas(t *testing.T) {
	d := meshMember("d")
	server := raft.Server{ID: "d", Address: raft.ServerAddress(d.Raft), Suffrage: raft.Nonvoter}
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		const directory = 7
		voters, directories := m.nodes, []uint64{directory}
		for _, n := range voters {
			directories = append(directories, n.Introduction().Directory)
		}
		lost := firstLife(directories)
		m.start(t, d, voters[0].opts.Members, func(o *Options) {
			stores, err := o.Stores()
			noError(t, err)
			noError(t, stores.Log.StoreLogs(oldLog(o.Members, server)[:1]))
			noError(t, stores.Stable.SetUint64(raftTermKey, 2))
			noError(t, note{NodeID: "d", HadState: true, Directory: directory, Lineage: lost}.write(o.Notes))
		})
		m.reboot(t, voters...)
		if got := wantBaseLevel(t, m, m.nodes...); got != lost.Identity {
			t.Errorf("got the identity %v, want %v", got, lost.Identity)
		}
	}, server)
}

func TestRecoveryWithoutAFounderSkipsTheTokensOfDiscardedData(t *testing.T) {
	const skipped = lock.UnknownSkipped + 2*lock.TokenJump
	inEmptyMesh(t, func(t *testing.T, m *mesh) {
		members := []Member{meshMember("a"), meshMember("b"), meshMember("c")}
		for i, who := range members {
			dir := t.TempDir()
			noError(t, os.WriteFile(filepath.Join(dir, grantedFile), fmt.Appendln(nil, uint64(skipped)), 0o600))
			m.start(t, who, members, func(o *Options) {
				open := o.Stores
				o.Stores = func() (*Stores, error) {
					m.mu.Lock()
					defer m.mu.Unlock()
					noError(t, m.nodes[i].hints.load(dir))
					return open()
				}
				o.Timers.Grace = time.Second
			})
		}
		for m.nodes[0].Status().Last == 0 && m.nodes[1].Status().Last == 0 {
			m.run(time.Millisecond)
		}
		m.nodes[2].end(t)
		survivors := m.nodes[:2]
		wantWaitFor(t, m, "c", survivors...)

		planRecovery(t, survivors, false, survivors...)
		m.reboot(t, survivors...)
		m.leader(t).view(func(state *lock.Machine) {
			if state.Skipped() < skipped {
				t.Errorf("got %d skipped tokens, after %d", state.Skipped(), uint64(skipped))
			}
		})
	})
}

func TestLossAtALowLevelIsStoredWhenTheLevelRises(t *testing.T) {
	inOldMesh(t, 3, func(t *testing.T, m *mesh) {
		for _, n := range m.nodes {
			noError(t, n.updateNote(func(n *note) { n.Founding.LostAt = time.Hour }))
		}
		m.reboot(t, m.nodes...)
		m.wantLoss(t, true)
		if got := m.leader(t).Status().LostAt; !got.Equal(time.Unix(3600, 0)) {
			t.Errorf("lost at %v", got)
		}
	})
}

// An old version knew nothing of the loss, and so accepted a restore below lock.LossLevel.
func TestRestoreByAnOldVersionHasEndedALoss(t *testing.T) {
	founding, state := Founding{LostAt: time.Hour}, lock.New()
	member := lock.Command{Kind: lock.KindMember, Member: &lock.Member{ID: "a"}}
	state.Apply(&lock.Entry{First: 1, Commands: []lock.Command{member}}, new(lock.Outcome))
	if founding.pendingLoss(state) == 0 {
		t.Fatal("no loss is pending before the restore")
	}

	state.Apply(&lock.Entry{Epoch: state.Epoch(), Commands: []lock.Command{
		{Kind: lock.KindStage, Part: backupOf(t, 1).String()},
		{Kind: lock.KindRestore, Recovery: &lock.Recovery{Jump: lock.TokenJump}},
	}}, new(lock.Outcome))
	if state.Level() >= lock.LossLevel {
		t.Fatalf("the restore has raised the level to %d", state.Level())
	}
	if at := founding.pendingLoss(state); at != 0 {
		t.Errorf("the loss at %v is still pending", at)
	}
}
