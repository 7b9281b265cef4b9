package main

import (
	"context"
	"os"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// These lockers use the Go library. release.sh also builds them with that of a released version.

// acquireLocker calls Acquire and Release.
type acquireLocker struct{ broker *client.Broker }

// holdLocker calls Hold.
type holdLocker struct{ acquireLocker }

func openAcquire(ctx context.Context, addrs []string) (locker, error) { return connect(ctx, addrs) }

func openHold(ctx context.Context, addrs []string) (locker, error) {
	l, err := connect(ctx, addrs)
	return holdLocker{l}, err
}

func connect(ctx context.Context, addrs []string) (acquireLocker, error) {
	config := client.Config{Addrs: addrs}
	if os.Getenv(clientFileEnv) != "" {
		config = client.Config{} // the library reads the file, which has the addresses
	}
	broker, err := client.New(config)
	if err != nil {
		return acquireLocker{}, err
	}
	return acquireLocker{broker}, broker.WaitReady(ctx)
}

// shared gives all workers the same client.
func shared(open opener) opener {
	var first locker
	return func(ctx context.Context, addrs []string) (_ locker, err error) {
		if first == nil {
			first, err = open(ctx, addrs)
		}
		return first, err
	}
}

func (l acquireLocker) lock(ctx context.Context, key string) (func() error, error) {
	ticket, err := l.broker.Acquire(ctx, key, ticketingWait*time.Second, lease, 0)
	return func() error { return ticket.Release(ctx) }, err
}

func (l holdLocker) hold(ctx context.Context, key string, work func()) error {
	return l.broker.Hold(ctx, []string{key}, client.HoldOptions{Lease: lease}, func(context.Context, []*client.Ticket) error {
		work()
		return nil
	})
}
