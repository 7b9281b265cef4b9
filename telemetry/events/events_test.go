package events

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func granted(key string, token uint64) *service.AcquireEvent {
	return &service.AcquireEvent{
		Key: key, Token: token, Owner: 7, Holder: lock.Holder{Name: "web", Addr: "h:1"}, Result: service.AcquireGranted, At: time.Now(), Waited: time.Duration(token) * time.Second,
	}
}

func released(key string, token uint64) *service.ReleaseEvent {
	return &service.ReleaseEvent{Key: key, Current: true, End: service.End{Token: token, Owner: 7, Holder: lock.Holder{Name: "web", Addr: "h:1"}, At: time.Now(), Held: time.Minute}}
}

// receive returns all events that a watch has received.
func receive(w *Watch) (list []string) {
	time.Sleep(batchPause)
	synctest.Wait()
	for {
		select {
		case e, ok := <-w.Events():
			if !ok {
				return append(list, "closed")
			}
			list = append(list, fmt.Sprintf("%s %s %d %s", e.Kind, e.Key, e.Token, e.Text))
		default:
			return list
		}
	}
}

func want(t *testing.T, w *Watch, want ...string) {
	t.Helper()
	if got := receive(w); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got\n%q, want\n%q", got, want)
	}
}

// The history keeps a watched run only if its event is unusual.
func TestEachFailureOfAWatchedRunIsUnusual(t *testing.T) {
	for ending, isFailure := range map[lock.Ending]bool{
		lock.Succeeded: false, lock.CutShort: false, lock.Finished: false,
		lock.Failed: true, lock.Signalled: true, lock.Interrupted: true, lock.Lost: true,
	} {
		var stored []Event
		r := New(func(list []Event, _ uint64) { stored = append(stored, list...) })
		r.RunEnded(&service.RunEvent{Key: "k", Run: lock.Run{Token: 1, Watch: 1, Report: lock.Report{Ending: ending}}})
		r.Close()
		if len(stored) != 1 || stored[0].Kind != Watched || stored[0].Unusual != isFailure {
			t.Errorf("%v: got %+v, want one watched run with Unusual %v", ending, stored, isFailure)
		}
	}
}

func TestWatchReceivesMatchingEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil)
		r.AcquireDecided(granted("before", 1))
		all, one := r.Watch(Filter{}), r.Watch(Filter{Key: "k"})
		r.AcquireDecided(granted("k", 2))
		r.ReleaseDecided(released("k", 2))
		r.AcquireDecided(&service.AcquireEvent{Key: "k", Result: service.AcquireTimedOut})
		r.AcquireDecided(&service.AcquireEvent{Key: "k", Result: service.AcquireBusy, Refused: service.RefusedKeys})
		r.AcquireDecided(granted("other", 3))
		r.LeaseEnded(&service.LeaseEvent{Key: "other", End: service.End{Token: 3}})
		forced := released("k", 4)
		forced.Forced = true
		r.ReleaseDecided(forced)
		r.ReleaseDecided(&service.ReleaseEvent{Key: "k", End: service.End{Token: 9}})
		r.GateChanged(service.GateWaiters, true)
		r.Add(Event{Kind: Action, Text: "alice: drain"})
		want(t, one, "granted k 2 ", "released k 2 ", "timeout k 0 ", "busy k 0 keys", "forced k 4 ", "not_current k 9 release")
		want(t, all, "granted k 2 ", "released k 2 ", "timeout k 0 ", "busy k 0 keys", "granted other 3 ", "expired other 3 ", "forced k 4 ", "not_current k 9 release",
			"limit  0 waiters: limit reached, rejecting new acquires", "action  0 alice: drain")
		one.Close()
		r.AcquireDecided(granted("k", 5))
		want(t, one)
		late := r.Watch(Filter{})
		want(t, late)
		r.Close()
		want(t, all, "granted k 5 ", "closed")
		want(t, r.Watch(Filter{}), "closed")
		all.Close()
		late.Close()
	})
}

// Successful renewals are only recorded for a watch that asks for those of one key. Failed ones are
// always recorded.
func TestRenewalsNeedAWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil)
		defer r.Close()
		renew := func(key string, n uint64, current bool) {
			r.LeaseRenewed(&service.RenewEvent{Key: key, Token: 7, Current: current, At: time.Now(), Renewals: n})
		}
		renew("k", 1, true)
		renew("k", 1, false)
		if r.seq != 1 { // the failed one
			t.Errorf("got %d recorded events, want 1", r.seq)
		}
		all, one, detailed := r.Watch(Filter{Renewals: true}), r.Watch(Filter{Key: "k"}), r.Watch(Filter{Key: "k", Renewals: true})
		renew("k", 2, true)
		renew("other", 2, true)
		renew("k", 0, false)
		want(t, all, "not_current k 7 renewal")
		want(t, one, "not_current k 7 renewal")
		want(t, detailed, "renewed k 7 ", "not_current k 7 renewal")
		detailed.Close()
		if renew("k", 3, true); r.seq != 3 {
			t.Errorf("got %d recorded events, want 3", r.seq)
		}
		all.Close()
		one.Close()
	})
}

// An open page of one key must not make the server record the quick grants of all other keys.
func TestQuickGrantsAreRecordedOnlyForWatchedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil)
		defer r.Close()
		recorded := func() (keys []string) {
			for _, key := range []string{"a", "b", "c"} {
				before := r.seq
				r.AcquireDecided(&service.AcquireEvent{Key: key, Result: service.AcquireGranted, Token: 1})
				if r.seq > before {
					keys = append(keys, key)
				}
			}
			return keys
		}
		check := func(when, want string) {
			t.Helper()
			if got := fmt.Sprint(recorded()); got != want {
				t.Errorf("%s: recorded the grants of %s, want %s", when, got, want)
			}
		}

		first, second := r.Watch(Filter{Key: "a", Renewals: true}), r.Watch(Filter{Key: "a", Renewals: true})
		check("with two watches of a", "[a]")
		ofB := r.Watch(Filter{Key: "b"})
		first.Close()
		check("with watches of a and b", "[a b]")
		ofAll := r.Watch(Filter{})
		check("with a watch of all keys", "[a b c]")
		ofAll.Close()
		second.Close()
		check("with a watch of b", "[b]")
		ofB.Close()
		check("without a watch", "[]")
	})
}

// A slow viewer loses events and learns how many. It delays no other viewer.
func TestSlowWatchDropsEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(nil)
		slow, quick := r.Watch(Filter{}), r.Watch(Filter{})
		const many = 3 * ringMax
		got := 0
		for i := range many {
			r.AcquireDecided(granted("k", uint64(i+1)))
			if i%100 == 0 {
				got += len(receive(quick))
			}
		}
		got += len(receive(quick))
		if left := quick.Dropped(); got != many || left != 0 {
			t.Errorf("fast viewer: got %d of %d events, %d dropped", got, many, left)
		}
		if n, left := len(receive(slow)), slow.Dropped(); n != queueMax || left != many-queueMax {
			t.Errorf("slow viewer: got %d events, %d dropped", n, left)
		}
		slow.Close()
		quick.Close()
		r.Close()
	})
}

// Without a viewer, quick grants and renewals are not recorded.
func TestWhichEventsReachTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		r := New(func(list []Event, lost uint64) {
			for _, e := range list {
				line := fmt.Sprintf("%s %d %t", e.Kind, e.Token, e.Unusual)
				if e.Behind != nil {
					line += " behind " + e.Behind.Holder.Name
				}
				got = append(got, line)
			}
			if lost > 0 {
				t.Errorf("%d events were lost", lost)
			}
		})
		nightly := service.WaitCause{Kind: CauseHolder, Token: 6, Holder: lock.Holder{Name: "nightly"}}
		for _, e := range []service.AcquireEvent{
			{Result: service.AcquireGranted, Token: 6, Waited: shortWait - 1},
			{Result: service.AcquireGranted, Token: 7, Waited: SlowWait - 1, Cause: nightly},
			{Result: service.AcquireGranted, Token: 8, Waited: SlowWait, Cause: nightly},
			{Result: service.AcquireTimedOut},
			{Result: service.AcquireTimedOut, Wait: time.Millisecond, Cause: nightly},
			{Result: service.AcquireCancelled, Waited: time.Millisecond},
			{Result: service.AcquireGone, Waited: time.Minute},
			{Result: service.AcquireBusy},
			{Result: service.AcquireRedirected, Waited: time.Minute},
		} {
			r.AcquireDecided(&e)
		}
		r.LeaseRenewed(&service.RenewEvent{Key: "k", Token: 7, Current: true})
		r.ReleaseDecided(released("k", 7))
		r.LeaseEnded(&service.LeaseEvent{Key: "k", End: service.End{Token: 8}})
		synctest.Wait()
		time.Sleep(batchPause)
		r.Close()
		want := []string{
			"granted 7 false", "granted 8 true behind nightly", "timeout 0 true behind nightly", "disconnected 0 true", "busy 0 true",
			"released 7 false", "expired 8 true", "failed_tries 0 false",
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got\n%q, want\n%q", got, want)
		}
	})
}

func TestLostEventsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		block, stored, missing := make(chan struct{}), 0, uint64(0)
		r := New(func(list []Event, lost uint64) {
			<-block
			stored += len(list)
			missing += lost
		})
		r.AcquireDecided(granted("k", 1))
		synctest.Wait()
		for i := range uint64(ringMax + 10) {
			r.AcquireDecided(granted("k", i+2))
		}
		close(block)
		time.Sleep(2 * batchPause)
		synctest.Wait()
		r.Close()
		if stored != ringMax || missing != 11 {
			t.Errorf("got %d events, %d missing, want %d and 11", stored, missing, ringMax)
		}
	})
}

func TestJSONForm(t *testing.T) {
	now := time.Now()
	e := Event{Seq: 1 << 60, At: now.Add(-time.Second), Kind: Granted, Key: "k", Token: 1 << 63, Owner: 9, Holder: lock.Holder{Name: "web", Addr: "h:1"}, Waited: 1500 * time.Millisecond}
	if got, want := e.Form(now), (Form{
		Seq: "1152921504606846976", Ago: 1000, Kind: Granted, Key: "k", Token: "9223372036854775808", Owner: "9", Client: "web", Address: "h:1", Waited: 1500,
		At: units.UnixMillis(e.At),
	}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The service holds its lock while it calls the recorder.
func TestRecordingDoesNotAllocate(t *testing.T) {
	r := New(nil)
	defer r.Close()
	e, end := granted("k", 1), released("k", 1)
	for range ringMax {
		r.AcquireDecided(e)
	}
	if n := testing.AllocsPerRun(1000, func() {
		r.AcquireDecided(e)
		r.ReleaseDecided(end)
	}); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}

func BenchmarkPair(b *testing.B) {
	r := New(nil)
	defer r.Close()
	e, end := granted("k", 1), released("k", 1)
	e.Waited = 0
	for b.Loop() {
		r.AcquireDecided(e)
		r.ReleaseDecided(end)
	}
}

func TestEventsKeepWhatExplainsALossOrATimeout(t *testing.T) {
	var stored []Event
	r := New(func(list []Event, _ uint64) { stored = append(stored, list...) })
	gaveUp := service.End{Token: 1, GaveUp: true}
	r.ReleaseDecided(&service.ReleaseEvent{Key: "k", Current: true, End: gaveUp, Idle: time.Second})
	r.ReleaseDecided(&service.ReleaseEvent{Key: "k", End: gaveUp})
	r.ReleaseDecided(&service.ReleaseEvent{Key: "k", Idle: time.Hour, Late: &service.LateRequest{Idle: time.Second}})
	r.AcquireDecided(&service.AcquireEvent{Key: "k", Result: service.AcquireTimedOut, Wait: 5 * time.Millisecond})
	r.Close()
	for i, want := range []Details{{GaveUp: true}, {GaveUp: true, StillRunning: true}, {Idle: 1000}, {WaitLimit: 5}} {
		if got := stored[i].Details.For(""); got != want || !stored[i].Unusual {
			t.Errorf("event %d: got %+v, want %+v in an unusual event", i, got, want)
		}
	}
}
