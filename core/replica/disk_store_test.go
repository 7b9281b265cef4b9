package replica

import (
	"encoding/binary"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/replica/internal/raftfix"
)

// transactions returns how often a node has written its term, its vote or its list of segments.
func (s *site) transactions(i int) uint64 {
	const offset = 65 // of the field in the mark
	mark, err := os.ReadFile(s.path(i, "log/mark"))
	s.must(err)
	return binary.LittleEndian.Uint64(mark[offset:])
}

// The store's tests count the syncs of each write.
func TestAnElectionCostsEachNodeOneWrite(t *testing.T) {
	oneSegment := func(o *Options) { o.segmentSize = 1 << 16 }
	onSite(t, 3, func(s *site) {
		leader, next, third := s.roles()
		s.halt(third) // its vote would not be needed, so it might not give one
		before := map[int]uint64{leader: s.transactions(leader), next: s.transactions(next)}
		s.must(s.nodes[leader].TransferLeadership(s.t.Context(), s.options[next].NodeID))
		time.Sleep(time.Second)
		synctest.Wait()
		for i := range before {
			if got := s.transactions(i) - before[i]; got != 1 {
				s.t.Errorf("node %s: got %d writes, want 1", s.options[i].NodeID, got)
			}
		}
	}, oneSegment)
}

// voteLosingStore fails to store votes while isFailing is set.
type voteLosingStore struct {
	raft.StableStore
	isFailing *atomic.Bool
}

func (s voteLosingStore) SetVote(term uint64, candidate []byte) error {
	if s.isFailing.Load() {
		return syscall.EIO
	}
	return raftfix.SetVote(s.StableStore, term, candidate)
}

func TestNoLeaderIsElectedUntilTheVotesAreStored(t *testing.T) {
	isFailing := map[string]*atomic.Bool{"a": {}, "b": {}, "c": {}}
	loseVotes := func(o *Options) {
		open, isFailing := o.Stores, isFailing[o.NodeID]
		o.Stores = func() (*Stores, error) {
			stores, err := open()
			if err == nil {
				stores.Stable = voteLosingStore{stores.Stable, isFailing}
			}
			return stores, err
		}
	}
	inMesh(t, 3, loseVotes, func(t *testing.T, m *mesh) {
		old := m.leader(t)
		rest := m.others(old)
		broken := isFailing[rest[0].opts.NodeID]
		broken.Store(true)
		old.end(t)
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			synctest.Wait()
			if rest[0].Status().Role == Leader || rest[1].Status().Role == Leader {
				t.Error("a vote that was not stored has elected a leader")
				break
			}
		}
		broken.Store(false)
		m.leader(t, old)
	})
}
