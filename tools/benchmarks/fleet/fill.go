package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

// This file gives the jobs their past. It takes a shorter way than machines do, because none of it is measured.

const (
	// fillers is how many machines are set up at once.
	fillers = 16
	day     = 24 * time.Hour
)

// eachJob calls work for each job of some machines. Each machine has its own broker, and calls work for all its jobs at once.
func eachJob(c *cluster, from, to, jobs int, work func(b *client.Broker, machine, job int) error) error {
	return inParallel(to-from, fillers, func(i int) error {
		broker, err := client.New(client.Config{ClientFile: c.clientFile(), Name: hostName(from+i) + " script.sh[4121]"})
		if err != nil {
			return err
		}
		defer broker.Close()
		return inParallel(jobs, jobs, func(job int) error { return work(broker, from+i, job) })
	})
}

// inParallel calls work for each number below count, with some workers. It returns one of the errors.
func inParallel(count, workers int, work func(i int) error) error {
	errs := make([]error, workers)
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < count && errs[worker] == nil; i += workers {
				errs[worker] = work(i)
			}
		})
	}
	running.Wait()
	return cmp.Or(errs...)
}

// query repeats a request that a busy cluster hasn't taken.
func query(ctx context.Context, b *client.Broker, r wire.Request) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		_, err := clienthook.Query(ctx, b, r)
		if !clienthook.WorthRetrying(err) || ctx.Err() != nil {
			return err
		}
	}
}

func declare(ctx context.Context, b *client.Broker, key string, tick time.Time) error {
	x := &wire.Fields{Declaration: wire.Declaration{File: "/etc/cron.d/jobs", Watched: true}}
	x.Version, x.Schedule, x.Zone = 1, daily(tick), "UTC"
	return query(ctx, b, wire.Request{Op: wire.OpDeclare, Key: key, Ext: x})
}

// fillWatched gives the jobs of some machines a full record of daily successes. Their next tick is half a day away.
func fillWatched(ctx context.Context, c *cluster, from, to int) error {
	last := time.Now().Add(-day / 2).Truncate(time.Minute)
	return eachJob(c, from, to, jobsPerMachine, func(b *client.Broker, machine, job int) error {
		key := watchedKey(machine, job)
		err := declare(ctx, b, key, last)
		for days := lock.MaxRuns - 1; days >= 0 && err == nil; days-- {
			start := last.Add(-time.Duration(days) * day)
			x := &wire.Fields{Lease: wire.SignLease, Waited: time.Minute, Ago: time.Since(start) - time.Minute}
			x.Run, x.Outcome, x.Schedule, x.Zone = max(rand.Uint64(), 1), wire.OutcomeSucceeded, daily(last), "UTC"
			x.Start = uint64(start.UnixMilli())
			err = query(ctx, b, wire.Request{Op: wire.OpWatch, Key: key, Ext: x})
		}
		return err
	})
}

// fillLocked gives some locked jobs a full record of successes.
func fillLocked(ctx context.Context, c *cluster, count int) error {
	succeed := func(context.Context, []*client.Ticket) error { return nil }
	return eachJob(c, 0, count/jobsPerMachine, jobsPerMachine, func(b *client.Broker, machine, job int) (err error) {
		key := fmt.Sprintf("billing/report-%04d-%02d", machine, job)
		for range lock.MaxRuns {
			err = errors.Join(err, b.Hold(ctx, []string{key}, client.HoldOptions{Overdue: 2 * day}, succeed))
		}
		return err
	})
}
