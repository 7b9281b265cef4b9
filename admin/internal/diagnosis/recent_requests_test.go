package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/requests"
)

func TestChangesAreGroupedAndNeverBlameAProgramForASlowServer(t *testing.T) {
	change := func(kind, pattern string, from, to int64) requests.Change {
		return requests.Change{Span: requests.Span{From: 1000 * from, To: 1000 * to}, Kind: kind, Pattern: pattern, Holder: "syncd"}
	}
	changes := []requests.Change{
		change("rate", "cart:*", 100, 160), change("wait", "cart:*", 100, 170), change("failed", "cart:*", 110, 160),
		change("commit", "", 300, 360), change("wait", "user:*", 300, 370), change("failed", "tenant/*", 310, 370),
		change("hold", "order:*", 500, 560),
		change("hold", "order:*", 700, 710), change("rate", "user:*", 700, 800),
	}
	facts := changeFacts(changes, nil)
	if len(facts) != 3 {
		t.Fatalf("got %+v, want facts about cart:*, tenant/* and order:*", facts)
	}
	if f := facts[2]; !strings.Contains(f.Detail, "syncd") || f.Link.Page != "contention?from=110000&pattern=cart%3A%2A&to=160000" {
		t.Errorf("the failures of cart:*: got %+v", f)
	}
	if f := facts[1]; strings.Contains(f.Detail, "syncd") {
		t.Errorf("the failures during slow commits: got %+v", f)
	}

	for i := range 50 {
		changes = append(changes, change("failed", fmt.Sprint("pattern", i), 100, 160))
	}
	facts = changeFacts(changes, nil)
	if len(facts) != maxPatternFacts+1 {
		t.Fatalf("a bad quarter of an hour has %d facts", len(facts))
	}
	if newest, merged := facts[0], facts[maxPatternFacts]; !strings.Contains(newest.Headline, "order:*") || merged.To != 160_000 {
		t.Errorf("only the oldest changes may be merged: got %+v and %+v", newest, merged)
	}
}

func TestAFactHasOneLinePerProgramAndEndsWithTheHolder(t *testing.T) {
	facts := changeFacts([]requests.Change{
		{Kind: "failed", Program: "db-* sync", Client: "db-1 sync", Holder: "db-1 sync", Count: 213, Text: "213 failed."},
		{Kind: "failed", Program: "web-* shop", Client: "web-2 shop", Holder: "db-1 sync", Count: 80, Text: "80 failed."},
		{Kind: "rate", Program: "db-* sync", Client: "db-1 sync", Text: "Requests rose."},
		{Kind: "wait", Program: "export", Client: "export", Text: "Waits rose."},
	}, nil)
	want := "web-* shop: 80 failed. This mostly affected web-2 shop. The holder was mostly db-1 sync.\n" +
		"export: Waits rose.\n" +
		"db-* sync: 213 failed. This mostly affected db-1 sync. The holder was mostly the same client. Requests rose."
	if len(facts) != 1 || facts[0].Detail != want {
		t.Errorf("got %+v, want %q", facts, want)
	}
}
