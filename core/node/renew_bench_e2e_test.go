package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The load of BenchmarkRenewals. Like the client library, it sends renewals in batches.
const (
	renewedLocks = 10_000
	renewEvery   = 5 * time.Second
	renewFor     = 20 * time.Second
	renewTick    = 100 * time.Millisecond // between two batches
)

// BenchmarkRenewals measures the processor time for 2,000 renewals a second, on a single
// server and on the leader of three nodes.
func BenchmarkRenewals(b *testing.B) {
	b.Run("single", func(b *testing.B) {
		for b.Loop() {
			addr, p := startServer(b)
			renewAll(b, dialRaw(b, addr, ""), p)
		}
	})
	b.Run("leader", func(b *testing.B) {
		for b.Loop() {
			c, p := dialLeader(b)
			renewAll(b, c, p)
		}
	})
}

// dialLeader starts three nodes in separate processes and connects to the leader.
func dialLeader(b *testing.B) (*rawClient, *os.Process) {
	ca := testca.New(b)
	file := ca.WriteFile(b, b.TempDir())
	var members, clients, rafts []string
	for i := range 3 {
		rafts, clients = append(rafts, testenv.FreeAddr(b)), append(clients, testenv.FreeAddr(b))
		members = append(members, fmt.Sprintf("n%d=%s=%s", i+1, rafts[i], clients[i]))
	}
	processes := make(map[string]*os.Process)
	for i := range 3 {
		id, dir := fmt.Sprintf("n%d", i+1), b.TempDir()
		cert, key := ca.Node(b, id).WriteFiles(b, dir)
		_, processes[clients[i]] = startServer(b, "TICKETING_LISTEN="+clients[i], "TICKETING_CLUSTER_LISTEN="+rafts[i], "TICKETING_CLUSTER_NODE_ID="+id,
			"TICKETING_CLUSTER_DATA_DIR="+filepath.Join(dir, "data"), "TICKETING_CLUSTER_MEMBERS="+strings.Join(members, ","),
			"TICKETING_CLUSTER_CERT="+cert, "TICKETING_CLUSTER_KEY="+key, "TICKETING_CLUSTER_CA="+file)
	}
	var c *rawClient
	leader := clients[0]
	testenv.AwaitNoError(b, testenv.Patience, func() (err error) {
		c, err = tryRaw(b, leader, "")
		if err != nil || c.leader == leader {
			return err
		}
		leader = c.leader
		return fmt.Errorf("redirected to %s", leader)
	})
	return c, processes[leader]
}

func renewAll(b *testing.B, c *rawClient, p *os.Process) {
	tokens := make([]uint64, renewedLocks)
	for sent := 0; sent < renewedLocks; sent += inFlight {
		last := min(renewedLocks, sent+inFlight)
		for i := sent; i < last; i++ {
			c.acquire(renewedKey(i), 5, wire.MaxLease, uint64(i))
		}
		c.flush()
		for range last - sent {
			r, err := c.read()
			if err != nil || r.Op != wire.OpAcquire {
				b.Fatalf("acquire: got %+v, %v", r, err)
			}
			tokens[r.Owner] = r.Token
		}
	}
	answered := make(chan int)
	go func() {
		n := 0
		for r, err := c.read(); err == nil && r.Op == wire.OpRenew; r, err = c.read() {
			n++
		}
		answered <- n
	}()
	before, start := cpuTime(b, p), time.Now()
	sent := 0
	for now := start; now.Sub(start) < renewFor; now = time.Now() {
		for due := int(now.Sub(start) * renewedLocks / renewEvery); sent < due; sent++ {
			i := sent % renewedLocks
			c.out = wire.Request{Op: wire.OpRenew, Key: renewedKey(i), Token: tokens[i], Lease: 15}.Append(c.out)
		}
		if err := c.flush(); err != nil {
			b.Fatal(err)
		}
		time.Sleep(renewTick)
	}
	b.ReportMetric((cpuTime(b, p)-before).Seconds()/time.Since(start).Seconds()*100, "%core")
	time.Sleep(time.Second)
	c.Close()
	if n := <-answered; n != sent {
		b.Errorf("got %d replies to %d renewals", n, sent)
	}
}

func renewedKey(i int) string { return "job-" + strconv.Itoa(i) }

// cpuTime returns the processor time that a process has used.
func cpuTime(tb testing.TB, p *os.Process) time.Duration {
	tb.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.Pid))
	if err != nil {
		tb.Skip("needs /proc: ", err)
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond // the kernel reports 100 ticks a second
}
