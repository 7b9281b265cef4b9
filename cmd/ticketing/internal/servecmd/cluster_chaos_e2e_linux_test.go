//go:build e2e

package servecmd

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/coretest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// partition carries the connections between the nodes of a cluster. It holds back the bytes between one node
// and all others, as TCP does while packets are lost. Clients still reach every node.
type partition struct {
	t        *testing.T
	isolated atomic.Pointer[testcluster.Node]
	wg       sync.WaitGroup
}

// newPartition puts a proxy in front of each node. The nodes must not have started.
func newPartition(t *testing.T, c *clitest.Cluster) *partition {
	p := &partition{t: t}
	t.Cleanup(p.wg.Wait)
	c.Announce(func(n *testcluster.Node) (raft, client string) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		clitest.NoErrors(t, err)
		t.Cleanup(func() { l.Close() })
		p.wg.Go(func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				p.wg.Go(func() { p.carry(conn, n) })
			}
		})
		return l.Addr().String(), n.Addr
	})
	return p
}

// carry forwards one connection. The hello of the dialing side names both nodes.
func (p *partition) carry(caller net.Conn, to *testcluster.Node) {
	defer caller.Close()
	node, err := net.Dial("tcp", to.Raft)
	if err != nil {
		return
	}
	defer node.Close()
	var hello atomic.Pointer[[]byte]
	cut := func() bool {
		n, h := p.isolated.Load(), hello.Load()
		return n != nil && h != nil && bytes.Contains(*h, []byte(n.ID)) && p.t.Context().Err() == nil
	}
	p.wg.Go(func() { io.Copy(heldWriter{caller, cut}, node); caller.Close() })
	in := bufio.NewReader(caller)
	in.Peek(1)
	first, _ := in.Peek(in.Buffered())
	hello.Store(new(bytes.Clone(first)))
	io.Copy(heldWriter{node, cut}, in)
}

// heldWriter is a writer that waits while held returns true.
type heldWriter struct {
	to   io.Writer
	held func() bool
}

func (w heldWriter) Write(b []byte) (int, error) {
	for w.held() {
		time.Sleep(10 * time.Millisecond)
	}
	return w.to.Write(b)
}

// Nodes are killed, paused and cut off in turn, for random times. FAULTS sets how often (make evidence).
func TestLocksStayCorrectUnderRandomFaults(t *testing.T) {
	t.Parallel()
	rounds, err := strconv.Atoi(os.Getenv("FAULTS"))
	if err != nil {
		rounds = 3
	}
	c := clitest.NewCluster(t, 3, 0, clitest.DefaultTimers...)
	network := newPartition(t, c)
	c.Start()
	seed := seedOf(t)
	random, w, probe := rand.New(rand.NewPCG(seed, workloadClients)), startWorkload(t, c, seed), c.Broker()
	faults := []struct {
		name     string
		do, undo func(*testcluster.Node)
	}{
		{"partitions", network.isolated.Store, func(*testcluster.Node) { network.isolated.Store(nil) }},
		{"kills", func(n *testcluster.Node) { n.Kill() }, (*testcluster.Node).Start},
		{"pauses", func(n *testcluster.Node) { n.Freeze() }, func(n *testcluster.Node) { n.Thaw() }},
	}
	for i := range rounds {
		fault, victim := faults[i%len(faults)], c.Serving()
		if random.IntN(4) == 0 {
			victim = c.Running(victim)[random.IntN(2)]
		}
		fault.do(victim)
		c.Of(c.Running(victim)...).Leader()
		time.Sleep(time.Duration(random.Int64N(int64(workloadLease * 3 / 2))))
		fault.undo(victim)
		victim.AwaitReady()
		nextTicket(t, probe, time.Now())
		t.Logf("count: 1 %s", fault.name)
	}
	w.end()
	w.check()
	w.checkFreeAgain(probe)
	t.Logf("count: %d grants", w.history.Count()[coretest.Granted])
}
