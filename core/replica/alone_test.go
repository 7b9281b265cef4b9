package replica

import (
	"errors"
	"testing"
	"time"
)

// The first node of a grown cluster comes back on an empty machine, with the files of its first day.
func TestNodeThatListsOnlyItselfStartsNoSecondCluster(t *testing.T) {
	for name, added := range map[string][]string{"the others have a leader": {"b", "c"}, "the other one has no majority": {"b"}} {
		t.Run(name, func(t *testing.T) {
			inMesh(t, 1, nil, func(t *testing.T, m *mesh) {
				first := m.leader(t)
				self, alone := first.opts.Self, first.opts.Members
				for _, id := range added {
					m.start(t, meshMember(id), alone, nil)
					time.Sleep(5 * time.Second)
					if err := first.AddMember(t.Context(), meshMember(id)); err != nil {
						t.Fatal(err)
					}
					time.Sleep(5 * time.Second)
					if err := first.PromoteMember(t.Context(), id); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Second) // until each one knows of its vote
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

// wantEmptied fails the test unless a node stops with ErrEmptied, and never serves.
func wantEmptied(t *testing.T, n *meshNode) {
	t.Helper()
	for range time.Minute / (10 * time.Millisecond) {
		if n.serving.Load() {
			t.Fatal("the node serves")
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err := n.fatal.Load(); err == nil || !errors.Is(*err, ErrEmptied) {
		t.Fatalf("got %v, want %v", err, ErrEmptied)
	}
}
