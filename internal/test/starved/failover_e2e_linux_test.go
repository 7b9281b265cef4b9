//go:build e2e

package starved

import (
	"fmt"
	"strconv"
	"testing"
	"time"
)

const (
	// busyNodeCores is each node's CPU limit. The leader has to renew thousands of locks.
	busyNodeCores = 0.12
	// afterKill is how long BenchmarkFailover counts elections and lost locks.
	afterKill = 2 * lease
)

// BenchmarkFailover kills the leader of small nodes while each library holds many locks. It prints a table, and fails
// if a lock is lost.
func BenchmarkFailover(b *testing.B) {
	runs, locks := setting(b, "RUNS", "5", strconv.Atoi), setting(b, "LOCKS", "500", strconv.Atoi)
	commands, callerCommand := buildLibraries(b), buildGo(b, "")
	fmt.Print("\n| leader lease | first grant after | elections | step-downs | lost locks | least lease left |\n")
	fmt.Print("| --- | ---: | ---: | ---: | ---: | ---: |\n")
	for range runs {
		for _, leaderLease := range []string{"250ms", "500ms"} {
			b.Run(leaderLease, func(b *testing.B) {
				c := startSmallCluster(b, serverOf(b, ""), "--cluster-leader-lease-timeout="+leaderLease)
				holders, caller := startLineup(b, c.env, commands), startProgram(b, c.env, callerCommand)
				holders.hold(locks)
				c.limit(busyNodeCores)
				time.Sleep(lease / 3) // so that the limit also applies to a round of renewals
				holders.do("report", 0)

				term, leader := c.term(), c.Leader()
				stepDowns := -c.stepDowns(leader)
				firstGrant := caller.after(leader.Kill, "burst", 1).took
				time.Sleep(afterKill - firstGrant)
				stepDowns += c.stepDowns(leader)
				lost, left := 0, lease
				for _, r := range holders.do("report", 0) {
					lost, left = lost+r.lost, min(left, r.leastLeft)
				}

				fmt.Printf("| %s | %.1f s | %d | %d | %d of %d | %.1f s |\n", leaderLease, firstGrant.Seconds(),
					c.term()-term, stepDowns, lost, locks*len(holders), left.Seconds())
				if lost > 0 {
					b.Fail()
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}
