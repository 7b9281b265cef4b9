package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// A system has recovered from a slow disk when fastInARow acquires have each taken less than fastMilliseconds.
	fastInARow, fastMilliseconds = 10, 100
	// recoveryPause is the time between a release and the next acquire.
	recoveryPause = 50 * time.Millisecond
	// edgeAcquires is the number of acquires that stand for the beginning of a round, and for its end.
	edgeAcquires = 3
)

// printRecovery uses both systems side by side, until Ticketing has recovered or the limit has passed. The disks of
// their leaders have been slow since began.
func printRecovery(ctx context.Context, ours, theirs *contestant, began time.Time, limit time.Duration, out io.Writer) error {
	var isOver atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil && (!isOver.Load() || len(theirs.latencies) < edgeAcquires) {
			theirs.sample(ctx)
		}
	})
	recovered := ours.awaitRecovery(ctx, began.Add(limit))
	isOver.Store(true)
	running.Wait()

	own, peer := ours.latencies, theirs.latencies
	if min(len(own), len(peer)) < edgeAcquires {
		return fmt.Errorf("too few grants: %d of Ticketing, and %d of etcd", len(own), len(peer))
	}
	printFigure(out, "slow-disk-recovery", recovered.Sub(began).Seconds())
	printFigure(out, "slow-disk-limit", limit.Seconds())
	printMedians(out, "slow-disk-first", own[:edgeAcquires], peer[:edgeAcquires])
	printMedians(out, "slow-disk-last", own[len(own)-edgeAcquires:], peer[len(peer)-edgeAcquires:])
	return nil
}

// awaitRecovery returns when the first of fastInARow fast acquires began, or else the deadline.
func (c *contestant) awaitRecovery(ctx context.Context, deadline time.Time) time.Time {
	since, count := time.Now(), 0
	for count < fastInARow {
		if time.Now().After(deadline) {
			return deadline
		}
		isFast := c.sample(ctx)
		count++
		if !isFast {
			since, count = time.Now(), 0
		}
	}
	return since
}

// sample pauses, and measures one acquire. It only logs a failure, because etcd's mutex doesn't retry after a leader change.
func (c *contestant) sample(ctx context.Context) (isFast bool) {
	<-time.After(recoveryPause)
	took, err := timeAcquire(ctx, c.client, time.Now())
	if err != nil {
		log.Printf("%s: %v", c.name, err)
		return false
	}
	c.latencies = append(c.latencies, took)
	return took < fastMilliseconds
}
