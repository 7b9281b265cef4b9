package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"runtime"
	"strconv"
)

// allocations is how many objects were allocated on the heap, or how many for a pair.
type allocations struct {
	Server float64 `json:"server"` // zero without load.admin
	Client float64 `json:"client"` // this process, including the loop
}

// countAllocations starts to count. The result returns the allocations since then, divided by a number of pairs.
// admin is the admin address of a Ticketing server, or "".
func countAllocations(ctx context.Context, admin string) (perPair func(pairs int64) (allocations, error), err error) {
	first, err := serverAllocations(ctx, admin)
	if err != nil {
		return nil, err
	}
	server, err := serverAllocations(ctx, admin)
	if err != nil {
		return nil, err
	}
	scrape := server - first // what the server allocates to report the number
	client := ownAllocations()

	return func(pairs int64) (allocations, error) {
		clientAfter := ownAllocations()
		serverAfter, err := serverAllocations(ctx, admin)
		return allocations{
			Server: (serverAfter - server - scrape) / float64(pairs),
			Client: (clientAfter - client) / float64(pairs),
		}, err
	}, nil
}

func ownAllocations() float64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.Mallocs)
}

var mallocsMetric = regexp.MustCompile(`(?m)^go_memstats_mallocs_total (\S+)$`)

// maxMetrics is the most bytes of metrics that are read.
const maxMetrics = 16 << 20

// serverAllocations returns the allocations of a server since its start, or zero if admin is "".
func serverAllocations(ctx context.Context, admin string) (float64, error) {
	if admin == "" {
		return 0, nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+admin+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Accept-Encoding", "identity") // a compressor would be allocated only for some scrapes
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(io.LimitReader(response.Body, maxMetrics))
	if err != nil {
		return 0, err
	}
	match := mallocsMetric.FindSubmatch(metrics)
	if match == nil {
		return 0, fmt.Errorf("%s answered %s without go_memstats_mallocs_total", request.URL, response.Status)
	}
	return strconv.ParseFloat(string(match[1]), 64)
}
