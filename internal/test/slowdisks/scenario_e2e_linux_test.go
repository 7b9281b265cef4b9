//go:build e2e

package slowdisks

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Whose disks are slow, and what happens to the leader.
const (
	onLeader, onFollower, onAll = "leader", "follower", "all"
	stays, killed, stopped      = "stays", "killed", "stopped"
)

const (
	holders = 10
	// holderGap spreads the holders over the five seconds between two renewals.
	holderGap = 5 * time.Second / holders
	// probePause is the time between a grant and the next acquire, and so the shortest time without a grant.
	probePause = 250 * time.Millisecond
	// probeLease outlasts a run, so that no release adds to the load.
	probeLease = 250 * time.Second

	// The following times count from when the disks become slow.

	// lossTime is when the leader is killed or stopped. A slow one hasn't handed over yet.
	lossTime = 5 * time.Second
	// minRunTime leaves a whole lease after a graceful stop. A run ends with the first grant after it, or at maxRunTime.
	minRunTime = 30 * time.Second
	maxRunTime = 120 * time.Second
)

// handOverMessage is a part of what a leader logs before it hands over.
const handOverMessage = "this node's disk is slow, so it transfers the leadership"

// scenario is one case of the benchmark.
type scenario struct {
	sync       time.Duration
	slow, fate string
	otherSync  time.Duration // of the remaining disks
}

func (s scenario) String() string {
	name := fmt.Sprintf("%v/%s/%s", s.sync, s.slow, s.fate)
	if s.otherSync > 0 {
		name += fmt.Sprintf("/others-%v", s.otherSync)
	}
	return name
}

// result is what the clients of one cluster have seen. It is zero if the cluster didn't start.
type result struct {
	gap         time.Duration // the longest one without a grant
	grantsAgain bool
	handedOver  bool // the leader has transferred the leadership because of its disk
	lost        int  // locks
	exits       int  // of nodes that should have kept running
}

func (r result) String() string {
	if r == (result{}) {
		return "not measured"
	}
	text := fmt.Sprintf("%.1f s, %d lost", r.gap.Seconds(), r.lost)
	if !r.grantsAgain {
		text = "over " + text
	}
	if r.handedOver {
		text += ", handed over"
	}
	if r.exits > 0 {
		text += fmt.Sprintf(", %d exited", r.exits)
	}
	return text
}

// disk replaces each sync of one node by a pause, so that clusters side by side don't wait for the same real disk.
type disk struct{ pause atomic.Int64 }

func (d *disk) sync(int) syscall.Errno {
	time.Sleep(time.Duration(d.pause.Load()))
	return 0
}

// startOnDisk starts a node whose syncs take no time at first.
func startOnDisk(b *testing.B, n *testcluster.Node) *disk {
	d := new(disk)
	if err := ReplaceSyncs(b, d.sync, func() { n.Start() }); err != nil {
		b.Fatal(err)
	}
	return d
}

// run measures the case on a new cluster.
func (s scenario) run(b *testing.B, row int, p program) (r result) {
	c := testcluster.New(b, testcluster.Options{Bare: true, Prebuilt: p.path, ProductionTimers: true})
	defer c.Kill()
	disks := map[*testcluster.Node]*disk{}
	for _, n := range c.Nodes {
		disks[n] = startOnDisk(b, n)
	}
	defer saveLogs(b, c, fmt.Sprintf("%d/%v/%s", row, s, p.name))
	c.Leader()
	prober := connect(b, c)
	defer prober.Close()
	lost, release := hold(b, c)
	defer release()

	leader := c.Leader()
	slow := map[string][]*testcluster.Node{onLeader: {leader}, onFollower: {c.Follower()}, onAll: c.Nodes}
	for _, d := range disks {
		d.pause.Store(int64(s.otherSync))
	}
	for _, n := range slow[s.slow] {
		disks[n].pause.Store(int64(s.sync))
	}
	var probing sync.WaitGroup
	defer probing.Wait()
	probing.Go(func() { r.gap, r.grantsAgain = probe(b.Context(), prober) })
	time.Sleep(lossTime)
	switch s.fate {
	case killed:
		leader.Kill()
	case stopped:
		leader.Signal(syscall.SIGTERM)
	}
	probing.Wait()

	r.lost = int(lost.Load())
	hasTried := strings.Contains(leader.Log(), handOverMessage)
	r.handedOver = hasTried && leader.Runs() && leader.LeaderAddr() != leader.Addr
	for _, n := range c.Nodes {
		shouldRun := n != leader || s.fate == stays
		if shouldRun && n.Exited() {
			r.exits++
		}
		disks[n].pause.Store(0) // for the releases
	}
	return r
}

func connect(b *testing.B, c *testcluster.Cluster) *client.Broker {
	var addrs []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	broker, err := client.Connect(addrs...)
	if err != nil {
		b.Fatal(err)
	}
	return broker
}

// hold returns when all holders have their locks, with the default lease. It counts the locks that end.
func hold(b *testing.B, c *testcluster.Cluster) (ended *atomic.Int32, release func()) {
	broker := connect(b, c)
	ctx, cancel := context.WithCancel(b.Context())
	ended = new(atomic.Int32)
	var granted atomic.Int32
	work := func(ctx context.Context, _ []*client.Ticket) error {
		granted.Add(1)
		<-ctx.Done()
		ended.Add(1)
		return nil
	}
	var holding sync.WaitGroup
	for i := range holders {
		holding.Go(func() { broker.Hold(ctx, []string{fmt.Sprint("held:", i)}, client.HoldOptions{}, work) })
		time.Sleep(holderGap)
	}
	testenv.Await(b, "the holders' locks", func() bool { return granted.Load() == holders })
	return ended, func() {
		cancel()
		broker.Close()
		holding.Wait()
	}
}

// probe acquires one free key after another until the run ends, and returns the longest time without a grant.
func probe(ctx context.Context, broker *client.Broker) (gap time.Duration, grantsAgain bool) {
	ctx, cancel := context.WithTimeout(ctx, maxRunTime)
	defer cancel()
	start := time.Now()
	lastGrant := start
	for i := 0; ctx.Err() == nil && !grantsAgain; i++ {
		time.Sleep(probePause)
		ticket, err := broker.Acquire(ctx, fmt.Sprint("free:", i), maxRunTime, probeLease, 0)
		gap = max(gap, time.Since(lastGrant))
		if err == nil {
			ticket.Detach()
			lastGrant = time.Now()
			grantsAgain = time.Since(start) >= minRunTime
		}
	}
	return gap, grantsAgain
}

// saveLogs copies the nodes' logs into the directory LOGS, if that is set.
func saveLogs(b *testing.B, c *testcluster.Cluster, name string) {
	dir := os.Getenv("LOGS")
	if dir == "" {
		return
	}
	for _, n := range c.Nodes {
		file := strings.ReplaceAll(name, "/", "-") + "-" + n.ID + ".log"
		if err := os.WriteFile(filepath.Join(dir, file), []byte(n.Log()), 0o600); err != nil {
			b.Error(err)
		}
	}
}
