package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/peers/internal/stats"
)

// workload is a row in the table of measurements. The scripts record measurements with its name.
type workload struct{ name, title string }

var workloads = []workload{
	{"echo-4", "floor: 4 echo connections"},
	{"echo-16", "floor: 16 echo connections"},
	{"echo-64", "floor: 64 echo connections"},
	{"echo-256", "floor: 256 echo connections"},
	{"ticketing-16", "Ticketing: 16 connections, a key each"},
	{"redis-16", "Redis: 16 connections, a key each"},
	{"etcd-16", "etcd: 16 clients, a key each"},
	{"zookeeper-16", "ZooKeeper: 16 clients, a key each"},
	{"ticketing-16-on-4", "Ticketing: 16 connections on 4 keys"},
	{"durable-16", "Ticketing with --data-dir: 16 connections, a key each"},
	{"redis-always-16", "Redis with appendfsync always: 16 connections, a key each"},
	{"floor-16", "durable floor: 16 connections"},
	{"durable-64", "Ticketing with --data-dir: 64 connections, a key each"},
	{"redis-always-64", "Redis with appendfsync always: 64 connections, a key each"},
	{"floor-64", "durable floor: 64 connections"},
	{"durable-tls-16", "Ticketing with --data-dir and TLS: 16 connections, a key each"},
	{"durable-https-16", "Ticketing with --data-dir and TLS: 16 HTTP clients, a key each"},
	{"redis-always-tls-16", "Redis with appendfsync always and TLS: 16 connections, a key each"},
	{"durable-tls-64", "Ticketing with --data-dir and TLS: 64 connections, a key each"},
	{"durable-https-64", "Ticketing with --data-dir and TLS: 64 HTTP clients, a key each"},
	{"redis-always-tls-64", "Redis with appendfsync always and TLS: 64 connections, a key each"},
	{"durable-pinned-16", "Ticketing with --data-dir, on one processor: 16 connections"},
	{"redis-always-pinned-16", "Redis with appendfsync always, on one processor: 16 connections"},
	{"floor-pinned-16", "durable floor, on one processor: 16 connections"},
	{"durable-pinned-64", "Ticketing with --data-dir, on one processor: 64 connections"},
	{"redis-always-pinned-64", "Redis with appendfsync always, on one processor: 64 connections"},
	{"floor-pinned-64", "durable floor, on one processor: 64 connections"},
	{"broker-64", "Ticketing: 64 goroutines, a key each, one shared broker"},
	{"broker-256", "Ticketing: 256 goroutines, a key each, one shared broker"},
	{"broker-4-on-4", "Ticketing: 4 goroutines on 4 keys, one shared broker, 40,000 pairs"},
	{"broker-64-on-32", "Ticketing: 64 goroutines on 32 keys, one shared broker, 40,000 pairs"},
	{"rust-64-on-32", "Ticketing: the same with the Rust library"},

	{"baseline-16", "Ticketing, 16 connections: built without observers"},
	{"control-16", "Ticketing, 16 connections: the same again"},
	{"metrics-16", "Ticketing, 16 connections: metrics, nothing traced"},
	{"traced-16", "Ticketing, 16 connections: with the defaults, metrics and 1 % traced, in memory"},
	{"sent-16", "Ticketing, 16 connections: 1 % traced, to a receiver"},
	{"hanging-16", "Ticketing, 16 connections: 1 % traced, to a receiver that hangs"},
	{"all-sent-16", "Ticketing, 16 connections: 100 % traced, to a receiver"},

	{"unwatched-16", "Ticketing, 16 connections on 16,384 keys, 65,536 held: no console"},
	{"unwatched-again-16", "Ticketing, the same again"},
	{"watched-16", "Ticketing, the same: ten consoles look at 200 keys each"},

	{"cluster-1", "Ticketing, three nodes: 1 connection"},
	{"etcd3-1", "etcd, three nodes: 1 client"},
	{"cluster-16", "Ticketing, three nodes: 16 connections, a key each"},
	{"cluster-http-16", "Ticketing, three nodes: 16 HTTP clients, a key each"},
	{"cluster-http-leader-16", "Ticketing, three nodes: 16 HTTP clients at the leader, a key each"},
	{"etcd3-16", "etcd, three nodes: 16 clients, a key each"},
	{"cluster-64", "Ticketing, three nodes: 64 connections, a key each"},
	{"etcd3-64", "etcd, three nodes: 64 clients, a key each"},
	{"cluster-256", "Ticketing, three nodes: 256 connections, a key each"},
	{"etcd3-256", "etcd, three nodes: 256 clients, a key each"},
	{"cluster-16-on-4", "Ticketing, three nodes: 16 connections on 4 keys"},
	{"etcd3-16-on-4", "etcd, three nodes: 16 clients on 4 keys"},
	{"cluster-broker-64-on-32", "Ticketing, three nodes: 64 goroutines on 32 keys, one shared broker, 40,000 pairs"},
	{"etcd3-64-on-32", "etcd, three nodes: 64 clients on 32 keys"},
	{"cluster-rw-16", "Ticketing, three nodes: 16 readers and writers of one key"},
	{"etcd3-rw-16", "etcd, three nodes: 16 readers and writers of one key"},
	{"cluster-rw-64", "Ticketing, three nodes: 64 readers and writers of one key"},
	{"etcd3-rw-64", "etcd, three nodes: 64 readers and writers of one key"},
	{"cluster-64-up", "Ticketing, three nodes: 64 connections, all nodes up"},
	{"cluster-64-slow", "Ticketing, three nodes: 64 connections, a follower stopped (SIGSTOP)"},
	{"cluster-64-down", "Ticketing, three nodes: 64 connections, a follower killed"},

	{"cluster-idle", "Ticketing, three idle nodes"},
	{"etcd3-idle", "etcd, three idle nodes"},
	{"run", "ticketing run KEY -- true"},
	{"flock", "flock FILE true"},
}

// figure selects a number of a measurement.
type figure struct {
	workload string
	of       func(recorded) float64
}

func own(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.Server.Own }}
}

func rate(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.PairsPerSecond }}
}

func p50(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.Acquire.P50 }}
}

func p99(workload string) figure {
	return figure{workload, func(r recorded) float64 { return r.Acquire.P99 }}
}

func count(workload, name string) figure {
	return figure{workload, func(r recorded) float64 { return r.Counts[name] }}
}

// ratio compares two figures of the same round.
type ratio struct {
	title string
	a, b  figure // a divided by b
	goal  string
}

var ratios = []ratio{
	{"16 connections, a key each: Ticketing to the floor", rate("ticketing-16"), rate("echo-16"), "at least 0.95"},
	{"16 connections, a key each: the server's own processor time for a pair, to the floor", own("ticketing-16"), own("echo-16"), "at most 2"},
	{"16 connections, a key each: Ticketing to Redis", rate("ticketing-16"), rate("redis-16"), "at least 1.4"},
	{"16 connections, a key each: Redis to the floor", rate("redis-16"), rate("echo-16"), ""},
	{"16 clients, a key each: etcd to the floor", rate("etcd-16"), rate("echo-16"), ""},
	{"16 clients, a key each: ZooKeeper to the floor", rate("zookeeper-16"), rate("echo-16"), ""},
	{"16 connections on 4 keys: Ticketing to the floor", rate("ticketing-16-on-4"), rate("echo-16"), "at least 0.85"},
	{"16 connections on 4 keys: acquire p99 to its p50", p99("ticketing-16-on-4"), p50("ticketing-16-on-4"), "under 10"},
	{"16 connections, synced to disk: Ticketing to Redis", rate("durable-16"), rate("redis-always-16"), "at least 1.15"},
	{"64 connections, synced to disk: Ticketing to Redis", rate("durable-64"), rate("redis-always-64"), "at least 1.15"},
	{"16 connections with TLS, synced to disk: Ticketing to Redis", rate("durable-tls-16"), rate("redis-always-tls-16"), "at least 1.15"},
	{"64 connections with TLS, synced to disk: Ticketing to Redis", rate("durable-tls-64"), rate("redis-always-tls-64"), "at least 1.15"},
	{"16 connections with TLS, synced to disk: Ticketing over HTTP to Redis", rate("durable-https-16"), rate("redis-always-tls-16"), ""},
	{"64 connections with TLS, synced to disk: Ticketing over HTTP to Redis", rate("durable-https-64"), rate("redis-always-tls-64"), ""},
	{"16 connections, synced to disk: the floor to Redis", rate("floor-16"), rate("redis-always-16"), ""},
	{"64 connections, synced to disk: the floor to Redis", rate("floor-64"), rate("redis-always-64"), ""},
	{"16 connections, synced to disk, on one processor: Ticketing to Redis",
		rate("durable-pinned-16"), rate("redis-always-pinned-16"), "at least 1"},
	{"64 connections, synced to disk, on one processor: Ticketing to Redis",
		rate("durable-pinned-64"), rate("redis-always-pinned-64"), "at least 1"},
	{"16 connections, synced to disk, on one processor: the floor to Redis",
		rate("floor-pinned-16"), rate("redis-always-pinned-16"), ""},
	{"64 connections, synced to disk, on one processor: the floor to Redis",
		rate("floor-pinned-64"), rate("redis-always-pinned-64"), ""},
	{"one broker: 64 goroutines to 64 echo connections", rate("broker-64"), rate("echo-64"), "at least 4"},
	{"one broker: 256 goroutines to 256 echo connections", rate("broker-256"), rate("echo-256"), "at least 8"},
	{"one broker: 4 goroutines on 4 keys to 4 echo connections", rate("broker-4-on-4"), rate("echo-4"), ""},
	{"one broker: 64 goroutines on 32 keys to 64 echo connections", rate("broker-64-on-32"), rate("echo-64"), ""},
	{"one broker, 64 on 32 keys: the Rust library to the Go library", rate("rust-64-on-32"), rate("broker-64-on-32"), ""},

	{"three nodes, 1 worker, acquire p50: Ticketing to etcd", p50("cluster-1"), p50("etcd3-1"), "at most 0.5"},
	{"three nodes, 1 worker: Ticketing to etcd", rate("cluster-1"), rate("etcd3-1"), ""},
	{"three nodes, 16 workers: Ticketing to etcd", rate("cluster-16"), rate("etcd3-16"), "at least 8"},
	{"three nodes, 16 workers: Ticketing over HTTP to etcd", rate("cluster-http-16"), rate("etcd3-16"), "at least 3"},
	{"three nodes, 16 workers: Ticketing over HTTP at the leader to etcd", rate("cluster-http-leader-16"), rate("etcd3-16"), ""},
	{"three nodes, 64 workers: Ticketing to etcd", rate("cluster-64"), rate("etcd3-64"), "at least 12"},
	{"three nodes, 256 workers: Ticketing to etcd", rate("cluster-256"), rate("etcd3-256"), "at least 20"},
	{"three nodes, 16 workers on 4 keys: Ticketing to etcd", rate("cluster-16-on-4"), rate("etcd3-16-on-4"), "at least 12"},
	{"three nodes, 64 workers on 32 keys: Ticketing's shared broker to etcd", rate("cluster-broker-64-on-32"), rate("etcd3-64-on-32"), ""},
	{"three nodes, 16 readers and writers: Ticketing to etcd", rate("cluster-rw-16"), rate("etcd3-rw-16"), "at least 10"},
	{"three nodes, 64 readers and writers: Ticketing to etcd", rate("cluster-rw-64"), rate("etcd3-rw-64"), "at least 10"},
	{"three nodes, 64 workers: a follower stopped, to all up", rate("cluster-64-slow"), rate("cluster-64-up"), "at least 0.90"},
	{"three nodes, 64 workers: a follower killed, to all up", rate("cluster-64-down"), rate("cluster-64-up"), "at least 0.90"},
	{"three idle nodes, processor time: Ticketing to etcd",
		count("cluster-idle", idleProcessor), count("etcd3-idle", idleProcessor), "at most 1"},

	{"the time of run KEY -- true, to flock FILE true", count("run", commandTime), count("flock", commandTime), "at most 8"},
}

// telemetryRatios show the cost of telemetry and consoles. They have more decimals, because the
// differences are small.
var telemetryRatios = []ratio{
	{"the server's own processor time: 1 % traced in memory, to without observers", own("traced-16"), own("baseline-16"), ""},
	{"the control: without observers again, to without observers", rate("control-16"), rate("baseline-16"), "1 on an idle machine"},
	{"metrics, to without observers", rate("metrics-16"), rate("baseline-16"), "at least 0.970"},
	{"1 % traced in memory, to without observers", rate("traced-16"), rate("baseline-16"), "at least 0.970"},
	{"1 % traced in memory, to metrics", rate("traced-16"), rate("metrics-16"), "at least 0.970"},
	{"1 % to a receiver, to without observers", rate("sent-16"), rate("baseline-16"), "at least 0.940"},
	{"1 % to a receiver that hangs, to without observers", rate("hanging-16"), rate("baseline-16"), "at least 0.940"},
	{"1 % to a receiver that hangs, to one that answers", rate("hanging-16"), rate("sent-16"), "1, as the control"},
	{"the control: no console again, to no console", rate("unwatched-again-16"), rate("unwatched-16"), "1 on an idle machine"},
	{"ten consoles, to no console", rate("watched-16"), rate("unwatched-16"), "at least 0.950"},
	{"100 % to a receiver, to without observers", rate("all-sent-16"), rate("baseline-16"), "at least 0.650"},
}

// recorded is a measurement in a script's record. It has the fields that the outputs of peers run and
// ticketing bench share.
type recorded struct {
	PairsPerSecond float64          `json:"pairs_per_second"`
	Acquire        latency          `json:"acquire_us"`
	Server         perPair          `json:"server_us"`
	Client         perPair          `json:"client_us"`
	Counts         counts           `json:"counts"`
	Errors         map[string]int64 `json:"errors"`
}

// rounds are the measurements of a run, by workload and round.
type rounds map[string]map[int]recorded

func tableCommand(path string, out io.Writer) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	run, figures, benchmarks, err := readRun(file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	writeMeasurements(out, run)
	for _, columns := range countTables {
		writeCounts(out, run, columns)
	}
	writeRelease(out, run)
	writeRatios(out, run, comparingBuilds(ratios), 2)
	writeRatios(out, run, telemetryRatios, 3)
	writeErrors(out, run)
	writeFigures(out, figures)
	writeBenchmarks(out, benchmarks)
	return nil
}

// readRun reads the record of a script. It has a line of JSON for each measurement and each figure, and
// the output of Go's benchmarks.
func readRun(r io.Reader) (rounds, map[string][]float64, []benchmark, error) {
	run, figures := rounds{}, map[string][]float64{}
	var benchmarks []benchmark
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
				return nil, nil, nil, fmt.Errorf("measurement %q: %w", line, err)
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
			if b, ok := parseBenchmark(line); ok {
				benchmarks = append(benchmarks, b)
			}
		}
	}
	return run, figures, benchmarks, lines.Err()
}

// writeMeasurements writes a table of the workloads that have a rate. If there are none, it writes nothing.
func writeMeasurements(out io.Writer, run rounds) {
	heading := "| workload | pairs/s | lowest to highest | acquire p50 | acquire p99 | server CPU per pair |\n" +
		"| --- | ---: | ---: | ---: | ---: | ---: |\n"
	for _, w := range bothBuilds(workloads) {
		rates := run.all(rate(w.name))
		if len(rates) == 0 || slices.Max(rates) == 0 {
			continue
		}
		fmt.Fprintf(out, "%s| %s | %s | %s to %s | %s µs | %s µs | %s |\n", heading, w.title, stats.Thousands(stats.Median(rates)),
			stats.Thousands(slices.Min(rates)), stats.Thousands(slices.Max(rates)),
			stats.Thousands(stats.Median(run.all(p50(w.name)))), stats.Thousands(stats.Median(run.all(p99(w.name)))),
			run.processorTime(w.name))
		heading = ""
	}
}

// processorTime formats the server's processor time for a pair: its own, and that of the kernel for it. It
// is empty if it was not measured.
func (run rounds) processorTime(workload string) string {
	spent := stats.Median(run.all(own(workload)))
	if spent == 0 {
		return ""
	}
	kernel := stats.Median(run.all(figure{workload, func(r recorded) float64 { return r.Server.Kernel }}))
	return fmt.Sprintf("%.1f + %.0f µs", spent, kernel)
}

// writeRatios writes a table of the ratios that were measured. If there are none, it writes nothing.
func writeRatios(out io.Writer, run rounds, list []ratio, decimals int) {
	heading := "\n| ratio | measured | lowest to highest | goal |\n| --- | ---: | ---: | --- |\n"
	for _, r := range list {
		values := run.ratios(r)
		if len(values) == 0 {
			continue
		}
		fmt.Fprintf(out, "%s| %s | %s | %s |\n", heading, r.title, ratioCells(values, decimals), r.goal)
		heading = ""
	}
}

// ratioCells returns two cells of a row: the median, and the lowest to the highest value.
func ratioCells(values []float64, decimals int) string {
	return fmt.Sprintf("%.*f | %.*f to %.*f", decimals, stats.Median(values), decimals, slices.Min(values), decimals, slices.Max(values))
}

// writeErrors lists the errors of each measurement, because they make its results less reliable.
func writeErrors(out io.Writer, run rounds) {
	for _, w := range workloads {
		for _, round := range slices.Sorted(maps.Keys(run[w.name])) {
			errors := run[w.name][round].Errors
			for _, kind := range slices.Sorted(maps.Keys(errors)) {
				fmt.Fprintf(out, "\n%s, round %d: %d errors of kind %s\n", w.title, round, errors[kind], kind)
			}
		}
	}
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
