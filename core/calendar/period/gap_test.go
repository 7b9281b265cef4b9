package period

import (
	"encoding/json"
	"os"
	"testing"
	"time"
)

func TestShortestGap(t *testing.T) {
	text, err := os.ReadFile("../schedule/testdata/shortest_gaps.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Schedule string
		Minutes  time.Duration
	}
	if err := json.Unmarshal(text, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, c := range cases {
		if got := ShortestGap(c.Schedule); got != c.Minutes*time.Minute {
			t.Errorf("%q: got %s, want %d minutes", c.Schedule, got, c.Minutes)
		}
	}
}
