package coretest

import "testing"

// The seeds of TestSimulations that run by default have no schedule.
func TestASimulationWithSchedules(t *testing.T) {
	s, total := DefaultSimulation(5), map[string]int{}
	simulate(t, s, total)
	if !s.Ticks || total["skipped runs of jobs"] == 0 {
		t.Errorf("no tick was skipped: %v", total)
	}
}
