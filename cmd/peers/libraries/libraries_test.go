package main

import (
	"strings"
	"testing"
	"time"
)

func TestEachRequestCountsOnce(t *testing.T) {
	got, err := countRequests(`# HELP ticketing_acquires_total Total number of finished acquires by outcome.
ticketing_acquires_total{outcome="granted"} 1e+06
ticketing_releases_total{outcome="released"} 200
ticketing_renewals_total{outcome="renewed"} 30
ticketing_http_requests_total{code="ok",operation="acquire"} 7
ticketing_http_requests_total{code="ok",operation="ready"} 4
ticketing_forced_releases_total 9
`)
	if err != nil || got != 1000234 {
		t.Errorf("got %v, %v; want 1000234", got, err)
	}
}

func TestRatiosAreThoseOfOneRoundAndCountsThoseOfAll(t *testing.T) {
	turn := func(locks, connections float64) measurement {
		spent := totals{program: time.Duration(locks) * time.Millisecond, requests: 2 * locks, connections: connections}
		return measurement{locks, time.Second, spent}
	}
	p := plan{language: "go", systems: []string{ticketing}}
	var out strings.Builder
	p.writeRows(&out, 32, rounds{
		ticketing: {turn(100, 0), turn(300, 10), turn(600, 0)},
		redis:     {turn(50, 0), turn(600, 0), turn(200, 0)},
	})
	want := "| go | 32 | Ticketing | 300 | 2.00 (0.50 to 3.00) |  | 1000 µs | 0 µs | 2.00 | 0.010 | 0.000 |\n"
	if out.String() != want {
		t.Errorf("got  %swant %s", &out, want)
	}
}

func TestADriverThatFailsGivesNoFigure(t *testing.T) {
	for script, want := range map[string]string{"read line; exit 1": "gave no count", "read line; echo 0": "took no lock"} {
		d, err := startDriver([]string{"sh", "-c", script}, redis)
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
