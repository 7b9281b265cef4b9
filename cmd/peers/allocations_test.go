package main

import (
	"fmt"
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
	perPair, err := countAllocations(t.Context(), server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	total.Add(3000)
	if got, err := perPair(1000); err != nil || got.Server != 3 {
		t.Errorf("got %+v, %v; want 3 allocations of the server", got, err)
	}
}

func TestAllocationsNeedTheMetric(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	_, err := countAllocations(t.Context(), server.Listener.Addr().String())
	if err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("got %v, want an error with the status", err)
	}
}
