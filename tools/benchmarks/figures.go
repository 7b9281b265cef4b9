package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

// figureTable is a table of docs/reference/performance.md whose figures are not rates. In a row, {NAME} stands for the median of
// a figure, {NAME range} for its lowest and highest value, and {NAME count} for the number of its values.
// {NAME spread} is the median and the range with two decimals, and {NAME p99} is the 99th percentile.
type figureTable struct {
	heading string
	rows    []string
}

var figureTables = []figureTable{
	{"| event | result |\n| --- | --- |", []string{
		"| the leader is killed {stall-ticketing count} times, while six clients use one key | " +
			"the key stalls for **{stall-ticketing} s** ({stall-ticketing range}); with etcd, for {stall-etcd} s ({stall-etcd range}) |",
		"| all three nodes are killed with {restart-keys} keys held, and {restart-log} s of log to replay | " +
			"they serve again {restart} s after their start |",
	}},
	{"| command | time | to `flock FILE true` |\n| --- | ---: | ---: |", []string{
		"| `ticketing run KEY -- true` | {run} ms | {run-to-flock} ({run-to-flock range}) |",
	}},
	{"| | |\n| --- | ---: |", []string{
		"| a held key; with a [claim](../internals/PROTOCOL.md#claims), as `run` has | {HeldKeys:B/key} bytes; {ClaimedKeys:B/key} bytes |",
		"| a waiter | {Waiters:B/waiter} bytes |",
		"| an idle connection | {IdleConnections:B/connection} bytes |",
		"| 10,000 locks that are renewed every 5 s: a single server; a leader | " +
			"{Renewals/single:%core} %; {Renewals/leader:%core} % of a core |",
		"| a new, idle cluster: the busiest node; the largest | {ticketing-idle-cpu} % of a core; {ticketing-idle-memory} MiB |",
		"| the same with etcd | {etcd-idle-cpu} % of a core; {etcd-idle-memory} MiB |",
	}},
	{"| server | memory under load | memory for the restart | disk |\n| --- | ---: | ---: | ---: |", []string{
		sizeRow("empty"), sizeRow("full"),
	}},
	{"| load | round trip between nodes | Ticketing | p99 | etcd | p99 | ratio |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: |", []string{
		"| 200 random arrivals a second | loopback " + arrivalCells("nearby"),
		"| 60 random arrivals a second | {distance} ms " + arrivalCells("distant"),
		"| an acquire after a pause | {distance} ms | {quiet-ticketing} ms | | {quiet-etcd} ms | | {quiet-ratio spread} |",
	}},
	{"| client | round trips to the first lock |\n| --- | ---: |", []string{
		"| Ticketing in Python | {first-python spread} |",
		"| Ticketing in Go | {first-go spread} |",
		"| etcd in Go | {first-etcd spread} |",
	}},
	{"| with a slow disk at the leader | Ticketing | etcd |\n| --- | ---: | ---: |", []string{
		"| an acquire at first | {slow-disk-first-ticketing} ms | {slow-disk-first-etcd} ms |",
		"| time until acquires are fast again, or {slow-disk-limit} s if they stay slow | " +
			"{slow-disk-recovery} s ({slow-disk-recovery range}) | |",
		"| an acquire after that time | {slow-disk-last-ticketing} ms | {slow-disk-last-etcd} ms |",
	}},
}

func arrivalCells(name string) string {
	const cells = "| {X-ticketing} ms | {X-all-ticketing p99} ms | {X-etcd} ms | {X-all-etcd p99} ms | {X-ratio spread} |"
	return strings.ReplaceAll(cells, "X", name)
}

func sizeRow(server string) string {
	const row = "| X | {SizeOfANode/X:MiB-under-load} MiB | {SizeOfANode/X:MiB-to-restart} MiB | {SizeOfANode/X:MiB-of-disk} MiB |"
	return strings.ReplaceAll(row, "X", server)
}

var placeholder = regexp.MustCompile(`\{[^}]+\}`)

// figures are the values of each figure, by name.
type figures map[string][]float64

// addBenchmark adds the metrics in a line of go test -bench, each as the figure BENCHMARK:UNIT. It ignores other lines.
//
//	BenchmarkHeldKeys-2   1   2312345678 ns/op   221.6 B/key
func (f figures) addBenchmark(line string) {
	fields := strings.Fields(line)
	for i := 2; i+1 < len(fields); i += 2 {
		value, err := strconv.ParseFloat(fields[i], 64)
		if err != nil {
			return
		}
		benchmark, _, _ := strings.Cut(strings.TrimPrefix(fields[0], "Benchmark"), "-")
		name := benchmark + ":" + fields[i+1]
		f[name] = append(f[name], value)
	}
}

// write writes the rows whose figures were all measured.
func (f figures) write(out io.Writer) {
	for _, table := range figureTables {
		heading := "\n" + table.heading + "\n"
		for _, row := range table.rows {
			filled := placeholder.ReplaceAllStringFunc(row, f.fill)
			if !placeholder.MatchString(filled) {
				fmt.Fprintln(out, heading+filled)
				heading = ""
			}
		}
	}
}

// fill returns the text for a placeholder, or the placeholder itself if its figure wasn't measured.
func (f figures) fill(placeholder string) string {
	name, form, _ := strings.Cut(strings.Trim(placeholder, "{}"), " ")
	values := f[name]
	switch {
	case len(values) == 0:
		return placeholder
	case form == "range":
		return short(slices.Min(values)) + " to " + short(slices.Max(values))
	case form == "spread":
		return stats.Spread(values)
	case form == "p99":
		return short(slices.Sorted(slices.Values(values))[len(values)*99/100])
	case form == "count":
		return strconv.Itoa(len(values))
	}
	return short(stats.Median(values))
}

// short formats a value with two significant digits, or from 10 as a whole number.
func short(value float64) string {
	if value >= 10 {
		return stats.Thousands(value)
	}
	return strconv.FormatFloat(value, 'g', 2, 64)
}
