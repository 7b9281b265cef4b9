//go:build !released

package main

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// This file needs more than the released library, so release.sh builds without it.

func init() { printObserved = observe }

func (l holdLocker) read(ctx context.Context, key string, work func()) error {
	return l.holdWith(ctx, key, client.HoldOptions{Lease: lease, Shared: true}, work)
}

const (
	observedKey = "observed"
	// elections is how many new holders the observers see.
	elections = 10
	// electionPause lets all observers ask again before the next holder.
	electionPause = 100 * time.Millisecond
)

// observe connects observers, each with its own broker. For each new holder, it prints the milliseconds from
// the call of Hold until the last observer has its note.
func observe(addrs []string, count string, out io.Writer) error {
	n, err := strconv.Atoi(count)
	if err != nil || n < 1 {
		return fmt.Errorf("invalid number of observers %q", count)
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), 3*timeout)
	defer cancel()
	notes, failures := make(chan string, n), make(chan error, n)
	for range n {
		l, err := connect(ctx, addrs)
		if err != nil {
			return err
		}
		running.Go(func() { failures <- forwardNotes(ctx, l.broker, notes) })
	}
	allSee := func(want string) error {
		for range n {
			select {
			case err := <-failures:
				return fmt.Errorf("observe: %w", err)
			case note := <-notes:
				if note != want {
					return fmt.Errorf("an observer sees the note %q instead of %q", note, want)
				}
			}
		}
		return nil
	}
	candidate, err := connect(ctx, addrs)
	for i := 0; i < elections && err == nil; i++ {
		if err := allSee(""); err != nil {
			return err
		}
		time.Sleep(electionPause)
		note, start := fmt.Sprint("holder ", i), time.Now()
		err = candidate.broker.Hold(ctx, []string{observedKey}, client.HoldOptions{Lease: lease, Note: note}, func(context.Context, []*client.Ticket) error {
			if err := allSee(note); err != nil {
				return err
			}
			_, err := fmt.Fprintf(out, "%.2f\n", time.Since(start).Seconds()*1000)
			return err
		})
	}
	return err
}

// forwardNotes sends the note of each holder, or "" for none, until an error or the end of ctx.
func forwardNotes(ctx context.Context, broker *client.Broker, notes chan<- string) error {
	for seen, err := range broker.Observe(ctx, observedKey) {
		if err != nil {
			return err
		}
		note := ""
		if seen.Count > 0 {
			note = seen.Holders[0].Note
		}
		select {
		case notes <- note:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
