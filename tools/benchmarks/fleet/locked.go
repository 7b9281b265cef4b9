package main

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"
)

const (
	// holders is how many locked jobs run throughout the night.
	holders = 10
	// startInterval is the time between the starts of the short locked jobs.
	startInterval = time.Second
)

// lockedJobs are real commands beside the fleet.
type lockedJobs struct {
	running sync.WaitGroup

	mu       sync.Mutex
	runs     int
	failures []error
	slowest  time.Duration // of the short ones
}

// startLockedJobs starts jobs until a time. Wait for running before you read the other fields.
func startLockedJobs(ctx context.Context, c *cluster, until time.Time) *lockedJobs {
	l := new(lockedJobs)
	run := func(key string, length time.Duration) {
		began := time.Now()
		seconds := strconv.Itoa(int(length.Seconds()))
		_, err := c.command(ctx, "run", key, "--client-file", c.clientFile(), "--overdue", "48h", "--", "sleep", seconds)

		l.mu.Lock()
		defer l.mu.Unlock()
		l.runs++
		if err != nil {
			l.failures = append(l.failures, err)
		}
		if length == 0 {
			l.slowest = max(l.slowest, time.Since(began))
		}
	}
	for i := range holders {
		l.running.Go(func() { run(fmt.Sprint("holder-", i), time.Until(until)) })
	}
	l.running.Go(func() {
		const keys = 60 // so that no start waits for an earlier one
		for i := 0; time.Now().Before(until) && ctx.Err() == nil; i++ {
			l.running.Go(func() { run(fmt.Sprint("quick-", i%keys), 0) })
			time.Sleep(startInterval)
		}
	})
	return l
}
