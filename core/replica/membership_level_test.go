package replica

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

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

func TestLevelRisesOnlyWhenTheUpgradeIsFinalized(t *testing.T) {
	inMesh(t, 3, oldC, func(t *testing.T, m *mesh) {
		a, c := m.nodes[0], m.nodes[2]
		if err := m.leader(t).TransferLeadership(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		wantLevel(t, m, 1)
		wantRefusal(t, a.Finalize(t.Context()), `"c" supports only`)
		wantRefusal(t, a.RestoreSnapshot(t.Context(), backupOf(t, 1), false), `"c" supports only`)
		m.upgrade(t, c)
		wantLevel(t, m, 1)
		c.end(t)
		wantRefusal(t, a.Finalize(t.Context()), "unreachable")
		m.reboot(t, m.nodes...)
		wantLevel(t, m, 1)
		wantRefusal(t, m.leader(t).order(t.Context(), lock.Command{Kind: lock.KindStage}), "ticketing upgrade finalize")
		for range 2 {
			if err := m.leader(t).Finalize(t.Context()); err != nil {
				t.Fatal(err)
			}
			wantLevel(t, m, lock.Level)
		}
	})
}

func TestRestoreAndRecoveryWorkBeforeFinalize(t *testing.T) {
	for _, restore := range []bool{true, false} {
		inMesh(t, 3, oldC, func(t *testing.T, m *mesh) {
			m.upgrade(t, m.nodes[2])
			wantLevel(t, m, 1)
			if !restore {
				planRecovery(t, m.nodes, false, m.nodes...)
				m.reboot(t, m.nodes...)
			} else if err := m.leader(t).RestoreSnapshot(t.Context(), backupOf(t, 1), false); err != nil {
				t.Fatal(err)
			}
			wantLevel(t, m, lock.RecoveryLevel)
		})
	}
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
