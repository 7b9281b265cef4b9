package history

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

func (l *locks) stale(key string, token uint64, request string) {
	l.add(events.Event{Kind: events.NotCurrent, Key: key, Token: token, Holder: client("frozen"), Text: request, Unusual: true})
}

// expire lets the grant with the token 100 expire.
func (l *locks) expire(slots uint32) {
	const lease = 15 * time.Second
	time.Sleep(lease)
	l.token = 100
	l.add(events.Event{
		Kind: events.Expired, Key: "k", Token: l.token, Holder: client("frozen"), Held: lease, Lease: lease, Unusual: true,
		Details: &events.Details{Slots: slots},
	})
}

func (l *locks) late() *Late {
	return activity(l.Store, ActivityQuery{From: 1, To: ago(0), View: View{ID: "expired-100"}}).Events[0].Late
}

func TestOnlyAConflictingHolderOverlaps(t *testing.T) {
	const shared = lock.Unlimited
	type other struct {
		token    uint64
		slots    uint32
		from, to time.Duration // in seconds after the expiry; the late release comes after 10
	}
	for name, test := range map[string]struct {
		slots  uint32
		others []other
		want   uint64
	}{
		"nobody":                        {0, nil, 0},
		"the first of two":              {0, []other{{101, 0, 0, 2}, {102, 0, 2, 4}}, 101},
		"one that ends later":           {0, []other{{101, 0, 9, 15}}, 101},
		"one that begins later":         {0, []other{{101, 0, 11, 12}}, 0},
		"a reader after a writer":       {0, []other{{101, shared, 1, 2}}, 101},
		"readers":                       {shared, []other{{101, shared, 1, 5}, {99, shared, -20, 6}}, 0},
		"a writer after readers":        {shared, []other{{101, shared, 1, 2}, {102, 0, 3, 4}}, 102},
		"a semaphore with a spare slot": {2, []other{{101, 2, 1, 2}, {102, 2, 2, 4}}, 0},
		"a full semaphore":              {2, []other{{101, 2, 1, 2}, {99, 2, -20, 6}}, 101},
		"another holder's lower limit":  {3, []other{{101, 3, 1, 2}, {99, 2, -20, 6}}, 101},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib)}
			l.expire(test.slots)
			for _, o := range test.others {
				end := events.Event{Kind: events.Released, Key: "k", Token: o.token, Held: (o.to - o.from) * time.Second, Details: &events.Details{Slots: o.slots}}
				time.AfterFunc(o.to*time.Second, func() { l.add(end) })
			}
			for range 2 { // the second is a resend
				time.Sleep(10 * time.Second)
				l.stale("k", 100, release)
			}
			got, overlaps := l.late(), test.want != 0
			if got.By != 10_000 || strings.Contains(got.Text, "may have overlapped") != overlaps || overlaps && got.Overlap.Token != test.want {
				t.Errorf("%s: got %+v, %+v", name, got, got.Overlap)
			}
		})
	}
}

func TestTheReleaseSaysHowLateTheWorkEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.expire(0)
		l.add(events.Event{Kind: events.NotCurrent, Key: "k", Token: 100, Text: release, Unusual: true}) // by an admin
		if got := l.late(); got != nil {
			t.Errorf("the holder was silent: %+v", got)
		}
		time.Sleep(time.Second)
		for range 2 * keyMinuteMax { // so the log has no room for the release
			l.stale("k", 100, renewal)
		}
		const want = "Its renewal arrived 1 s after the lease had expired. " +
			"No conflicting holder is recorded for the time in which this client may have worked without the lock."
		if got := l.late().Text; got != want {
			t.Error(got)
		}
		l.hold("k", "next", 2*time.Second)
		l.stale("k", 100, release)
		if got := l.late().Text; got != "Its release arrived 3 s after the lease had expired. Meanwhile, next had the lock, so their work may have overlapped." {
			t.Error(got)
		}
		for _, e := range l.Timeline(Query{Key: "k", Limit: 100}).Events {
			if e.Client == "" && e.Late != nil {
				t.Errorf("the admin's request is shown as the holder's: %+v", e)
			}
		}
	})
}

func TestOnlyAnOutageInItsWayExcusesALateRelease(t *testing.T) {
	const due, arrived = 100e6, 160e6
	for name, test := range map[string]struct {
		outages []Outage
		want    bool
	}{
		"all the time":      {[]Outage{{From: 95e6, To: 158e6}}, true},
		"one after another": {[]Outage{{From: 95e6, To: 120e6}, {From: 123e6, To: 158e6}}, true},
		"long over":         {[]Outage{{From: 95e6, To: 102e6}}, false},
		"already too late":  {[]Outage{{From: 150e6, To: 158e6}}, false},
		"afterward":         {[]Outage{{From: 161e6, To: 170e6}}, false},
	} {
		if got := explainDelay(test.outages, due, arrived); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestALateReleaseAfterAFailoverStaysUncertain(t *testing.T) {
	for _, copied := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			old, next := locks{Store: New(mib)}, locks{Store: New(mib)}
			leadership := old.beginLeadership("a")
			copyAll(old.Store, next.Store, Cursor{})
			old.expire(0)
			old.extend(&leadership)
			if copied {
				copyAll(old.Store, next.Store, Cursor{})
				copyJournal(t, old.Store, next.Store)
			}
			time.Sleep(4 * time.Second)
			next.beginLeadership("b")
			time.Sleep(2 * time.Second)
			next.add(events.Event{
				Kind: events.NotCurrent, Key: "k", Token: 100, Holder: client("frozen"), Text: release, Unusual: true,
				Lease: 15 * time.Second, Unrenewed: 17 * time.Second,
			})

			q := Query{Key: "k", Limit: 1}
			if got := next.Timeline(q).Events[0].Late; !got.MaybeDelayed || !strings.Contains(got.Text, "It isn't known whether") {
				t.Errorf("got %+v", got)
			}
			q.Holders = func(string) []Holding {
				return []Holding{{Holder: Holder{Token: 101, Client: "next"}, Granted: ago(time.Second)}}
			}
			got := next.Timeline(q).Events[0].Late
			if fmt.Sprint(got.Overlap) != "&{next  101}" || !strings.HasSuffix(got.Text, "so it may have been sent in time.") {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestAnOverlapEndsWhenTheWorkDid(t *testing.T) {
	running := events.Details{GaveUp: true, StillRunning: true}
	for name, test := range map[string]struct {
		next     time.Duration // when the next hold begins after the expiry; the releases come after 10 s
		releases []events.Details
		overlaps bool
		text     string
	}{
		"in time":                    {0, []events.Details{{Idle: 10_800}}, false, "nothing overlapped"},
		"given up":                   {0, []events.Details{{Idle: 10_800, GaveUp: true}}, false, "the work may be unfinished"},
		"just too late":              {0, []events.Details{{Idle: 9_999}}, true, "up to 1 ms after the lock did"},
		"before the next holder":     {5 * time.Second, []events.Details{{Idle: 6000}}, false, "No conflicting holder"},
		"copies that were held up":   {0, []events.Details{{Idle: 1}, {Idle: 10_800}, {Idle: 5000}}, false, "nothing overlapped"},
		"resends that prove nothing": {0, append(make([]events.Details, copiesMax), events.Details{Idle: 10_800}), false, "stopped"},
		"still running":              {12 * time.Second, []events.Details{running}, true, "may still have been running"},
		"no longer running":          {12 * time.Second, []events.Details{running, {Idle: 1}}, false, "No conflicting holder"},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib)}
			l.expire(0)
			time.AfterFunc(test.next+time.Second, func() { l.add(events.Event{Kind: events.Released, Key: "k", Token: 101, Held: time.Second}) })
			time.Sleep(10 * time.Second)
			for range keyMinuteMax { // so only the journal has the releases
				l.stale("k", 100, renewal)
			}
			for _, d := range test.releases {
				l.add(events.Event{Kind: events.NotCurrent, Key: "k", Token: 100, Holder: client("frozen"), Text: release, Unusual: true, Details: &d})
			}
			time.Sleep(5 * time.Second)
			got := l.late()
			if (got.Overlap != nil) != test.overlaps || !strings.Contains(got.Text, test.text) {
				t.Errorf("%s: got %+v", name, got)
			}
		})
	}
}

func TestALockThatWasGivenUpInAnOutageIsItsVictim(t *testing.T) {
	for _, running := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib), token: 100}
			l.served(time.Now(), []leadership{{"a", 0, 100}, {"b", 160, 200}})
			time.Sleep(161 * time.Second)
			l.add(events.Event{
				Kind: events.Released, Key: "k", Token: 100, Holder: client("shop"), Unusual: true, Held: time.Minute,
				Lease: 15 * time.Second, Unrenewed: 4 * time.Second, Details: &events.Details{GaveUp: true, StillRunning: running},
			})
			l.hold("k", "next", time.Second)
			lost := activity(l.Store, ActivityQuery{From: 1, To: ago(0), Topics: []Topic{TopicLost}}).Events
			if len(lost) != 1 || lost[0].Outage == nil || (lost[0].Late != nil && lost[0].Late.Overlap != nil) != running {
				t.Errorf("running %v: got %+v", running, lost)
			}

			other := New(mib)
			copyJournal(t, l.Store, other)
			if d := other.Past("k")[1].Details.For(""); !d.GaveUp || d.StillRunning != running {
				t.Errorf("the journal has %+v", d)
			}
		})
	}
}

func TestABurstOfOverlapsIsListedOnceInParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(8 * mib)}
		const burst = minuteMax/2 + 10 // the log has no room for the last requests
		for i := range burst {
			key := fmt.Sprint("order:", i)
			l.token++
			lost := l.token
			l.add(events.Event{Kind: events.Expired, Key: key, Token: lost, Holder: client("frozen"), Unusual: true})
			l.hold(key, "next", time.Millisecond)
			l.stale(key, lost, renewal)
			time.Sleep(time.Millisecond)
			l.stale(key, lost, release)
		}
		found, parts := 0, 0
		for after := units.Micros(1); after < ago(0); parts++ {
			var list []Event
			list, after = l.Overlaps(after, ago(0), func(string) []Holding { return nil })
			found += len(list)
		}
		if found != burst || parts < 2 {
			t.Errorf("got %d overlaps in %d parts, want %d in several", found, parts, burst)
		}
	})
}

func TestAnExpirySaysWhenItsHolderWasLastHeardFrom(t *testing.T) {
	for want, test := range map[string]struct {
		renewals uint64
		outages  []Outage
	}{
		"when it acquired the lock, 50 s":           {},
		"20 s after it acquired the lock, and 30 s": {1, []Outage{{From: 55e6, To: 60e6}}},
		"15 s after it acquired the lock, and 35 s": {1, []Outage{{From: 80e6, To: 85e6}}},
	} {
		list := []Event{{At: 100e6, Kind: events.Expired, Held: 50_000, Lease: 30_000, Unrenewed: 30_000, Renewals: test.renewals}}
		nameOutages(list, test.outages)
		if got := list[0].LastHeard(); got != "Its holder was last heard from "+want+" before the expiry." {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheEndOfAReservationBlamesNeitherItsHolderNorAnOutage(t *testing.T) {
	list := []Event{{At: 1000e6, Kind: events.Expired, Held: 600_000, Lease: 600_000, Unrenewed: 600_000, Renewals: 1}}
	nameOutages(list, []Outage{{From: 500e6, To: 990e6}})
	if got := list[0].LastHeard(); got != "It was a reservation, which ended without a release." || list[0].Outage != nil {
		t.Errorf("got %q and the outage %v", got, list[0].Outage)
	}
}

func TestWorkThatWasStillRunningIsNeverCleared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.expire(0)
		late := events.Event{Kind: events.NotCurrent, Key: "k", Token: 100, Holder: client("frozen"), Text: release, Unusual: true}
		late.Details = &events.Details{GaveUp: true, StillRunning: true}
		l.add(late)
		time.Sleep(time.Minute)
		l.hold("k", "next", time.Second)
		if got := l.late().Text; !strings.HasSuffix(got, "may have overlapped with a later holder's.") {
			t.Error(got)
		}
		late.Details = &events.Details{GaveUp: true}
		l.add(late)
		if got := l.late(); got.Overlap == nil {
			t.Errorf("after the end of the work: got %+v", got)
		}
	})
}

func TestAStaleReleaseIsLateOnlyIfTheLockWasLost(t *testing.T) {
	for end, want := range map[events.Kind]int{events.Released: 0, events.Forced: 1} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib), token: 100}
			l.end(end, "k", "frozen", 100, time.Second)
			l.hold("k", "next", time.Second)
			time.Sleep(time.Second)
			l.stale("k", 100, release)
			got, _ := l.Overlaps(0, ago(0), func(string) []Holding { return nil })
			if len(got) != want || want > 0 && !strings.Contains(got[0].Late.Text, "2 s after the forced release") {
				t.Errorf("%v: got %+v", end, got)
			}
			resend := Event{At: ago(0), Kind: events.NotCurrent, Key: "k", Token: 100, Text: release}
			if e := l.lossOf(&resend, nil); e.isLate() != (want > 0) {
				t.Errorf("%v: got %+v", end, e)
			}
		})
	}
}

func TestTooManyLaterReadersLeaveAnOverlapUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(16 * mib)}
		l.expire(lock.Unlimited)
		for i := range uint64(successorsMax + 1) {
			time.Sleep(time.Millisecond)
			l.add(events.Event{Kind: events.Released, Key: "k", Token: 101 + i, Details: &events.Details{Slots: lock.Unlimited}})
		}
		l.stale("k", 100, release)
		if got := l.late().Text; !strings.Contains(got, "It isn't known whether") {
			t.Error(got)
		}
	})
}

func TestRepeatedStaleRenewalsDoNotFillTheJournal(t *testing.T) {
	l := locks{Store: New(mib)}
	for range 10 {
		l.stale("k", 100, renewal)
	}
	records := 0
	for range l.journal.Oldest(journal.Filter{Key: "k"}) {
		records++
	}
	if records != 1 {
		t.Errorf("got %d records, want 1", records)
	}
}

func TestALateReleaseExplainsTheExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.expire(0)
		for range 2 * keyMinuteMax { // so only the journal has the release
			l.stale("k", 100, renewal)
		}
		l.add(events.Event{
			Kind: events.NotCurrent, Key: "k", Token: 100, Holder: client("frozen"), Text: release, Unusual: true,
			Details: &events.Details{GaveUp: true, Loss: events.Loss(wire.LossStalled), LossTime: 21_000},
		})
		expiry := activity(l.Store, ActivityQuery{From: 1, To: ago(0), View: View{ID: "expired-100"}}).Events[0]
		if got := expiry.WhyLost(); got != "The holder couldn't renew the lock, because its process stood still for 21 s." {
			t.Errorf("got %q", got)
		}
	})
}
