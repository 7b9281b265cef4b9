package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/clienttest"
)

// BenchmarkPair acquires and releases locks in 64 goroutines that share a broker. Each uses its
// own key. The allocations include those of the test server.
func BenchmarkPair(b *testing.B) {
	addr, stop := startServer()
	defer stop()
	broker, err := client.Connect(addr)
	if err != nil {
		b.Fatal(err)
	}
	defer broker.Close()
	ctx := context.Background()
	if err := broker.WaitReady(ctx); err != nil {
		b.Fatal(err)
	}
	var worker atomic.Int64
	b.ReportAllocs()
	b.SetParallelism(32)
	b.RunParallel(func(pb *testing.PB) {
		key := fmt.Sprint("bench-", worker.Add(1))
		for pb.Next() {
			ticket, err := broker.Acquire(ctx, key, time.Minute, client.DefaultLease, 0)
			if err != nil {
				b.Error(err)
				return
			}
			if err := ticket.Release(ctx); err != nil {
				b.Error(err)
				return
			}
		}
	})
}

// BenchmarkHold is BenchmarkPair for a plain Hold, with a real server.
func BenchmarkHold(b *testing.B) {
	broker, _ := clienttest.Start(b)
	benchmarkHold(b, broker)
}

// BenchmarkHoldWithLogger shows what the log of long waits costs a Hold that doesn't wait.
func BenchmarkHoldWithLogger(b *testing.B) {
	_, server := clienttest.Start(b)
	logger := slog.New(slog.NewTextHandler(io.Discard, nil))
	broker, err := client.New(client.Config{Addrs: []string{server.Addr()}, Logger: logger})
	if err != nil {
		b.Fatal(err)
	}
	defer broker.Close()
	benchmarkHold(b, broker)
}

func benchmarkHold(b *testing.B, broker *client.Broker) {
	var worker atomic.Int64
	b.ReportAllocs()
	b.SetParallelism(32)
	b.RunParallel(func(pb *testing.PB) {
		keys := []string{fmt.Sprint("bench-", worker.Add(1))}
		for pb.Next() {
			if err := broker.Hold(context.Background(), keys, client.HoldOptions{}, func(context.Context, []*client.Ticket) error { return nil }); err != nil {
				b.Error(err)
				return
			}
		}
	})
}

// BenchmarkFailedTry tries a held lock in 64 goroutines that share a broker. The results include the real server's work.
func BenchmarkFailedTry(b *testing.B) {
	broker, server := clienttest.Start(b)
	ctx, keys := context.Background(), []string{"bench"}
	_, err := server.NewBroker().Acquire(ctx, keys[0], 0, 250*time.Second, 0)
	if err != nil {
		b.Fatal(err)
	}
	work := func(context.Context, []*client.Ticket) error { return nil }
	for name, try := range map[string]func() error{
		"Hold": func() error { return broker.Hold(ctx, keys, client.HoldOptions{Try: true}, work) },
		"Acquire": func() error {
			_, err := broker.Acquire(ctx, keys[0], 0, client.DefaultLease, 0)
			return err
		},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			b.SetParallelism(32)
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := try(); !errors.Is(err, client.ErrHeld) {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}
