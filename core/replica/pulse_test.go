package replica

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// heartbeats records when the nodes of a mesh send heartbeats.
type heartbeats struct {
	mu   sync.Mutex
	sent map[raft.ServerID][]time.Time // by receiver
}

type recordedTransport struct {
	Transport
	h *heartbeats
}

func (t recordedTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if IsHeartbeat(args) {
		t.h.mu.Lock()
		t.h.sent[id] = append(t.h.sent[id], time.Now())
		t.h.mu.Unlock()
	}
	return t.Transport.AppendEntries(id, a, args, resp)
}

func newHeartbeats() *heartbeats { return &heartbeats{sent: map[raft.ServerID][]time.Time{}} }

func (h *heartbeats) record(o *Options) {
	open := o.Transport
	o.Transport = func(g Guard) (Transport, error) {
		t, err := open(g)
		return recordedTransport{t, h}, err
	}
}

// during returns the heartbeats of the time that begins now.
func (h *heartbeats) during(d time.Duration) map[raft.ServerID][]time.Time {
	h.take()
	time.Sleep(d)
	return h.take()
}

func (h *heartbeats) take() map[raft.ServerID][]time.Time {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	sent := h.sent
	h.sent = map[raft.ServerID][]time.Time{}
	return sent
}

// wantAtEachTick expects one heartbeat to a node at each of the next 20 ticks, and none between them.
func (h *heartbeats) wantAtEachTick(t *testing.T, pulse time.Duration, to ...*meshNode) {
	t.Helper()
	const ticks = 20
	last := time.Now().Truncate(pulse)
	sent := h.during(ticks * pulse)
	for _, n := range to {
		times := sent[raft.ServerID(n.opts.NodeID)]
		if len(times) != ticks {
			t.Fatalf("%d heartbeats to %s, want %d: %v", len(times), n.opts.NodeID, ticks, times)
		}
		for i, at := range times {
			if want := last.Add(time.Duration(i+1) * pulse); !at.Equal(want) {
				t.Fatalf("heartbeat to %s at %v, want %v", n.opts.NodeID, at, want)
			}
		}
	}
}

func TestLeaderSendsAllHeartbeatsAtOneTick(t *testing.T) {
	for lease, pulse := range map[time.Duration]time.Duration{
		DefaultTimers().LeaderLease: 100 * time.Millisecond,
		DefaultTimers().Heartbeat:   100 * time.Millisecond,
		50 * time.Millisecond:       20 * time.Millisecond,
	} {
		h := newHeartbeats()
		change := func(o *Options) {
			o.Timers.LeaderLease = lease
			h.record(o)
		}
		inMesh(t, 3, change, func(t *testing.T, m *mesh) {
			h.wantAtEachTick(t, pulse, m.others(m.leader(t))...)
		})
	}
}

func TestHeartbeatsWaitNeitherForADeadMemberNorForTheLeadersDisk(t *testing.T) {
	h := newHeartbeats()
	inMesh(t, 3, h.record, func(t *testing.T, m *mesh) {
		leader, pulse := m.leader(t), DefaultTimers().pulse()
		followers := m.others(leader)
		followers[0].end(t)
		h.wantAtEachTick(t, pulse, followers[1])

		g, err := leader.current()
		if err != nil {
			t.Fatal(err)
		}
		leader.disk.blocks.Store(int32(raft.LogBarrier))
		g.raft.Barrier(0) // raft's main loop waits for this write
		h.wantAtEachTick(t, pulse, followers[1])
	})
}

func TestFormerLeaderDropsItsWaitingHeartbeats(t *testing.T) {
	h := newHeartbeats()
	inMesh(t, 3, h.record, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		next := m.others(leader)[0]
		if err := leader.TransferLeadership(t.Context(), next.opts.NodeID); err != nil {
			t.Fatal(err)
		}
		if sent := h.during(time.Second)[raft.ServerID(next.opts.NodeID)]; len(sent) > 0 {
			t.Errorf("the new leader got heartbeats at %v", sent)
		}
	})
}
