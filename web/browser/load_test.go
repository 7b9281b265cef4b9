package browser

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// connect returns a broker that is closed at the end of the test.
func connect(t *testing.T, addrs ...string) *client.Broker {
	t.Helper()
	return connectAs(t, "", addrs...)
}

// connectAs is like connect, but uses the client token with a name.
func connectAs(t *testing.T, name string, addrs ...string) *client.Broker {
	t.Helper()
	return connectWith(t, client.Config{Addrs: addrs, Token: clientTokens[name], Name: clientNames[name]})
}

// clientNames are the names that the clients send, by the names of their client tokens.
var clientNames = map[string]string{"billing": "web-3 billing[4121]", "reports": "batch-1 report.sh[977]", "warehouse": "web-1 stock[30512]"}

func connectWith(t testing.TB, c client.Config) *client.Broker {
	t.Helper()
	b, err := client.New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	if err := b.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	return b
}

// acquire acquires a key, and tries again if the server is busy or the result is unknown.
func acquire(t *testing.T, b *client.Broker, key string, lease time.Duration) *client.Ticket {
	t.Helper()
	for {
		ticket, err := b.Acquire(t.Context(), key, timeout, lease, 0)
		if err == nil {
			return ticket
		}
		if !errors.Is(err, client.ErrBusy) && !errors.Is(err, client.ErrIndeterminate) {
			t.Fatal(err)
		}
	}
}

const (
	// passingLease is for a lease whose end a test waits for. It is long enough that the grant arrives in time.
	passingLease = 12 * time.Second
	// renewAfter lets a test see the renewals of a long lease soon.
	renewAfter = 3 * time.Second
)

// elect holds and renews a key until the test ends, like the leader of an election. The lease can be 9 to 60 seconds.
func elect(t testing.TB, b *client.Broker, key string, lease time.Duration) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	held := make(chan struct{})
	var wg sync.WaitGroup
	options := client.HoldOptions{Lease: lease, RenewAfter: renewAfter}
	wg.Go(func() {
		b.Hold(ctx, []string{key}, options, func(ctx context.Context, _ []*client.Ticket) error {
			close(held)
			<-ctx.Done()
			return nil
		})
	})
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	select {
	case <-held:
	case <-time.After(testenv.Patience):
		t.Fatalf("%s: not granted after %v", key, testenv.Patience)
	}
}

// wait starts to acquire a key. The channel returns the ticket, and is closed if there is none.
func wait(t *testing.T, b *client.Broker, key string, lease time.Duration) <-chan *client.Ticket {
	t.Helper()
	granted := make(chan *client.Ticket, 1)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		if ticket, err := b.Acquire(ctx, key, 200*time.Second, lease, 0); err == nil {
			granted <- ticket
		}
		close(granted)
	})
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	return granted
}

// load runs jobs of all clients on several keys until the test ends. The first keys have more
// waiters. The jobs of monthly-report take seconds.
func load(t *testing.T, addrs ...string) {
	t.Helper()
	var brokers []*client.Broker
	for _, name := range slices.Sorted(maps.Keys(clientTokens)) {
		brokers = append(brokers, connectAs(t, name, addrs...))
	}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for i, key := range []string{"invoices/2031-05", "stock/berlin", "stock/lyon", "search/index", "payouts", "thumbnails", "monthly-report"} {
		work := time.Duration(100+50*i) * time.Millisecond
		if key == "monthly-report" {
			work = 5 * time.Second
		}
		for job := range max(8-i, 3) {
			b := brokers[(i+job)%len(brokers)]
			wg.Go(func() {
				for ctx.Err() == nil {
					ticket, err := b.Acquire(ctx, key, 30*time.Second, 20*time.Second, 0)
					if err != nil {
						continue
					}
					select { // the work
					case <-time.After(work + time.Duration(job)*work/5):
					case <-ctx.Done():
					}
					ticket.Release(context.WithoutCancel(ctx))
				}
			})
		}
	}
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
}

// hold acquires many keys concurrently.
func hold(t *testing.T, b *client.Broker, many int, key func(i int) string) {
	t.Helper()
	var wg sync.WaitGroup
	const workers = 64
	for worker := range workers {
		wg.Go(func() {
			for i := worker; i < many; i += workers {
				if _, err := b.Acquire(t.Context(), key(i), timeout, 250*time.Second, 0); err != nil {
					t.Errorf("%s: %v", key(i), err)
					return
				}
			}
		})
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
}
