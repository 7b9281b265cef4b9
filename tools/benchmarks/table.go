package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

// comparison is a row in the table of rates. The scripts record measurements with the names of its two workloads.
type comparison struct{ title, ticketing, peer string }

var withRedis = []comparison{
	{"1, default bundle", "bundle-1", "redis-always-1"},
	{"16, default bundle", "bundle-16", "redis-always-16"},
	{"64, default bundle", "bundle-64", "redis-always-64"},
	{"1, default bundle, over HTTP", "http-1", "redis-always-1"},
	{"16, default bundle, over HTTP", "http-16", "redis-always-16"},
	{"64, default bundle, over HTTP", "http-64", "redis-always-64"},
	{"16, in memory, without TLS", "memory-16", "redis-memory-16"},
	{"16, in memory, without TLS, over HTTP", "memory-http-16", "redis-memory-16"},
}

var withEtcd = []comparison{
	{"16, over HTTP, to the leader", "cluster-leader", "cluster-etcd"},
	{"16, over HTTP, spread over all nodes", "cluster-spread", "cluster-etcd"},
}

var withPostgres = []comparison{
	{"1, in memory; advisory lock", "hold-memory-1", "postgres-1"},
	{"32, in memory; advisory lock", "hold-memory-32", "postgres-32"},
	{"1, on disk; advisory lock", "hold-disk-1", "postgres-1"},
	{"32, on disk; advisory lock", "hold-disk-32", "postgres-32"},
	{"1, on disk; advisory lock and fencing token", "hold-disk-1", "postgres-token-1"},
	{"32, on disk; advisory lock and fencing token", "hold-disk-32", "postgres-token-32"},
}

// figure selects a number of a measurement.
type figure struct {
	workload string
	of       func(recorded) float64
}

func rate(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.PairsPerSecond }}
}

func p99(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.Acquire.P99 }}
}

// ratio compares two figures of the same round: a divided by b.
type ratio struct{ a, b figure }

// recorded is a measurement in a script's record.
type recorded struct {
	PairsPerSecond float64 `json:"pairs_per_second"`
	Acquire        latency `json:"acquire_us"`
	Server         perPair `json:"server_us"`
	Client         perPair `json:"client_us"`
	Counts         counts  `json:"counts"`
}

// rounds are the measurements of a run, by workload and round.
type rounds map[string]map[int]recorded

func tableCommand(path string, out io.Writer) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	run, figures, err := readRun(file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	writeComparisons(out, run, "Redis", withRedis)
	writeSwitches(out, run)
	writeComparisons(out, run, "etcd", withEtcd)
	writeComparisons(out, run, "PostgreSQL", withPostgres)
	writeRelease(out, run)
	figures.write(out)
	return nil
}

// readRun reads the record of a script. It has a line of JSON for each measurement and each figure, and
// the output of Go's benchmarks.
func readRun(r io.Reader) (rounds, figures, error) {
	run, figures := rounds{}, figures{}
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		line := lines.Text()
		switch {
		case strings.HasPrefix(line, "{"):
			var m struct {
				Workload string
				Round    int
				Result   recorded
				Figure   string // Figure and Value replace the other fields
				Value    float64
			}
			if err := json.Unmarshal([]byte(line), &m); err != nil {
				return nil, nil, fmt.Errorf("measurement %q: %w", line, err)
			}
			if m.Figure != "" {
				figures[m.Figure] = append(figures[m.Figure], m.Value)
				continue
			}
			if run[m.Workload] == nil {
				run[m.Workload] = map[int]recorded{}
			}
			run[m.Workload][m.Round] = m.Result
		case strings.HasPrefix(line, "Benchmark"):
			figures.addBenchmark(line)
		}
	}
	return run, figures, lines.Err()
}

// writeComparisons writes the rows of which both sides were measured.
func writeComparisons(out io.Writer, run rounds, peer string, comparisons []comparison) {
	heading := "\n| connections | Ticketing, pairs/s | p99 | " + peer + ", pairs/s | p99 | ratio |\n| --- | ---: | ---: | ---: | ---: | ---: |\n"
	for _, c := range comparisons {
		ratios := run.ratios(ratio{rate(c.ticketing), rate(c.peer)})
		if len(ratios) == 0 {
			continue
		}
		fmt.Fprintf(out, "%s| %s | %s | %s | %s |\n", heading, c.title, run.cells(c.ticketing), run.cells(c.peer), stats.Spread(ratios))
		heading = ""
	}
}

// writeSwitches writes how many context switches a lone caller causes in the servers, if that was measured.
func writeSwitches(out io.Writer, run rounds) {
	switches := func(r recorded) float64 { return r.Server.Switches }
	redis := figure{"redis-always-1", switches}
	for _, workload := range []string{"bundle-1", "http-1"} {
		own := figure{workload, switches}
		ratios := run.ratios(ratio{own, redis})
		if len(ratios) > 0 {
			fmt.Fprintf(out, "\nContext switches per pair in %s: %.1f, against %.1f in Redis; ratio %s.\n",
				workload, stats.Median(run.all(own)), stats.Median(run.all(redis)), stats.Spread(ratios))
		}
	}
}

// cells returns two cells of a row: the rate of a workload, and its p99.
func (run rounds) cells(workload string) string {
	pairs, microseconds := stats.Median(run.all(rate(workload))), stats.Median(run.all(p99(workload)))
	return fmt.Sprintf("%s | %.1f ms", stats.Thousands(pairs), microseconds/1000)
}

// all returns the values of a figure in all rounds.
func (run rounds) all(f figure) []float64 {
	var values []float64
	for _, m := range run[f.workload] {
		values = append(values, f.of(m))
	}
	return values
}

// ratios returns the values of a ratio in all rounds that have both figures.
func (run rounds) ratios(r ratio) []float64 {
	var values []float64
	for round, m := range run[r.a.workload] {
		if base, ok := run[r.b.workload][round]; ok && r.b.of(base) > 0 {
			values = append(values, r.a.of(m)/r.b.of(base))
		}
	}
	return values
}
