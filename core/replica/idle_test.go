package replica

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ticketing-io/ticketing/core/lock"
)

// traffic counts the requests of all nodes of a mesh.
type traffic struct {
	appends, statuses atomic.Int64
	offTick           atomic.Int64 // status requests that needed a wake-up of their own
}

type countedTransport struct {
	Transport
	appends *atomic.Int64
}

func (t countedTransport) AppendEntries(
	id raft.ServerID, a raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	t.appends.Add(1)
	return t.Transport.AppendEntries(id, a, args, resp)
}

// count makes a node count its requests. It also starts the node between two ticks.
func (c *traffic) count(o *Options) {
	time.Sleep(37 * time.Millisecond)
	open, ask := o.Transport, o.Ask
	o.Transport = func(g Guard) (Transport, error) {
		t, err := open(g)
		return countedTransport{t, &c.appends}, err
	}
	o.Ask = func(ctx context.Context, m Member) (Status, error) {
		c.statuses.Add(1)
		if time.Now().Nanosecond() != 0 {
			c.offTick.Add(1)
		}
		return ask(ctx, m)
	}
}

func TestIdleClusterWritesNothingAndAsksOnlyAtTheSharedTick(t *testing.T) {
	const seconds = 20
	var c traffic
	inMesh(t, 3, c.count, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		last, changed := leader.Status().Last, leader.LeaderChanged()
		c.appends.Store(0)
		c.statuses.Store(0)
		c.offTick.Store(0)
		time.Sleep(seconds * time.Second)
		synctest.Wait()

		if got := leader.Status().Last; got != last {
			t.Errorf("the log grew from %d to %d", last, got)
		}
		// Each follower gets a heartbeat at most every 50 ms, and the commit index at most every 250 ms.
		if got := c.appends.Load(); got > 2*(20+4)*seconds {
			t.Errorf("%d raft requests in %d s", got, seconds)
		}
		if got, off := c.statuses.Load(), c.offTick.Load(); got < 2*seconds || got > 3*seconds || off > 0 {
			t.Errorf("%d status requests in %d s, %d of them between two ticks", got, seconds, off)
		}
		if isClosed(changed) {
			t.Error("LeaderChanged reported a change")
		}
	})
}

func TestFollowersOfAnIdleLeaderLearnItsLastCommit(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		leader := m.leader(t)
		want := leader.Status().Last + 1
		leader.service.ProposeCommand(lock.Command{Kind: lock.KindLevel}, func(lock.Result, error) {})
		time.Sleep(2 * commitTimeout)
		synctest.Wait()
		for _, n := range m.nodes {
			if got := n.Status().Applied; got != want {
				t.Errorf("%s has applied %d, want %d", n.opts.NodeID, got, want)
			}
		}
	})
}

func TestLeaderChangedReportsEachChangeOfTheStatus(t *testing.T) {
	inMesh(t, 3, nil, func(t *testing.T, m *mesh) {
		known := make([]atomic.Value, len(m.nodes))
		for i, n := range m.nodes {
			go func() {
				for t.Context().Err() == nil {
					changed := n.LeaderChanged()
					known[i].Store(n.Status().Leader.ID)
					select {
					case <-changed:
					case <-t.Context().Done():
					}
				}
			}()
		}
		compareFor := func(d time.Duration) {
			for range d / (10 * time.Millisecond) {
				time.Sleep(10 * time.Millisecond)
				synctest.Wait()
				for i, n := range m.nodes {
					if got, want := known[i].Load(), n.Status().Leader.ID; got != want {
						t.Fatalf("%s: the last reported leader is %q, but the status names %q", n.opts.NodeID, got, want)
					}
				}
			}
		}

		first := m.leader(t)
		first.end(t)
		compareFor(3 * time.Second)
		m.leader(t, first).end(t)
		compareFor(2 * time.Second)
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
