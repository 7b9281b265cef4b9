package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// locker is the lock client of one worker.
type locker interface {
	// lock acquires key and returns the function that releases it. Both fail when the context
	// ends with which the locker was opened.
	lock(ctx context.Context, key string) (unlock func() error, err error)
}

// opener connects the client of one worker.
type opener = func(ctx context.Context, addrs []string) (locker, error)

// pair calls work while client holds key.
func pair(ctx context.Context, client locker, key string, work func()) error {
	if h, ok := client.(holdLocker); ok {
		return h.hold(ctx, key, work)
	}
	unlock, err := client.lock(ctx, key)
	if err != nil {
		return fmt.Errorf("acquire %s: %w", key, err)
	}
	work()
	if err := unlock(); err != nil {
		return fmt.Errorf("release %s: %w", key, err)
	}
	return nil
}

// measurement is the result of one run of the loop. Its JSON has the same names as the output of
// ticketing bench --json.
type measurement struct {
	Peer           string  `json:"peer"`
	Workers        int     `json:"workers"`
	Keys           int     `json:"keys"`
	Pairs          int     `json:"pairs"`
	Seconds        float64 `json:"seconds"`
	PairsPerSecond float64 `json:"pairs_per_second"`
	Acquire        latency `json:"acquire_us"`
	Server         perPair `json:"server_us"` // zero without load.server
	Client         perPair `json:"client_us"` // of this process; zero without load.server
	Counts         counts  `json:"counts"`
	DoubleGrants   int64   `json:"double_grants"`
}

// latency has the quantiles of a latency in microseconds.
type latency struct {
	P50  float64 `json:"p50"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
}

// loop is the state that all workers of a measurement share.
type loop struct {
	keys         []string
	ownKey       bool // each worker has its own key
	held         []atomic.Int32
	doubleGrants atomic.Int64
	allPairs     atomic.Int64 // of the workers that have ended, including the warm-up
	measuring    atomic.Bool
	stop         atomic.Bool
}

// load says how to run the loop.
type load struct {
	workers int
	keys    int           // 0 gives each worker its own
	length  time.Duration // measured time, after a warm-up of a fifth of it
	server  int           // PID of the server whose processor time is measured, or 0
	admin   string        // admin address of the server whose metrics are read, or ""
}

// measure runs the loop. If a worker fails, the measurement fails, because rates with errors can't be
// compared.
func measure(ctx context.Context, open opener, addrs []string, how load) (measurement, error) {
	l := newLoop(how.workers, how.keys)
	lockers := make([]locker, how.workers)
	for w := range lockers {
		var err error
		if lockers[w], err = open(ctx, addrs); err != nil {
			return measurement{}, fmt.Errorf("worker %d: %w", w, err)
		}
	}

	meter, err := startMeter(ctx, how.admin)
	if err != nil {
		return measurement{}, err
	}

	samples := make([][]time.Duration, how.workers)
	failures := make(chan error, how.workers)
	var running sync.WaitGroup
	for w, client := range lockers {
		running.Go(func() {
			var err error
			if samples[w], err = l.work(ctx, client, w); err != nil {
				failures <- fmt.Errorf("worker %d: %w", w, err)
			}
		})
	}

	failure := wait(ctx, failures, how.length/5)
	before, beforeErr := processorTimesOf(how.server)
	l.measuring.Store(true)
	start := time.Now()
	if failure == nil {
		failure = wait(ctx, failures, how.length)
	}
	l.measuring.Store(false)
	took := time.Since(start)
	after, afterErr := processorTimesOf(how.server)
	l.stop.Store(true)
	running.Wait() // lockers that hang fail when ctx ends
	if err := cmp.Or(failure, beforeErr, afterErr); err != nil {
		return measurement{}, err
	}
	m, err := l.result(slices.Concat(samples...), took)
	if err != nil {
		return measurement{}, err
	}
	m.Workers, m.Keys = how.workers, len(l.keys)
	m.Server, m.Client = after.server.since(before.server, m.Pairs), after.client.since(before.client, m.Pairs)
	m.Counts, err = meter.read(ctx, l.allPairs.Load())
	return m, err
}

func newLoop(workers, keys int) *loop {
	l := &loop{ownKey: keys == 0}
	if keys == 0 {
		keys = workers
	}
	l.held = make([]atomic.Int32, keys)
	for k := range keys {
		l.keys = append(l.keys, fmt.Sprintf("bench-%d", k))
	}
	return l
}

// work acquires and releases one key after the other until the loop stops. It returns the latencies of
// the acquires whose pairs ended in the measured time.
func (l *loop) work(ctx context.Context, client locker, worker int) ([]time.Duration, error) {
	var samples []time.Duration
	i := 0
	for ; !l.stop.Load(); i++ {
		k := worker
		if !l.ownKey {
			k = (worker + i) % len(l.keys)
		}
		start := time.Now()
		var took time.Duration
		err := pair(ctx, client, l.keys[k], func() {
			took = time.Since(start)
			if l.held[k].Add(1) > 1 {
				l.doubleGrants.Add(1)
			}
			l.held[k].Add(-1)
		})
		if err != nil {
			return nil, err
		}
		if l.measuring.Load() {
			samples = append(samples, took)
		}
	}
	l.allPairs.Add(int64(i))
	return samples, nil
}

// wait waits for d. It returns early with an error if a worker fails or ctx ends.
func wait(ctx context.Context, failures <-chan error, d time.Duration) error {
	select {
	case err := <-failures:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

func (l *loop) result(samples []time.Duration, took time.Duration) (measurement, error) {
	if len(samples) == 0 {
		return measurement{}, errors.New("no pair ended in the measured time")
	}
	slices.Sort(samples)
	at := func(quantile float64) float64 {
		return float64(samples[int(quantile*float64(len(samples)-1))]) / float64(time.Microsecond)
	}
	return measurement{
		Pairs:          len(samples),
		Seconds:        took.Seconds(),
		PairsPerSecond: float64(len(samples)) / took.Seconds(),
		Acquire:        latency{at(.5), at(.99), at(.999)},
		DoubleGrants:   l.doubleGrants.Load(),
	}, nil
}
