package coretest

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// The seeds of TestSimulations that run by default have no schedule. Faults can keep a whole simulation from skipping a tick.
func TestASimulationWithSchedules(t *testing.T) {
	total := map[string]int{}
	for seed := uint64(1); seed < 200 && total["skipped runs of jobs"] == 0; seed++ {
		if s := DefaultSimulation(seed); s.Ticks {
			simulate(t, s, total)
		}
	}
	if total["skipped runs of jobs"] == 0 {
		t.Errorf("no tick was skipped: %v", total)
	}
}

func TestTheCheckerAllowsBothTicksOnlyWhereTheRecordDecides(t *testing.T) {
	tick := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	startAt := func(offset time.Duration) *wire.Options {
		return &wire.Options{Schedule: "*/2 * * * *", Start: uint64(tick.Add(offset).UnixMilli())}
	}
	for _, c := range []struct {
		succeeded, run      time.Duration // their starts, from the tick
		possibly, certainly bool
	}{
		{-12001 * time.Millisecond, 0, false, false},
		{-12 * time.Second, 0, true, false},
		{-6001 * time.Millisecond, 0, true, false},
		{-6 * time.Second, 0, true, true},
		{-time.Minute, -13 * time.Second, true, true},
		{-time.Minute, -9 * time.Second, true, false},
		{-time.Minute, -6 * time.Second, false, false},
		{0, -9 * time.Second, true, true},
	} {
		possibly, certainly := spares(startAt(c.succeeded), startAt(c.run))
		if possibly != c.possibly || certainly != c.certainly {
			t.Errorf("%+v: got possibly %t, certainly %t", c, possibly, certainly)
		}
	}
}
