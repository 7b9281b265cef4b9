package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

func newAcquire(p *program) *cobra.Command {
	var (
		flags  clientFlags
		times  acquireTimes
		try    bool
		asJSON bool
	)
	cmd := &cobra.Command{
		Use:               "acquire KEY",
		Short:             "Acquire a lock and print its fencing token",
		Args:              exactArgs("KEY"),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			signals.SurvivePipes() // so that acquire can release the lock if printing the token fails
			if isClosed(p.stdout) {
				return &fault{exitError, errors.New("cannot print the fencing token: stdout is closed"), advice{"Nothing was acquired.", "Check where the output goes."}}
			}
			warnOfKey(p, args[0])
			broker, err := flags.connect(p)
			if err != nil {
				return acquireFault(cmd.Context(), err)
			}
			defer broker.Close()
			if try {
				times.wait = 0
			}
			return acquire(cmd.Context(), p, broker, args[0], times, asJSON)
		},
	}
	fs := cmd.Flags()
	durationVar(fs, &times.wait, "wait", defaultWait, "longest wait for the lock, up to 255s")
	fs.BoolVar(&try, "try", false, "don't wait if the lock is held; same as --wait 0s")
	durationVar(fs, &times.lease, "lease", client.DefaultLease, "time until the lock expires unless it is renewed, 1s to 250s")
	notBoth(cmd, "try", "wait")
	jsonFlag(cmd, &asJSON)
	flags.add(cmd)
	return cmd
}

type acquireTimes struct{ wait, lease time.Duration }

// grantJSON is the output of acquire --json. Token and Owner are strings, because many JSON parsers
// keep only 53 bits of a number.
type grantJSON struct {
	Key       string  `json:"key"`
	Token     string  `json:"token"`
	Owner     string  `json:"owner"`
	Domain    string  `json:"domain"`
	Lease     seconds `json:"lease"`
	Remaining seconds `json:"remaining"`
}

func acquire(ctx context.Context, p *program, broker *client.Broker, key string, times acquireTimes, asJSON bool) error {
	ctx, stop := signals.Interruptible(inTrace(ctx, p))
	defer stop()
	ticket, err := broker.Acquire(ctx, key, times.wait, times.lease, 0)
	if err != nil {
		f := acquireFault(ctx, err)
		f.todo = jobs.WithKey(f.todo, key)
		return f
	}
	grant := grantJSON{
		Key:       key,
		Token:     strconv.FormatUint(ticket.Token(), 10),
		Owner:     strconv.FormatUint(ticket.Owner(), 10),
		Domain:    ticket.Domain().String(),
		Lease:     seconds(wholeSeconds(times.lease)),
		Remaining: seconds(ticket.Remaining()),
	}
	if asJSON {
		err = printJSON(p.stdout, grant)
	} else {
		err = printText(p.stdout, "%s", grant.Token)
	}
	if err != nil {
		// Without its token, the caller could not release the lock.
		return releaseUnprinted(ticket, err)
	}
	ticket.Detach()
	return nil
}

// releaseUnprinted releases a lock whose token could not be printed because of an error.
func releaseUnprinted(ticket *client.Ticket, because error) error {
	advice := advice{"The lock was released.", "Check where the output goes."}
	if err := ticket.Close(); err != nil {
		advice.means = fmt.Sprintf("The lock could not be released, and stays held until its lease expires: %s", err)
	}
	return &fault{exitError, because, advice}
}
