package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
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
