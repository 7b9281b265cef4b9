//go:build e2e

package starved

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"
)

const (
	// Each program keeps soakLocks, and makes soakCalls at once in each round.
	soakLocks, soakCalls = 100, 200
	// longestRound is far more than a round needs, even with a failover and a lease that has to run out.
	longestRound = 2 * time.Minute
)

// A round ends only when all its calls have returned, and most of them have no time limit.
func TestSoakLetsNoCallStandStill(t *testing.T) {
	if os.Getenv("SOAK") == "" {
		t.Skip("is slow, so only make soak runs it")
	}
	length, err := time.ParseDuration(os.Getenv("SOAK"))
	check(t, err)
	commands := buildLibraries(t)
	c, env := startCluster(t, 0)
	programs := startLineup(t, env, commands)
	programs.hold(soakLocks)

	ctx, stop := context.WithCancel(t.Context())
	var rounds sync.WaitGroup
	defer rounds.Wait()
	defer stop()
	for name, p := range programs {
		rounds.Go(func() {
			summary, err := p.soak(ctx)
			t.Logf("%s: %s", name, summary)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				stop()
			}
		})
	}
	for i, began := 0, time.Now(); ctx.Err() == nil && time.Since(began) < length; i++ {
		failovers[i%len(failovers)].run(c)
	}
}

// soak plays rounds until ctx ends, or one of them doesn't.
func (p *program) soak(ctx context.Context) (summary string, err error) {
	var rounds, failed, lost int
	var longest time.Duration
	for commands := []string{"contend", "burst", "contend", "try"}; ctx.Err() == nil && err == nil; rounds++ {
		command, began := commands[rounds%len(commands)], time.Now()
		var r result
		_, err = fmt.Fprintln(p.commands, command, soakCalls)
		if err == nil {
			r, err = p.receiveWithin(longestRound)
		}
		if err != nil {
			err = fmt.Errorf("the calls of %q haven't all returned: %w", command, err)
		}
		if command != "try" { // a try fails if another program has its key
			failed += r.failed
		}
		lost, longest = max(lost, r.lost), max(longest, time.Since(began))
	}
	const format = "%d calls, %d failed, %d kept locks lost, longest round %.1f s"
	return fmt.Sprintf(format, rounds*soakCalls, failed, lost, longest.Seconds()), err
}
