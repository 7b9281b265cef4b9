package coretest

import "testing"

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
