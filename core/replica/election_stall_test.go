package replica

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// stallingTransport holds all requests back until a time.
type stallingTransport struct {
	Transport
	until *atomic.Int64 // Unix time in ns
}

func (t stallingTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	time.Sleep(time.Until(time.Unix(0, t.until.Load())))
	return t.Transport.AppendEntries(id, a, args, resp)
}

// Raft's random heartbeats lose about 4 of 100 leaderships here. Heartbeats at a shared tick lose about 29.
func TestAShortStallRarelyDeposesAnIdleLeader(t *testing.T) {
	const stall, trials, mostLost = 200 * time.Millisecond, 100, 17
	var until atomic.Int64
	stalling := func(o *Options) {
		open := o.Transport
		o.Transport = func(g Guard) (Transport, error) {
			inner, err := open(g)
			return stallingTransport{inner, &until}, err
		}
	}
	inMesh(t, 3, stalling, func(t *testing.T, m *mesh) {
		lost := 0
		for trial := range trials {
			leader := m.leader(t)
			term := leader.Status().Term
			time.Sleep(500*time.Millisecond + time.Duration(trial)*time.Millisecond) // each phase of the heartbeats
			until.Store(time.Now().Add(stall).UnixNano())
			time.Sleep(time.Second)
			synctest.Wait()

			after := leader.Status()
			if after.Term != term || after.Role != Leader {
				lost++
			}
		}
		if lost > mostLost {
			t.Errorf("%d of %d stalls have deposed the leader, want at most %d", lost, trials, mostLost)
		}
	})
}
