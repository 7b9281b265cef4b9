// Package shop is the example web shop that gives the console something to show in "make demo". Its programs use the Go library
// (programs.go, orders.go) and "ticketing run" (jobs.go). They really acquire locks, wait and fail, but they only pretend to do work.
//
// The shop uses the following keys. Each of these situations occurs within the first two minutes, and then repeats:
//
//	checkout         five web servers take turns, and a slow stock recount makes them all wait
//	payment-gateway  a semaphore with three slots for four workers
//	dispatcher       an elected leader with two standbys
//	order:NUMBER     short try-locks from three pods, with a bad deploy, declined cards and a pod that freezes
//	flash-sale       a burst of buyers, which reaches the limit of waiters
//	export-orders    a job that succeeds
//	backup-database  a job that fails on one host, and is taken over by another
//	send-invoices    a job that fails
package shop

import (
	"context"
	"math/rand/v2"
	"os/exec"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// Config says how the shop reaches its cluster, and how it starts processes.
type Config struct {
	Addrs     []string // of the nodes
	TokenFile string   // has the client token
	Program   string   // the program ticketing
	Dir       string   // a new directory for the jobs' scripts
	// Command returns a command that is killed when ctx ends.
	Command func(ctx context.Context, name string, args ...string) *exec.Cmd
	// Announce tells the visitor that a part of the shop doesn't work. Calls can be concurrent.
	Announce func(format string, args ...any)
}

// Shop is a running shop.
type Shop struct {
	config       Config
	canNameHosts bool
	brokenJobs   sync.Map // has the keys of the jobs that were announced
	brokers      []*client.Broker
	cancel       context.CancelFunc
	scenes       sync.WaitGroup
}

// Open starts all scenes. They play until ctx ends or Close is called.
func Open(ctx context.Context, c Config) (*Shop, error) {
	ctx, cancel := context.WithCancel(ctx)
	s := &Shop{config: c, cancel: cancel}
	for _, start := range []func(context.Context) error{s.startPrograms, s.startJobs} {
		err := start(ctx)
		if err != nil {
			s.Close()
			return nil, err
		}
	}
	s.scenes.Go(func() { s.runOrderService(ctx) })
	return s, nil
}

// Close ends all scenes, and waits for them.
func (s *Shop) Close() {
	s.cancel()
	for _, b := range s.brokers {
		s.scenes.Go(func() { b.Close() })
	}
	s.scenes.Wait()
}

// repeat plays a scene after a delay, and then again and again. rest returns the pause after each time.
func (s *Shop) repeat(ctx context.Context, delay time.Duration, rest func() time.Duration, scene func()) {
	s.scenes.Go(func() {
		spend(ctx, delay)
		for ctx.Err() == nil {
			scene()
			spend(ctx, rest())
		}
	})
}

// spend lets time pass, in place of real work. It fails if ctx ends first.
func spend(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// about returns a source of random durations that differ from d by at most the fraction spread.
func about(d time.Duration, spread float64) func() time.Duration {
	return func() time.Duration {
		factor := 1 + spread*(2*rand.Float64()-1)
		return time.Duration(factor * float64(d))
	}
}
