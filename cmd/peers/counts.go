package main

import (
	"context"
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/peers/internal/stats"
)

// counts are figures of a measurement by name. A figure that could not be measured has no entry.
type counts map[string]float64

// The counts of the loop. All but commandsPerEntry are per pair.
const (
	threadSwitches    = "switches"
	systemCalls       = "system_calls"
	syncs             = "syncs"
	allocations       = "allocations"
	clientAllocations = "client_allocations" // of this process, including the loop
	commandsPerEntry  = "commands_per_entry"
)

// meter counts what a server does for the loop. It reads counters only before and after the loop, so it includes
// the warm-up.
type meter struct {
	admin   string
	metrics metrics
	scrape  float64 // what the server allocates to report its metrics
	kernel  *kernelCounters
	client  float64
}

// startMeter starts to count. server is a PID or 0, and admin is the admin address of a Ticketing server or "".
// The caller must close the meter.
func startMeter(ctx context.Context, server int, admin string) (*meter, error) {
	first, err := scrape(ctx, admin)
	if err != nil {
		return nil, err
	}
	second, err := scrape(ctx, admin)
	if err != nil {
		return nil, err
	}
	return &meter{
		admin:   admin,
		metrics: second,
		scrape:  second.allocations - first.allocations,
		kernel:  startKernelCounters(server),
		client:  ownAllocations(),
	}, nil
}

// read returns the counts since the start of the meter, in which the loop has made a number of pairs.
func (m *meter) read(ctx context.Context, pairs int64) (counts, error) {
	client := ownAllocations() - m.client
	result := m.kernel.read() // before the scrape, whose system calls must not count
	result[clientAllocations] = client
	now, err := scrape(ctx, m.admin)
	if err != nil {
		return nil, err
	}
	if m.admin != "" {
		result[allocations] = now.allocations - m.metrics.allocations - m.scrape
	}
	for name := range result {
		result[name] /= float64(pairs)
	}
	if entries := now.entries - m.metrics.entries; entries > 0 {
		result[commandsPerEntry] = (now.commands - m.metrics.commands) / entries
	}
	return result, nil
}

func (m *meter) close() { m.kernel.close() }

func ownAllocations() float64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.Mallocs)
}

// column is a count in a table.
type column struct{ name, title string }

// countTables are the columns of each table of counts.
var countTables = [][]column{
	{
		{threadSwitches, "thread switches per pair"},
		{systemCalls, "system calls per pair"},
		{syncs, "syncs per pair"},
		{allocations, "allocations per pair"},
		{commandsPerEntry, "commands per entry"},
	},
	{{idleProcessor, "processor ms per second"}, {idleSwitches, "thread switches per second"}},
	{{commandTime, "ms"}, {commandProcessor, "processor ms"}, {commandFaults, "page faults"}},
}

// writeCounts writes a table of the workloads that have one of the counts. If there are none, it writes nothing.
func writeCounts(out io.Writer, run rounds, columns []column) {
	heading := "\n| workload |"
	for _, c := range columns {
		heading += " " + c.title + " |"
	}
	heading += "\n| --- |" + strings.Repeat(" ---: |", len(columns)) + "\n"

	for _, w := range bothBuilds(workloads) {
		var cells []string
		measured := false
		for _, c := range columns {
			cell := "missing"
			if values := run.counted(w.name, c.name); len(values) > 0 {
				cell, measured = amount(stats.Median(values)), true
			}
			cells = append(cells, cell)
		}
		if measured {
			fmt.Fprintf(out, "%s| %s | %s |\n", heading, w.title, strings.Join(cells, " | "))
			heading = ""
		}
	}
}

// counted returns the values of a count in the rounds that have it.
func (run rounds) counted(workload, name string) []float64 {
	var values []float64
	for _, m := range run[workload] {
		if value, ok := m.Counts[name]; ok {
			values = append(values, value)
		}
	}
	return values
}
