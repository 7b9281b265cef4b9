package main

import (
	"context"
	"runtime"
)

// counts are figures of a measurement by name. A figure that could not be measured has no entry.
type counts map[string]float64

// The counts of the loop, per pair.
const (
	allocations       = "allocations"
	clientAllocations = "client_allocations" // of this process, including the loop
)

// meter counts what a server does for the loop. It reads counters only before and after the loop, so it includes
// the warm-up.
type meter struct {
	admin  string
	server float64
	scrape float64 // what the server allocates to report its metrics
	client float64
}

// startMeter starts to count. admin is the admin address of a Ticketing server or "".
func startMeter(ctx context.Context, admin string) (*meter, error) {
	first, err := scrape(ctx, admin)
	if err != nil {
		return nil, err
	}
	second, err := scrape(ctx, admin)
	if err != nil {
		return nil, err
	}
	return &meter{
		admin:  admin,
		server: second,
		scrape: second - first,
		client: ownAllocations(),
	}, nil
}

// read returns the counts since the start of the meter, in which the loop has made a number of pairs.
func (m *meter) read(ctx context.Context, pairs int64) (counts, error) {
	result := counts{clientAllocations: ownAllocations() - m.client}
	now, err := scrape(ctx, m.admin)
	if err != nil {
		return nil, err
	}
	if m.admin != "" {
		result[allocations] = now - m.server - m.scrape
	}
	for name := range result {
		result[name] /= float64(pairs)
	}
	return result, nil
}

func ownAllocations() float64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.Mallocs)
}
