package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestRatiosAreThoseOfOneRoundAndTimesThoseOfAll(t *testing.T) {
	turn := func(locks float64, servers time.Duration) measurement {
		return measurement{locks, time.Second, time.Duration(locks) * time.Millisecond, servers}
	}
	library := rounds{turn(100, 0), turn(300, time.Second/100), turn(600, 0)}
	peer := rounds{turn(50, 0), turn(600, 0), turn(200, 0)}
	got := compare(library, peer)
	want := "300 | 200 | 2.00 (0.50 to 3.00) | 1,000; 1,000 µs | 10; 0 µs"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestADriverThatFailsGivesNoFigure(t *testing.T) {
	for script, want := range map[string]string{"read line; exit 1": "gave no count", "read line; echo 0": "took no lock"} {
		d, err := startDriver("redsync", []string{"sh", "-c", script})
		if err != nil {
			t.Fatal(err)
		}
		_, err = d.lock(1, time.Millisecond)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
		_ = d.close() // the status is the script's
	}
}

func TestABaselineGetsARowOfItsOwn(t *testing.T) {
	library, earlier, peer := &driver{}, &driver{}, &driver{}
	for _, c := range []struct {
		plan plan
		want [][2]*driver
	}{
		{plan{drivers: []*driver{library, peer}}, [][2]*driver{{library, peer}}},
		{plan{drivers: []*driver{library, earlier}, hasBaseline: true}, [][2]*driver{{library, earlier}}},
		{
			plan{drivers: []*driver{library, earlier, peer}, hasBaseline: true},
			[][2]*driver{{library, earlier}, {library, peer}, {earlier, peer}},
		},
	} {
		if got := c.plan.pairs(); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v, want %v", c.plan, got, c.want)
		}
	}
}
