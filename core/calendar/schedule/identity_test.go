package schedule

import (
	"strings"
	"testing"
	"time"
)

func TestOnlySpellingsShareAnID(t *testing.T) {
	groups := [][]string{
		{"UTC @daily", "Etc/UTC 0 0 * * *", "Africa/Abidjan 00 0 * * 0-7"},
		{"Europe/Berlin @daily", "Europe/Paris @midnight"},
		{"UTC 0 0 1 * mon", "UTC 0 0 1 * 1"},
		{"UTC 0 0 1 * *"},
		{"Europe/Athens @daily"},
		{"Africa/Cairo @daily"}, // the same offsets, from other days on
		{"Europe/Berlin 0 * * * *"},
		{"Europe/Berlin 0 0-23 * * *"}, // it runs only once in the repeated hour
	}
	groupOf := map[uint64]int{}
	for i, group := range groups {
		for _, line := range group {
			zone, text, _ := strings.Cut(line, " ")
			s, err := Parse(text, zone)
			if err != nil {
				t.Fatal(err)
			}
			groupOf[s.ID()] = i
		}
		if len(groupOf) != i+1 {
			t.Fatalf("after %q: got %d IDs, want %d", group, len(groupOf), i+1)
		}
	}
	const stored = 9800989311377362269
	if i, ok := groupOf[stored]; !ok || i != 0 {
		t.Errorf("the ID that records have for @daily has changed: got %v", groupOf)
	}
}

func TestEarliestIsTheFirstStartOfATick(t *testing.T) {
	for _, text := range []string{"@daily", "* * * * *", "0,2 * * * *"} {
		s, err := Parse(text, "UTC")
		if err != nil {
			t.Fatal(err)
		}
		tick := s.Next(time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
		first, _ := s.PeriodOfStart(s.Earliest(tick))
		before, _ := s.PeriodOfStart(s.Earliest(tick).Add(-1))
		if !first.Tick.Equal(tick) || !before.Next.Equal(tick) {
			t.Errorf("%s: got %v and %v", text, first, before)
		}
	}
}
