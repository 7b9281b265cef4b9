package replica

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// The first node of a grown cluster comes back on an empty machine, with the files of its first day.
func TestNodeThatListsOnlyItselfStartsNoSecondCluster(t *testing.T) {
	for name, added := range map[string][]string{"the others have a leader": {"b", "c"}, "the other one has no majority": {"b"}} {
		t.Run(name, func(t *testing.T) {
			inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
				first := m.leader(t)
				self, alone := first.opts.Self, first.opts.Members
				m.grow(t, added...)
				first.end(t)
				time.Sleep(10 * time.Minute) // the others call as rarely as they ever do

				empty := m.start(t, self, alone, nil)
				wantEmptied(t, empty)
				empty.end(t)

				// A supervisor starts it again, when nobody calls it any more.
				m.end(t)
				wantEmptied(t, m.start(t, self, alone, func(o *Options) { o.Notes = empty.notes }))
			})
		})
	}
}

// Two nodes that list only each other are a minority of the grown cluster, and both lose their disks.
func TestEmptiedFoundersStartNoSecondCluster(t *testing.T) {
	inMesh(t, 2, nil, func(t *testing.T, m *mesh) {
		founders := m.nodes[0].opts.Members
		m.grow(t, "c", "d", "e")
		m.nodes[0].end(t)
		m.nodes[1].end(t)
		time.Sleep(time.Minute)

		stopped, waiting := m.start(t, founders[0], founders, nil), m.start(t, founders[1], founders, nil)
		time.Sleep(time.Minute)
		if stopped.fatal.Load() == nil { // either can be called first
			stopped, waiting = waiting, stopped
		}
		wantEmptied(t, stopped)
		if st := waiting.Status(); len(st.Voters) > 0 {
			t.Errorf("%s is in a cluster of %v", st.Self.ID, st.Voters)
		}
	})
}

// grow starts nodes with the first list of members, and makes them voters.
func (m *mesh) grow(t *testing.T, ids ...string) {
	t.Helper()
	for _, id := range ids {
		leader := m.leader(t)
		m.start(t, meshMember(id), leader.opts.Members, nil)
		time.Sleep(5 * time.Second)
		if err := leader.AddMember(t.Context(), meshMember(id)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if err := leader.PromoteMember(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(time.Second) // until each one knows of its vote
}

// wantEmptied fails the test unless a node stops with ErrEmptied, and never serves.
func wantEmptied(t *testing.T, n *meshNode) {
	t.Helper()
	for range time.Minute / (10 * time.Millisecond) {
		if n.serving.Load() {
			t.Fatal("the node serves")
		}
		time.Sleep(10 * time.Millisecond)
	}
	synctest.Wait()
	if err := n.fatal.Load(); err == nil || !errors.Is(*err, ErrEmptied) {
		t.Fatalf("got %v, want %v", err, ErrEmptied)
	}
}
