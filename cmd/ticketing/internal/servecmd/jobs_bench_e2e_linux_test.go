//go:build e2e

package servecmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// fillJobs brings the server close to its limits of locked and watched jobs, and gives each job a number of runs.
// No two jobs belong to the same crontab entry, so each has its own row in the list.
func (s *sizedServer) fillJobs(runs int) {
	const locked, watched, workers = 9_900, 19_900, 500
	broker, err := client.New(client.Config{Addrs: []string{s.Addr}, Name: "web-0001.example.com script.sh[4121]"})
	if err != nil {
		s.b.Fatal(err)
	}
	defer broker.Close()

	run := func(job, number int) error {
		key := fmt.Sprintf("billing/report-%05d", job)
		if job < locked {
			succeed := func(context.Context, []*client.Ticket) error { return nil }
			return broker.Hold(s.b.Context(), []string{key}, client.HoldOptions{Overdue: client.Week}, succeed)
		}
		x := &wire.Fields{Lease: wire.SignLease, Waited: time.Millisecond}
		x.Run, x.Outcome = uint64(job*lock.MaxRuns+number), wire.OutcomeSucceeded
		for {
			_, err := clienthook.Query(s.b.Context(), broker, wire.Request{Op: wire.OpWatch, Key: key, Ext: x})
			if !clienthook.WorthRetrying(err) {
				return err
			}
		}
	}
	var all sync.WaitGroup
	for worker := range workers {
		all.Go(func() {
			for job := worker; job < locked+watched; job += workers {
				for number := range runs {
					if err := run(job, number); err != nil {
						s.b.Error(err)
						return
					}
				}
			}
		})
	}
	all.Wait()
}

// measure runs a command against the server, and returns the most memory that it has used and the size of its output,
// both in MiB. It looks at the memory while the command prints, because the figure of wait4 includes this process.
func (s *sizedServer) measure(args ...string) (memory, output float64) {
	cmd := clitest.Command(nil, append(args, "--admin", s.AdminURL)...)
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	for err == nil {
		var n int64
		n, err = io.CopyN(io.Discard, stdout, 64<<10)
		output += float64(n) / (1 << 20)
		memory = max(memory, peakMemoryOf(cmd.Process.Pid))
	}
	if err := cmd.Wait(); err != nil {
		s.b.Fatal(args, err)
	}
	return memory, output
}

// BenchmarkListOfAllJobs measures the memory of "ticketing jobs" beside a full server. In a container, both share one
// limit. Run it with -benchtime 1x.
func BenchmarkListOfAllJobs(b *testing.B) {
	s := &sizedServer{clitest.NewServer(b, "--data-dir", b.TempDir()), b}
	s.timedStart()
	s.fillJobs(lock.MaxRuns)
	for name, args := range map[string][]string{"text": {"jobs"}, "json": {"jobs", "--json"}} {
		memory, output := s.measure(args...)
		b.ReportMetric(memory, "MiB-for-"+name)
		b.ReportMetric(output, "MiB-of-"+name)
	}
	b.ReportMetric(s.kill(), "MiB-for-the-server")
	b.ReportMetric(0, "ns/op")
}
