package listing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// losses records events of the key "k", and judges them. It needs a synctest bubble.
type losses struct{ Evidence }

func newLosses() *losses { return &losses{Evidence{Sources: sourcesOf(history.New(1 << 20))}} }

// after records an event after a pause. Its client is "web" unless it names one.
func (l *losses) after(pause time.Duration, e events.Event) {
	time.Sleep(pause)
	e.At, e.Key, e.Unusual = time.Now(), "k", e.Kind != events.Released
	if e.Holder.Name == "" {
		e.Holder = lock.Holder{Name: "web php[1]", Addr: "10.0.0.1:5000"}
	}
	l.History.Add([]events.Event{e}, 0)
}

func (l *losses) expire(token uint64) {
	l.after(2*time.Second, events.Event{Kind: events.Expired, Token: token, Held: time.Second, Lease: time.Second})
}

// judged returns the stored episodes of a symptom after another judgment.
func (l *losses) judged(symptom problems.Symptom) []*problems.Episode {
	time.Sleep(30 * time.Second)
	l.Store.Record(l.Judge(units.UnixMillis(time.Now()), 0))
	return filtered(l.Store.Episodes(), func(e *problems.Episode) bool { return e.Symptom == symptom })
}

func TestALateReleaseShowsThatLeasesDidNotRunOutOnPurpose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLosses()
		for token := range uint64(3) {
			l.expire(1 + token)
		}
		if got := l.judged(problems.Lost); len(got) > 0 {
			t.Fatalf("a rate limiter got %+v", got[0])
		}
		stalled := &events.Details{GaveUp: true, Loss: events.Loss(wire.LossStalled), LossTime: 31_000}
		for token := range uint64(3) {
			l.after(0, events.Event{Kind: events.NotCurrent, Token: 1 + token, Text: "release", Details: stalled})
		}
		for range 3 { // the later judgments no longer read the releases
			got := l.judged(problems.Lost)
			if len(got) != 1 || got[0].Cause.Loss != (problems.Loss{Why: problems.StoodStill, Lasted: 31_000}) {
				t.Fatalf("got %+v", got)
			}
		}
	})
}

func TestOnlyWorkThatHadEndedInTimeRefutesAnOverlap(t *testing.T) {
	for idle, want := range map[uint32]int{0: 1, 31_000: 1, 32_500: 0} {
		synctest.Test(t, func(t *testing.T) {
			l := newLosses()
			l.expire(1)
			next := events.Event{Kind: events.Released, Token: 2, Held: 900 * time.Millisecond}
			next.Holder.Name = "other php[1]"
			l.after(time.Second, next)
			l.after(time.Second, events.Event{Kind: events.NotCurrent, Token: 1, Text: "renewal"})
			if got := l.judged(problems.Overlap); len(got) != 1 || got[0].Cause.Since == 0 {
				t.Fatalf("got %+v", got)
			}
			said := &events.Details{Idle: idle}
			l.after(0, events.Event{Kind: events.NotCurrent, Token: 1, Text: "release", Details: said})
			if got := l.judged(problems.Overlap); len(got) != want {
				t.Errorf("idle for %d ms: got %+v", idle, got)
			}
		})
	}
}

func TestWorkThatHadEndedInTimeHasLostNoLock(t *testing.T) {
	for name, c := range map[string]struct {
		release events.Details
		want    int
	}{
		"in time":        {events.Details{Idle: 30_500}, 0},
		"a late success": {events.Details{Idle: 30_500, Outcome: "succeeded"}, 0},
		"too late":       {events.Details{Idle: 29_000}, 1},
		"given up":       {events.Details{Idle: 30_500, GaveUp: true}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLosses()
			l.expire(1)
			if got := l.judged(problems.Lost); len(got) != 1 {
				t.Fatalf("%s: got %+v before the release", name, got)
			}
			l.after(0, events.Event{Kind: events.NotCurrent, Token: 1, Text: "release", Details: &c.release})
			for range 3 { // the later judgments no longer read the release
				if got := l.judged(problems.Lost); len(got) != c.want {
					t.Errorf("%s: got %+v", name, got)
				}
			}
		})
	}
}

func TestAListingHasOnlyTheProblemsOfItsRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := newLosses(), units.UnixMillis(time.Now())
		l.expire(1)
		l.judged(problems.Lost)
		time.Sleep(10 * time.Minute)
		now := units.UnixMillis(time.Now())
		for from, want := range map[units.Millis]int{began: 1, now - 60_000: 0} {
			if got := l.Listing(units.Span{From: from, To: now}, scope.Scope{}, now).judged; len(got) != want {
				t.Errorf("the last %d ms have %d problems", now-from, len(got))
			}
		}
	})
}

func TestAReleaseByAnotherClientCountsOnlyIfTheHolderStillUsedItsLock(t *testing.T) {
	for sender, want := range map[string]int{"web php[1]": 1, "other php[1]": 0} {
		synctest.Test(t, func(t *testing.T) {
			released := history.Event{Kind: events.Released, Key: "k", Token: 1, Client: "web php[1]"}
			released.Details = &events.Details{ReleasedBy: events.Client{Client: "other php[1]"}}
			stale := history.Event{Kind: events.NotCurrent, Key: "k", Token: 1, Client: sender}
			l := newLosses()
			l.judged(problems.Revoked)
			var in problems.Input
			l.addForeignReleases(&in, []history.Event{stale, released})
			if len(in.Harms) != want {
				t.Errorf("after a stale request from %s, got %d harms", sender, len(in.Harms))
			}
		})
	}
}

func TestAForcedReleaseNamesTheAdminWhoCausedIt(t *testing.T) {
	did := func(user, what, key string, second int) action {
		return action{events.Operator{User: user, Action: what}, units.Span{From: atSecond(second)}, key}
	}
	forced := did("alice", "force-release", "k", 100)
	for name, c := range map[string]struct {
		actions []action
		want    string
	}{
		"of its key":        {[]action{forced}, "alice"},
		"of another key":    {[]action{did("alice", "force-release", "other", 100)}, ""},
		"of many keys":      {[]action{did("bob", "release-all", "", 105)}, "bob"},
		"long afterward":    {[]action{did("bob", "release-all", "", 200)}, ""},
		"two in succession": {[]action{forced, did("bob", "release-all", "", 110)}, "alice"},
	} {
		v := review{actions: c.actions}
		if got := v.actionBehind(&history.Event{Key: "k", At: atSecond(100).Micros()}).Admin; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
