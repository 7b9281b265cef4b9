package history

import (
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const mib = 1 << 20

// locks adds the events of a lock service to a store.
type locks struct {
	*Store
	token uint64
}

func client(name string) lock.Holder { return lock.Holder{Name: name, Addr: "10.0.0.7:4711"} }

func (l *locks) add(e events.Event) {
	e.At = time.Now()
	l.Add([]events.Event{e}, 0)
}

func (l *locks) grant(key, name string, waited time.Duration) (token uint64) {
	return l.grantAfter(key, name, waited, nil)
}

func (l *locks) grantAfter(key, name string, waited time.Duration, cause *events.Cause) (token uint64) {
	l.token++
	l.add(events.Event{
		Kind: events.Granted, Key: key, Token: l.token, Holder: client(name), Waited: waited, Cause: cause, Unusual: waited >= events.SlowWait,
	})
	return l.token
}

// heldBy returns the cause of a wait that one grant explains.
func heldBy(name string, token uint64, explains time.Duration) *events.Cause {
	ms := units.MillisOf(explains)
	return &events.Cause{Kind: events.CauseHolder, Explains: ms, Client: name, Address: "10.0.0.7:4711", Token: token, Held: ms}
}

func (l *locks) end(kind events.Kind, key, name string, token uint64, held time.Duration) {
	l.add(events.Event{Kind: kind, Key: key, Token: token, Holder: client(name), Held: held, Unusual: kind != events.Released})
}

func (l *locks) timeout(key, name string, waited time.Duration) {
	l.timeoutAfter(key, name, waited, nil)
}

func (l *locks) timeoutAfter(key, name string, waited time.Duration, cause *events.Cause) {
	l.add(events.Event{Kind: events.Timeout, Key: key, Holder: client(name), Waited: waited, Cause: cause, Unusual: true})
}

func ago(d time.Duration) units.Micros { return units.UnixMicros(time.Now().Add(-d)) }

// lines returns the events of a timeline as text.
func lines(t Timeline) (list []string) {
	for _, e := range t.Events {
		line := fmt.Sprintf("%s %s", e.Kind, e.Client)
		if e.Waited > 0 {
			line += fmt.Sprintf(" waited %ds", e.Waited/units.SecondMillis)
		}
		if e.Cause != nil {
			line += " behind " + cmp.Or(e.Cause.Client, string(e.Cause.Kind))
		}
		if e.Text != "" {
			line += ", " + e.Text
		}
		list = append(list, line)
	}
	return list
}

func want(t *testing.T, got Timeline, want ...string) {
	t.Helper()
	if fmt.Sprint(lines(got)) != fmt.Sprint(want) {
		t.Errorf("got\n%q, want\n%q", lines(got), want)
	}
}

func TestRepeatedTimeoutsDontPushOutOtherEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		l.end(events.Forced, "k", "web", l.grant("k", "web", 0), time.Minute)
		for range 60 {
			for i := range 5000 {
				l.timeout(fmt.Sprint("busy-", i%10), "cron", time.Second)
			}
			time.Sleep(time.Minute)
		}
		want(t, l.Timeline(Query{Key: "k", Limit: 10}), "forced web", "granted web")
		if m := l.Timeline(Query{Key: "busy-1", Limit: 1}).Minutes; m[0].Timeout != 500 {
			t.Errorf("counts of a minute: got %+v, want 500 timeouts", m[0])
		}
	})
}

// A client that waits without a limit acquires again after each timeout. The timeline shows one
// wait.
func TestRepeatedAcquiresAreOneWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		start := time.Now()
		first := l.grant("k", "nightly", 0)
		for range 3 {
			time.Sleep(4 * time.Minute)
			l.timeoutAfter("k", "web", 4*time.Minute, heldBy("nightly", first, 4*time.Minute))
			time.Sleep(time.Second)
		}
		l.end(events.Released, "k", "nightly", first, time.Since(start))
		second := l.grant("k", "short", 0)
		time.Sleep(time.Second)
		l.end(events.Released, "k", "short", second, time.Second)
		l.grantAfter("k", "web", time.Second, heldBy("short", second, time.Second))
		want(t, l.Timeline(Query{Key: "k", Limit: 10}),
			"granted web waited 724s behind nightly, 4 attempts", "released short", "granted short", "released nightly", "granted nightly")
		time.Sleep(time.Minute)
		l.timeout("k", "web", time.Second) // a separate wait
		want(t, l.Timeline(Query{Key: "k", Limit: 1}), "timeout web waited 1s")
	})
}

func TestPagesContainEachEventOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		for i := range 20 {
			key := fmt.Sprint("k", i%3)
			l.end(events.Released, key, "web", l.grant(key, "web", 0), 0)
			l.timeout(key, "cron", time.Millisecond)
			time.Sleep(time.Second)
		}
		is := func(client string) func(lock.Holder) bool { return func(h lock.Holder) bool { return h.Is(client) } }
		for _, test := range []struct {
			Query
			count int
		}{
			{Query{Client: is("web")}, 40}, {Query{Client: is("10.0.0.7")}, 60}, {Query{Client: is("cron"), Key: "k0"}, 7}, {Query{Key: "k1"}, 21},
			{Query{}, 20}, {Query{Client: is("10.0.0")}, 0}, {Query{Key: "k1", Since: ago(3500 * time.Millisecond)}, 3},
		} {
			query, count := test.Query, test.count
			seen := map[string]bool{}
			query.Limit = 4
			for {
				page := l.Timeline(query)
				for _, e := range page.Events {
					if seen[e.ID()] {
						t.Errorf("%+v: %s is on two pages", test, e.ID())
					}
					seen[e.ID()] = true
				}
				if query.Before = int64(page.More); page.More == 0 {
					break
				}
			}
			if len(seen) != count {
				t.Errorf("%+v: got %d events, want %d", test, len(seen), count)
			}
		}
	})
}

// Minutes in which this node served have counts, even without events. Others are missing.
func TestMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib)}
		pair := func(key string) { l.end(events.Released, key, "web", l.grant(key, "web", 0), 0) }
		pair("k")
		time.Sleep(time.Minute)
		l.Serving()
		time.Sleep(2 * time.Minute) // another node was the leader, and its history is lost
		pair("other")
		pair("k")
		for key, want := range map[string]string{"": "[2 0 1]", "k": "[1 0 1]", "other": "[1 0 0]", "never": "[0 0 0]"} {
			var got []uint32
			for _, m := range l.Timeline(Query{Key: key}).Minutes {
				got = append(got, m.Granted)
			}
			if fmt.Sprint(got) != want {
				t.Errorf("%q: got the grants per minute %v, want %s", key, got, want)
			}
		}
	})
}

// A restarted node copies everything, even if it has become the leader. Copying twice creates no
// duplicates.
func TestCopyIsComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		a := locks{Store: New(8 * mib)}
		for i := range 3000 {
			key := fmt.Sprint("k", i)
			a.end(events.Expired, key, "web", a.grant(key, "web", 0), time.Second)
			time.Sleep(time.Second)
		}
		b := locks{Store: New(8 * mib), token: 1e6}
		b.end(events.Released, "k2999", "new", b.grant("k2999", "new", 0), 0)
		for range 2 {
			var c Cursor
			for more := true; more; {
				p := a.Part(c)
				c, more = p.Next, p.More
				b.Merge(&p)
			}
		}
		got, all := b.Timeline(Query{Limit: 1e6}), a.Timeline(Query{Limit: 1e6})
		if len(got.Events) != len(all.Events) || got.Since != units.UnixMicros(begun) || len(b.keys)-b.clients.Len() != 3000 {
			t.Errorf("got %d of %d events since %v, %d keys", len(got.Events), len(all.Events), got.Since.Time(), len(b.keys))
		}
		want(t, b.Timeline(Query{Key: "k2999", Limit: 10}), "released new", "granted new", "expired web", "granted web")
		if p := a.Part(Cursor{Events: b.stamp, Keys: b.stamp}); len(p.Events)+len(p.Keys) > 0 {
			t.Errorf("got %d events and %d keys that were already copied", len(p.Events), len(p.Keys))
		}
	})
}

// A key in a later part must have its holders from before the earlier parts.
func TestCopyInPartsHasOldHolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := locks{Store: New(mib)}, New(mib)
		a.run("report", "monday")
		time.Sleep(time.Hour)
		for i := range partHoldings {
			a.run(fmt.Sprint("k", i), "web")
		}
		a.run("report", "tuesday")
		for p := (Part{More: true}); p.More; b.Merge(&p) {
			p = a.Part(p.Next)
		}
		if got := b.Past("report"); len(got) != 2 {
			t.Errorf("got %+v", got)
		}
	})
}

// A node of an older release passes grants on without their details.
func TestDetailsSurviveOlderNodes(t *testing.T) {
	old := Holding{Holder: Holder{Token: 1}, End: events.Released}
	full := old
	full.Details = &events.Details{Outcome: "failed"}
	for _, order := range [][]Holding{{old, full}, {full, old}} {
		s := New(mib)
		s.Merge(&Part{Keys: []KeyPart{{Key: "k", Holders: order}}})
		if got := s.Past("k"); len(got) != 1 || got[0].Details.For("") != *full.Details {
			t.Errorf("got %+v", got)
		}
	}
}

func TestQuickReadersDontDisplaceTheSlowOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := locks{Store: New(mib), token: 100}
		read := func(name string, token uint64, held time.Duration) {
			time.Sleep(time.Second)
			l.add(events.Event{Kind: events.Released, Key: "k", Token: token, Holder: client(name), Held: held, Details: &events.Details{Slots: lock.Unlimited}})
		}
		for i := range uint64(2 * holdersMax) {
			read("quick", 2+i, time.Minute)
		}
		read("slow", 1, time.Hour)
		l.grant("k", "writer", time.Minute)
		want(t, l.Timeline(Query{Key: "k", Limit: 2}), "granted writer waited 60s", "released slow")
	})
}

func TestSkipsAreOrdinaryAndRejectionsAreNot(t *testing.T) {
	s := New(mib)
	r, now := events.New(s.Add), time.Now()
	for range 100 {
		r.AcquireDecided(&service.AcquireEvent{Key: "k", Result: service.AcquireSkipped, At: now})
	}
	r.AcquireDecided(&service.AcquireEvent{Key: "k", Result: service.AcquireRejected, Refused: service.RefusedZone, Holder: client("web"), At: now})
	r.Close()
	want(t, s.Timeline(Query{Limit: 100}), "rejected web, zone")
	if got := s.Timeline(Query{Key: "k", Limit: 100, Result: "not_granted"}); len(got.Events) != skipsMax+1 {
		t.Errorf("not granted: got %q", lines(got))
	}
	if got := s.Timeline(Query{Key: "k", Limit: 100}); len(got.Events) != skipsMax+1 {
		t.Errorf("got %q", lines(got))
	}
}

// BenchmarkKeep measures the cost of storing a grant and its end. This happens outside the lock of
// the service, unlike BenchmarkPair in telemetry/events.
func BenchmarkKeep(b *testing.B) {
	s := New(64 * mib)
	batch := make([]events.Event, 64)
	names := make([]string, 1024)
	for i := range names {
		names[i] = fmt.Sprint("order-", i)
	}
	token := uint64(0)
	for b.Loop() {
		if i := token % 32; i == 0 && token > 0 {
			s.Add(batch, 0)
		}
		key, at := names[token*7919%1024], time.Now()
		batch[2*(token%32)] = events.Event{Kind: events.Granted, Key: key, Token: token + 1, Holder: client("web"), At: at}
		batch[2*(token%32)+1] = events.Event{Kind: events.Released, Key: key, Token: token + 1, Holder: client("web"), At: at}
		token++
	}
}
