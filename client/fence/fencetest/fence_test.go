//go:build unix

package fencetest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/fence"
)

// ticket is a ticket that needs no lock server.
type ticket struct {
	key   string
	token uint64
}

func (t ticket) Key() string           { return t.key }
func (t ticket) Token() uint64         { return t.token }
func (t ticket) Domain() client.Domain { return client.DomainCluster }

// rule is the method Once or OneOfMany.
type rule func(*fence.Fence, context.Context, fence.Ticket, func(*sql.Tx) error) error

var once, oneOfMany rule = (*fence.Fence).Once, (*fence.Fence).OneOfMany

func noWork(*sql.Tx) error { return nil }

// testFence runs all tests with one database.
func testFence(t *testing.T, d database) {
	db := open(t, d.driver, d.waitDSN)
	f := d.fence(db)
	t.Run("migrate", func(t *testing.T) { testMigrate(t, db, f) })
	t.Run("tokens", func(t *testing.T) { testTokens(t, f) })
	t.Run("keys", func(t *testing.T) { testKeys(t, f) })
	t.Run("rollback", func(t *testing.T) { testRollback(t, db, f) })
	t.Run("several tickets", func(t *testing.T) { testSeveralTickets(t, db, f) })
	createPayments(t, db)
	for _, level := range d.levels {
		t.Run(level.String(), func(t *testing.T) {
			t.Run("stalled", func(t *testing.T) { testStalled(t, d, level) })
			t.Run("concurrent", func(t *testing.T) { testConcurrent(t, d, level) })
		})
	}
}

func open(t *testing.T, driver, dsn string) *sql.DB {
	t.Helper()
	db, err := sql.Open(driver, dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

func execute(t *testing.T, db *sql.DB, statement string) {
	t.Helper()
	if _, err := db.ExecContext(t.Context(), statement); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
}

// Several processes may create the table at the same time.
func testMigrate(t *testing.T, db *sql.DB, f *fence.Fence) {
	execute(t, db, "DROP TABLE IF EXISTS ticketing_fences")
	var all sync.WaitGroup
	for range 16 {
		all.Go(func() {
			if err := f.Migrate(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if err := f.Once(t.Context(), ticket{"migrated", 1}, noWork); err != nil {
		t.Fatal(err)
	}
	if err := f.Migrate(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := f.Once(t.Context(), ticket{"migrated", 1}, noWork); !errors.Is(err, fence.ErrApplied) {
		t.Errorf("after another migration: got %v, want ErrApplied", err)
	}
}

func testTokens(t *testing.T, f *fence.Fence) {
	for _, step := range []struct {
		name  string
		rule  rule
		token uint64
		want  error
		text  string // expected part of the error
	}{
		{"first", once, 9, nil, ""},
		{"repeated", once, 9, fence.ErrApplied, `key "order-42": a transaction with token 9`},
		{"greater, although its text is smaller", once, 10, nil, ""},
		{"smaller", once, 9, fence.ErrStale, `key "order-42", token 9: a newer holder has written with token 10`},
		{"smaller, of many", oneOfMany, 9, fence.ErrStale, `key "order-42", token 9: a newer holder has written with token 10`},
		{"equal, of many", oneOfMany, 10, nil, ""},
		{"equal again, of many", oneOfMany, 10, nil, ""},
		{"equal, but not of many", once, 10, fence.ErrApplied, ""},
		{"greater, of many", oneOfMany, 11, nil, ""},
		{"beyond the integers of a float64", once, 1<<53 + 1, nil, ""},
		{"one less", once, 1 << 53, fence.ErrStale, ""},
		{"largest signed", once, math.MaxInt64, nil, ""},
		{"2^63", once, 1 << 63, nil, ""},
		{"2^63 again", once, 1 << 63, fence.ErrApplied, "token 9223372036854775808"},
		{"back to signed", once, math.MaxInt64, fence.ErrStale, ""},
		{"one less than the largest", oneOfMany, math.MaxUint64 - 1, nil, ""},
		{"largest", once, math.MaxUint64, nil, ""},
		{"largest, of many", oneOfMany, math.MaxUint64, nil, ""},
		{"one less again", oneOfMany, math.MaxUint64 - 1, fence.ErrStale, "token 18446744073709551615"},
	} {
		called := false
		err := step.rule(f, t.Context(), ticket{"order-42", step.token}, func(*sql.Tx) error {
			called = true
			return nil
		})
		if !errors.Is(err, step.want) || called != (step.want == nil) {
			t.Errorf("%s: got error %v, function called: %v", step.name, err, called)
		}
		if step.text != "" && !strings.Contains(fmt.Sprint(err), step.text) {
			t.Errorf("%s: %q does not contain %q", step.name, err, step.text)
		}
	}
}

// Each key has its own token. Keys are equal only if all their bytes are.
func testKeys(t *testing.T, f *fence.Fence) {
	long := strings.Repeat("k", 128)
	for i, key := range []string{"straße", "strasse", "Strasse", "🔒", "🔑", `a'b\`, long, long[1:]} {
		token := uint64(100 - i)
		if err := f.Once(t.Context(), ticket{key, token}, noWork); err != nil {
			t.Error(err)
		}
		if err := f.Once(t.Context(), ticket{key, token}, noWork); !errors.Is(err, fence.ErrApplied) {
			t.Errorf("%s: got %v, want ErrApplied", key, err)
		}
	}
}

// After a rollback, the token can still be used, and the connection is free.
func testRollback(t *testing.T, db *sql.DB, f *fence.Fence) {
	db.SetMaxOpenConns(1)
	defer db.SetMaxOpenConns(0)
	failed := errors.New("out of money")
	for name, fail := range map[string]func(ticket) error{
		"error": func(ticket ticket) error {
			return f.Once(t.Context(), ticket, func(*sql.Tx) error { return failed })
		},
		"panic": func(ticket ticket) (err error) {
			defer func() { err = recover().(error) }()
			return f.Once(t.Context(), ticket, func(*sql.Tx) error { panic(failed) })
		},
		"cancelled": func(ticket ticket) error {
			ctx, cancel := context.WithCancelCause(t.Context())
			err := f.Once(ctx, ticket, func(*sql.Tx) error {
				cancel(nil)
				return nil
			})
			if !errors.Is(err, context.Canceled) || errors.Is(err, fence.ErrIndeterminate) {
				t.Errorf("cancelled: %v", err)
			}
			return failed
		},
	} {
		ticket := ticket{"rollback-" + name, 7}
		if err := fail(ticket); err != failed {
			t.Errorf("%s: %v", name, err)
		}
		if err := f.Once(t.Context(), ticket, noWork); err != nil {
			t.Errorf("after %s: %v", name, err)
		}
	}
}
