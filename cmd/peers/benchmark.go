package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/peers/internal/stats"
)

// benchmark is a line in the output of go test -bench.
type benchmark struct {
	name    string
	once    bool // it ran only once, so only its own metrics count
	metrics []metric
}

// standardUnits are the units that go test reports for every benchmark.
var standardUnits = []string{"ns/op", "B/op", "allocs/op"}

type metric struct {
	value float64
	unit  string
}

// benchmarkGoals are the goals for the metrics, by name and unit.
var benchmarkGoals = map[string]string{
	"GrantRelease ns/op":           "under 500",
	"GrantRelease allocs/op":       "under 2",
	"ClaimedKeys B/key":            "under 350",
	"HeldKeys B/key":               "under 300",
	"IdleConnections B/connection": "under 12,288",
	"Waiters B/waiter":             "under 1,024",
	"MassExpiry late-p99-ms":       "under 50",
	"MassExpiry others-p99-ms":     "under 5",
	"Renewals/single %core":        "under 5",
	"Renewals/leader %core":        "under 15",
}

// parseBenchmark parses a line such as
//
//	BenchmarkGrantRelease-2   1000000   412 ns/op   1 allocs/op
func parseBenchmark(line string) (benchmark, bool) {
	fields := strings.Fields(line)
	if len(fields) < 4 || len(fields)%2 != 0 {
		return benchmark{}, false
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(fields[0], "Benchmark"), "-")
	b := benchmark{name: name, once: fields[1] == "1"}
	for i := 2; i < len(fields); i += 2 {
		value, err := strconv.ParseFloat(fields[i], 64)
		if err != nil {
			return benchmark{}, false
		}
		b.metrics = append(b.metrics, metric{value, fields[i+1]})
	}
	return b, true
}

func writeBenchmarks(out io.Writer, benchmarks []benchmark) {
	if len(benchmarks) == 0 {
		return
	}
	fmt.Fprint(out, "\n| benchmark | measured | goal |\n| --- | ---: | --- |\n")
	for _, b := range benchmarks {
		for _, m := range b.metrics {
			if b.once && slices.Contains(standardUnits, m.unit) {
				continue
			}
			fmt.Fprintf(out, "| %s | %s %s | %s |\n", b.name, metricValue(m.value), m.unit, benchmarkGoals[b.name+" "+m.unit])
		}
	}
}

// metricValue formats a value with three significant digits. Whole numbers and values from 100 have no
// decimals.
func metricValue(value float64) string {
	if value >= 100 || value == float64(int64(value)) {
		return stats.Thousands(value)
	}
	return strconv.FormatFloat(value, 'g', 3, 64)
}
