//go:build e2e

package main

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/coretest"
)

// partition carries the connections between the nodes of a cluster. It holds back the bytes between one node
// and all others, as TCP does while packets are lost. Clients still reach every node.
type partition struct {
	t        *testing.T
	isolated atomic.Pointer[clusterNode]
	wg       sync.WaitGroup
}

// newPartition puts a proxy in front of each node. The nodes must not have started.
func newPartition(t *testing.T, c *testCluster) *partition {
	p := &partition{t: t}
	t.Cleanup(p.wg.Wait)
	for _, n := range c.nodes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		for _, other := range c.nodes {
			members := &other.flags[slices.Index(other.flags, "--cluster-members")+1]
			*members = strings.Replace(*members, n.raft, l.Addr().String(), 1)
		}
		p.wg.Go(func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				p.wg.Go(func() { p.carry(conn, n) })
			}
		})
	}
	return p
}

// carry forwards one connection. The hello of the dialing side names both nodes.
func (p *partition) carry(caller net.Conn, to *clusterNode) {
	defer caller.Close()
	node, err := net.Dial("tcp", to.raft)
	if err != nil {
		return
	}
	defer node.Close()
	var hello atomic.Pointer[[]byte]
	cut := func() bool {
		n, h := p.isolated.Load(), hello.Load()
		return n != nil && h != nil && bytes.Contains(*h, []byte(n.id)) && p.t.Context().Err() == nil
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
	rounds, err := strconv.Atoi(os.Getenv("FAULTS"))
	if err != nil {
		rounds = 3
	}
	c := newCluster(t, 3, 0, defaultTimers...)
	network := newPartition(t, c)
	for _, n := range c.nodes {
		c.start(n)
	}
	c.leader()
	seed := seedOf(t)
	random, w, probe := rand.New(rand.NewPCG(seed, workloadClients)), startWorkload(t, c, seed), c.broker()
	faults := []struct {
		name     string
		do, undo func(*clusterNode)
	}{
		{"partitions", network.isolated.Store, func(*clusterNode) { network.isolated.Store(nil) }},
		{"kills", c.kill, c.start},
		{"pauses", func(n *clusterNode) { n.cmd.Process.Signal(syscall.SIGSTOP) }, func(n *clusterNode) { n.cmd.Process.Signal(syscall.SIGCONT) }},
	}
	for i := range rounds {
		fault, victim := faults[i%len(faults)], c.leader()
		if random.IntN(4) == 0 {
			victim = c.others(victim)[random.IntN(2)]
		}
		fault.do(victim)
		eventually(t, "a leader other than "+victim.id, func() bool {
			return slices.ContainsFunc(c.others(victim), func(n *clusterNode) bool {
				addr, _ := leaderFrom(n.client)
				return addr == n.client
			})
		})
		time.Sleep(time.Duration(random.Int64N(int64(workloadLease * 3 / 2))))
		fault.undo(victim)
		c.awaitReady(victim)
		nextTicket(t, probe, time.Now())
		t.Logf("count: 1 %s", fault.name)
	}
	w.end()
	w.check()
	w.checkFreeAgain(probe)
	t.Logf("count: %d grants", w.history.Count()[coretest.Granted])
}
