package schedule

import (
	"encoding/json"
	"os"
	"testing"
	"time"
)

// Without a server, a library waits for the gap in this file. A longer one would make a scheduler skip a tick.
func TestNoTickComesSoonerThanTheLibrariesAssume(t *testing.T) {
	content, err := os.ReadFile("testdata/shortest_gaps.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Schedule string
		Minutes  time.Duration
	}
	if err := json.Unmarshal(content, &cases); err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		s, err := Parse(c.Schedule, "UTC")
		if err != nil {
			if c.Minutes != 1 {
				t.Errorf("%q has a gap, but is invalid: %v", c.Schedule, err)
			}
			continue
		}
		tick := s.Next(instant(t, "2027-01-01T00:00:00Z"))
		for range 100 {
			next := s.Next(tick)
			if next.Sub(tick) < c.Minutes*time.Minute {
				t.Fatalf("%q has ticks at %v and %v", c.Schedule, tick, next)
			}
			tick = next
		}
	}
}

func TestSchedulesOfQuartzAndSpringNeedOnlyLoseTheirSeconds(t *testing.T) {
	friday := instant(t, "2027-01-01T12:01:00Z")
	for text, want := range map[string]string{
		"0/5 * * * ?":      "2027-01-01T12:05:00Z",
		"3/15 * * * ?":     "2027-01-01T12:03:00Z",
		"0 1/6 * * ?":      "2027-01-01T13:00:00Z",
		"0 2 ? * MON-FRI":  "2027-01-04T02:00:00Z",
		"0 2 ? * SUN":      "2027-01-03T02:00:00Z",
		"0 2 15 * ?":       "2027-01-15T02:00:00Z",
		"0 2 1/5 * ?":      "2027-01-06T02:00:00Z",
		"0 2 1 FEB,AUG ?":  "2027-02-01T02:00:00Z",
		"0/30 8-9 ? * WED": "2027-01-06T08:00:00Z",
	} {
		if got := mustParse(t, text, "UTC").Next(friday); !got.Equal(instant(t, want)) {
			t.Errorf("%q: the next tick is %v, want %s", text, got, want)
		}
	}
}
