package clienttest_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/clienttest"
)

// A service hangs with a lock, and another one asks with the wait that the manual recommends.
func TestAShortWaitNamesTheHolder(t *testing.T) {
	const wait = 200 * time.Millisecond
	web, server := clienttest.Start(t)
	billing, err := client.New(client.Config{Addrs: []string{server.Addr()}, Name: "web-1 billing[77]"})
	if err != nil {
		t.Fatal(err)
	}
	defer billing.Close()
	began := time.Now()
	ticket, err := billing.Acquire(t.Context(), "order-42", time.Minute, time.Minute, 0)
	if err != nil {
		t.Fatal(err)
	}

	work := func(context.Context, []*client.Ticket) error { return nil }
	err = web.Hold(t.Context(), []string{"order-42"}, client.HoldOptions{Wait: wait}, work)
	held, _ := errors.AsType[client.HeldError](err)
	want := client.HeldError{Key: "order-42", Holder: "web-1 billing[77]", HeldFor: held.HeldFor, HolderCount: 1}
	if !errors.Is(err, client.ErrHeld) || held != want {
		t.Fatalf("got %#v in %v", held, err)
	}
	if held.HeldFor < wait/2 || held.HeldFor > time.Since(began)+time.Second {
		t.Errorf("got an age of %v after %v", held.HeldFor, time.Since(began))
	}
	hasToken := strings.Contains(err.Error(), strconv.FormatUint(ticket.Token(), 10))
	if hasToken || !strings.Contains(err.Error(), `holds the lock: "web-1 billing[77]" has held it for `) {
		t.Errorf("got the text %q", err)
	}
}
