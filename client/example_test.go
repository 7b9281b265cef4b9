package client_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
)

// Acquire a lock and release it.
func Example() {
	addr, stop := startServer() // in production: "127.0.0.1:5225"
	defer stop()

	broker, err := client.Connect(addr)
	if err != nil {
		panic(err)
	}
	defer broker.Close()
	ticket, err := broker.Acquire(context.Background(), "order-42", 5*time.Second, client.DefaultLease, 10*time.Second)
	if err != nil {
		panic(err)
	}
	defer ticket.Close()
	fmt.Println("holding", ticket.Key())
	// Output: holding order-42
}

// Handle each kind of error.
func ExampleBroker_Acquire_errors() {
	addr, stop := startServer()
	defer stop()
	broker, err := client.Connect(addr)
	if err != nil {
		panic(err)
	}
	defer broker.Close()
	ctx := context.Background()

	holder, err := broker.Acquire(ctx, "report", 0, client.DefaultLease, 0)
	if err != nil {
		panic(err)
	}
	defer holder.Close()

	_, err = broker.Acquire(ctx, "report", 0, client.DefaultLease, 0) // a single attempt without waiting
	switch {
	case err == nil:
		fmt.Println("acquired")
	case errors.Is(err, client.ErrIndeterminate):
		// The key may stay locked until the lease expires. Don't enter the critical
		// section. The next attempt may have to wait.
		fmt.Println("unknown result")
	case errors.Is(err, client.ErrHeld):
		fmt.Println("another client holds the lock")
	case errors.Is(err, client.ErrTimeout):
		fmt.Println("no server answered:", err)
	case errors.Is(err, client.ErrBusy):
		fmt.Println("the server is busy, try again later")
	case errors.Is(err, client.ErrCancelled):
		fmt.Println("cancelled, not acquired")
	case errors.Is(err, client.ErrAuthFailed):
		fmt.Println("invalid client token")
	default:
		fmt.Println("invalid arguments, or the broker is closed:", err)
	}
	// Output: another client holds the lock
}

// Run a job with the context of its ticket, so that it stops when the lease expires.
func ExampleTicket_Context() {
	addr, stop := startServer()
	defer stop()
	broker, err := client.Connect(addr)
	if err != nil {
		panic(err)
	}
	defer broker.Close()

	// The job needs at least two seconds. Acquire fails if less of the lease is left.
	ticket, err := broker.Acquire(context.Background(), "nightly", time.Minute, client.DefaultLease, 2*time.Second)
	if err != nil {
		panic(err)
	}
	defer ticket.Close()

	job := func(ctx context.Context, fence uint64) error {
		// Pass ctx to all functions that do the work. Pass the fencing token with each
		// write, so that the storage can reject the writes of an earlier holder.
		return ctx.Err()
	}
	if err := job(ticket.Context(), ticket.Token()); err != nil {
		panic(err)
	}
	if err := ticket.Release(context.Background()); errors.Is(err, client.ErrNotCurrent) {
		fmt.Println("the lease expired before the job was done")
	} else if err != nil {
		fmt.Println("the lock may still be held:", err)
	} else {
		fmt.Println("done")
	}
	// Output: done
}

// Acquire a lock in one process and release it in another.
func ExampleTicket_Detach() {
	addr, stop := startServer()
	defer stop()
	here, err := client.Connect(addr)
	if err != nil {
		panic(err)
	}
	ticket, err := here.Acquire(context.Background(), "deploy", 0, 250*time.Second, 0)
	if err != nil {
		panic(err)
	}
	key, token := ticket.Detach() // Close no longer releases it
	here.Close()

	elsewhere, err := client.Connect(addr) // another process that received key and token
	if err != nil {
		panic(err)
	}
	defer elsewhere.Close()
	fmt.Println(elsewhere.Release(context.Background(), key, token))
	fmt.Println(errors.Is(elsewhere.Release(context.Background(), key, token), client.ErrNotCurrent))
	// Output:
	// <nil>
	// true
}
