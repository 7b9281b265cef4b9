//go:build e2e

package starved

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

const (
	burstSize = 2000
	// busyProcesses is how many children of ticketing run compete for its CPU time.
	busyProcesses = 64
)

// BenchmarkStarved lets each library hold its locks beside busy application code, through a burst of other acquires and
// through two failovers. It prints a table, and fails if a lock is lost.
func BenchmarkStarved(b *testing.B) {
	locks := setting(b, "LOCKS", "1000", strconv.Atoi)
	workers := setting(b, "WORKERS", "4", strconv.Atoi)
	burst := setting(b, "BURST", strconv.Itoa(burstSize), strconv.Atoi)
	printHeading()
	for _, library := range libraries {
		b.Run(library.name, func(b *testing.B) {
			command := library.build(b, librarySource(b))
			c, env := startCluster(b, setting(b, "ROUND_TRIP", "0s", time.ParseDuration))
			p := startProgram(b, env, slices.Concat(limited(b, cores(b)), command))
			report := func(event string, r result) {
				printRow(library.name, event, r)
				if r.lost > 0 {
					b.Errorf("%s: %d locks are lost", event, r.lost)
				}
			}

			acquired := p.do("hold", locks)
			report(fmt.Sprint("it acquires ", locks, " locks"), acquired)
			if acquired.failed > 0 {
				b.Errorf("%d locks weren't acquired", acquired.failed)
			}
			p.do("work", workers)
			report(fmt.Sprint("a burst of ", burst), p.do("burst", burst))
			for _, failover := range failovers {
				report(failover.name, p.after(func() { failover.run(c) }, "report", 0))
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkTries counts how many tries of a burst fail in a new process, 20 milliseconds from its cluster. The process
// has no CPU limit, unless CORES sets one.
func BenchmarkTries(b *testing.B) {
	printHeading()
	for _, library := range libraries {
		b.Run(library.name, func(b *testing.B) {
			limit := limited(b, setting(b, "CORES", "0", parseFloat))
			command := slices.Concat(limit, library.build(b, librarySource(b)))
			_, env := startCluster(b, setting(b, "ROUND_TRIP", "20ms", time.ParseDuration))
			for _, count := range []int{200, burstSize} {
				p := startProgram(b, env, command)
				p.do("report", 0) // waits for its start
				printRow(library.name, fmt.Sprint(count, " tries"), p.do("try", count))
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkRun lets ticketing run hold a lock through two failovers, while its job uses up their CPU time.
func BenchmarkRun(b *testing.B) {
	c, env := startCluster(b, setting(b, "ROUND_TRIP", "0s", time.ParseDuration))
	done := b.TempDir() + "/done"
	const job = `echo started; for _ in $(seq "$1"); do until [ -e "$0" ]; do :; done & done; wait`
	run := []string{c.Program, "run", "report", "--", "sh", "-c", job, done, strconv.Itoa(busyProcesses)}
	command := slices.Concat(limited(b, cores(b)), run)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = env
	process := testcluster.Run(b, cmd)
	endJob := func() { check(b, os.WriteFile(done, nil, 0o600)) }
	defer endJob()

	process.AwaitStdout("started")
	for _, failover := range failovers {
		failover.run(c)
	}
	endJob()
	code := process.Wait()
	if code != 0 {
		b.Errorf("run exited with %d", code)
	}
	b.ReportMetric(0, "ns/op")
}

func cores(b *testing.B) float64 { return setting(b, "CORES", "0.25", parseFloat) }

func parseFloat(text string) (float64, error) { return strconv.ParseFloat(text, 64) }

// setting returns the value of an environment variable.
func setting[T any](b *testing.B, name, fallback string, parse func(string) (T, error)) T {
	value, err := parse(cmp.Or(os.Getenv(name), fallback))
	if err != nil {
		b.Fatalf("%s: %v", name, err)
	}
	return value
}

func printHeading() {
	fmt.Print("\n| library | event | time | failed calls | lost locks | least lease left | threads | sockets |\n")
	fmt.Print("| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: |\n")
}

func printRow(library, event string, r result) {
	fmt.Printf("| %s | %s | %.1f s | %d | %d | %.1f s | %d | %d |\n",
		library, event, r.took.Seconds(), r.failed, r.lost, r.leastLeft.Seconds(), r.peak.threads, r.peak.sockets)
}
