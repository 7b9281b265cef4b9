package main

import (
	"fmt"
	"io"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

// releaseWorkloads are those of release.sh. It records each as old-NAME and as new-NAME.
var releaseWorkloads = []struct{ name, title string }{
	{"single-ticketing", "single server, 16 connections"},
	{"single-acquire", "single server, 64 goroutines with Acquire"},
	{"single-acquire256", "single server, 256 goroutines with Acquire"},
	{"single-hold", "single server, 64 goroutines with Hold"},
	{"disk-lone", "single server on disk, 1 connection"},
	{"disk-ticketing", "single server on disk, 16 connections"},
	{"disk-acquire", "single server on disk, 64 goroutines with Acquire"},
	{"disk-hold", "single server on disk, 64 goroutines with Hold"},
	{"cluster-ticketing", "three nodes, 16 connections"},
	{"cluster-acquire", "three nodes, 64 goroutines with Acquire"},
	{"cluster-acquire256", "three nodes, 256 goroutines with Acquire"},
	{"cluster-hold", "three nodes, 64 goroutines with Hold"},
}

// writeRelease writes what release.sh has recorded for both versions. If there is nothing, it writes nothing.
func writeRelease(out io.Writer, run rounds) {
	heading := "\n| workload | figure | older version | this version | ratio |\n" +
		"| --- | --- | ---: | ---: | ---: |\n"
	for _, w := range releaseWorkloads {
		rows := []struct {
			title string
			of    func(recorded) float64
		}{
			{"pairs/s", func(r recorded) float64 { return r.PairsPerSecond }},
			{"server: own µs per pair", func(r recorded) float64 { return r.Server.Own }},
			{"server: µs per pair with the kernel", func(r recorded) float64 { return r.Server.Own + r.Server.Kernel }},
			{"server: allocations per pair", func(r recorded) float64 { return r.Counts[allocations] }},
			{"client: own µs per pair", func(r recorded) float64 { return r.Client.Own }},
			{"client: allocations per pair", func(r recorded) float64 { return r.Counts[clientAllocations] }},
		}
		for _, row := range rows {
			older, newer := figure{"old-" + w.name, row.of}, figure{"new-" + w.name, row.of}
			values := run.ratios(ratio{a: newer, b: older})
			if len(values) == 0 {
				continue
			}
			fmt.Fprintf(out, "%s| %s | %s | %s | %s | %s |\n", heading, w.title, row.title,
				amount(stats.Median(run.all(older))), amount(stats.Median(run.all(newer))), stats.Spread(values))
			heading = ""
		}
	}
}

// amount formats a small number with two decimals, and a large one with none.
func amount(value float64) string {
	if value < 100 {
		return fmt.Sprintf("%.2f", value)
	}
	return stats.Thousands(value)
}
