// This program uses every name in package client of commit 98929e1, with the server whose address is its
// argument. It doesn't depend on the type of Stats.Serving, which 35354a9 changed. Never edit it.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"os"
	"time"

	"go.opentelemetry.io/otel/trace/noop"

	"github.com/ticketing-io/ticketing/client"
)

var (
	_ = []int{client.DefaultMaxPending, client.MaxMaxPending, client.DefaultMaxSessions, client.MaxMaxSessions}
	_ = []time.Duration{client.DefaultReplyGrace, client.MaxReplyGrace, client.DefaultLease}
	_ = []error{
		client.ErrTimeout, client.ErrBusy, client.ErrClientCapacity, client.ErrCancelled, client.ErrIndeterminate,
		client.ErrUnsupportedDuration, client.ErrInsufficientLease, client.ErrInvalidKey, client.ErrAuthRefused,
		client.ErrNotConnected, client.ErrClosed, client.ErrNotCurrent, client.ErrProtocol, client.ErrConfig,
	}
	_ = []client.Domain{client.DomainSingleProcess, client.DomainCluster}
	_ = []client.EventKind{
		client.EventAcquire, client.EventRelease, client.EventCompensation, client.EventCompensationDropped,
		client.EventDial, client.EventSessionClosed, client.EventLeader,
	}
	_ = []client.TLSMode{client.TLSOff, client.TLSSystem, client.TLSCA, client.TLSInsecureSkipVerify}
	_ = []fmt.Stringer{client.DomainCluster, client.EventDial}
	_ = client.Event{Kind: client.EventDial, Key: "", Node: "", Took: time.Second, Err: client.ErrBusy}
	_ = client.Stats{Sessions: int(0), Serving: client.Stats{}.Serving, Pending: int(0), Held: int(0), Compensations: int(0), CompensationsDropped: uint64(0)}
	_ = client.Config{
		TokenFile: "", TokenFunc: func() ([]byte, error) { return nil, nil },
		TLS: client.TLS{Mode: client.TLSCA, CAFile: "", CAFunc: func() ([]byte, error) { return nil, nil }, CertFile: "", KeyFile: "", ServerName: ""},
	}

	_ func(...string) (*client.Broker, error)     = client.Connect
	_ func(client.Config) (*client.Broker, error) = client.New

	_ interface {
		Acquire(ctx context.Context, key string, wait, lease, minWork time.Duration) (*client.Ticket, error)
		Close() error
		Release(ctx context.Context, key string, token uint64) error
		Stats() client.Stats
		WaitReady(ctx context.Context) error
	} = (*client.Broker)(nil)

	_ interface {
		Close() error
		Context() context.Context
		Detach() (key string, token uint64)
		Domain() client.Domain
		Expired() <-chan struct{}
		Key() string
		Owner() uint64
		Release(ctx context.Context) error
		Remaining() time.Duration
		Token() uint64
	} = (*client.Ticket)(nil)
)

func expect(step string, err, want error) {
	if !errors.Is(err, want) {
		log.Fatalf("%s: got %v, want %v", step, err, want)
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	b, err := client.New(client.Config{
		Addrs: os.Args[1:], MaxPending: client.MaxMaxPending, MaxSessions: 2, ReplyGrace: new(client.DefaultReplyGrace),
		Logger: slog.New(slog.DiscardHandler), Events: func(client.Event) {}, TracerProvider: noop.NewTracerProvider(),
		Dial: new(net.Dialer).DialContext,
	})
	expect("New", err, nil)
	expect("WaitReady", b.WaitReady(ctx), nil)
	ticket, err := b.Acquire(ctx, "frozen", time.Minute, 2*time.Minute, time.Second)
	expect("Acquire", err, nil)
	_, err = b.Acquire(ctx, "frozen", 0, client.DefaultLease, 0)
	expect("Acquire of a held lock", err, client.ErrTimeout)
	key, token := ticket.Detach()
	expect("Release", b.Release(ctx, key, token), nil)
	expect("second Release", b.Release(ctx, key, token), client.ErrNotCurrent)
	expect("Close", b.Close(), nil)

	b, err = client.New(client.Config{Addrs: os.Args[1:], Token: "not-the-token-of-this-server"})
	expect("New", err, nil)
	_, err = b.Acquire(ctx, "frozen", time.Minute, client.DefaultLease, 0)
	expect("Acquire with a wrong token", err, client.ErrAuthRefused)
}
