package service

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// recorder records all events of an observer.
type recorder struct {
	NopObserver
	acquires   map[uint64]AcquireEvent // by owner
	releases   []ReleaseEvent
	repeats    []RepeatEvent
	runs       []RunEvent
	renewals   []RenewEvent
	ended      []LeaseEvent
	gates      []gateEvent
	duplicates []AcquireEvent
	answered   map[uint64]int // number of calls of the function from AcquireDecided, by owner
}

// reportTo replaces the observer of a running service.
func (w *world) reportTo(o Observer) { w.s.events.observer, w.s.events.calls.observer = o, o }

type gateEvent struct {
	gate   Gate
	closed bool
}

func (r *recorder) AcquireDecided(e *AcquireEvent) (answered func()) {
	if r.acquires == nil {
		r.acquires = make(map[uint64]AcquireEvent)
		r.answered = make(map[uint64]int)
	}
	if _, known := r.acquires[e.Owner]; known {
		r.duplicates = append(r.duplicates, *e)
	}
	r.acquires[e.Owner] = *e
	owner := e.Owner
	return func() { r.answered[owner]++ }
}

func (r *recorder) ReleaseDecided(e *ReleaseEvent) { r.releases = append(r.releases, *e) }
func (r *recorder) ReleaseRepeated(e *RepeatEvent) { r.repeats = append(r.repeats, *e) }
func (r *recorder) RunEnded(e *RunEvent)           { r.runs = append(r.runs, *e) }
func (r *recorder) LeaseRenewed(e *RenewEvent)     { r.renewals = append(r.renewals, *e) }
func (r *recorder) LeaseEnded(e *LeaseEvent)       { r.ended = append(r.ended, *e) }
func (r *recorder) GateChanged(gate Gate, closed bool) {
	r.gates = append(r.gates, gateEvent{gate, closed})
}

// The observer receives each acquire, release and expired lease exactly once, with all details.
func TestObserverEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, fill(Limits{WaitersPerKey: 3}), &rec)
		a, b, c := w.open(), w.open(), w.open()
		a.acquire(1, "a", 0, 10*time.Second)
		w.sleepUntil(time.Second)
		b.acquire(2, "a", 0, 10*time.Second)
		b.acquire(3, "a", 60*time.Second, 10*time.Second)
		c.acquire(4, "a", 60*time.Second, 10*time.Second)
		b.acquire(5, "a", 3*time.Second, 10*time.Second)
		b.acquire(6, "a", 60*time.Second, 10*time.Second)
		w.sleepUntil(5 * time.Second)
		c.leave()
		b.release("a", 1)
		b.release("a", 1)
		b.release("a", 0) // a probe is not reported
		w.sleepUntil(15 * time.Second)
		w.s.Abandon("a", 2) // has ended by then

		start := w.s.clock.start
		at := func(seconds time.Duration) time.Time { return start.Add(seconds * time.Second) }
		released := End{Token: 1, Owner: 1, Holder: holder, At: at(5), Held: 5 * time.Second}
		current := func(held time.Duration) End { return End{Token: 1, Owner: 1, Holder: holder, Held: held * time.Second} }
		for owner, want := range map[uint64]AcquireEvent{
			1: {Result: AcquireGranted, Token: 1, At: at(0)},
			2: {Result: AcquireTimedOut, At: at(1), Behind: current(1)},
			3: {Result: AcquireGranted, Token: 2, At: at(1), Wait: time.Minute, Waited: 4 * time.Second, Proposed: 4 * time.Second, Behind: released},
			4: {Result: AcquireGone, At: at(1), Wait: time.Minute, Waited: 4 * time.Second, Position: 1, Behind: current(5)},
			5: {Result: AcquireTimedOut, At: at(1), Wait: 3 * time.Second, Waited: 3 * time.Second, Position: 2, Behind: current(4)},
			6: {Result: AcquireBusy, Refused: RefusedKeyWaiters, At: at(1), Wait: time.Minute},
		} {
			want.Key, want.Owner, want.Holder, want.Lease = "a", owner, holder, 10*time.Second
			if want.Waited > 0 {
				want.Cause = WaitCause{CauseHolder, want.Waited, 1, holder, want.Behind.Held, 0, ""}
			}
			if got := rec.acquires[owner]; got != want {
				t.Errorf("acquire of owner %d: got\n\t%+v, want\n\t%+v", owner, got, want)
			}
		}
		if len(rec.acquires) != 6 || len(rec.duplicates) > 0 {
			t.Errorf("got %d acquires and the duplicates %v, want 6 and none", len(rec.acquires), rec.duplicates)
		}
		if want := []ReleaseEvent{
			{
				Key: "a", Current: true, End: released, By: holder, TokenName: "holder",
				Lease: 10 * time.Second, Unrenewed: 5 * time.Second,
			},
			{Key: "a", Current: false, End: End{Token: 1, At: at(5)}, By: holder, TokenName: "holder"},
			{Key: "a", Current: false, End: End{Token: 2, At: at(15)}},
		}; !slices.Equal(rec.releases, want) {
			t.Errorf("releases: got %+v, want %+v", rec.releases, want)
		}
		expired := End{Token: 2, Owner: 3, Holder: holder, Expired: true, At: at(15), Held: 10 * time.Second}
		if want := []LeaseEvent{{Key: "a", End: expired, Lease: 10 * time.Second}}; !slices.Equal(rec.ended, want) {
			t.Errorf("expired leases: got %+v, want %+v", rec.ended, want)
		}
		if rec.answered[4] != 1 { // called at once, because this acquire gets no answer
			t.Errorf("calls after the answer, by owner: got %v, want one for owner 4", rec.answered)
		}
	})
}

// The times in events start when the request was parsed. So they include the wait for an elected
// node.
func TestEventsIncludeWaitForElectedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newCluster(t, DefaultLimits(), &rec)
		a, b := w.open(), w.open()
		w.sleepUntil(time.Second)
		w.s.Elected()
		over := []func() bool{startAcquire(1, "a")(a), startRelease("x", 9)(b)}
		w.sleepUntil(5 * time.Second)
		w.s.Lead("self")
		w.sleep(maxStartPause)
		w.commitAll()
		synctest.Wait()
		for _, over := range over {
			if !over() {
				t.Fatal("a request is still blocked")
			}
		}
		parsed := w.s.clock.start.Add(time.Second)
		const took = 4*time.Second + maxStartPause
		if e := rec.acquires[1]; !e.At.Equal(parsed) || e.Waited != took || e.Proposed != took {
			t.Errorf("acquire: got %+v, want one that was parsed at 1s and waited %v", e, took)
		}
		if len(rec.releases) != 1 || rec.releases[0].Took != took {
			t.Errorf("releases: got %+v, want one that took %v", rec.releases, took)
		}
	})
}

func TestStatsLongestQueueAndOldestWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		want := func(waiters, longest int, oldest time.Duration) {
			t.Helper()
			if st := w.s.Stats(); st.Waiters != waiters || st.LongestQueue != longest || st.OldestWait != oldest {
				t.Errorf("waiters, longest queue and oldest wait: got %d, %d, %v; want %d, %d, %v", st.Waiters, st.LongestQueue, st.OldestWait, waiters, longest, oldest)
			}
		}
		a, b := w.open(), w.open()
		a.acquire(1, "a", 0, 100*time.Second)
		a.acquire(2, "b", 0, 100*time.Second)
		want(0, 0, 0)
		b.acquire(3, "a", 10*time.Second, lease30)
		w.sleepUntil(2 * time.Second)
		a.acquire(4, "a", 60*time.Second, lease30)
		a.acquire(5, "b", 60*time.Second, lease30)
		w.sleepUntil(5 * time.Second)
		want(3, 2, 5*time.Second)
		w.sleepUntil(10 * time.Second) // the oldest times out
		want(2, 1, 8*time.Second)
		a.release("a", 1)
		want(1, 1, 8*time.Second)
		a.leave()
		want(0, 0, 0)
	})
}

// Each result has a unique name.
func TestResultNames(t *testing.T) {
	seen := map[string]bool{"": true}
	for r := AcquireGranted; r <= AcquireRejected; r++ {
		if name := r.String(); seen[name] || name == AcquireResult(0).String() {
			t.Errorf("result %d is named %q", r, name)
		} else {
			seen[name] = true
		}
	}
}

func TestGateNames(t *testing.T) {
	for gate, want := range map[Gate]string{GateAcquires: "acquires", GateKeys: "keys", GateWaiters: "waiters", gateCount: "unknown"} {
		if got := gate.String(); got != want {
			t.Errorf("gate %d is named %q, want %q", gate, got, want)
		}
	}
}

// Only an acquire that waited for about the longest possible time counts as a standby.
func TestStandby(t *testing.T) {
	const longest = 255 * time.Second
	for _, test := range []struct {
		event AcquireEvent
		want  bool
	}{
		{AcquireEvent{Result: AcquireTimedOut, Wait: longest, Waited: longest}, true},
		{AcquireEvent{Result: AcquireCancelled, Wait: longest, Waited: longest - time.Millisecond}, true}, // the client timed out first
		{AcquireEvent{Result: AcquireTimedOut, Wait: 240 * time.Second, Waited: 240 * time.Second}, true}, // after a change of leader
		{AcquireEvent{Result: AcquireCancelled, Wait: longest, Waited: time.Minute}, false},
		{AcquireEvent{Result: AcquireTimedOut, Wait: time.Minute, Waited: time.Minute}, false},
		{AcquireEvent{Result: AcquireTimedOut, Attempt: 1, Wait: 4 * time.Minute, Waited: 4 * time.Minute}, false},
		{AcquireEvent{Result: AcquireTimedOut, Wait: time.Hour, Waited: time.Hour}, false},
		{AcquireEvent{Result: AcquireTimedOut, Attempt: 1, Wait: 365 * 24 * time.Hour, Waited: 365 * 24 * time.Hour}, true},
		{AcquireEvent{Result: AcquireGranted, Token: 1, Wait: longest, Waited: longest}, false},
	} {
		if got := test.event.Standby(); got != test.want {
			t.Errorf("Standby of %+v: got %v, want %v", test.event, got, test.want)
		}
	}
}
