package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// maxMetrics is the most bytes of metrics that are read.
const maxMetrics = 16 << 20

// scrape returns the allocations so far of the server with the admin address admin, or 0 if admin is "".
func scrape(ctx context.Context, admin string) (float64, error) {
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
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetrics))
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(text)) {
		value, found := strings.CutPrefix(line, "go_memstats_mallocs_total ")
		if found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s answered %s without go_memstats_mallocs_total", request.URL, response.Status)
}
