//go:build e2e

package slowdisks

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// casesAtOnce is how many cases run side by side, each with one cluster per program. Two cores must have time to spare.
const casesAtOnce = 6

// closeCalls are the cases in which the followers are slow too, so that a hand-over may cost more locks than it saves.
var closeCalls = []scenario{
	mustHandOver,
	{2500 * time.Millisecond, onLeader, stays, 250 * time.Millisecond},
	{1700 * time.Millisecond, onLeader, stays, 400 * time.Millisecond},
}

var mustHandOver = scenario{2500 * time.Millisecond, onLeader, stays, 120 * time.Millisecond}

// closeCallRuns is how often each of closeCalls runs, because the losses depend on when the renewals are due.
const closeCallRuns = 3

// program is a version of the server.
type program struct{ name, path string }

// programs returns the versions to compare, beginning with today's and the last release.
func programs(b *testing.B) (list []program) {
	for _, given := range strings.Fields(os.Getenv("PROGRAMS")) {
		name, path, ok := strings.Cut(given, "=")
		if !ok {
			b.Fatalf("PROGRAMS: got %q, want NAME=PATH", given)
		}
		list = append(list, program{name, path})
	}
	if len(list) > 0 {
		return list
	}
	return []program{
		{"today", testenv.Program(b)},
		{"released", released.Program(b, released.Latest)},
	}
}

// scenarios returns the cases that CASES selects. The longest come first, so that none of them runs alone at the end.
func scenarios(b *testing.B) (list []scenario) {
	wanted, err := regexp.Compile(os.Getenv("CASES"))
	if err != nil {
		b.Fatal("CASES: ", err)
	}
	for _, sync := range []time.Duration{2 * time.Second, time.Second, 400 * time.Millisecond, 0} {
		for _, slow := range []string{onAll, onFollower, onLeader} {
			for _, fate := range []string{stays, killed, stopped} {
				s := scenario{sync: sync, slow: slow, fate: fate}
				isDuplicate := sync == 0 && slow != onAll
				if !isDuplicate && wanted.MatchString(s.String()) {
					list = append(list, s)
				}
			}
		}
	}
	for _, s := range closeCalls {
		if wanted.MatchString(s.String()) {
			list = append(list, slices.Repeat([]scenario{s}, closeCallRuns)...)
		}
	}
	return list
}

// BenchmarkSlowDisks slows the disks of three-node clusters, and prints a table with the longest time without a grant and the locks
// that holders have lost. All versions get today's Go client. It fails if today's program doesn't grant locks again, or if one of
// its nodes exits. In closeCalls, it also must not lose more locks than the second program. Run it with -benchtime 1x.
// It reads these variables:
//
//   - CASES is a regular expression for names such as 400ms/follower/killed or 2.5s/leader/stays/others-120ms.
//   - PROGRAMS lists programs that are already built, as in "today=PATH released=PATH".
//   - LOGS is a directory for the nodes' logs, whose names begin with their row in the table.
func BenchmarkSlowDisks(b *testing.B) {
	versions, cases := programs(b), scenarios(b)
	results := make([][]result, len(cases))
	slots := make(chan struct{}, casesAtOnce)
	var running sync.WaitGroup
	for i, s := range cases {
		slots <- struct{}{}
		running.Go(func() {
			results[i] = compare(b, i+1, s, versions)
			<-slots
		})
	}
	running.Wait()

	printTable(versions, cases, results)
	for i, s := range cases {
		today := results[i][0]
		if !today.grantsAgain || today.exits > 0 {
			b.Errorf("%v: %v", s, today)
		}
		if s == mustHandOver && !today.handedOver {
			b.Errorf("%v: the leader has not handed over", s)
		}
	}
	if len(versions) > 1 {
		checkCloseCalls(b, versions[1], cases, results)
	}
	b.ReportMetric(0, "ns/op")
}

// checkCloseCalls compares the locks that today's program and the second one have lost in all runs of a case.
func checkCloseCalls(b *testing.B, second program, cases []scenario, results [][]result) {
	lostToday, lostBefore := map[scenario]int{}, map[scenario]int{}
	for i, s := range cases {
		lostToday[s] += results[i][0].lost
		lostBefore[s] += results[i][1].lost
	}
	for _, s := range closeCalls {
		if lostToday[s] > lostBefore[s] {
			b.Errorf("%v: %d locks were lost, against %d with %s", s, lostToday[s], lostBefore[s], second.name)
		}
	}
}

// compare runs a case with all versions at the same time. So they share the machine's load, and the write of .granted that
// is due every 4.5 minutes.
func compare(b *testing.B, row int, s scenario, versions []program) []result {
	results := make([]result, len(versions))
	var running sync.WaitGroup
	for i, p := range versions {
		running.Go(func() { results[i] = s.run(b, row, p) })
	}
	running.Wait()
	return results
}

func printTable(versions []program, cases []scenario, results [][]result) {
	fmt.Printf("\nThe longest time without a grant, and how many of %d holders lost their lock:\n\n", holders)
	fmt.Print("| sync | slow disk | other disks | leader |")
	for _, p := range versions {
		fmt.Printf(" %s |", p.name)
	}
	fmt.Printf("\n| ---: | --- | ---: | --- |%s\n", strings.Repeat(" ---: |", len(versions)))
	for i, s := range cases {
		fmt.Printf("| %g s | %s | %g s | %s |", s.sync.Seconds(), s.slow, s.otherSync.Seconds(), s.fate)
		for _, r := range results[i] {
			fmt.Printf(" %v |", r)
		}
		fmt.Println()
	}
}
