package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

// quietAcquires is the number of acquires of each system in a round of the workload "quiet".
const quietAcquires = 3

// contestant is a system in a round of latency.sh.
type contestant struct {
	name      string
	client    locker
	latencies []float64 // of its acquires, in milliseconds
}

// latencyCommand runs one round of a workload on Ticketing and etcd, and prints its figures for "benchmarks table".
func latencyCommand(workload string, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("latency", flag.ContinueOnError)
	name := flags.String("name", workload, "the beginning of the figures' names")
	etcdAddr := flags.String("etcd", "", "address of etcd's leader")
	perSecond := flags.Float64("rate", 60, "arrivals per second")
	length := flags.Duration("time", time.Second, "quiet: the pause; arrivals: their duration; slow-disk: the limit")
	err := flags.Parse(args)
	if err != nil {
		return err
	}
	isComplete := *etcdAddr != "" && os.Getenv(clientFileEnv) != "" && *perSecond > 0 && *length > 0
	if !isComplete {
		return errors.New("give -etcd and " + clientFileEnv + ", and a positive rate and time")
	}

	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), quietAcquires**length+timeout)
	defer cancel()
	own, ownErr := openHold(ctx, nil)
	peer, peerErr := openEtcd(ctx, split(*etcdAddr))
	err = errors.Join(ownErr, peerErr)
	if err != nil {
		return err
	}
	ours, theirs := &contestant{name: "ticketing", client: own}, &contestant{name: "etcd", client: peer}
	both := []*contestant{ours, theirs}
	if rand.IntN(2) == 0 {
		slices.Reverse(both)
	}

	switch workload {
	case "quiet":
		err = acquireAfterPauses(ctx, both, *length)
	case "arrivals":
		schedule := randomArrivals(*perSecond, *length)
		for _, c := range both {
			err = errors.Join(err, c.acquireOnSchedule(ctx, schedule))
		}
	case "slow-disk":
		return printRecovery(ctx, ours, theirs, began, *length, out)
	default:
		err = fmt.Errorf("unknown workload %q", workload)
	}
	if err != nil {
		return err
	}
	printMedians(out, *name, ours.latencies, theirs.latencies)
	for _, c := range both {
		printFigure(out, *name+"-all-"+c.name, c.latencies...)
	}
	return nil
}

func printFigure(out io.Writer, name string, values ...float64) {
	for _, value := range values {
		fmt.Fprintf(out, "{\"figure\":%q,\"value\":%g}\n", name, value)
	}
}

func printMedians(out io.Writer, name string, ticketing, etcd []float64) {
	printFigure(out, name+"-ticketing", stats.Median(ticketing))
	printFigure(out, name+"-etcd", stats.Median(etcd))
	printFigure(out, name+"-ratio", stats.Median(ticketing)/stats.Median(etcd))
}

// timeAcquire acquires and releases a new key, and returns the milliseconds from a moment until the grant.
func timeAcquire(ctx context.Context, client locker, since time.Time) (float64, error) {
	var took time.Duration
	err := pair(ctx, client, fmt.Sprint("order-", rand.Uint64()), func() { took = time.Since(since) })
	return float64(took) / float64(time.Millisecond), err
}

// acquireAfterPauses lets the systems take turns after each pause, which they share to save time.
func acquireAfterPauses(ctx context.Context, all []*contestant, pause time.Duration) error {
	for range quietAcquires {
		err := wait(ctx, nil, pause)
		if err != nil {
			return err
		}
		for _, c := range all {
			took, err := timeAcquire(ctx, c.client, time.Now())
			if err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
			c.latencies = append(c.latencies, took)
		}
	}
	return nil
}

// randomArrivals returns the times of a Poisson process. The first one is 0.
func randomArrivals(perSecond float64, length time.Duration) []time.Duration {
	var schedule []time.Duration
	for at := time.Duration(0); at < length; at += time.Duration(rand.ExpFloat64() / perSecond * float64(time.Second)) {
		schedule = append(schedule, at)
	}
	return schedule
}

// acquireOnSchedule starts an acquire at each time, whether or not the earlier ones have ended. Each latency counts from
// the scheduled time, so a system can't improve its figures by slowing the caller down.
func (c *contestant) acquireOnSchedule(ctx context.Context, schedule []time.Duration) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	c.latencies = make([]float64, len(schedule))
	var running sync.WaitGroup
	start := time.Now()
	for i, offset := range schedule {
		due := start.Add(offset)
		err := wait(ctx, nil, time.Until(due))
		if err != nil {
			break
		}
		running.Go(func() {
			took, err := timeAcquire(ctx, c.client, due)
			if err != nil {
				fail(fmt.Errorf("%s: %w", c.name, err))
			}
			c.latencies[i] = took
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// printFirstLock prints the milliseconds from the creation of a client until its first grant.
func printFirstLock(peer string, addrs []string, out io.Writer) error {
	open := peers[peer]
	if open == nil {
		return fmt.Errorf("unknown peer %q", peer)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	began := time.Now()
	client, err := open(ctx, addrs)
	if err != nil {
		return err
	}
	took, err := timeAcquire(ctx, client, began)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, took)
	return err
}
