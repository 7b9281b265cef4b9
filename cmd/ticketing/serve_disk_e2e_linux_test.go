//go:build e2e

package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// onDisks returns a cluster whose nodes have not started. A cluster of one is a single server.
func onDisks(t *testing.T, disks ...*ext4Disk) *testCluster {
	single := len(disks) == 1
	c := testcluster.New(t, testcluster.Options{Bare: true, Size: len(disks), Single: single, Program: thisTest, Variables: serverVariables()})
	setting := "cluster.data_dir"
	if single {
		setting = "data_dir"
	}
	for i, n := range c.Nodes {
		n.DataDir = filepath.Join(disks[i].dir, "data")
		n.Set(setting, n.DataDir)
	}
	return &testCluster{c, t}
}

// writeLoad is many clients whose writes fill several pages of the log at once. One of them keeps its locks.
type writeLoad struct {
	stop func()

	mu      sync.Mutex
	highest uint64 // token that a client has received
	kept    string // the last key that is still held
}

func startWriteLoad(c *testCluster, prefix string) *writeLoad {
	const workers = 256
	broker, err := client.New(client.Config{Addrs: c.addrs(), MaxPending: 2 * workers})
	noErrors(c.t, err)
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	l := &writeLoad{stop: func() {
		cancel()
		running.Wait()
		go broker.Close() // it tries to reach the dead servers for a while
	}}
	for worker := range workers {
		running.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				if worker == 0 {
					l.acquire(ctx, broker, fmt.Sprint(prefix, "kept-", i), true)
				} else {
					l.acquire(ctx, broker, fmt.Sprint(prefix, worker), false)
				}
			}
		})
	}
	testenv.Await(c.t, "a grant", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.kept != ""
	})
	return l
}

func (l *writeLoad) acquire(ctx context.Context, broker *client.Broker, key string, keep bool) {
	lease := time.Second
	if keep {
		lease = 2 * testenv.Patience
	}
	ticket, err := broker.Acquire(ctx, key, 0, lease, 0)
	if err != nil {
		sleep(ctx, 10*time.Millisecond)
		return
	}
	l.mu.Lock()
	l.highest = max(l.highest, ticket.Token())
	if keep {
		l.kept = key
	}
	l.mu.Unlock()
	if keep {
		ticket.Detach()
	} else {
		ticket.Release(ctx)
	}
}

// checkNothingLost checks that the last kept lock is still held, and that tokens still rise.
func (l *writeLoad) checkNothingLost(c *testCluster) {
	c.t.Helper()
	broker := c.broker()
	defer broker.Close()
	var fresh *client.Ticket
	testenv.Await(c.t, "a grant", func() bool {
		fresh, _ = broker.Acquire(c.t.Context(), fmt.Sprint("after-", time.Now().UnixNano()), time.Second, time.Second, 0)
		return fresh != nil
	})
	if fresh.Token() <= l.highest {
		c.t.Fatalf("got token %d after %d", fresh.Token(), l.highest)
	}
	if second, err := broker.Acquire(c.t.Context(), l.kept, 0, time.Second, 0); err == nil {
		c.t.Fatalf("%s has a second holder, with token %d", l.kept, second.Token())
	}
}

// logged returns how many nodes have logged a text since their last start.
func (c *testCluster) logged(text string) (nodes int) {
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), text) {
			nodes++
		}
	}
	return nodes
}

// All nodes lose power at once. CUTS sets how often for a single server (make evidence). A cluster gets a
// tenth of that.
func TestPowerCutsUnderLoadNeedNoOperator(t *testing.T) {
	cuts, err := strconv.Atoi(os.Getenv("CUTS"))
	if err != nil {
		cuts = 5
	}
	ownMounts(t) // skips the whole test, so that make evidence notices
	t.Run("single server", func(t *testing.T) { cutPower(t, "a single server", 1, cuts) })
	t.Run("cluster", func(t *testing.T) { cutPower(t, "a cluster", 3, max(cuts/10, 1)) })
}

func cutPower(t *testing.T, what string, nodes, cuts int) {
	ownMounts(t)
	reboot, random := fakeBoots(t), rand.New(rand.NewPCG(seedOf(t), 0))
	var disks []*ext4Disk
	for range nodes {
		disks = append(disks, newExt4Disk(t, filepath.Join(t.TempDir(), "disk"), 1<<30))
	}
	c := onDisks(t, disks...)
	c.Start()
	for cut := range cuts {
		load := startWriteLoad(c, fmt.Sprint("cut-", cut, "/"))
		time.Sleep(time.Duration(random.Int64N(int64(200 * time.Millisecond))))
		for _, d := range disks {
			d.cutPower()
		}
		c.Kill()
		load.stop()
		for _, d := range disks {
			d.remount()
		}
		reboot()
		c.Start()
		for _, n := range c.Nodes {
			n.AwaitReady()
		}
		if c.logged("started the grace period") > 0 {
			t.Fatalf("cut %d has cost a grace period", cut)
		}
		load.checkNothingLost(c)
		t.Logf("count: 1 power cuts of %s", what)
		t.Logf("count: %d logs with an interrupted write", c.logged("never acknowledged from the end"))
	}
}

// unwrittenExtent matches a line of filefrag, with the first and the last block on the device.
var unwrittenExtent = regexp.MustCompile(`(?m):\s+(\d+)\.\.\s*(\d+):\s+\d+:.*unwritten`)

// On a thin disk, writes succeed and syncs fail while its pool is full. The log must have no hole afterwards.
func TestServerSurvivesAThinDiskThatFillsUp(t *testing.T) {
	ownMounts(t)
	needsRoot(t, "filefrag")
	const size, block = 128 << 20, 4096
	pool := t.TempDir()
	noErrors(t, unix.Mount("tmpfs", pool, "tmpfs", 0, "size=130m"))
	t.Cleanup(func() { unix.Unmount(pool, unix.MNT_DETACH) })
	disk := newExt4Disk(t, filepath.Join(pool, "disk"), size)
	c := onDisks(t, disk)
	c.Start()
	n := c.Nodes[0]

	// Only the unwritten blocks of the log have no space in the pool.
	image, err := os.OpenFile(disk.image, os.O_RDWR, 0)
	noErrors(t, err)
	defer image.Close()
	noErrors(t, unix.Fallocate(int(image.Fd()), 0, 0, size))
	segments, _ := filepath.Glob(filepath.Join(n.DataDir, "log", "*.wal"))
	for _, m := range unwrittenExtent.FindAllStringSubmatch(runTool(t, "filefrag", "-v", "-b4096", segments[0]), -1) {
		first, last := int64(number(t, m[1])), int64(number(t, m[2]))
		noErrors(t, unix.Fallocate(int(image.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, first*block, (last+1-first)*block))
	}
	var free unix.Statfs_t
	noErrors(t, unix.Statfs(pool, &free))
	filler := filepath.Join(pool, "filler")
	noErrors(t, os.WriteFile(filler, make([]byte, int64(free.Bavail)*free.Bsize-1<<20), 0o600))

	load := startWriteLoad(c, strings.Repeat("x", 100))
	n.AwaitLog("disk failed")
	load.stop()
	time.Sleep(2 * time.Second) // further attempts fail too
	noErrors(t, os.Remove(filler))
	n.AwaitReady()
	load.kept = "after"
	load.highest = number(t, acquireToken(t, c.env(), load.kept, "--lease", "250s"))
	c.stop(n)
	disk.remount()
	c.Start()
	load.checkNothingLost(c)
}
