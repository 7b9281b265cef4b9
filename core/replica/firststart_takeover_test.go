package replica

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// becomeNode stops the single server of a site, and gives it the options of a one-node cluster.
func (s *site) becomeNode() (single Options) {
	s.halt(0)
	single = s.options[0]
	s.options[0].Single = false
	s.options[0].Transport = func(Guard) (Transport, error) { return s.join(single.Self.Raft), nil }
	return single
}

func (s *site) wantTakenOver(identity lock.Identity) {
	s.t.Helper()
	if s.safe() {
		s.t.Fatal("the node has started a grace period")
	}
	s.hold(1)
	if got := s.nodes[0].Identity(); got != identity {
		s.t.Errorf("got the identity %v, want %v", got, identity)
	}
}

func TestOneNodeClusterTakesOverASingleServer(t *testing.T) {
	for name, store := range map[string]func(*site){"log": func(*site) {}, "snapshot": func(s *site) { s.snapshot(0, 0) }} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 1, func(s *site) {
				s.hold(3)
				store(s)
				identity := s.nodes[0].Identity()
				single := s.becomeNode()
				for range 2 {
					s.boot(0)
					s.wantTakenOver(identity)
					s.halt(0)
				}
				if _, err := New(single); !errors.Is(err, ErrNotData) {
					s.t.Errorf("the single server afterwards: got %v, want %v", err, ErrNotData)
				}
			})
		})
	}
}

// singleNotes fails to store a note that is not a single server's.
type singleNotes struct{ Notes }

func (n singleNotes) Write(data []byte) error {
	if !bytes.Contains(data, []byte(singleID)) {
		return os.ErrClosed
	}
	return n.Notes.Write(data)
}

func TestInterruptedTakeoverIsRepeated(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.hold(3)
		identity := s.nodes[0].Identity()
		single := s.becomeNode()
		node := s.options[0]
		failing := node
		failing.Notes = singleNotes{noteInDir{filepath.Join(node.DataDir, noteFile)}}
		for _, o := range []Options{failing, single} {
			s.options[0] = o
			s.boot(0)
			time.Sleep(10 * time.Second)
			synctest.Wait()
			if st := s.nodes[0].Status(); st.Ready {
				s.t.Fatalf("%s serves in the middle of a takeover", st.Self.ID)
			}
			s.halt(0)
		}

		s.options[0] = node
		s.boot(0)
		s.wantTakenOver(identity)
	})
}

// Old files may be those of a node that has granted locks on another machine.
func TestTakeoverWaitsAfterASignOfAnEarlierLife(t *testing.T) {
	onSite(t, 1, func(s *site) {
		identity := s.nodes[0].Identity()
		s.must(s.nodes[0].updateNote(func(n *note) { n.Founding.OwesWait = true })) // it was restored during a wait
		s.becomeNode()
		withSign(&s.options[0])
		s.boot(0)
		time.Sleep(GracePeriod - time.Second)
		wantDelayed(s.t, s.nodes[0])
		s.wantTakenOver(identity)
	})
}

func TestNodeThatHasServedTakesOverNothing(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.becomeNode()
		s.options[0].HasServed = func() bool { return true }
		if err := s.try(0); !errors.Is(err, ErrNotData) {
			s.t.Errorf("got %v, want %v", err, ErrNotData)
		}
	})
}

func TestTrialThatWasSetAsideIsNoLoss(t *testing.T) {
	for file, want := range map[string]bool{setAsideFile: false, ".other": true} {
		onSite(t, 1, func(s *site) {
			s.becomeNode()
			dir := t.TempDir()
			s.must(os.WriteFile(filepath.Join(dir, grantedFile), []byte("0\n"), 0o600), os.WriteFile(filepath.Join(dir, file), nil, 0o600))
			s.options[0].DataDir = dir
			withSign(&s.options[0])
			s.boot(0)
			time.Sleep(GracePeriod)
			if got := !s.leader(s.t).Status().LostAt.IsZero(); got != want {
				s.t.Errorf("with %s: reports a loss: got %v, want %v", file, got, want)
			}
		})
	}
}

func TestNoOtherNodeTakesOverASingleServer(t *testing.T) {
	onSite(t, 1, func(s *site) {
		s.becomeNode()
		for _, members := range [][]Member{nil, {meshMember("b")}, {meshMember("a"), meshMember("b")}} {
			s.options[0].Members = members
			if err := s.try(0); !errors.Is(err, ErrNotData) {
				s.t.Errorf("with the members %v: got %v, want %v", members, err, ErrNotData)
			}
		}
	})
}
