package history

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func copyJournal(t *testing.T, from, to *Store) {
	t.Helper()
	for after, more := int64(0), true; more; {
		var rows any
		rows, after, more = from.journal.Changes(after)
		data, err := json.Marshal(rows)
		if err == nil {
			err = to.journal.Merge(data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func (l *locks) beginLeadership(node string) Term {
	leadership := Term{Node: node, From: ago(0)}
	l.extend(&leadership)
	return leadership
}

func (l *locks) extend(leadership *Term) {
	leadership.Until = ago(0)
	l.Served(*leadership)
}

// hold adds a hold that nobody has watched, so only its end is recorded.
func (l *locks) hold(key, name string, held time.Duration) {
	time.Sleep(held)
	l.token++
	l.end(events.Released, key, name, l.token, held)
}

func TestAKeyWithoutAnEntryIsListedCountedAndFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.beginLeadership("a")
		others := func(n int) {
			for range n {
				l.hold(fmt.Sprintf("user:%0100d", l.token), "web", time.Millisecond)
			}
		}
		others(newKeysMax)
		l.hold("order:4711", "first", time.Millisecond)
		l.hold("order:4711", "second", time.Millisecond)
		l.stale("order:4711", l.token, release) // it was sent twice
		got := l.Timeline(Query{Key: "order:4711", Limit: 10})
		want(t, got, "released second", "granted second", "released first", "granted first")
		if sum := total(got); sum.Granted != 2 || sum.Released != 2 || got.Gaps != nil || l.keys["order:4711"] != nil {
			t.Errorf("got %+v, and the gaps %v", sum, got.Gaps)
		}
		found := l.KeysInJournal("4711", func(string) bool { return true })
		if len(found) != 1 || len(l.Past(found[0].Key)) != 2 || l.Programs("sec")["second"] != 1 {
			t.Errorf("found %v and %v", found, l.Programs("sec"))
		}

		held := ago(0)
		others(5000)
		got = l.Timeline(Query{Key: "order:4711", Limit: 10})
		if len(got.Events) > 0 || len(gapsIn(got.Gaps, held, held)) != 1 || got.Counted < held {
			t.Errorf("a forgotten key reads as unused: %+v", got)
		}
	})
}

func TestALongReaderDoesNotHideTheShortOnesFromTheTotals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		time.Sleep(5 * time.Minute)
		for range newKeysMax {
			l.hold(fmt.Sprint("user:", l.token), "web", time.Millisecond)
		}
		l.hold("catalog", "short", time.Millisecond)
		l.end(events.Released, "catalog", "long", 1, 5*time.Minute)

		follower := New(mib)
		copyAll(l.Store, follower, Cursor{})
		copyJournal(t, l.Store, follower)
		for _, s := range []*Store{l.Store, follower} {
			if sum := total(s.Timeline(Query{Key: "catalog"})); sum.Granted != 2 || sum.Released != 2 {
				t.Errorf("got %+v", sum)
			}
		}
	})
}

func TestPagesHaveEveryHoldAndTryOfABusyKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i := range 300 {
			l.hold("k", "web", time.Second)
			l.add(events.Event{Kind: events.FailedTries, Key: "k", Holder: client(fmt.Sprint("api-", i%20)), Tries: 3})
		}
		for _, q := range []Query{{Key: "k", Limit: 7}, {Client: func(h lock.Holder) bool { return h.Is("10.0.0.7") }, ClientText: "10.0.0.7", Limit: 50}} {
			counts := map[events.Kind]uint64{}
			for more := true; more; more = q.Before != 0 {
				page := l.Timeline(q)
				for _, e := range page.Events {
					if e.Tries == nil {
						counts[e.Kind]++
						continue
					}
					counts[e.Kind] += e.Tries.Count
					want(t, l.Timeline(Query{Key: "k", View: View{ID: e.ID()}}), "failed_tries "+e.Client)
				}
				q.Before = int64(page.More)
			}
			if got := fmt.Sprint(counts); got != "map[failed_tries:900 granted:300 released:300]" {
				t.Errorf("got %s", got)
			}
		}
	})
}

// The page of a client token knows its clients only by their connections.
func TestAQueryTellsTheConnectionsOfAHostApart(t *testing.T) {
	leader, follower := locks{Store: New(mib)}, New(mib)
	for i, address := range []string{"10.0.0.7:1", "10.0.0.7:2"} {
		leader.add(events.Event{Kind: events.Released, Key: address, Token: uint64(i + 1), Holder: lock.Holder{Addr: address}})
	}
	copyJournal(t, leader.Store, follower)
	got := follower.Timeline(Query{Client: func(h lock.Holder) bool { return h.Addr == "10.0.0.7:2" }, Limit: 10}).Events
	if len(got) != 2 || got[0].Token != 2 {
		t.Errorf("got %+v", got)
	}
}

func TestAFullRingAndAnOlderLeaderLeaveGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		leadership := l.beginLeadership("new")
		time.Sleep(time.Minute)
		l.extend(&leadership)
		l.Add(nil, 5)
		overflow := units.MicroSpan{From: ago(time.Second), To: ago(0)}
		time.Sleep(time.Minute)
		leadership.Ended = true
		l.extend(&leadership)
		time.Sleep(time.Minute)
		l.Merge(&Part{Began: l.began, Terms: []Term{{Node: "old", From: ago(time.Minute), Until: ago(0), Ended: true}}})
		l.beginLeadership("new")
		older := units.MicroSpan{From: ago(61 * time.Second), To: ago(0)}
		time.Sleep(time.Minute)
		if got := l.Timeline(Query{Key: "k"}); !slices.Equal(got.Gaps, []units.MicroSpan{overflow, older}) || got.TriesSince != 0 {
			t.Errorf("got %+v, want %v and %v", got, overflow, older)
		}
	})
}

func TestAStormOfFailedTriesIsCountedAndEvictsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.beginLeadership("a")
		for range 40 {
			l.hold("order", "web", time.Second)
		}
		r := events.New(l.Add)
		defer r.Close()
		r.Watch(events.Filter{})
		storm := func(tries int, key func(int) string) {
			for i := range tries {
				r.Acquired(&service.AcquireEvent{Key: key(i), Holder: client("api"), Result: service.AcquireTimedOut, At: time.Now()}, "")
			}
			time.Sleep(2 * time.Second)
		}

		storm(30_000, func(int) string { return "report" })
		got := l.Timeline(Query{Key: "report", Limit: 10})
		if len(got.Events) != 1 || got.Events[0].Tries.Count != 30_000 || got.Tries[minuteOf(ago(0))] != 30_000 || got.TriesSince != 0 {
			t.Errorf("got %+v", got)
		}
		for range 4 {
			storm(3000, func(i int) string { return fmt.Sprintf("%0100d", i) })
		}
		got = l.Timeline(Query{Key: "order", Limit: 100})
		if len(got.Events) != 80 || got.Gaps != nil || got.Since != got.Began || len(l.Keys()) != 1 {
			t.Errorf("got %d events, the gaps %v, and %d keys", len(got.Events), got.Gaps, len(l.Keys()))
		}
		if got.TriesSince != ago(2*time.Second) {
			t.Errorf("the tries that were dropped aren't admitted: %d", got.TriesSince)
		}
	})
}

func TestTheNextHoldOfABusyClientDoesNotHideItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.timeout("k", "web", time.Second)
		time.Sleep(time.Second)
		l.hold("k", "web", time.Millisecond)
		want(t, l.Timeline(Query{Key: "k", Limit: 10}), "released web", "granted web", "timeout web waited 1s")
	})
}

func TestAQueueCountsClientsApartFromWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i := range 135 {
			time.Sleep(time.Second)
			l.grantAfter("k", fmt.Sprint("worker-", i%4), 2*time.Second, &events.Cause{Kind: events.CauseQueue})
		}
		if got := groupedActivity(l.Store).Events[0].Text; !strings.Contains(got, "4 clients waited 135 times") {
			t.Error(got)
		}
	})
}

func TestAClosingLimitIsListedButIsNoRejection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.add(events.Event{Kind: events.Gate, Text: "waiters: limit reached", Unusual: true})
		l.add(events.Event{Kind: events.Busy, Key: "k", Holder: client("web"), Text: "waiters", Unusual: true})
		got := groupedActivity(l.Store)
		if len(got.Events) != 2 || got.Counts[TopicRejection] != 2 || got.Cases[TopicRejection] != 1 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestEqualRejectionsAreOneEntryWithTheirTopicsCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i := range 23 {
			l.add(events.Event{Kind: events.Rejected, Key: "k", Holder: client(fmt.Sprintf("web[%d]", i)), Text: "denied", Unusual: true})
			time.Sleep(30 * time.Second)
		}
		if got := groupedActivity(l.Store); len(got.Events) != 1 || got.Events[0].Tries.Count != 23 || got.Counts[TopicRejection] != 23 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestASeriesOfRejectionsIncludesThoseThatWereOnlyCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for range 300 {
			l.add(events.Event{Kind: events.Busy, Key: "k", Holder: client("web[1]"), Text: "key_waiters", Unusual: true})
			time.Sleep(250 * time.Millisecond)
		}
		got := groupedActivity(l.Store)
		if len(got.Events) != 1 || got.Events[0].Tries.Count != 300 || !got.Events[0].Tries.Partial {
			t.Errorf("got %+v", got.Events)
		}
		if len(got.OnlyCounted) != 2 {
			t.Errorf("got %v, want the rest of both minutes", got.OnlyCounted)
		}
	})
}

func TestAnErrorOnlyMarksItsHold(t *testing.T) {
	leader, follower := New(mib), New(mib)
	r := events.New(leader.Add)
	r.Released(&service.ReleaseEvent{Key: "k", Current: true, End: service.End{At: time.Now(), Token: 1, Source: "orders.py:42", Errored: true}}, "")
	r.Close()
	copyJournal(t, leader, follower)
	if got := follower.Past("k"); len(got) != 1 || *got[0].Details != (events.Details{Source: "orders.py:42", Errored: true}) {
		t.Errorf("got %+v", got)
	}
	older := Holding{Holder: Holder{Token: 1}, End: events.Released, Granted: ago(0), Ended: ago(0)}
	follower.Merge(&Part{Keys: []KeyPart{{Key: "k", Holders: []Holding{older}}}})
	if got := follower.Timeline(Query{Key: "k", Limit: 10}).Events; !got[0].Details.For("").Errored {
		t.Errorf("the copy of an older version hides the mark: %+v", got)
	}
	if all := leader.Timeline(Query{Limit: 10}); len(all.Events) > 0 || total(all).Failed+total(all).Succeeded > 0 {
		t.Errorf("got %+v", all)
	}
}

func TestATeamsActivityHasOnlyItsOwnTriesAndHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for _, key := range []string{"shop/1", "payroll/1"} {
			l.add(events.Event{Kind: events.FailedTries, Key: key, Tries: 3})
			l.hold(key, "web", time.Second)
		}
		q := ActivityQuery{From: 1, To: ago(0), Within: scope.Of([]string{"payroll/", "shop/"}, []string{"shop/"})}
		tries := l.Activity(q).Tries
		q.ID = "released-2"
		if others := l.Activity(q).Events; tries != 3 || len(others) > 0 {
			t.Errorf("got %d tries, and %+v", tries, others)
		}
	})
}

func TestOnlyACrashLeavesAGapInTheUnusualEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(mib)
		s.Served(Term{Node: "a", From: ago(9 * time.Minute), Until: ago(8 * time.Minute)})
		s.Served(Term{Node: "b", From: ago(7 * time.Minute), Until: ago(6 * time.Minute), Ended: true})
		s.Served(Term{Node: "c", From: ago(5 * time.Minute), Until: ago(0)})
		crash := []units.MicroSpan{{From: ago(8 * time.Minute), To: ago(7 * time.Minute)}}
		for _, got := range [][]units.MicroSpan{s.Timeline(Query{}).Gaps, s.Activity(ActivityQuery{From: 1, To: ago(0)}).Gaps} {
			if !slices.Equal(got, crash) {
				t.Errorf("got %v, want %v", got, crash)
			}
		}
	})
}
