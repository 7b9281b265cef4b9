package api

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

func TestEachLostMajorityKeepsItsCauseAmongFailovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(100))()
		serve := func(node string, after time.Duration, down ...string) {
			lost := time.Now()
			time.Sleep(after)
			from := time.Now()
			for i := range 120 {
				time.Sleep(time.Second)
				term := history.Term{Node: node, From: units.UnixMicros(from), Until: units.UnixMicros(time.Now())}
				w.api.Memory.History.Served(term)
				if i != 2 {
					continue
				}
				w.get("/problems", new(any)) // before the leader has copied what the others saw
				for _, id := range down {
					who, why := lock.Holder{Name: id}, history.UnreachableFrom+"the survivor"
					w.api.Events.Add(events.Event{At: lost, Kind: events.NodeDown, Holder: who, Text: why})
					w.api.Events.Add(events.Event{At: from, Kind: events.NodeUp, Holder: who})
				}
			}
		}
		serve("a", 0)
		serve("c", 72*time.Second, "a", "b")
		serve("b", 3*time.Second)
		serve("b", 40*time.Second, "b", "c")
		serve("a", 2*time.Second)

		causes := map[string]string{
			"a, b": "granted for 1 min 12 s. Nodes a and b were unreachable, so the cluster lost its majority.",
			"b, c": "granted for 40 s. Nodes b and c were unreachable, so the cluster lost its majority.",
			"c, b": "and a took over. No locks were granted for 5 s in total.",
		}
		for _, later := range []time.Duration{0, 2 * time.Hour} {
			time.Sleep(later)
			var list problemList
			w.get("/problems?since=24h", &list)
			var found int
			for _, row := range list.Rows {
				page := w.pageOf(row)
				if page.Advice == "" {
					t.Errorf("%s has no advice", row.ID)
				}
				if row.Kind != "outage" {
					continue
				}
				found++
				isFailover := row.Where == "c, b"
				isWorded := strings.Contains(row.Summary, causes[row.Where]) && causes[row.Where] != ""
				if !isWorded || isFailover != strings.Contains(page.Advice, "failover") {
					t.Errorf("after %s: %s: %s %s", later, row.Where, row.Summary, page.Advice)
				}
			}
			if found != len(causes) {
				t.Errorf("after %s: got %+v", later, list.Rows)
			}
		}

		var past apitypes.Activity
		w.get("/activity?since=24h&kind=outage", &past)
		if len(past.Entries) != 4 {
			t.Fatalf("got %+v", past.Entries)
		}
		for i, want := range []string{"a took over", "nodes b and c were", "b took over", "nodes a and b were"} {
			if got := past.Entries[i].Event.Text; !strings.Contains(got, want) {
				t.Errorf("History says %q, want %q", got, want)
			}
		}
	})
}

// burst is some harms of one client. Its key may have a verb for the number of each.
type burst struct {
	key, client string
	n           int
}

func TestARowCountsEachHarmOfABurst(t *testing.T) {
	failed := &events.Details{Outcome: lock.Failed.String(), ExitCode: 1}
	rejection := events.Event{Kind: events.Busy, Text: service.RefusedKeyWaiters.String()}
	twoKeys := []burst{{"burst", "api cart", 700}, {"cli", "vm true", 29}}
	var manyKeys []burst
	for i := range 40 {
		manyKeys = append(manyKeys, burst{fmt.Sprint("order:", i), "api cart", 30 + i})
	}
	for name, c := range map[string]struct {
		harm   events.Event
		topic  history.Topic
		bursts []burst // the first has the main client and key
	}{
		"rejections":             {rejection, history.TopicRejection, twoKeys},
		"rejections of 40 keys":  {rejection, history.TopicRejection, manyKeys},
		"rejections of new keys": {rejection, history.TopicRejection, []burst{{"order:%d", "api cart", 1500}}},
		"an unrecorded client": {
			rejection, history.TopicRejection, []burst{{"burst", "api cart", 700}, {"burst", "vm true", 29}},
		},
		"timeouts":    {events.Event{Kind: events.Timeout, Waited: 2 * time.Second}, history.TopicWait, twoKeys},
		"failed runs": {events.Event{Kind: events.Released, Details: failed}, history.TopicFailure, twoKeys},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			time.Sleep(70 * time.Second)
			var total int
			for at := range c.bursts {
				b := c.bursts[len(c.bursts)-1-at] // so the log is full when the main client comes
				for i := range b.n {
					total++
					e := c.harm
					e.Key, e.Unusual = strings.Replace(b.key, "%d", fmt.Sprint(i), 1), true
					e.Holder = lock.Holder{Name: fmt.Sprintf("%s[%d]", b.client, i), Addr: "10.0.0.1:4000"}
					if e.Kind == events.Released {
						e.Token = uint64(total)
					}
					w.api.Events.Add(e)
					time.Sleep(10 * time.Millisecond)
				}
			}
			time.Sleep(time.Minute)

			var list problemList
			w.get("/problems", &list)
			var listed int64
			var largest problemRow
			for _, row := range list.Rows {
				listed += row.Count
				if row.Count > largest.Count {
					largest = row
				}
			}
			if listed != int64(total) || largest.AtLeast {
				t.Fatalf("%s: want %d, got %q", name, total, convertAll(list.Rows, problemRow.line))
			}
			page, main := w.pageOf(largest), c.bursts[0]
			if page.Clients[0] != main.client || len(c.bursts) == 2 && page.Keys[0] != main.key {
				t.Errorf("%s: got the clients %q and the keys %q", name, page.Clients, page.Keys)
			}
			var past apitypes.Activity
			w.get("/activity?since=1h", &past)
			if past.Cases[c.topic] != total {
				t.Errorf("%s: History has %v, want %d", name, past.Cases, total)
			}
		})
	}
}

func TestAPauseExplainsOnlyTheRunsThatItSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		defer w.judgeInto(problems.NewStore(100))()
		keys := strings.Fields("backup export import invoices mail prune report tax")
		startAll := func() {
			for _, key := range keys {
				c := w.pod("db1 " + key)
				o := wire.Options{Job: true, Schedule: "* * * * *", Zone: "UTC", SkipPaused: true}
				o.Start = uint64(time.Now().UnixMilli())
				x := &wire.Fields{Claim: newClaim(), Attempt: 1, Options: o}
				x.Clock = o.Start
				w.service.Acquire(c, service.Acquire{Key: key, Lease: time.Minute, Ext: x})
				if k := w.service.Key(key); k.Held {
					w.endRun(c, key, k.Token, wire.Options{Outcome: wire.OutcomeSucceeded})
				}
			}
		}
		pauseAll := func(reason string, length time.Duration) {
			for _, key := range keys {
				w.service.Pause(key, length, "bob", reason, func(error) {})
				e := events.Event{Kind: events.Action, Key: key, Text: "pause-job, done: " + reason}
				e.Operator = &events.Operator{User: "bob", Target: fmt.Sprint("for_ms ", length.Milliseconds())}
				w.api.Events.Add(e)
			}
		}
		time.Sleep(time.Minute + time.Second)
		startAll()
		time.Sleep(30 * time.Second)
		pauseAll("first", 2*time.Minute)
		time.Sleep(12*time.Minute + 40*time.Second) // no host starts the jobs at 12 scheduled times
		pauseAll("second", time.Hour)
		startAll()
		time.Sleep(2 * time.Minute)

		var list problemList
		w.get("/problems", &list)
		blamed := map[string]int64{}
		for _, row := range list.Rows {
			for _, cause := range []string{"first", "second", "No host started"} {
				if row.Title == "Runs missed" && strings.Contains(row.Summary, cause) {
					blamed[cause] += row.Count
					if row.Current != (cause == "second") {
						t.Errorf("only the runs that the current pause skips go on, but got %s", row.line())
					}
				}
			}
		}
		if !maps.Equal(blamed, map[string]int64{"No host started": 8 * 12, "second": 8}) {
			t.Errorf("got %q", convertAll(list.Rows, problemRow.line))
		}
	})
}

func TestAnOverlapSaysWhetherItWasWithinOneProcess(t *testing.T) {
	for successor, want := range map[string]string{
		"web-1 billing[77]": "a later request of the same process had the lock",
		"web-1 billing[78]": "a process of the same name had the lock",
		"web-2 billing[77]": "web-2 billing had the lock",
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			late, next := w.pod("web-1 billing[77]"), w.pod(successor)
			tokens := map[string]uint64{}
			for i := range 30 {
				key := fmt.Sprint("invoice:", i)
				w.acquire(late, key, 0)
				tokens[key] = w.service.Key(key).Token
			}
			time.Sleep(65 * time.Second)
			for key, token := range tokens {
				w.acquire(next, key, 0)
				time.Sleep(time.Second)
				w.service.Release(late, key, token)
				w.release(next, key)
			}
			time.Sleep(time.Minute)
			if row := w.rowTitled("Possible overlap"); row.Count != 30 || !strings.Contains(row.Summary, want) {
				t.Errorf("%s: got %q", successor, row.line())
			}
		})
	}
}

func TestAJobsProblemLinksToItsOwnHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.failWith("backup", "")
		time.Sleep(5 * time.Second)
		if got := fmt.Sprint(w.rowTitled("Job failed").Links); !strings.Contains(got, "&key=backup&kind=failure") {
			t.Errorf("got %s", got)
		}
	})
}
