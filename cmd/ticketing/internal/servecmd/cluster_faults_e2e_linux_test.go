//go:build e2e

package servecmd

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A node with a full disk goes out of service, and recovers when the disk has free space again. No
// committed grant is lost.
func TestNodeWithAFullDiskRecovers(t *testing.T) {
	c := clitest.NewCluster(t, 3, 0)
	full := c.Nodes[0]
	disk := smallDisk(t, "256m") // enough for two segments of the log and snapshots
	full.Set("cluster.data_dir", filepath.Join(disk, "data"))
	c.Start()
	c.TransferTo(full)
	token := c.Acquire("k", clitest.LongLease)

	filler := filepath.Join(disk, "filler")
	if err := fill(filler); err != nil {
		t.Fatal(err)
	}
	// The node can still write to its current log segment, until that is full.
	loadUntilOutOfService(t, full, c.Running(full)...)
	c.Of(c.Running(full)...).Leader()
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
	again := c.Acquire("another", clitest.LongLease)
	if again <= token {
		t.Errorf("token %d after %d", again, token)
	}

	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	c.AwaitMembers(c.Nodes[1], full.ID+" healthy again", func(m map[string]apitypes.Member) bool { return m[full.ID].Health == apitypes.Healthy })
	c.Nodes[1].Kill() // now the recovered node is needed for a majority
	if !c.IsHeld("k") {
		t.Error("k is no longer held")
	}
	if last := c.Acquire("a-third", clitest.LongLease); last <= again {
		t.Errorf("token %d after %d", last, again)
	}
}

// loadUntilOutOfService acquires and releases locks until the disk of a node has failed. It uses long keys, which fill
// the raft log fast, and ignores errors.
func loadUntilOutOfService(t *testing.T, full *testcluster.Node, others ...*testcluster.Node) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	addrs := []string{full.Addr}
	for _, n := range others {
		addrs = append(addrs, n.Addr)
	}
	broker, err := client.New(client.Config{Addrs: addrs})
	clitest.NoErrors(t, err)
	t.Cleanup(func() { broker.Close() })
	var load sync.WaitGroup
	for i := range 256 {
		key := strings.Repeat("k", 120) + strconv.Itoa(i)
		load.Go(func() {
			for ctx.Err() == nil {
				ticket, err := broker.Acquire(context.Background(), key, 2*time.Second, 5*time.Second, 0)
				if err != nil {
					lockcli.Sleep(ctx, 10*time.Millisecond)
					continue
				}
				ticket.Release(context.Background())
			}
		})
	}
	defer load.Wait()
	defer stop()
	// How long the log takes to fill its segment depends on the CPU time that the load gets.
	testenv.AwaitWithin(t, 3*testenv.Patience, full.ID+" to go out of service", func() bool {
		return strings.Contains(full.Log(), "node is out of service until the disk recovers")
	})
}

// fill writes a file until the disk is full.
func fill(name string) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	defer f.Close()
	block := make([]byte, 4096)
	for err == nil {
		_, err = f.Write(block)
	}
	if strings.Contains(err.Error(), "no space") {
		return nil
	}
	return err
}

// The monotonic clocks of the nodes differ, as they do on machines that started at different times. Leases
// must still have their full length after a change of leader.
func TestLeasesDoNotDependOnTheNodesClocks(t *testing.T) {
	t.Parallel()
	clitest.NeedsRoot(t, "unshare")
	c := clitest.NewCluster(t, 3, 0)
	for i, offset := range []string{"0", "300", "864000"} {
		c.Nodes[i].Wrapper = []string{"unshare", "--time", "--monotonic", offset, "--boottime", offset, "--"}
	}
	c.Start()
	const lease = 6 * time.Second // longer than a failover
	for _, n := range c.Nodes {
		c.TransferTo(n)
		start := time.Now()
		first := c.Acquire(n.ID, lease)
		n.Kill() // the next leader has another clock
		if again := c.Acquire(n.ID, lease); again <= first {
			t.Errorf("token %d after %d", again, first)
		}
		if held := time.Since(start); held < lease {
			t.Errorf("a lease of %s, granted by %s, expired after %s", lease, n.ID, held)
		}
		n.Start()
		n.AwaitReady()
	}
}
