package clienttest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/client/clienttest"
	"github.com/ticketing-io/ticketing/client/fence"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestRevokeStopsTheWorkAndFreesTheKey(t *testing.T) {
	broker, server := clienttest.Start(t)
	var token uint64
	err := broker.Hold(t.Context(), []string{"job"}, client.HoldOptions{}, func(ctx context.Context, locks []*client.Ticket) error {
		token = locks[0].Token()
		server.Revoke("job")
		if locks[0].Remaining() > 0 || server.Held("job") {
			t.Error("the lock is still held")
		}
		<-ctx.Done()
		return nil
	})
	if !errors.Is(err, client.ErrLost) {
		t.Errorf("got %v, want ErrLost", err)
	}
	next, err := server.NewBroker().Acquire(t.Context(), "job", 0, time.Minute, 0)
	if err != nil || next.Token() <= token || next.Domain() != client.DomainCluster || !server.Held("job") {
		t.Errorf("next holder: %+v, %v", next, err)
	}
}

func TestRevokeEndsAHandle(t *testing.T) {
	broker, server := clienttest.Start(t)
	handle, err := broker.Lock(t.Context(), []string{"job"}, client.LockOptions{Maximum: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	server.Revoke("job")
	<-handle.Context().Done()
	err = handle.Release()
	if !errors.Is(err, client.ErrLost) {
		t.Errorf("got %v, want ErrLost", err)
	}
}

func TestALeaderIsElectedAgainAfterRevokeStopAndItsMaximum(t *testing.T) {
	broker, server := clienttest.Start(t)
	var causes []error
	lead := func(ctx context.Context, lock *client.Ticket) error {
		switch len(causes) {
		case 0:
			server.Revoke("leader")
		case 1:
			server.Stop("leader", "move it")
		case 2:
			if err := lock.Extend(time.Millisecond); err != nil {
				t.Error(err)
			}
		default:
			return nil
		}
		<-ctx.Done()
		causes = append(causes, context.Cause(ctx))
		return nil
	}
	if err := broker.Elect(t.Context(), "leader", client.ElectOptions{Maximum: time.Hour}, lead); err != nil {
		t.Fatal(err)
	}
	for i, want := range []error{client.ErrLost, client.ErrStopped, client.ErrLost} {
		if !errors.Is(causes[i], want) {
			t.Errorf("term %d: got %v, want %v", i+1, causes[i], want)
		}
	}
}

func TestOnlyBrokersOfOneServerShareLocks(t *testing.T) {
	broker, server := clienttest.Start(t)
	second := server.NewBroker()
	separate, _ := clienttest.Start(t)
	try := func(ctx context.Context, b *client.Broker, want error) {
		t.Helper()
		err := b.Hold(ctx, []string{"job"}, client.HoldOptions{Try: true}, func(context.Context, []*client.Ticket) error { return nil })
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	ticket, err := broker.Acquire(t.Context(), "job", 0, time.Minute, 0)
	if err != nil {
		t.Fatal(err)
	}
	try(t.Context(), second, client.ErrHeld)
	try(ticket.Context(), second, client.ErrNested)
	try(ticket.Context(), separate, nil)
}

type failures struct {
	testing.TB
	count int
}

func (f *failures) Errorf(string, ...any) { f.count++ }

func TestRevokingFreeLockFailsTheTest(t *testing.T) {
	f := &failures{TB: t}
	_, server := clienttest.Start(f)
	if server.Revoke("misspelled"); f.count != 1 {
		t.Errorf("%d failures, want 1", f.count)
	}
}

func TestAJobRunsOnceUntilItIsReset(t *testing.T) {
	for _, options := range []client.HoldOptions{{OncePer: client.Day}, {Schedule: "@daily"}} {
		broker, server := clienttest.Start(t)
		options.ScheduledAt, options.Location = time.Now(), time.UTC
		for range 2 {
			for _, want := range []error{nil, client.ErrDone} {
				err := broker.Hold(t.Context(), []string{"job"}, options, func(context.Context, []*client.Ticket) error { return nil })
				if !errors.Is(err, want) {
					t.Fatalf("%+v: got %v, want %v", options, err, want)
				}
			}
			server.ResetJob("job")
		}
	}
}

func TestOnlyExclusiveTicketsFence(t *testing.T) {
	broker, _ := clienttest.Start(t)
	for _, options := range []client.HoldOptions{{Shared: true}, {Slots: 2}} {
		err := broker.Hold(t.Context(), []string{"k"}, options, func(ctx context.Context, locks []*client.Ticket) error {
			return fence.PostgreSQL(nil).Once(ctx, locks[0], nil)
		})
		if !errors.Is(err, fence.ErrNotExclusive) {
			t.Errorf("%+v: got %v", options, err)
		}
	}
}

func TestStopCancelsTheWorkAndKeepsTheKey(t *testing.T) {
	broker, server := clienttest.Start(t)
	err := broker.Hold(t.Context(), []string{"job"}, client.HoldOptions{}, func(ctx context.Context, _ []*client.Ticket) error {
		server.Stop("job", "it hangs")
		if ctx.Err() == nil || !server.Held("job") {
			t.Errorf("context: %v; held: %v", ctx.Err(), server.Held("job"))
		}
		return nil
	})
	if stop, _ := errors.AsType[client.StopError](err); stop.Reason != "it hangs" || server.Held("job") {
		t.Errorf("got %v; held: %v", err, server.Held("job"))
	}
}

func TestAPausedJobIsSkippedUntilItIsResumed(t *testing.T) {
	broker, server := clienttest.Start(t)
	run := func(want error) {
		t.Helper()
		options := client.HoldOptions{Record: true, SkipPaused: true}
		err := broker.Hold(t.Context(), []string{"job"}, options, func(context.Context, []*client.Ticket) error { return nil })
		if !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	run(nil)
	server.PauseJob("job", time.Hour, "migration")
	run(client.ErrPaused)
	server.ResumeJob("job")
	run(nil)
}
