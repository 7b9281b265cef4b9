//go:build e2e

package starved

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// stepLength is how long the programs keep each number of locks.
const stepLength = lease + 5*time.Second

// BenchmarkOlderServer finds out how many locks an idle program keeps on a single server of 0.9.0, which can't renew
// them in batches. It raises their number until some are lost, and fails if today's library keeps fewer than 0.9.0's.
func BenchmarkOlderServer(b *testing.B) {
	roundTrip := setting(b, "ROUND_TRIP", "0s", time.ParseDuration)
	steps := setting(b, "STEPS", "2000 4000 8000", parseCounts)
	server := os.Getenv("PROGRAM")
	if server == "" {
		server = released.Program(b, commits["0.9.0"])
	}
	fmt.Print("\n| program | round trip | locks | library | failed calls | lost locks | least lease left |\n")
	fmt.Print("| --- | ---: | ---: | --- | ---: | ---: | ---: |\n")
	for name, build := range map[string]builder{"java": buildJava, "python": python("threads"), "node": buildNode} {
		b.Run(name, func(b *testing.B) {
			commands := buildVersions(b, build, cores(b), "0.9.0", today)
			_, env := startServers(b, roundTrip, testcluster.Options{Single: true, Prebuilt: server})
			kept := keepMoreLocks(startLineup(b, env, commands), steps, fmt.Sprint(name, " | ", roundTrip))
			if kept[today] < kept["0.9.0"] {
				b.Errorf("today's library keeps %d locks, and that of 0.9.0 keeps %d", kept[today], kept["0.9.0"])
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// keepMoreLocks prints a row for each step and version, and returns the most locks that each version has kept.
func keepMoreLocks(programs lineup, steps []int, label string) map[string]int {
	kept := map[string]int{}
	held := 0
	for _, locks := range steps {
		if len(programs) == 0 {
			break
		}
		acquired := programs.do("gather", locks-held)
		held = locks
		time.Sleep(stepLength)
		for version, r := range programs.do("report", 0) {
			failed := acquired[version].failed
			leastLeft := min(r.leastLeft, acquired[version].leastLeft)
			fmt.Printf("| %s | %d | %s | %d | %d | %.1f s |\n",
				label, locks, version, failed, r.lost, leastLeft.Seconds())
			if failed+r.lost > 0 {
				programs.end(version)
			} else {
				kept[version] = locks
			}
		}
	}
	return kept
}

func parseCounts(text string) ([]int, error) {
	var counts []int
	for word := range strings.FieldsSeq(text) {
		count, err := strconv.Atoi(word)
		if err != nil {
			return nil, err
		}
		counts = append(counts, count)
	}
	return counts, nil
}
