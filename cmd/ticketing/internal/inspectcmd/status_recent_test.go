package inspectcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/recent"
)

func TestStatusListsRecentFactsAndGapsAsPlainText(t *testing.T) {
	if got := recentText(&recent.Report{}, time.UTC); got != "" {
		t.Errorf("without facts, got %q", got)
	}
	got := recentText(&recent.Report{
		Facts: []recent.Fact{{From: 1000, To: 61_000, Headline: "1 lock expired: k", Detail: "It was \x1b[2J."}},
		Gaps:  []recent.Gap{{From: 0, To: 5000, Text: "Records are missing."}},
	}, time.UTC)
	hasBoth := strings.Contains(got, "00:00:01-00:01:01  1 lock expired: k\n") && strings.Contains(got, "00:00:05  Records are missing.")
	if !hasBoth || strings.Contains(got, "\x1b") {
		t.Errorf("got %q", got)
	}
}
