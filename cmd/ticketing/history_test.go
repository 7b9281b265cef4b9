package main

import (
	"compress/gzip"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
)

func TestHistoryText(t *testing.T) {
	now := time.Date(2030, 5, 1, 12, 10, 0, 0, time.UTC)
	long := time.Hour.Milliseconds()
	nightly := &api.Holder{Client: "nightly", Address: "10.0.0.1:99", Token: "7"}
	all := api.Timeline{
		From: long, CompleteSince: long,
		Events: []api.TimelineEvent{
			{Ago: 3000, Kind: "timeout", Key: "report", Client: "cron", Address: "10.0.0.3:1", Waited: 30_000, Holder: &api.Holder{Address: "10.0.0.2:1"}, Text: "3 attempts"},
			{Ago: 415_000, Kind: "granted", Key: "report", Client: "web\x1b[2J", Address: "10.0.0.2:1", Waited: 125_000, Holder: nightly},
			{Ago: 415_000, Kind: "released", Key: "report", Client: "nightly", Address: "10.0.0.1:99", HeldFor: 600_000},
			{Ago: 480_000, Kind: "expired", Key: "election", Client: "web", HeldFor: 90_000, Outage: &api.Outage{From: 1000, To: 81_000}},
			{Ago: 490_000, Kind: "node_up", Client: "n1", HeldFor: 90_000},
			{Ago: 500_000, Kind: "leader", Client: "n2", Text: "new leader: n2"},
			{Ago: 580_000, Kind: "outage", HeldFor: 80_000, Text: "n1 stopped serving, and n2 took over", Outage: &api.Outage{}},
		},
		Minutes: []api.Minute{{Released: 2, Expired: 1, MaxWait: 125_000}, {Released: 4, Succeeded: 3, Failed: 1, Timeout: 2, Busy: 1}},
	}
	all.Totals = api.TotalsOf(all.Minutes, long, long)
	some := all
	some.CompleteSince, some.Next, some.Totals = 600_000, "x", nil
	golden(t, "history", timelineText(&all, now)+"---\n"+timelineText(&some, now)+"---\n"+timelineText(&api.Timeline{}, now))
}

// history reads all pages, and shows only events after --since.
func TestHistoryPages(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		n := f.node("a")
		n.answers["/timeline?client=web&key=k&since=15m"] = api.Timeline{Events: []api.TimelineEvent{{Ago: 1000, Kind: "granted"}}, Next: "5"}
		n.answers["/timeline?before=5&client=web&key=k&since=15m"] = api.Timeline{Events: []api.TimelineEvent{{Ago: 2000, Kind: "timeout"}, {Ago: 700_000, Kind: "released"}}}
		r := f.run("history", "k", "--since", "10m", "--client", "web", "--node", "a.example:5226")
		if r.code != exitOK || !strings.Contains(r.stdout, "granted") || !strings.Contains(r.stdout, "timeout") || strings.Contains(r.stdout, "released") {
			t.Errorf("got %v", r)
		}
		for _, since := range []string{"0s", "31d", "-1m"} {
			if r := f.run("history", "--since", since, "--node", "a.example:5226"); r.code != exitUsage {
				t.Errorf("--since %s: %v", since, r)
			}
		}
	})
}

func TestOutcomesAndSharedKeysAsText(t *testing.T) {
	week := api.Timeline{From: 7 * 86400e3, CompleteSince: 7 * 86400e3}
	for i, d := range []events.Details{
		{Outcome: "succeeded"}, {Outcome: "failed", ExitCode: 3}, {Outcome: "signalled", Signal: 9}, {Outcome: "cut_short"},
		{ReleasedBy: events.Client{Client: "web", Address: "10.0.0.2:1"}}, {Slots: 5, Note: "two\nlines"},
	} {
		week.Events = append(week.Events, api.TimelineEvent{Ago: int64(i) * 86400e3, Kind: "released", Key: "report", HeldFor: 2000, Details: d})
	}
	holders := []table.Form{
		{Token: "1", Client: "reader", Slots: lock.Unlimited, Note: "a\tb"},
		{Key: "pool", Held: true, Token: "2", Client: "worker", Holders: 2, Slots: 3},
	}
	var list strings.Builder
	printKeys(&list, "KEY", holders[1:])
	golden(t, "history-details", timelineText(&week, time.Date(2030, 5, 9, 2, 0, 0, 0, time.UTC))+"---\n"+
		keyText(&api.KeyDetails{Row: holders[1], Holders: holders})+"---\n"+list.String())
}

func TestSupportHidesTheKeysOfAPastDeadlock(t *testing.T) {
	withCluster(t, func(t *testing.T, f *fakeCluster) {
		deadlock := api.TimelineEvent{Kind: "deadlock", Key: "payroll", Text: `web holds "payroll" and waits for "ledger"`}
		f.node("a").answers["/timeline?local=1&since=24h"] = api.Timeline{Events: []api.TimelineEvent{deadlock}}
		r := f.run("support", "--node", "a.example:5226", "--hash-keys", "--output", "-")
		zip, err := gzip.NewReader(strings.NewReader(r.stdout))
		if err != nil {
			t.Fatal(err, r.stderr)
		}
		archive, _ := io.ReadAll(zip)
		if text := string(archive); !strings.Contains(text, "  deadlock  ") || strings.Contains(text, "payroll") || strings.Contains(text, "ledger") {
			t.Errorf("got %s", archive)
		}
	})
}

func TestHistoryNamesTheOperatorAndThePause(t *testing.T) {
	for target, want := range map[string]string{
		"token 5":                  "by alice, stop, done: stuck",
		"pause_ms 0, token 5":      "by alice, stop, done: stuck",
		"pause_ms 120000, token 5": "by alice, with a pause of 2m, stop, done: stuck",
		"for_ms 120000":            "by alice, with a pause of 2m, stop, done: stuck",
	} {
		e := api.TimelineEvent{Kind: "action", Text: "stop, done: stuck", Operator: &events.Operator{User: "alice", Target: target}}
		if got := details(&e); got != want {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
	}
}

func TestANewServerSaysSinceWhenItRecords(t *testing.T) {
	young := api.Timeline{From: 3600_000, CompleteSince: 600_000, NothingLost: true}
	got := timelineText(&young, time.Date(2030, 5, 1, 12, 10, 0, 0, time.UTC))
	if got != "The server has recorded its history since 12:00:00.\nno events\n" {
		t.Errorf("got %q", got)
	}
}
