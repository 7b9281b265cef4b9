package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// metrics are totals of a Ticketing server since its start.
type metrics struct {
	allocations       float64
	commands, entries float64 // that it proposed for its log; zero for a server in memory
}

// maxMetrics is the most bytes of metrics that are read.
const maxMetrics = 16 << 20

// scrape returns the metrics of the server with the admin address admin, or zeros if admin is "".
func scrape(ctx context.Context, admin string) (metrics, error) {
	if admin == "" {
		return metrics{}, nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+admin+"/metrics", nil)
	if err != nil {
		return metrics{}, err
	}
	request.Header.Set("Accept-Encoding", "identity") // a compressor would be allocated only for some scrapes
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return metrics{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetrics))
	if err != nil {
		return metrics{}, err
	}

	var m metrics
	wanted := map[string]*float64{
		"go_memstats_mallocs_total":           &m.allocations,
		"ticketing_raft_batch_commands_sum":   &m.commands,
		"ticketing_raft_batch_commands_count": &m.entries,
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		field := wanted[name]
		if field == nil {
			continue
		}
		*field, err = strconv.ParseFloat(value, 64)
		if err != nil {
			return metrics{}, fmt.Errorf("%s: metric %s: %w", request.URL, name, err)
		}
	}
	if m.allocations == 0 {
		return metrics{}, fmt.Errorf("%s answered %s without go_memstats_mallocs_total", request.URL, response.Status)
	}
	return m, nil
}
