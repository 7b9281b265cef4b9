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

func TestFinalizeNeedsAFreshConfirmationOfEveryMember(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		a, b, c := m.nodes[0], m.nodes[1], m.nodes[2]
		for _, n := range []*meshNode{a, b} {
			n.end(t)
			m.mu.Lock() // another node may still be reading its status
			n.opts.Level = lock.Level + 1
			m.mu.Unlock()
			m.reboot(t, n)
			m.run(10 * time.Second)
		}
		noError(t, m.leader(t).TransferLeadership(t.Context(), "a"))
		m.run(time.Minute)
		wantRefusal(t, a.Finalize(t.Context()), `"c" supports only`)
		c.end(t)
		wantRefusal(t, a.Finalize(t.Context()), `"c" must confirm`)
		m.reboot(t, c)
		wantLevel(t, m, lock.Level)
	})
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
		leader, c := m.leader(t), m.start(t, meshMember("c"), nil, func(o *Options) { o.Level = lock.Level - 1 })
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
