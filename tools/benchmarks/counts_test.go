package main

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestAllocationsOfTheScrapesDontCount(t *testing.T) {
	var total atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "# TYPE go_memstats_mallocs_total counter\ngo_memstats_mallocs_total %g\n", float64(total.Add(5e6)))
	}))
	defer server.Close()
	m, err := startMeter(t.Context(), server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	total.Add(3000)
	got, err := m.read(t.Context(), 1000)
	delete(got, clientAllocations)
	if want := (counts{allocations: 3}); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want only %v", got, err, want)
	}
}

func TestAllocationsNeedTheMetric(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	_, err := startMeter(t.Context(), server.Listener.Addr().String())
	if err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("got %v, want an error with the status", err)
	}
}
