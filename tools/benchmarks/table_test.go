package main

import (
	"bytes"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/benchmarks/internal/stats"
)

var update = flag.Bool("update", false, "update the golden file")

func TestTable(t *testing.T) {
	var got bytes.Buffer
	if err := tableCommand("testdata/run.txt", &got); err != nil {
		t.Fatal(err)
	}
	if *update {
		err := os.WriteFile("testdata/table.txt", got.Bytes(), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile("testdata/table.txt")
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("table differs from testdata/table.txt (run go test -update to update it):\n%s", got.String())
	}
}

func TestTableRejectsAnIncompleteRecord(t *testing.T) {
	_, _, err := readRun(strings.NewReader(`{"workload":"bundle-16","round":1,"result":`))
	if err == nil || !strings.Contains(err.Error(), "bundle-16") {
		t.Errorf("got %v, want an error with the record", err)
	}
}

func TestThousands(t *testing.T) {
	for value, want := range map[float64]string{0: "0", 999.4: "999", 1000: "1,000", 43718.6: "43,719", 1234567: "1,234,567"} {
		got := stats.Thousands(value)
		if got != want {
			t.Errorf("%v: got %s, want %s", value, got, want)
		}
	}
}
