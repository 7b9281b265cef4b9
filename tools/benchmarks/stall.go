package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"
)

const (
	stallClients = 6
	// stallTurns is how often each client must get the key before the kill, and again after it.
	stallTurns = 10
	// stallTimeout leaves room for a stranded grant to expire.
	stallTimeout = 3 * lease
)

// printStall kills a leader, and prints the longest time in seconds in which no client got a busy key.
func printStall(peer string, addrs []string, pid string, out io.Writer) error {
	number, err := strconv.Atoi(pid)
	if err != nil || number <= 0 || peers[peer] == nil {
		return fmt.Errorf("invalid peer %q or PID %q", peer, pid)
	}
	leader, err := os.FindProcess(number)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), stallTimeout)
	defer cancel()
	longest, err := stall(ctx, peers[peer], addrs, "stall-"+pid, leader.Kill)
	if err == nil {
		_, err = fmt.Fprintf(out, "%.3f\n", longest.Seconds())
	}
	return err
}

// stall returns the longest time between two grants of key, from the last one before kill.
func stall(ctx context.Context, open opener, addrs []string, key string, kill func() error) (time.Duration, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var (
		held, mu sync.Mutex
		turns    [stallClients]int
		last     time.Time
		longest  time.Duration
	)
	for i := range turns {
		client, err := open(ctx, addrs)
		if err != nil {
			return 0, err
		}
		work := func() {
			if !held.TryLock() {
				cancel(errors.New("the key was held twice at once"))
				return
			}
			defer held.Unlock()
			mu.Lock()
			defer mu.Unlock()
			turns[i]++
			longest, last = max(longest, time.Since(last)), time.Now()
		}
		running.Go(func() {
			for ctx.Err() == nil {
				// The mutex of etcd doesn't retry by itself. Its next lock finds its own key again.
				if pair(ctx, client, key, work) != nil {
					wait(ctx, nil, retryInterval)
				}
			}
		})
	}
	// phase polls, so that the kill hits any point of a hand-over.
	phase := func() (time.Duration, error) {
		for wait(ctx, nil, retryInterval) == nil {
			mu.Lock()
			result, done := longest, slices.Min(turns[:]) >= stallTurns
			if done {
				turns, longest = [stallClients]int{}, 0
			}
			mu.Unlock()
			if done {
				return result, nil
			}
		}
		return 0, context.Cause(ctx)
	}
	if _, err := phase(); err != nil {
		return 0, err
	}
	if err := kill(); err != nil {
		return 0, err
	}
	mu.Lock()
	clear(turns[:]) // this process may have been paused before the kill
	mu.Unlock()
	return phase()
}
