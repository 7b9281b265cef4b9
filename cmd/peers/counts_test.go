package main

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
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
	m, err := startMeter(t.Context(), 0, server.Listener.Addr().String())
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
	_, err := startMeter(t.Context(), 0, server.Listener.Addr().String())
	if err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("got %v, want an error with the status", err)
	}
}

func TestCommandsPerEntryAreThoseOfTheLoop(t *testing.T) {
	var commands, entries atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "go_memstats_mallocs_total 1")
		fmt.Fprintln(w, "ticketing_raft_batch_commands_sum", commands.Load()+500)
		fmt.Fprintln(w, "ticketing_raft_batch_commands_count", entries.Load()+500)
	}))
	defer server.Close()
	m, err := startMeter(t.Context(), 0, server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	commands.Store(2000)
	entries.Store(250)
	if got, err := m.read(t.Context(), 1000); err != nil || got[commandsPerEntry] != 8 {
		t.Errorf("got %v, %v; want 8 commands per entry", got, err)
	}
}

func TestKernelCountsWhatAProcessDoes(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/synced")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	k := startKernelCounters(os.Getpid())
	defer k.close()
	for range 3 {
		if err := file.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	if err := exec.Command("true").Run(); err != nil { // waiting for it is a thread switch
		t.Fatal(err)
	}
	got := k.read()
	if got[threadSwitches] == 0 {
		t.Errorf("got %v, want thread switches", got)
	}
	// Without tracepoints, these two are missing.
	if n, measured := got[syncs]; measured && n != 3 {
		t.Errorf("got %v, want 3 syncs", got)
	}
	if n, measured := got[systemCalls]; measured && n < 3 {
		t.Errorf("got %v, want at least 3 system calls", got)
	}
}

func TestSwitchesAreMissingIfAThreadHasEnded(t *testing.T) {
	before := switchesByThread{1: 10, 2: 20}
	if got, complete := (switchesByThread{1: 11, 2: 22, 3: 4}).since(before); !complete || got != 7 {
		t.Errorf("with a new thread: got %v, %v; want 7", got, complete)
	}
	if got, complete := (switchesByThread{1: 50}).since(before); complete {
		t.Errorf("without a thread: got %v, want no count", got)
	}
}
