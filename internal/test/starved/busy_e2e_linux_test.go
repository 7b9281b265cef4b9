//go:build e2e

package starved

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// busyPrograms stand still again and again, although they have enough CPU time.
var busyPrograms = []struct {
	name      string
	build     builder
	roundTrip time.Duration
	locks     int
	work      func(lineup) map[string]result
}{
	{"node", buildNode, 0, 100, blockInSteps(time.Second)},
	{"python", python("threads"), 0, 200, blockInSteps(250 * time.Millisecond)},
	{"java", buildJava, 100 * time.Millisecond, 50, callBetweenPauses},
}

// BenchmarkBusy runs each busy program with today's library and that of the last release, against a single server. It
// fails if today's median run has more lost locks and failed calls than the worst run of that release.
func BenchmarkBusy(b *testing.B) {
	runs := setting(b, "RUNS", "5", strconv.Atoi)
	versions := []string{lastRelease, today}
	fmt.Print("\n| program | run | library | failed calls | lost locks | least lease left |\n")
	fmt.Print("| --- | ---: | --- | ---: | ---: | ---: |\n")
	for _, busy := range busyPrograms {
		b.Run(busy.name, func(b *testing.B) {
			commands := buildVersions(b, busy.build, 1, versions...)
			_, env := startServers(b, busy.roundTrip, testcluster.Options{Single: true, Prebuilt: os.Getenv("PROGRAM")})
			faults := map[string][]int{}
			for run := range runs {
				programs := startLineup(b, env, commands)
				programs.hold(busy.locks)
				results := busy.work(programs)
				for _, version := range versions {
					programs.end(version)
					r := results[version]
					faults[version] = append(faults[version], r.failed+r.lost)
					fmt.Printf("| %s | %d | %s | %d | %d | %.1f s |\n",
						busy.name, run+1, version, r.failed, r.lost, r.leastLeft.Seconds())
				}
			}
			for version, counts := range faults {
				median := slices.Sorted(slices.Values(faults[today]))[len(counts)/2]
				if median > slices.Max(counts) {
					b.Errorf("today's runs have %v faults, and those of %s only %v", faults[today], version, counts)
				}
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// blockInSteps returns work that blocks the event loop, or keeps the GIL, for two leases. It begins after the first
// renewals, so the library has had time to start its threads and connections.
func blockInSteps(step time.Duration) func(lineup) map[string]result {
	return func(programs lineup) map[string]result {
		time.Sleep(lease / 2)
		programs.do("block", int(step.Milliseconds()))
		time.Sleep(2 * lease)
		return programs.do("report", 0)
	}
}

const (
	warmUpCalls, countedCalls = 600, 1200
	// The pauses are like those of a garbage collector.
	pauseLength, pauseInterval = 100 * time.Millisecond, 2 * time.Second
)

// callBetweenPauses lets the programs acquire free keys at a steady rate, while they are suspended now and then.
func callBetweenPauses(programs lineup) map[string]result {
	ctx, cancel := context.WithCancel(context.Background())
	var pausers sync.WaitGroup
	defer pausers.Wait()
	defer cancel()
	for _, p := range programs {
		pausers.Go(func() { keepPausing(ctx, p.process.PID()) })
	}
	programs.do("pace", warmUpCalls)
	return programs.do("pace", countedCalls)
}

// keepPausing ignores errors, because the missing answer shows that a program has ended.
func keepPausing(ctx context.Context, pid int) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pauseInterval - pauseLength):
		}
		_ = syscall.Kill(pid, syscall.SIGSTOP)
		time.Sleep(pauseLength)
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
}
