package node_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A draining single server accepts no connections, answers acquires with Busy, and still
// accepts releases. It is not ready, but runs until it is closed.
func TestASingleServerDrains(t *testing.T) {
	n, _, _ := start(t, map[string]string{})
	c := dialRaw(t, n.Addr().String(), "")
	c.acquire("order-42", 0, 30, 1)
	c.acquire("order-42", 60, 30, 2)
	c.flush()
	held := mustRead(t, c)
	if n.Draining() || n.Ready() != nil || !n.State().Serving {
		t.Errorf("before the drain: draining %t, ready %v, %+v", n.Draining(), n.Ready(), n.State())
	}
	for range 2 {
		n.Drain(t.Context())
	}
	if r := mustRead(t, c); r.Op != wire.OpBusy || r.Owner != 2 {
		t.Errorf("waiter: got %+v, want Busy", r)
	}
	if !n.Draining() || !errors.Is(n.Ready(), node.ErrDraining) || n.State().Serving {
		t.Errorf("after the drain: draining %t, ready %v, %+v", n.Draining(), n.Ready(), n.State())
	}
	if nc, err := net.Dial("tcp", n.Addr().String()); err == nil {
		nc.Close()
		t.Error("a draining server accepts connections")
	}
	c.acquire("order-43", 0, 30, 3)
	c.release("order-42", held.Token)
	c.flush()
	if r := mustRead(t, c); r.Op != wire.OpBusy || r.Owner != 3 {
		t.Errorf("acquire: got %+v, want Busy", r)
	}
	if r := mustRead(t, c); r.Op != wire.OpRelease {
		t.Errorf("release: got %+v", r)
	}
	select {
	case err := <-n.Served():
		t.Fatalf("the server stopped: %v", err)
	default:
	}
	shut(t, n)
	if err := <-n.Served(); err != nil {
		t.Error(err)
	}
}

// leader waits for a node that serves and returns its index.
func (c *testCluster) leader() (i int) {
	c.t.Helper()
	testenv.Await(c.t, "a node that serves", func() bool {
		i = slices.IndexFunc(c.nodes, func(n *node.Node) bool { return n != nil && n.State().Serving })
		return i >= 0
	})
	return i
}

// A draining leader transfers the leadership, and its clients lose no locks. After that, it
// can stop without another change of leader.
func TestALeaderDrains(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	b := c.broker()
	held := acquire(t, b, "held")
	old := c.leader()
	c.nodes[old].Drain(t.Context())
	if st := c.nodes[old].State(); st.Serving || st.Leader.ID == st.ID || !errors.Is(c.nodes[old].Ready(), node.ErrDraining) {
		t.Errorf("after the drain: %+v, ready %v", st, c.nodes[old].Ready())
	}
	next := c.leader()
	if ticket := acquire(t, b, "other"); ticket.Token() <= held.Token() {
		t.Errorf("token %d after %d", ticket.Token(), held.Token())
	}
	if err := held.Release(t.Context()); err != nil && !errors.Is(err, client.ErrIndeterminate) {
		t.Errorf("release of a lock from before the drain: %v", err)
	}
	c.stop(old)
	if got := c.leader(); got != next {
		t.Errorf("leader after the drained node stopped: got n%d, want n%d", got+1, next+1)
	}
}

func TestNodesThatStopTogetherDoNotWaitForEachOther(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	c.stopAll()
	for _, log := range c.logs {
		if strings.Contains(log.String(), "before the other voters have taken over") {
			t.Errorf("a node has waited until its timeout:\n%s", log)
		}
	}
}

// Each release must be answered, even if the node stops under load. Otherwise the key could
// stay locked until the lease expires.
func TestAPlannedStopAnswersReleases(t *testing.T) {
	node.SetReleasesWait(t, time.Minute) // a busy machine delays the clients for longer than the default
	for name, size := range map[string]int{"single server": 0, "leader": 3} {
		t.Run(name, func(t *testing.T) {
			var n *node.Node
			if size == 0 {
				n, _, _ = start(t, map[string]string{})
			} else {
				c := newTestCluster(t, size)
				c.startAll()
				i := c.leader()
				n, c.nodes[i] = c.nodes[i], nil
			}
			unanswered := make(chan error)
			const clients = 50
			for i := range clients {
				c := dialRaw(t, n.Addr().String(), "")
				go func() { unanswered <- acquireAndRelease(c, fmt.Sprint("k", i)) }()
			}
			time.Sleep(200 * time.Millisecond)
			shut(t, n)
			for range clients {
				if err := <-unanswered; err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// acquireAndRelease acquires and releases a key until the connection ends. It returns an
// error if a release got no answer.
func acquireAndRelease(c *rawClient, key string) error {
	next := func() (r wire.Reply, err error) {
		for r.Op = wire.OpLeader; err == nil && r.Op == wire.OpLeader; {
			r, err = c.read()
		}
		return r, err
	}
	for {
		c.acquire(key, 0, 250, 1)
		c.flush()
		r, err := next()
		if err != nil {
			return nil
		}
		time.Sleep(time.Millisecond)
		if r.Op != wire.OpAcquire {
			continue // busy, for example
		}
		c.release(key, r.Token)
		c.flush()
		if r, err = next(); err != nil || r.Op != wire.OpRelease {
			return fmt.Errorf("release of %s: got %+v, %v", key, r, err)
		}
	}
}

// A draining node that is elected transfers the leadership again, but not to another
// draining node.
func TestANodeThatDrainsDoesNotStayTheLeader(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAll()
	first := c.leader()
	c.nodes[first].Drain(t.Context())
	second := c.leader()
	c.nodes[second].Drain(t.Context())
	third := c.leader()
	if third == first || third == second {
		t.Fatalf("n%d is draining, but serves", third+1)
	}
	acquire(t, c.broker(), "k")
	// The leader rejects the transfer as soon as it has the member's new status.
	testenv.Await(t, "the rejection of a transfer to a draining node", func() bool {
		c.leader()
		return c.nodes[third].TransferLeadership(t.Context(), "n"+string(rune('1'+first))) != nil
	})
	if got := c.leader(); got != third {
		t.Errorf("n%d is draining, but serves", got+1)
	}
}

// Close must not wait for a Drain that has a longer timeout.
func TestCloseInterruptsADrain(t *testing.T) {
	c := newTestCluster(t, 3)
	if err := c.start(0); err != nil {
		t.Fatal(err)
	}
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		c.nodes[0].Drain(context.Background())
	}()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	if err := c.nodes[0].Close(ctx); err != nil {
		t.Error(err)
	}
	<-drained
	c.nodes[0] = nil
}
