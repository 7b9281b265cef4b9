package inspectcmd

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

func TestHistoryText(t *testing.T) {
	now := time.Date(2030, 5, 1, 12, 10, 0, 0, time.UTC)
	long := units.MillisOf(time.Hour)
	nightly := &apitypes.Holder{Client: "nightly", Address: "10.0.0.1:99", Token: "7"}
	all := apitypes.Timeline{
		From: long, CompleteSince: long,
		Events: []apitypes.TimelineEvent{
			{Ago: 3000, Kind: "timeout", Key: "report", Client: "cron", Address: "10.0.0.3:1", Waited: 30_000, Holder: &apitypes.Holder{Address: "10.0.0.2:1"}, Text: "3 attempts"},
			{Ago: 415_000, Kind: "granted", Key: "report", Client: "web\x1b[2J", Address: "10.0.0.2:1", Waited: 125_000, Holder: nightly},
			{Ago: 415_000, Kind: "released", Key: "report", Client: "nightly", Address: "10.0.0.1:99", HeldFor: 600_000},
			{Ago: 420_000, Kind: "granted", Key: "k", Client: "web", Waited: 9000, Cause: (&events.Cause{Kind: events.CauseNoLeader}).Shown()},
			{Ago: 430_000, Kind: "granted", Key: "election", Client: "web", Waited: 900_000, Standby: true, Holder: nightly},
			{Ago: 440_000, Kind: "node_down", Client: "n3", HeldFor: 440_000, Ongoing: true},
			{Ago: 480_000, Kind: "expired", Key: "election", Client: "web", HeldFor: 90_000, Outage: &apitypes.Outage{From: 1000, To: 81_000}},
			{Ago: 490_000, Kind: "node_up", Client: "n1", HeldFor: 90_000},
			{Ago: 500_000, Kind: "leader", Client: "n2", Text: "new leader: n2"},
			{Ago: 580_000, Kind: "outage", HeldFor: 80_000, Text: "n1 stopped serving, and n2 took over", Outage: &apitypes.Outage{}},
		},
		Minutes: []apitypes.Minute{{Released: 2, Expired: 1, MaxWait: 125_000}, {Released: 4, Succeeded: 3, Failed: 1, Timeout: 2, Busy: 1}},
	}
	all.Totals = apitypes.TotalsOf(all.Minutes, long, long)
	some := all
	some.CompleteSince, some.Next, some.Totals = 600_000, "x", nil
	some.FailuresCompleteSince, some.Omitted, some.OmittedFailures = 900_000, 31, 2
	clitest.Golden(t, "history", timelineText(&all, now)+"---\n"+timelineText(&some, now)+"---\n"+timelineText(&apitypes.Timeline{}, now))
}

func TestHistoryPages(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n, now := f.Node("a"), units.UnixMillis(time.Now())
		page := func(kind, next string) apitypes.Timeline {
			return apitypes.Timeline{Now: now, Events: []apitypes.TimelineEvent{{At: now - 1000, Kind: kind}}, Next: next}
		}
		query := fmt.Sprintf("client=web&from=%d&key=k", now-600_000)
		n.Answers["/timeline?client=web&key=k&since=15m"] = apitypes.Timeline{Now: now}
		n.Answers["/timeline?"+query], n.Answers["/timeline?before=5&"+query] = page("granted", "5"), page("expired", "")
		r := f.Run("history", "k", "--since", "10m", "--client", "web", "--node", "a.example:5226")
		if r.Code != exitcode.OK || !strings.Contains(r.Stdout, "granted") || !strings.Contains(r.Stdout, "expired") {
			t.Errorf("got %v", r)
		}
		for _, since := range []string{"0s", "31d", "-1m", "25:00"} {
			if r := f.Run("history", "--since", since, "--node", "a.example:5226"); r.Code != exitcode.Usage {
				t.Errorf("--since %s: %v", since, r)
			}
		}
	})
}

// The server's clock is a minute behind.
func TestHistoryLeadsFromAPileUpToItsWaiters(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		n, now := f.Node("a"), units.UnixMillis(time.Now().Add(-time.Minute))
		const sentence = "reindex held k for 22 s, and 300 waited"
		at := now - 60_000
		pileUp := apitypes.TimelineEvent{Kind: "pile_up", At: at, Key: "k", Text: sentence, PileUp: &apitypes.PileUp{Waiters: 300, Listed: 250, From: at - 22_000}}
		wait := apitypes.TimelineEvent{Kind: "granted", At: at, Key: "k", Waited: 9000, Cause: (&events.Cause{Kind: events.CauseHolder, Client: "reindex"}).Shown()}
		answer := func(omitted int, list ...apitypes.TimelineEvent) apitypes.Timeline {
			story.Tell(list)
			return apitypes.Timeline{Now: now, Events: list, Omitted: omitted}
		}
		n.Answers["/timeline?since=15m"], n.Answers["/timeline?key=k&since=15m"] = answer(0), answer(0)
		n.Answers[fmt.Sprintf("/timeline?from=%d&group=1", now-3600_000)] = answer(0, pileUp)
		n.Answers[fmt.Sprintf("/timeline?from=%d&group=1&key=k&to=%d", at-22_000, at+1000)] = answer(0, pileUp)
		n.Answers[fmt.Sprintf("/timeline?from=%d&key=k&to=%d", at-22_000, at+1000)] = answer(50, wait)

		r := f.Run("history", "--node", "a.example:5226")
		_, command, found := strings.Cut(r.Stdout, "largest pile-up:\n  ticketing ")
		if !found || !strings.Contains(r.Stdout, sentence) || !strings.Contains(r.Stdout, "lacks 50") {
			t.Fatalf("got %v", r)
		}
		args := append(strings.Fields(command), "--node", "a.example:5226")
		r = f.Run(args...)
		for _, want := range []string{sentence, "waited 9 s because reindex held the lock", "not listed: at least 50."} {
			if !strings.Contains(r.Stdout, want) {
				t.Errorf("missing %q: %v", want, r)
			}
		}
		var got historyJSON
		err := json.Unmarshal([]byte(f.Run(append(args, "--json")...).Stdout), &got)
		if err != nil || len(got.Events) != 1 || got.Events[0].Kind != "granted" || len(got.PileUps) != 1 {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}

func TestOutcomesAsText(t *testing.T) {
	week := apitypes.Timeline{From: 7 * 86400e3, CompleteSince: 7 * 86400e3}
	for i, d := range []events.Details{
		{Outcome: "succeeded"}, {Outcome: "failed", ExitCode: 3}, {Outcome: "signalled", Signal: 9}, {Outcome: "cut_short"},
		{ReleasedBy: events.Client{Client: "web", Address: "10.0.0.2:1"}}, {Slots: 5, Note: "two\nlines"},
	} {
		week.Events = append(week.Events, apitypes.TimelineEvent{Ago: units.Millis(i) * 86400e3, Kind: "released", Key: "report", Client: "cron", HeldFor: 2000, Details: d})
	}
	clitest.Golden(t, "history-details", timelineText(&week, time.Date(2030, 5, 9, 2, 0, 0, 0, time.UTC)))
}

// Support archives have this text too, so it must not name the source.
func TestHistoryShowsGapsTriesAndOverlaps(t *testing.T) {
	now := time.Date(2030, 5, 9, 12, 0, 0, 0, time.UTC)
	ms := units.UnixMillis(now)
	late := &history.Late{Request: "release", By: 10_000, At: ms - 20_000, Overlap: &history.Overlap{Client: "checkout"}, Text: "Its release arrived late."}
	all := apitypes.Timeline{
		Now: ms, From: 900_000, CompleteSince: 900_000, Journal: true, Gaps: []apitypes.Span{{From: ms - 62_500, To: ms - 60_500}},
		Totals: &apitypes.Totals{Since: 900_000, FailedTries: 9473},
		Events: []apitypes.TimelineEvent{
			{Kind: "failed_tries", At: ms, Key: "k", Tries: &history.Tries{Count: 9473, From: ms - 48_000}},
			{Kind: "released", Key: "k", Details: events.Details{Errored: true, Source: "orders.py:42"}},
			{Kind: "expired", Ago: 30_000, At: ms - 30_000, Key: "k", Client: "api", Late: late},
		},
	}
	got := strings.Join(strings.Fields(timelineText(&all, now)), " ")
	for _, want := range []string{
		"incomplete from 11:58:57 to 11:59:00.", "9473 times in 48 s", "9473 failed tries, 0 timed out", "ended with an error",
		"possible overlap", "At 11:59:30, api lost k. Its release arrived late.",
	} {
		if !strings.Contains(got, want) || strings.Contains(got, "orders.py") {
			t.Errorf("want %q, and no source:\n%s", want, got)
		}
	}
}

func TestHistoryFoldsRepeatsInTheConsolesWords(t *testing.T) {
	var all apitypes.Timeline
	for i := range units.Millis(3) {
		failed := events.Details{Outcome: "failed", ExitCode: 1}
		rejected := apitypes.TimelineEvent{Ago: 60_000 * i, Kind: "busy", Key: "sale", Client: "web-1 shop[7]", Text: "waiters"}
		run := apitypes.TimelineEvent{
			Ago: 60_000 * i, Kind: "released", Key: "invoices",
			Client: fmt.Sprintf("office cron[%d]", i), HeldFor: 3000 - 1000*i, Details: failed,
		}
		all.Events = append(all.Events, rejected, rejected, run)
	}
	all.Events[len(all.Events)-1].ExitCode = 137
	longKey := strings.Repeat("long/", 25)
	all.Events = append(all.Events, apitypes.TimelineEvent{Ago: 200_000, Kind: "not_current", Key: longKey, Address: "10.0.0.1:99", Text: "release"})
	now := time.Date(2030, 5, 9, 12, 0, 0, 0, time.UTC)
	clitest.Golden(t, "history-repeats", historyText(&all, now, foldedTable(foldByKey))+"---\n"+timelineText(&all, now))
}

func TestManyGapsAreSummedUp(t *testing.T) {
	timeline := apitypes.Timeline{Now: 500_000, From: 500_000}
	for i := range int64(400) {
		timeline.Gaps = append(timeline.Gaps, apitypes.Span{From: units.Millis(1000 * i), To: units.Millis(1000*i) + 1})
	}
	got := gapTimes(&timeline, func(ago units.Millis) string { return ((timeline.Now - ago).Duration()).String() })
	if !strings.HasPrefix(got, "in 395 places from 0s to 6m35s, from 6m35s to 6m36s, ") || strings.Count(got, ",") != namedGaps {
		t.Error(got)
	}
}

// setLastDay sets the events that a support archive gets from a node's history.
func setLastDay(n *clitest.FakeNode, list ...apitypes.TimelineEvent) {
	now := time.Now()
	n.Answers["/timeline?local=1&since=15m"] = apitypes.Timeline{Now: units.UnixMillis(now)}
	query := "/timeline?from=" + unixMillis(now.Add(-24*time.Hour))
	day := apitypes.Timeline{Now: units.UnixMillis(now), Events: list}
	n.Answers[query+"&local=1"], n.Answers[query+"&group=1&local=1"] = day, day
}

func TestSupportHidesTheKeysOfAPastDeadlockAndOverlap(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		deadlock := apitypes.TimelineEvent{Kind: "deadlock", Key: "payroll", Text: `web holds "payroll" and waits for "ledger"`}
		lost := apitypes.TimelineEvent{Kind: "expired", Key: "payroll", Details: events.Details{Source: "ledger.py:7"}, Late: new(history.Late)}
		lost.Words = apitypes.Words{Title: "expired", Text: "a sentence that names payroll"}
		n := f.Node("a")
		setLastDay(n, deadlock, lost)
		n.Answers["/audit?limit=200"] = map[string]any{"words": apitypes.Words{Notes: []string{`"} Host: ledger.`}}}
		r := f.Run("support", "--node", "a.example:5226", "--hash-keys", "--output", "-")
		zip, err := gzip.NewReader(strings.NewReader(r.Stdout))
		if err != nil {
			t.Fatal(err, r.Stderr)
		}
		archive, _ := io.ReadAll(zip)
		if text := string(archive); !strings.Contains(text, "  deadlock  ") || strings.Contains(text, "payroll") || strings.Contains(text, "ledger") {
			t.Errorf("got %s", archive)
		}
	})
}

func TestSupportHidesASecretThatHistoryWouldWrap(t *testing.T) {
	clitest.WithCluster(t, Commands, func(t *testing.T, f *clitest.FakeCluster) {
		action := apitypes.TimelineEvent{Kind: "action", Text: "PASSWORD=" + strings.Repeat("sesame ", 30)}
		setLastDay(f.Node("a"), action)
		r := f.Run("support", "--node", "a.example:5226", "--output", "-")
		zip, err := gzip.NewReader(strings.NewReader(r.Stdout))
		if err != nil {
			t.Fatal(err, r.Stderr)
		}
		archive, _ := io.ReadAll(zip)
		if text := string(archive); !strings.Contains(text, "PASSWORD=") || strings.Contains(text, "sesame") {
			t.Error("the archive lacks the action, or has its secret")
		}
	})
}

func TestANewServerSaysSinceWhenItRecords(t *testing.T) {
	young := apitypes.Timeline{From: 3600_000, CompleteSince: 600_000, NothingLost: true}
	got := timelineText(&young, time.Date(2030, 5, 1, 12, 10, 0, 0, time.UTC))
	if got != "The server has recorded its history since 12:00:00.\nno events are recorded\n" {
		t.Errorf("got %q", got)
	}
}

func TestCountsThatAreGoneAreNotZero(t *testing.T) {
	past := apitypes.Timeline{From: 7200_000, To: 6600_000, CompleteSince: 9000_000, Totals: apitypes.TotalsOf(nil, 7200_000, 1800_000)}
	got := timelineText(&past, time.Date(2030, 5, 1, 14, 0, 0, 0, time.UTC))
	if got != "The server has counts only since 13:30:00, so this range's totals are unknown.\nno events are recorded\n" {
		t.Errorf("got %q", got)
	}
}

func TestHistorySearchesForPatternsAndPrograms(t *testing.T) {
	for want, args := range map[string][2]string{
		"client=web-1&key=order%3A1": {"order:1", "web-1"}, "match=order%3A%2A&program=web-%2A+app": {"order:*", "web-* app"},
		"key=a%3Fb&program=unnamed": {"a?b", "unnamed"},
	} {
		if got := historyFilter(args[:1], args[1]).Encode(); got != want {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}
