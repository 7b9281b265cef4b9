//go:build e2e

package servecmd

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// sizedServer is a durable single server whose memory and disk are measured.
type sizedServer struct {
	*clitest.Server
	b *testing.B
}

// timedStart starts the server, and returns how long it took to serve.
func (s *sizedServer) timedStart() time.Duration {
	start := time.Now()
	s.Start()
	s.AwaitReady()
	return time.Since(start)
}

var peakMemory = regexp.MustCompile(`VmHWM:\s+(\d+) kB`)

// peakMemoryOf returns the most memory that a process has used, in MiB, or 0 if it has ended.
func peakMemoryOf(pid int) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	peak := peakMemory.FindSubmatch(status)
	if peak == nil {
		return 0
	}
	kib, _ := strconv.ParseFloat(string(peak[1]), 64)
	return kib / 1024
}

// kill kills the server, and returns the most memory that it has used, in MiB.
func (s *sizedServer) kill() float64 {
	peak := peakMemoryOf(s.PID())
	s.Kill()
	if peak == 0 {
		s.b.Fatal("the server has ended")
	}
	return peak
}

// disk returns the size of the data directory in MiB.
func (s *sizedServer) disk() (mib float64) {
	filepath.WalkDir(s.DataDir, func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Stat(path); err == nil {
			mib += float64(info.Size()) / (1 << 20)
		}
		return nil
	})
	return mib
}

// fill brings the server close to its limits of keys and waiters, with the longest keys, names and notes. The first keys are jobs.
func (s *sizedServer) fill(jobs int) {
	const keys, waiters = 55_000, 11_000
	key := func(i int) string { return fmt.Sprintf("%0128d", i) }
	broker, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: strings.Repeat("n", 128), MaxPending: 16_384})
	if err != nil {
		s.b.Fatal(err)
	}
	hold := func(i int, granted func()) {
		options := client.HoldOptions{Lease: 250 * time.Second, Note: strings.Repeat("n", 256), Record: i < jobs}
		broker.Hold(s.b.Context(), []string{key(i)}, options, func(ctx context.Context, _ []*client.Ticket) error {
			granted()
			<-ctx.Done()
			return nil
		})
	}
	for first := 0; first < keys; first += 1000 {
		var granted sync.WaitGroup
		granted.Add(1000)
		for i := range 1000 {
			go hold(first+i, granted.Done)
		}
		granted.Wait()
	}
	for i := range waiters {
		go hold(i, func() {})
	}
	s.b.Cleanup(func() { broker.Close() })
}

// BenchmarkSizeOfANode puts a server under full load for a minute, kills it and starts it again. Run it with
// -benchtime 1x.
func BenchmarkSizeOfANode(b *testing.B) {
	for _, table := range []string{"empty", "full"} {
		b.Run(table, func(b *testing.B) {
			dir := b.TempDir()
			s := &sizedServer{clitest.NewServer(b, "--data-dir", dir), b}
			s.DataDir = dir
			if table == "full" {
				s.fillHistory()
				s.fillRequests()
			}
			s.startAndLoad()
			connections := "8"
			if table == "full" {
				s.fill(lock.MaxJobs)
				connections = "1000"
			}
			load := testcluster.Run(b, clitest.Command(nil, "bench", "--addr", s.Addr, "--workers", "3000", "--connections", connections,
				"--duration", "10m", "--prefix", strings.Repeat("k", 120)))
			var disk float64
			for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
				disk = max(disk, s.disk())
			}
			b.ReportMetric(s.kill(), "MiB-under-load")
			load.Kill()
			b.ReportMetric(s.startAndLoad().Seconds(), "s-to-restart")
			b.ReportMetric(s.kill(), "MiB-to-restart")
			b.ReportMetric(disk, "MiB-of-disk")
			b.ReportMetric(0, "ns/op")
		})
	}
}
