//go:build e2e

package released_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	lockingWorkers = 8
	// followersTime lets the followers finish their copies, which end at about the same time as the leader's.
	followersTime = 20 * time.Second
	baselineTime  = 40 * time.Second
	// copiedLog is what a leader logs a few seconds after it has all that another node knows.
	copiedLog = "copied the history of another node"
)

// BenchmarkRollingRestart restarts a cluster with a full history. It reports how long the new leader then copies the other nodes'
// histories, and the rate of locks during and after that time. Run it with -benchtime 1x.
func BenchmarkRollingRestart(b *testing.B) {
	program, full := testenv.Program(b), writeFullHistory(b)
	all := servers(testcluster.New(b, testcluster.Options{Bare: true, ProductionTimers: true}).Nodes)
	for _, n := range all {
		n.Set("log_level", "debug")
	}
	all.start(program)
	for _, n := range all {
		n.Stop()
		copyHistory(b, full, n.DataDir)
		startWithHistory(b, n, program, full)
	}

	// The last restart makes the second node the leader, which misses a hold while it is down.
	all.lead(b, 0)
	leader := all[1]
	leader.Stop()
	missed := all.acquire(b, program)
	all.release(b, program, missed)
	startWithHistory(b, leader, program, full)
	all[2].Stop()
	startWithHistory(b, all[2], program, full)
	all.lead(b, 1)
	all[0].Stop()
	restarted := time.Now()
	startWithHistory(b, all[0], program, full)

	rateDuring := lockAtFullSpeed(b, all)
	copying := rateDuring(func() {
		testenv.AwaitWithin(b, copyLimit, "the leader's copies", func() bool {
			time.Sleep(time.Second)
			return strings.Count(leader.Log(), copiedLog) >= len(all)-1
		})
	})
	b.ReportMetric(time.Since(restarted).Seconds(), "s-until-whole")
	shown, err := all.operate(b, program, "history", missed.key, "--json")
	if err != nil || !strings.Contains(shown, missed.token) {
		b.Errorf("the leader lacks the hold that it has missed: %s, %v", shown, err)
	}

	time.Sleep(followersTime)
	baseline := rateDuring(func() { time.Sleep(baselineTime) })
	b.ReportMetric(copying, "locks/s-copying")
	b.ReportMetric(baseline, "locks/s-afterward")
	b.ReportMetric(100*(1-copying/baseline), "%-slower")
	b.ReportMetric(0, "ns/op")
}

// lockAtFullSpeed starts workers that each lock their own key. The returned function measures the locks per second during a wait.
func lockAtFullSpeed(b *testing.B, all servers) (rateDuring func(wait func()) float64) {
	var config client.Config
	for _, n := range all {
		config.Addrs = append(config.Addrs, n.Addr)
	}
	broker, err := client.New(config)
	check(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	var workers sync.WaitGroup
	b.Cleanup(func() {
		cancel()
		workers.Wait()
		broker.Close()
	})

	var locks atomic.Int64
	for i := range lockingWorkers {
		workers.Go(func() {
			for key := fmt.Sprint("worker-", i); ctx.Err() == nil; {
				ticket, err := broker.Acquire(ctx, key, time.Second, 5*time.Second, 0)
				if err == nil {
					ticket.Release(ctx)
					locks.Add(1)
				}
			}
		})
	}
	return func(wait func()) float64 {
		began, before := time.Now(), locks.Load()
		wait()
		return float64(locks.Load()-before) / time.Since(began).Seconds()
	}
}
