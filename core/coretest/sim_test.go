package coretest

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
)

// defaultRuns is how many simulations run by default.
const defaultRuns = 3

// envNumber returns a number from the environment, or a default.
func envNumber(t *testing.T, name string, byDefault uint64) uint64 {
	text := os.Getenv(name)
	if text == "" {
		return byDefault
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// Clients must never see anything that contradicts a lock, whatever fails in the cluster.
// Afterwards the cluster must recover. SEED repeats the faults and the workload of a run, and RUNS
// sets the number of runs (make sim).
func TestSimulations(t *testing.T) {
	seed := envNumber(t, "SEED", 1)
	total := map[string]int{}
	for i := range envNumber(t, "RUNS", defaultRuns) {
		t.Run(strconv.FormatUint(seed+i, 10), func(t *testing.T) { simulate(t, DefaultSimulation(seed+i), total) })
	}
	for what, n := range total {
		t.Logf("count: %d %s", n, what)
	}
}

func TestSimulationsOfASingleServer(t *testing.T) {
	seed := envNumber(t, "SEED", 1)
	for i := range envNumber(t, "SINGLE_RUNS", defaultRuns) {
		s := singleSimulation(seed + i)
		t.Run(strconv.FormatUint(seed+i, 10), func(t *testing.T) { simulate(t, s, map[string]int{}) })
	}
}

func simulate(t *testing.T, s Simulation, total map[string]int) {
	var r Result
	logs := logTo(t, &s.Config)
	synctest.Test(t, func(*testing.T) { r = s.Run() })
	err := r.Err
	if err == nil && !r.Lossy {
		err = CheckModel(r.Cluster.History.Operations())
	}
	for what, n := range r.Events {
		total[what] += n
	}
	total["simulations"]++
	if s.single {
		total["simulations of a single server"]++
	}
	total["scheduled faults"] += len(r.Faults)
	count := r.Cluster.History.Count()
	total["grants"] += count[Granted]
	total["skipped runs of jobs"] += count[Skipped]
	total["late successes"] += count[RecordedLate]
	total["answers to observers"] += count[Observed]
	for _, o := range r.Cluster.History.Operations() {
		if o.Outcome == Granted && o.slots() > 1 {
			total["grants with several slots"]++
		}
		if o.reserves {
			total["reservations: "+o.Outcome.String()]++
		}
		if o.stopped {
			total["answers with a stop"]++
		}
	}
	if !r.Lossy {
		total["histories checked with porcupine"]++
	}
	if err != nil {
		t.Errorf("SEED=%d: %v\n%s", s.Seed, err, strings.Join(r.Faults, "\n"))
		saveHistory(t, r, logs)
	}
}
