package history

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func activity(s *Store, q ActivityQuery) Activity {
	if q.To == 0 {
		q.From, q.To = ago(24*time.Hour), ago(-time.Minute)
	}
	q.Limit = 1e6
	return s.Activity(q)
}

func groupedActivity(s *Store) Activity { return activity(s, ActivityQuery{View: View{Group: true}}) }

func wantTexts(t *testing.T, a Activity, want ...string) {
	t.Helper()
	var got []string
	for _, e := range a.Events {
		if e.Kind != KindPileUp {
			e.Text = fmt.Sprint(e.Kind, " ", e.Client)
		}
		got = append(got, e.Text)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %d entries\n%.10q, want\n%q", len(got), got[:min(len(got), 10)], want)
	}
}

const longHold = 22 * time.Second

// drain grants a key to waiters of the hold with the token 1, one in each millisecond. Each tenth times out instead.
func (l *locks) drain(first, last int) {
	for i := first; i < last; i++ {
		time.Sleep(time.Millisecond)
		name, cause := fmt.Sprintf("api checkout[%d]", i), heldBy("reindex", 1, 20*time.Second)
		if i%10 == 9 {
			l.timeoutAfter("shop/stock", name, 21*time.Second, cause)
		} else {
			l.end(events.Released, "shop/stock", name, l.grantAfter("shop/stock", name, 21*time.Second, cause), 0)
		}
	}
}

func (l *locks) holdLong() {
	l.token++
	time.Sleep(longHold)
	l.end(events.Released, "shop/stock", "reindex", 1, longHold)
}

func TestAPileUpIsOneEntryWithExactCounts(t *testing.T) {
	for _, waiters := range []int{29, 200, 10_000} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(16 * mib)}
			l.holdLong()
			l.drain(0, waiters-1)
			l.grantAfter("shop/stock", "worker restock[1]", 21500*time.Millisecond, heldBy("reindex", 1, 20*time.Second))

			text := fmt.Sprintf("reindex held shop/stock for 22 s, and %d waited", waiters)
			all := groupedActivity(l.Store)
			wantTexts(t, all, text)
			p := all.Events[0].PileUp
			if p.Timeouts != (waiters-1)/10 || p.Longest != 21_500 || p.Listed != min(waiters, listedMax+1) {
				t.Errorf("got %+v", p)
			}
			if all.Counts[TopicWait] != 1 || all.Buckets[Buckets-1][TopicWait] != 1 || all.Omitted != 0 {
				t.Errorf("got the counts %v, the bucket %v, and %d omitted", all.Counts, all.Buckets[Buckets-1], all.Omitted)
			}

			single, inside := activity(l.Store, ActivityQuery{}), activity(l.Store, ActivityQuery{View: View{In: p.ID}})
			if len(single.Events) != p.Listed || single.Omitted != waiters-p.Listed || !reflect.DeepEqual(single.Events, inside.Events) {
				t.Errorf("got %d single waits, %d omitted and %d inside", len(single.Events), single.Omitted, len(inside.Events))
			}
			for _, e := range inside.Events {
				if e.Cause.Client != "reindex" || e.PileUp.ID != p.ID {
					t.Fatalf("got %+v", e)
				}
			}
			for _, search := range []string{"checkout", "restock", "reindex"} {
				wantTexts(t, activity(l.Store, ActivityQuery{Text: search, View: View{Group: true}}), text)
			}
			wantTexts(t, activity(l.Store, ActivityQuery{Text: "nobody", View: View{Group: true}}))

			ofKey := l.Timeline(Query{Key: "shop/stock", Limit: 1e6, View: View{Group: true}})
			oldest := ofKey.Events[len(ofKey.Events)-2:]
			want(t, Timeline{Events: oldest}, "released reindex", "granted reindex")
			if oldest[0].Held != units.MillisOf(longHold) || !slices.ContainsFunc(ofKey.Events, func(e Event) bool { return e.ID() == p.ID }) {
				t.Errorf("the pile-up is missing, or this hold is wrong: %+v", oldest[0])
			}
		})
	}
}

func TestAHoldKeepsItsOwnWaitInAPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.holdLong()
		l.drain(0, 5)
		token := l.grantAfter("shop/stock", "last", 3*time.Second, heldBy("reindex", 1, 3*time.Second))
		time.Sleep(time.Second)
		l.end(events.Released, "shop/stock", "last", token, time.Second)
		got := l.Timeline(Query{Key: "shop/stock", Limit: 1, View: View{Group: true}}).Events[0]
		if got.Kind != events.Released || got.PileUp.OwnWait != 3000 {
			t.Errorf("got %+v in %+v", got, got.PileUp)
		}
	})
}

func TestAPileUpOutlastsItsLeaderAndARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := locks{Store: New(mib)}, startWith(t, nil)
		first.holdLong()
		first.drain(0, 400)
		copied := copyAll(first.Store, second.Store, Cursor{})
		id := groupedActivity(second.Store).Events[0].ID()
		outdated := first.Part(Cursor{})
		first.drain(400, 500)
		second.token = first.token
		second.content()
		second.drain(500, 1000)
		copyAll(first.Store, second.Store, copied)
		second.Merge(&outdated)
		copyAll(second.Store, first.Store, Cursor{})

		restarted := startWith(t, second.content())
		for _, s := range []*Store{first.Store, second.Store, restarted.Store, startWith(t, restarted.content()).Store} {
			got := activity(s, ActivityQuery{From: 1, To: 2, View: View{ID: id}})
			wantTexts(t, got, "reindex held shop/stock for 22 s, and 1000 waited")
			if e := got.Events[0]; e.ID() != id || e.PileUp.Timeouts != 100 {
				t.Errorf("got %+v", e.PileUp)
			}
		}
	})
}

// The waiters share one connection, or each has its own.
func TestAttemptsCountAsOneWaiter(t *testing.T) {
	const waiters = 600
	for _, clients := range []int{1, waiters} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(16 * mib), token: 1}
			each := func(e events.Event) {
				for i := range waiters {
					e.Key, e.Holder, e.Unusual = "k", client(fmt.Sprintf("web[%d]", i%clients)), true
					if e.Kind == events.Granted {
						l.token++
						e.Token = l.token
					}
					l.add(e)
				}
			}
			for range 2 {
				time.Sleep(4 * time.Minute)
				each(events.Event{Kind: events.Timeout, Waited: 4 * time.Minute, Cause: heldBy("backup", 1, 4*time.Minute)})
			}
			wantTexts(t, groupedActivity(l.Store), "backup held k for at least 4 min, and 600 waited")

			time.Sleep(time.Minute)
			l.end(events.Released, "k", "backup", 1, 9*time.Minute)
			each(events.Event{Kind: events.Granted, Waited: time.Minute, Cause: &events.Cause{Kind: events.CauseQueue, Explains: 60_000}})
			all := groupedActivity(l.Store)
			wantTexts(t, all, "backup held k for 9 min, and 600 waited")
			if p := all.Events[0].PileUp; p.Timeouts != 0 || p.Longest/units.SecondMillis != 9*60 {
				t.Errorf("got %+v", p)
			}

			time.Sleep(time.Hour)
			outage := &events.Cause{Kind: events.CauseNoLeader, Explains: 5000}
			each(events.Event{Kind: disconnected, Attempt: 1, Waited: 5 * time.Second, Cause: outage})
			time.Sleep(2 * time.Second)
			each(events.Event{Kind: events.Granted, Attempt: 2, Waited: 7 * time.Second, Cause: outage})
			wantTexts(t, groupedActivity(l.Store), "no server was granting k, and 600 waited for up to 7 s", all.Events[0].Text)
		})
	}
}

func TestShortTimeoutsAreSeparateWaits(t *testing.T) {
	for _, waiters := range []int{29, 300} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(16 * mib), token: 1}
			name := func(i int) string { return fmt.Sprintf("web[%d]", i) }
			for range 90 {
				time.Sleep(2 * time.Second)
				for i := range waiters {
					l.timeoutAfter("k", name(i), 2*time.Second, heldBy("backup", 1, 2*time.Second))
				}
			}
			wantTexts(t, groupedActivity(l.Store), fmt.Sprintf("backup held k for at least 2 s, and clients waited %d times", 90*waiters))

			time.Sleep(time.Second)
			l.end(events.Released, "k", "backup", 1, 181*time.Second)
			for i := range waiters {
				l.grantAfter("k", name(i), time.Second, heldBy("backup", 1, time.Second))
			}
			all := groupedActivity(l.Store)
			wantTexts(t, all, fmt.Sprintf("backup held k for 3 min 1 s, and clients waited %d times", 91*waiters))
			if p := all.Events[0].PileUp; p.Timeouts != 90*waiters || p.Longest != 2000 || len(l.log.byTime) > 6*listedMax {
				t.Errorf("got %+v from %d stored events", p, len(l.log.byTime))
			}
		})
	}
}

func TestCauseOfJoinedAttempts(t *testing.T) {
	holder := func(token uint64, explains units.Millis) attemptCause {
		return attemptCause{100, &events.Cause{Kind: events.CauseHolder, Token: token, Explains: explains}}
	}
	other := func(kind events.CauseKind, explains units.Millis) attemptCause {
		return attemptCause{100, &events.Cause{Kind: kind, Explains: explains}}
	}
	for _, test := range []struct {
		attempts []attemptCause
		want     *events.Cause
	}{
		{[]attemptCause{holder(2, 100), holder(1, 100), holder(1, 90)}, &events.Cause{Kind: events.CauseHolder, Token: 1, Explains: 190}},
		{[]attemptCause{holder(3, 100), holder(2, 100), holder(1, 100)}, &events.Cause{Kind: events.CauseQueue, Explains: 300}},
		{[]attemptCause{other(events.CauseQueue, 90), other(events.CauseQueue, 100)}, &events.Cause{Kind: events.CauseQueue, Explains: 190}},
		{[]attemptCause{holder(1, 100), other(events.CausePause, 100), other(events.CauseNoLeader, 100)}, &events.Cause{Kind: events.CauseMixed}},
		{[]attemptCause{{}, other(events.CausePause, 100)}, &events.Cause{Kind: events.CausePause, Explains: 100}},
		{[]attemptCause{other(events.CauseQueue, 100), holder(1, 100)}, nil}, // the holder can be a part of the queue
		{[]attemptCause{holder(1, 100), {waited: 100}}, nil},
	} {
		if got := causeOfAll(test.attempts); !reflect.DeepEqual(got, test.want) {
			t.Errorf("got %+v, want %+v", got, test.want)
		}
	}
}

func TestPileUpsOfOtherCauses(t *testing.T) {
	for text, cause := range map[string]events.Cause{
		"k was cooling down after mail, and 3 waited for up to 8 s":                {Kind: events.CauseCooldown, Client: "mail"},
		"an admin had paused k, and 3 waited for up to 8 s":                        {Kind: events.CausePause},
		"no server was granting k, and 3 waited for up to 8 s":                     {Kind: events.CauseNoLeader},
		"no single cause explains the waits for k, and 3 waited for up to 8 s":     {Kind: events.CauseMixed},
		"k had a queue behind several holders for 8 s, and 3 waited for up to 8 s": {Kind: events.CauseQueue},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib)}
			for round := range uint64(2) {
				cause := cause
				if cause.Client != "" {
					cause.Token = 100 + round
				}
				for _, name := range []string{"a", "b", "c"} {
					l.grantAfter("k", name, 8*time.Second, &cause)
				}
				time.Sleep(2 * time.Minute)
			}
			l.grantAfter("other", "alone", 8*time.Second, &cause)
			wantTexts(t, groupedActivity(l.Store), "granted alone", text, text)
		})
	}
}

// For half an hour, each holder keeps the key for 2 s, and the next one waits for it.
func TestABusyKeyHasOneEntryInEachQuarterOfAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(16 * mib)}
		token := l.grant("k", "web[0]", 0)
		for i := range 900 {
			time.Sleep(2 * time.Second)
			name := fmt.Sprintf("web[%d]", i)
			l.end(events.Released, "k", name, token, 2*time.Second)
			token = l.grantAfter("k", fmt.Sprintf("web[%d]", i+1), 1500*time.Millisecond, heldBy(name, token, 1500*time.Millisecond))
		}
		time.Sleep(longHold)
		l.end(events.Released, "k", "reindex", token, longHold)
		l.grantAfter("k", "late", 20*time.Second, heldBy("reindex", token, 20*time.Second))

		queue := "k had a queue behind several holders for 15 min, and 450 waited for up to 1.5 s"
		wantTexts(t, groupedActivity(l.Store), "granted late", queue, queue)
		wantTexts(t, activity(l.Store, ActivityQuery{From: ago(25 * time.Minute), To: ago(20 * time.Minute), View: View{Group: true}}), queue)
	})
}

func TestStandbysAreNoLongWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i, kind := range []events.Kind{events.Timeout, events.Granted} {
			time.Sleep(time.Hour)
			l.add(events.Event{
				Kind: kind, Key: "leader", Token: uint64(i), Holder: client("web"), Waited: time.Hour,
				Cause: heldBy("first", 99, time.Hour), Standby: true, Unusual: true,
			})
		}
		wantTexts(t, activity(l.Store, ActivityQuery{}))
		want(t, l.Timeline(Query{Limit: 10}))
		got := l.Timeline(Query{Key: "leader", Limit: 10})
		want(t, got, "granted web waited 7200s behind first, 2 attempts")
		if sum := total(got); !got.Events[0].Standby || sum.MaxWait != 0 || sum.Timeout != 0 {
			t.Errorf("got %+v, and the counts %+v", got.Events[0], sum)
		}
	})
}

func TestNothingPushesOutAFailure(t *testing.T) {
	for _, kind := range []events.Kind{events.Timeout, events.Rejected} {
		synctest.Test(t, func(t *testing.T) {
			l, began := locks{Store: New(mib)}, ago(0)
			for minute := range 4 {
				for i := range 700 {
					l.add(events.Event{Kind: kind, Key: fmt.Sprint("k", i%35), Holder: client(fmt.Sprint("web", i)), Waited: time.Second, Unusual: true})
				}
				l.end(events.Expired, "k0", "job", uint64(1+minute), time.Second)
				time.Sleep(time.Minute)
			}
			follower := New(mib)
			copyAll(l.Store, follower, Cursor{})
			for _, s := range []*Store{l.Store, follower} {
				lost, all := activity(s, ActivityQuery{Topics: []Topic{TopicLost}}), activity(s, ActivityQuery{})
				wantTexts(t, lost, "expired job", "expired job", "expired job", "expired job")
				if lost.Since != began || all.FailuresSince != began || all.Since <= began || all.Omitted != 400 || all.OmittedFailures != 0 {
					t.Errorf("%s: complete since %d and %d, %d omitted", kind, lost.Since-began, all.Since-began, all.Omitted)
				}
			}
		})
	}
}

func TestFailuresLeaveRoomForWaitsAndSayWhatIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := locks{Store: New(mib)}, ago(0)
		l.timeout("k", "web", time.Second)
		for range 3 {
			time.Sleep(time.Minute)
			for i := range 610 {
				l.end(events.Expired, fmt.Sprint("k", i), "job", l.grant(fmt.Sprint("k", i), "job", 0), 0)
			}
		}
		waits := activity(l.Store, ActivityQuery{Topics: []Topic{TopicWait}})
		wantTexts(t, waits, "timeout web")
		if waits.Since != began || waits.FailuresSince <= began || waits.OmittedFailures != 30 || l.inKeys+l.log.size() > mib {
			t.Errorf("got %+v in %d bytes", waits, l.inKeys+l.log.size())
		}
	})
}

func TestOmissionsAreSaidAfterTheirCountsAreGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := locks{Store: New(mib)}, ago(0)
		for range keyMinuteMax + 5 {
			l.add(events.Event{Kind: events.Rejected, Key: "k", Unusual: true})
		}
		if got := l.Timeline(Query{Key: "k"}); got.Omitted != 5 || got.Since != began {
			t.Errorf("got %+v", got)
		}
		for range keyMinutes + 1 {
			time.Sleep(time.Minute)
			l.run("k", "web")
			l.run("calm", "web")
		}
		if got := l.Timeline(Query{Key: "k"}); got.Since != began+60e6 || got.FailuresSince != began {
			t.Errorf("complete since %d and %d", got.Since-began, got.FailuresSince-began)
		}
		if got := l.Timeline(Query{Key: "calm"}); got.Since != began {
			t.Errorf("another key is complete since %d", got.Since-began)
		}
	})
}

func TestAPartlyEvictedPileUpSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib / 8)}
		l.holdLong()
		l.drain(0, 200)
		if got := groupedActivity(l.Store).Events; len(got) != 1 || !strings.Contains(got[0].Text, ", and at least ") {
			t.Errorf("got %+v", got)
		}
	})
}

func TestEachIDFindsItsEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.holdLong()
		l.drain(0, 30)
		l.add(events.Event{Kind: events.Skipped, Key: "shop/stock", Holder: client("cron")})
		l.end(events.Released, "shop/stock", "slow clock", l.token+1, 2*time.Millisecond) // its start is corrected
		time.Sleep(time.Minute)
		l.timeout("shop/stock", "patient", time.Minute)
		attempt := l.Timeline(Query{Limit: 1}).Events[0].ID()
		time.Sleep(time.Minute)
		l.timeout("shop/stock", "patient", time.Minute)
		if got := l.Timeline(Query{Limit: 1}).Events[0]; got.ID() != attempt || got.Waited != 120_000 {
			t.Errorf("another attempt has changed the ID %s: %+v", attempt, got)
		}

		follower := New(mib)
		copyAll(l.Store, follower, Cursor{})
		copyJournal(t, l.Store, follower)
		for _, group := range []bool{false, true} {
			for _, e := range l.Timeline(Query{Key: "shop/stock", Limit: 1000, View: View{Group: group}}).Events {
				view := View{ID: e.ID()}
				for _, got := range [][]Event{
					follower.Timeline(Query{Since: ago(0), View: view}).Events,
					follower.Timeline(Query{Key: "shop/stock", Since: ago(0), View: view}).Events,
					activity(follower, ActivityQuery{From: 1, To: 2, View: view}).Events,
				} {
					if len(got) != 1 || got[0].ID() != e.ID() || got[0].Client != e.Client || got[0].At != e.At {
						t.Fatalf("%s: got %+v, want %+v", e.ID(), got, e)
					}
				}
			}
		}

		l.token++
		l.grant("shop/stock", "patient", 0)
		want(t, l.Timeline(Query{Key: "shop/stock", View: View{ID: attempt}}), "granted patient waited 120s, 3 attempts")
		for _, id := range []string{"x", "1", "granted-999", "pile-up-1", "pile-up-", "outage-1", "-", "pile-up-" + attempt} {
			want(t, l.Timeline(Query{View: View{ID: id}}))
			want(t, l.Timeline(Query{View: View{In: id}}))
		}
	})
}

// guessOfFormat2 is a record as 0.3.0 writes it. Don't change it.
const guessOfFormat2 = `{"format":2,"history":{"began":5,"lost":7,"events":[
{"at":30000000,"kind":"timeout","key":"k","client":"web","waited":2000,"behind":{"token":7,"client":"cron","address":"h:1"},"cooling":true}],
"minutes":[{"minute":0,"writer":3,"timeout":4,"kept":1,"omitted":3}]}}`

func TestFormat2KeepsItsGuessButHasNoCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := startWith(t, startWith(t, zipped(guessOfFormat2)).content()).Timeline(Query{Limit: 10})
		want(t, got, "timeout web waited 2s")
		if e := got.Events[0]; *e.Behind != (Holder{7, "cron", "h:1"}) || !e.Cooling || got.FailuresSince != 7 || got.Omitted != 3 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestWaitsOfFormat2AreFoundByTheirHolder(t *testing.T) {
	const record = `{"format":2,"history":{"began":5,"events":[
{"at":300000000,"kind":"timeout","key":"k","client":"web","waited":240000,"behind":{"token":7,"client":"cron"}},
{"at":302000000,"kind":"timeout","key":"k","client":"web","waited":2000}]}}`
	synctest.Test(t, func(t *testing.T) {
		got := startWith(t, zipped(record)).Activity(ActivityQuery{To: ago(0), Text: "cron", Limit: 10}).Events
		if len(got) != 1 || got[0].Waited != 242_000 || got[0].Cause != nil {
			t.Errorf("got %+v, want both attempts as one wait without a cause", got)
		}
	})
}

func TestAWaitThatWasOnlyCountedKeepsItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(8 * mib)}
		full := &events.Cause{Kind: events.CauseQueue, Explains: 5000, Slots: 4}
		const waiters = listedMax + 3*holdersMax
		for token := uint64(1); token <= waiters; token++ {
			l.add(events.Event{Kind: events.Granted, Key: "k", Token: token, Holder: client("pdf"), Waited: 5 * time.Second, Cause: full, Unusual: true})
			time.Sleep(10 * time.Millisecond)
			l.add(events.Event{Kind: events.Released, Key: "k", Token: token, Holder: client("pdf"), Held: 10 * time.Millisecond})
		}
		explained := 0
		for _, e := range l.Timeline(Query{Key: "k", Limit: 2 * waiters}).Events {
			if e.Cause != nil && e.Cause.Slots == full.Slots {
				explained++
			}
		}
		if explained != waiters {
			t.Errorf("%d of %d waits have their cause", explained, waiters)
		}
	})
}
