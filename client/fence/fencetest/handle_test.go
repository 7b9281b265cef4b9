//go:build unix

package fencetest

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/clienttest"
	"github.com/ticketing-io/ticketing/client/fence"
	"github.com/ticketing-io/ticketing/internal/test/need"
)

func TestAFenceAcceptsAHandleUntilItIsLost(t *testing.T) {
	need.Tool(t, "gcc")
	f := fence.SQLite(open(t, "sqlite3", filepath.Join(t.TempDir(), "db")))
	if err := f.Migrate(t.Context()); err != nil {
		t.Fatal(err)
	}
	broker, server := clienttest.Start(t)
	lock := func(maximum time.Duration) *client.Handle {
		t.Helper()
		h, err := broker.Lock(t.Context(), []string{"order-42"}, client.LockOptions{Maximum: maximum})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { h.Release() })
		return h
	}
	wantWrite := func(h *client.Handle, want error) {
		t.Helper()
		if err := f.OneOfMany(t.Context(), h.Tickets()[0], noWork); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}

	revoked := lock(client.NoMaximum)
	wantWrite(revoked, nil)
	server.Revoke("order-42")
	<-revoked.Context().Done()
	wantWrite(revoked, client.ErrLost)

	next := lock(client.NoMaximum)
	wantWrite(next, nil)
	wantWrite(revoked, fence.ErrStale)
	next.Release()

	forgotten := lock(time.Millisecond)
	<-forgotten.Context().Done()
	wantWrite(forgotten, client.ErrLost)
}
