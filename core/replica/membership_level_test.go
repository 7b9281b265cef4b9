package replica

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/lock"
)

// oldC gives node c a version that supports only the first level.
func oldC(o *Options) {
	if o.NodeID == "c" {
		o.Level = 1
	}
}

// upgrade restarts a node with this version.
func (m *mesh) upgrade(t *testing.T, n *meshNode) {
	n.end(t)
	m.mu.Lock() // another node may still be reading its status
	n.opts.Level = lock.Level
	m.mu.Unlock()
	m.reboot(t, n)
}

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if !isRefusal(err) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

func wantLevel(t *testing.T, m *mesh, want uint32) {
	t.Helper()
	if got := wantEqualStates(t, m.nodes...).Level; got != want {
		t.Fatalf("level: got %d, want %d", got, want)
	}
}

// atLevel gives all nodes a version that supports a level.
func atLevel(level uint32) func(*Options) { return func(o *Options) { o.Level = level } }

// reinstall stops all nodes, and gives them a version that supports a level.
func (m *mesh) reinstall(t *testing.T, level uint32) {
	for _, n := range m.nodes {
		n.end(t)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, n := range m.nodes {
		n.opts.Level = level
	}
}

// wantBaseLevel expects that all nodes reach the base level with one identity, and returns that.
func wantBaseLevel(t *testing.T, m *mesh) lock.Identity {
	t.Helper()
	m.run(10 * time.Second)
	wantLevel(t, m, lock.BaseLevel)
	want := m.leader(t).Identity()
	for _, n := range m.nodes {
		if got := n.Identity(); got != want || got == (lock.Identity{}) {
			t.Fatalf("node %s has the identity %v, and the leader %v", n.opts.NodeID, got, want)
		}
	}
	return want
}

func TestLevelRisesWhenTheLastMemberSupportsIt(t *testing.T) {
	inMesh(t, 3, oldC, func(t *testing.T, m *mesh) {
		a, c := m.nodes[0], m.nodes[2]
		noError(t, m.leader(t).TransferLeadership(t.Context(), "a"))
		m.run(time.Minute)
		wantLevel(t, m, 1)
		wantRefusal(t, a.Finalize(t.Context()), `"c" supports only`)
		wantRefusal(t, a.RestoreSnapshot(t.Context(), backupOf(t, 1), false), `"c" supports only`)
		wantRefusal(t, a.order(t.Context(), lock.Command{Kind: lock.KindStage}), lock.LevelAdvice)
		m.commitGrant(t, "held")

		m.upgrade(t, c)
		identity := wantBaseLevel(t, m)
		noError(t, m.leader(t).Finalize(t.Context()))
		if st := m.leader(t).Status(); st.Held != 1 || st.GracePeriod != 0 || st.Introduction.Identity != identity {
			t.Errorf("got %+v", st)
		}
	})
}

func TestLevelWaitsForEveryMember(t *testing.T) {
	inMesh(t, 3, atLevel(1), func(t *testing.T, m *mesh) {
		m.reinstall(t, lock.Level)
		m.reboot(t, m.nodes[:2]...)
		wantFirstLevel := func(absent string) {
			m.run(time.Minute)
			leader := m.leader(t)
			if level := leader.level(); level != 1 {
				t.Fatalf("got level %d without node %s", level, absent)
			}
			wantRefusal(t, leader.Finalize(t.Context()), `"`+absent+`" must confirm`)
		}
		wantFirstLevel("c")
		noError(t, m.leader(t).AddMember(t.Context(), meshMember("d"))) // before it runs
		m.reboot(t, m.nodes[2])
		wantFirstLevel("d")
		m.start(t, meshMember("d"), m.nodes[0].opts.Members, nil)
		m.run(10 * time.Second)
		wantBaseLevel(t, m)
	})
}

func TestLevelRisesNoFurtherThanTheBaseLevel(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		inMesh(t, nodes, atLevel(1), func(t *testing.T, m *mesh) {
			m.reinstall(t, lock.BaseLevel+1)
			m.reboot(t, m.nodes...)
			wantBaseLevel(t, m)
		})
	}
}

func TestLeaderRepeatsAFailedRaise(t *testing.T) {
	inMesh(t, 3, oldC, func(t *testing.T, m *mesh) {
		noError(t, m.leader(t).TransferLeadership(t.Context(), "a"))
		m.run(10 * time.Second)
		a := m.nodes[0]
		_, endChange, err := a.lockMembers(t.Context())
		noError(t, err)
		m.upgrade(t, m.nodes[2])
		m.run(2*raiseTimeout + 10*time.Second)
		wantLevel(t, m, 1)
		endChange()
		wantBaseLevel(t, m)
	})
}

// A raise has two entries: the identity, and the level.
func TestNextLeaderFinishesARaise(t *testing.T) {
	for written := range uint64(2) {
		inMesh(t, 3, atLevel(1), func(t *testing.T, m *mesh) {
			m.reinstall(t, lock.Level)
			m.reboot(t, m.nodes[:2]...)
			m.run(10 * time.Second)
			first := m.leader(t)
			first.disk.blockFrom.Store(first.Status().Last + 1 + written)
			m.reboot(t, m.nodes[2])
			m.run(time.Minute)
			if m.leader(t) == first {
				t.Fatal("the leader has written nothing")
			}
			first.disk.unblock()
			m.reboot(t, first)
			wantBaseLevel(t, m)
		})
	}
}

func TestNoSecondIdentityShutsAMemberOut(t *testing.T) {
	inMesh(t, 3, atLevel(1), func(t *testing.T, m *mesh) {
		m.reinstall(t, lock.Level)
		var directories []uint64
		for _, n := range m.nodes {
			directories = append(directories, n.Introduction().Directory)
		}
		c, lost := m.nodes[2], firstLife(directories)
		noError(t, c.learnLineage(*lost))
		m.reboot(t, m.nodes[:2]...)
		m.run(10 * time.Second)
		m.reboot(t, c)
		m.run(10 * time.Second)
		wantRefusal(t, m.leader(t).Finalize(t.Context()), "transfer-leader c")

		noError(t, m.leader(t).TransferLeadership(t.Context(), "c"))
		if got := wantBaseLevel(t, m); got != lost.Identity {
			t.Errorf("got the identity %v, want %v", got, lost.Identity)
		}
	})
}

func TestLevelRisesAfterARestoreOrRecovery(t *testing.T) {
	for _, restore := range []bool{true, false} {
		inMesh(t, 3, atLevel(1), func(t *testing.T, m *mesh) {
			m.reinstall(t, lock.Level)
			if !restore {
				planRecovery(t, m.nodes, false, m.nodes...)
			}
			m.reboot(t, m.nodes...)
			if restore {
				noError(t, m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, 1), false))
			}
			wantBaseLevel(t, m)
			if m.leader(t).Status().GracePeriod == 0 {
				t.Error("the grace period has ended")
			}
		})
	}
}

func TestNodeThatIsTooOldIsNeitherAddedNorTakenForLost(t *testing.T) {
	oldX := func(o *Options) {
		ask := o.Ask
		o.Ask = func(ctx context.Context, m Member) (Status, error) {
			if m.ID == "x" {
				return Status{}, link.ErrTooOld
			}
			return ask(ctx, m)
		}
	}
	inMesh(t, 1, oldX, func(t *testing.T, m *mesh) {
		leader, x := m.leader(t), meshMember("x")
		wantRefusal(t, leader.AddMember(t.Context(), x), "too old")
		if err := leader.checkGone([]Member{x}, nil); !errors.Is(err, ErrAlive) {
			t.Errorf("a recovery without it: got %v", err)
		}
	})
}

func TestNewClusterHasTheNewestLevelAndRejectsOlderNodes(t *testing.T) {
	inMesh(t, 2, nil, func(t *testing.T, m *mesh) {
		wantLevel(t, m, lock.Level)
		leader, c := m.leader(t), m.start(t, meshMember("c"), nil, oldC)
		wantRefusal(t, leader.AddMember(t.Context(), meshMember("c")), "upgrade that node")
		c.end(t)
		if err := leader.AddMember(t.Context(), meshMember("c")); err != nil {
			t.Fatal(err)
		}
		m.reboot(t, c)
		m.run(5 * time.Second)
		wantRefusal(t, leader.PromoteMember(t.Context(), "c"), "upgrade that node")
	})
}

// No later entry may be applied, because the replicas would differ.
func TestUnreadableEntryStopsTheNode(t *testing.T) {
	var broken error
	f := newFSM(nil, func(err error) { broken = err }, func() {})
	good := lock.AppendEntry(nil, &lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindGrant, Key: "k", Lease: time.Second}}})
	answers := f.ApplyBatch([]*raft.Log{{Index: 1, Data: []byte("x")}, {Index: 2, Data: good}})
	for i, a := range answers {
		if _, failed := a.(error); !failed {
			t.Errorf("entry %d: got %v, want an error", i+1, a)
		}
	}
	if broken == nil || f.machine.Len() != 0 {
		t.Errorf("got error %v and %d grants, want an error and no grants", broken, f.machine.Len())
	}
	if _, err := f.Snapshot(); err == nil {
		t.Error("a stopped node made a snapshot")
	}
}
