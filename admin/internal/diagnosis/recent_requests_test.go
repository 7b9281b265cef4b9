package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

func spanAt(from, to int) requests.Span { return requests.Span{From: atSecond(from), To: atSecond(to)} }

func changeFacts(changes []requests.Change) []recent.Fact {
	v := newReview(&Past{Requests: &requests.Report{Changes: changes}})
	v.addChanges()
	return v.Facts
}

func TestChangesAreGroupedAndOnlyHarmfulOnesAreProblems(t *testing.T) {
	change := func(kind, pattern string, from, to int64, harmful bool) requests.Change {
		span := requests.Span{From: 1000 * from, To: 1000 * to}
		return requests.Change{Span: span, Kind: kind, Pattern: pattern, Harmful: harmful, Steps: []int64{7}, Step: 1000}
	}
	var got []string
	for _, f := range changeFacts([]requests.Change{
		change("rate", "cart:*", 100, 160, false), change("wait", "cart:*", 100, 170, true), change("failed", "cart:*", 110, 160, true),
		change("failed", "cart:*", 500, 560, true), change("wait", "user:*", 300, 370, false),
	}) {
		got = append(got, fmt.Sprintln(f.Headline, f.Neutral, f.Row(0, 600_000).Count, f.Links[0].Page))
	}
	want := "Requests failed: cart:* false 14 requests?incident=110000-160000&pattern=cart%3A%2A\n" +
		"Longer waits: user:* true 7 requests?incident=300000-370000&pattern=user%3A%2A\n"
	if strings.Join(got, "") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAHolderIsNotBlamedForASlowServer(t *testing.T) {
	span := requests.Span{From: 300_000, To: 360_000}
	facts := changeFacts([]requests.Change{
		{Span: span, Kind: "commit", Harmful: true},
		{Span: span, Kind: "failed", Pattern: "tenant/*", Holder: "syncd", Harmful: true},
	})
	if len(facts) != 2 || strings.Contains(fmt.Sprint(facts), "syncd") {
		t.Errorf("got %+v", facts)
	}
}

func TestAFactHasOneLinePerProgramAndEndsWithTheHolder(t *testing.T) {
	facts := changeFacts([]requests.Change{
		{Kind: "failed", Program: "db-* sync", Client: "db-1 sync", Holder: "db-1 sync", Count: 213, Text: "213 failed."},
		{Kind: "failed", Program: "web-* shop", Client: "web-2 shop", Holder: "db-1 sync", Count: 80, Text: "80 failed."},
		{Kind: "rate", Program: "db-* sync", Client: "db-1 sync", Text: "Requests rose."},
		{Kind: "wait", Program: "export", Client: "export", Text: "Waits rose."},
	})
	want := "web-* shop: 80 failed. This mostly affected web-2 shop. The holder was mostly db-1 sync.\n" +
		"export: Waits rose.\n" +
		"db-* sync: 213 failed. This mostly affected db-1 sync. The holder was mostly the same client. Requests rose."
	if len(facts) != 1 || facts[0].Detail != want {
		t.Errorf("got %+v, want %q", facts, want)
	}
}

func TestOnlyARolloutOfTheHolderIsMentioned(t *testing.T) {
	for holder, want := range map[string]bool{"hooks": true, "billing": false} {
		facts := changeFacts([]requests.Change{
			{Kind: "failed", Pattern: anyKey, Program: "hooks", Holder: holder, Rollout: 1, Harmful: true},
			{Kind: "wait", Pattern: "customer:*", Program: "hooks", Rollout: 1, Harmful: true},
		})
		if len(facts) != 1 || facts[0].Where != "customer:*" || strings.Contains(facts[0].Summary, "rollout") != want {
			t.Errorf("with the holder %s, got %+v", holder, facts)
		}
	}
}

func TestACurrentProblemIsNotBlamedOnAnEarlierHolder(t *testing.T) {
	failures := func(holder string, from, count int64) requests.Change {
		span := requests.Span{From: from, To: from + 1000}
		return requests.Change{Span: span, Kind: "failed", Pattern: "k", Holder: holder, Harmful: true, Count: count, Steps: []int64{count}, Step: 1000}
	}
	earlier, current := failures("backup", 1000, 90), failures("reindex", 900_000, 10)
	current.Ongoing = true
	latest := recent.Report{To: 901_000, Facts: changeFacts([]requests.Change{earlier, current})}
	morning := recent.Report{To: 5000, Facts: changeFacts([]requests.Change{earlier})}
	for count, asked := range map[int64]*recent.Report{100: &latest, 90: &morning} {
		got := ProblemsOf(new(Attention), asked, &latest)
		if len(got) != 1 || !got[0].Current || got[0].Count != count || !strings.Contains(got[0].Summary, "reindex") {
			t.Errorf("got %+v, want %d failures, now behind reindex", got, count)
		}
	}
}

func TestASurgeHasOneRateAndLeadsToARepeatedKey(t *testing.T) {
	for repeats, want := range map[int][2]string{
		1:  {"It rose. These locks", "requests?"},
		20: {"It rose. Holds per key rose from 1 to 20, and order:30 was acquired 20 times in 19 s by 1 client. These locks", "key?"},
	} {
		p := newHour()
		p.work("shop[1]", 0, 600, nil)
		p.work("shop[1]", 600, 700, func(s int, h *history.Hold) { h.Key = fmt.Sprint("order:", s/repeats) })
		p.Requests.Changes = []requests.Change{
			{Span: spanAt(600, 700), Kind: "rate", Pattern: "order:*", Program: "shop", Count: 100, Text: "It rose."},
			{Span: spanAt(660, 680), Kind: "rate", Pattern: "order:*", Program: "shop", Count: 20, Text: "It peaked."},
		}
		wantRows(t, p, "More requests: "+want[0])
		if got := ReviewOf(p).Facts[0].Links[0].Page; !strings.HasPrefix(got, want[1]) {
			t.Errorf("with %d holds per key, the row leads to %s", repeats, got)
		}
	}
}

func TestFailedTriesNameWhoKeptTheLockBusy(t *testing.T) {
	p := newHour()
	p.work("indexer[1]", 0, 100, func(_ int, h *history.Hold) { h.Key, h.To = "k", h.From+1000 })
	p.Requests.Changes = []requests.Change{
		{Span: spanAt(0, 100), Kind: "failed", Pattern: "k", Key: "k", Harmful: true, OnlyTries: true, Text: "10 failed."},
	}
	wantRows(t, p, "!Requests failed: 10 failed. They didn't wait. indexer held the lock 100 times, for 1 s each.")
}

func TestAClientThatKeptWorkingIsNotCalledSilent(t *testing.T) {
	p := newHour()
	p.work("shop[1]", 0, 700, nil)
	all := newReview(p).holds
	if got := silenceStory(all, all, requests.Change{Span: spanAt(600, 700)}); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestSlowerCommitsConcernEveryKeyAndAreAProblemOnlyIfTheyCauseATimeout(t *testing.T) {
	p := newHour()
	p.Requests.Changes = []requests.Change{{Span: spanAt(60, 130), Kind: "commit", Mild: true, Text: "40 ms."}}
	p.waited("k", 70, 71, events.Cause{Kind: events.CauseHolder})
	const summary = "Ticketing itself was slow, even for free locks. 40 ms."
	wantRows(t, p, "Slower commits: "+summary)
	row := Problem{Row: ReviewOf(p).Facts[0].Row(p.From, p.To)}
	if !(Subject{Area: AreaLocks, Pattern: "order:*", Program: "shop"}).Selects(&row) {
		t.Error("a pattern's list lacks the row")
	}
	p.waited("k", 80, 81, events.Cause{Kind: events.CauseCommit})
	wantRows(t, p, "!Slow commits: "+summary+" At least 1 request from web-9 shop timed out as a result.")
	if got := ReviewOf(p).Facts[0].Headline; got != "Slow commits: all keys" {
		t.Errorf("got the headline %q", got)
	}
}
