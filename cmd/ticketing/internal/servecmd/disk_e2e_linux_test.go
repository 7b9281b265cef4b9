//go:build e2e

package servecmd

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
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// onDisks returns a cluster whose nodes have not started. A cluster of one is a single server.
func onDisks(t *testing.T, disks ...*clitest.Ext4Disk) *clitest.Cluster {
	single := len(disks) == 1
	c := testcluster.New(t, testcluster.Options{
		Bare: true, Size: len(disks), Single: single, Program: clitest.Binary, Variables: clitest.ServerVariables(), ProductionTimers: true,
	})
	setting := "cluster.data_dir"
	if single {
		setting = "data_dir"
	}
	for i, n := range c.Nodes {
		n.DataDir = filepath.Join(disks[i].Dir, "data")
		n.Set(setting, n.DataDir)
	}
	return &clitest.Cluster{Cluster: c, T: t}
}

// writeLoad is many clients whose writes fill several pages of the log at once. One of them keeps its locks.
type writeLoad struct {
	stop func()

	mu      sync.Mutex
	highest uint64 // token that a client has received
	kept    string // the last key that is still held
}

func startWriteLoad(c *clitest.Cluster, prefix string) *writeLoad {
	const workers = 256
	broker, err := client.New(client.Config{Addrs: c.Addrs(), MaxPending: 2 * workers})
	clitest.NoErrors(c.T, err)
	ctx, cancel := context.WithCancel(c.T.Context())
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
	testenv.Await(c.T, "a grant", func() bool {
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
		lockcli.Sleep(ctx, 10*time.Millisecond)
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
func (l *writeLoad) checkNothingLost(c *clitest.Cluster) {
	c.T.Helper()
	broker := c.Broker()
	defer broker.Close()
	var fresh *client.Ticket
	testenv.Await(c.T, "a grant", func() bool {
		fresh, _ = broker.Acquire(c.T.Context(), fmt.Sprint("after-", time.Now().UnixNano()), time.Second, time.Second, 0)
		return fresh != nil
	})
	if fresh.Token() <= l.highest {
		c.T.Fatalf("got token %d after %d", fresh.Token(), l.highest)
	}
	if second, err := broker.Acquire(c.T.Context(), l.kept, 0, time.Second, 0); err == nil {
		c.T.Fatalf("%s has a second holder, with token %d", l.kept, second.Token())
	}
}

// logged returns how many nodes have logged a text since their last start.
func logged(c *clitest.Cluster, text string) (nodes int) {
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
	clitest.OwnMounts(t) // skips the whole test, so that make evidence notices
	t.Run("single server", func(t *testing.T) { cutPower(t, "a single server", 1, cuts) })
	t.Run("cluster", func(t *testing.T) { cutPower(t, "a cluster", 3, max(cuts/10, 1)) })
}

func cutPower(t *testing.T, what string, nodes, cuts int) {
	clitest.OwnMounts(t)
	reboot, random := clitest.FakeBoots(t), rand.New(rand.NewPCG(seedOf(t), 0))
	var disks []*clitest.Ext4Disk
	for range nodes {
		disks = append(disks, clitest.NewExt4Disk(t, filepath.Join(t.TempDir(), "disk"), 1<<30))
	}
	c := onDisks(t, disks...)
	c.Start()
	for cut := range cuts {
		load := startWriteLoad(c, fmt.Sprint("cut-", cut, "/"))
		time.Sleep(time.Duration(random.Int64N(int64(200 * time.Millisecond))))
		for _, d := range disks {
			d.CutPower()
		}
		c.Kill()
		load.stop()
		for _, d := range disks {
			d.Remount()
		}
		reboot()
		c.Start()
		for _, n := range c.Nodes {
			n.AwaitReady()
		}
		if logged(c, "started the grace period") > 0 {
			t.Fatalf("cut %d has cost a grace period", cut)
		}
		load.checkNothingLost(c)
		t.Logf("count: 1 power cuts of %s", what)
		t.Logf("count: %d logs with an interrupted write", logged(c, "never acknowledged from the end"))
	}
}

// unwrittenExtent matches a line of filefrag, with the first and the last block on the device.
var unwrittenExtent = regexp.MustCompile(`(?m):\s+(\d+)\.\.\s*(\d+):\s+\d+:.*unwritten`)

// On a thin disk, writes succeed and syncs fail while its pool is full. The log must have no hole afterwards.
func TestServerSurvivesAThinDiskThatFillsUp(t *testing.T) {
	clitest.OwnMounts(t)
	clitest.NeedsRoot(t, "filefrag")
	const size, block = 128 << 20, 4096
	pool := t.TempDir()
	clitest.NoErrors(t, unix.Mount("tmpfs", pool, "tmpfs", 0, "size=130m"))
	t.Cleanup(func() { unix.Unmount(pool, unix.MNT_DETACH) })
	disk := clitest.NewExt4Disk(t, filepath.Join(pool, "disk"), size)
	c := onDisks(t, disk)
	c.Start()
	n := c.Nodes[0]

	// Only the unwritten blocks of the log have no space in the pool.
	image, err := os.OpenFile(disk.Image, os.O_RDWR, 0)
	clitest.NoErrors(t, err)
	defer image.Close()
	clitest.NoErrors(t, unix.Fallocate(int(image.Fd()), 0, 0, size))
	segments, _ := filepath.Glob(filepath.Join(n.DataDir, "log", "*.wal"))
	for _, m := range unwrittenExtent.FindAllStringSubmatch(clitest.RunTool(t, "filefrag", "-v", "-b4096", segments[0]), -1) {
		first, last := int64(clitest.Number(t, m[1])), int64(clitest.Number(t, m[2]))
		clitest.NoErrors(t, unix.Fallocate(int(image.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, first*block, (last+1-first)*block))
	}
	var free unix.Statfs_t
	clitest.NoErrors(t, unix.Statfs(pool, &free))
	filler := filepath.Join(pool, "filler")
	clitest.NoErrors(t, os.WriteFile(filler, make([]byte, int64(free.Bavail)*free.Bsize-1<<20), 0o600))

	load := startWriteLoad(c, strings.Repeat("x", 100))
	n.AwaitLog("disk failed")
	load.stop()
	time.Sleep(2 * time.Second) // further attempts fail too
	clitest.NoErrors(t, os.Remove(filler))
	n.AwaitReady()
	load.kept = "after"
	load.highest = clitest.Number(t, clitest.AcquireToken(t, c.Env(), load.kept, "--lease", "250s"))
	c.StopCleanly(n)
	disk.Remount()
	c.Start()
	load.checkNothingLost(c)
}
