package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The command isn't Go's, so only its exit code shows the failure, as with cargo.
func TestAFailedCommandFailsTheRunInEachPart(t *testing.T) {
	for _, part := range parts {
		r := &report{out: io.Discard}
		r.runParts([]suite{newSuite(part, "sample", ".", []string{"false"})})
		err := r.summarize(nil)
		want := part + ":sample: exit status 1"
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestTheUpgradeUnderBusyProgramsRunsAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	busy := filepath.Join(t.TempDir(), "busy")
	failIfBusy := []string{"sh", "-c", `mkdir "$0" && sleep 0.1 && rmdir "$0"`, busy}
	var suites []suite
	for _, dir := range []string{"before", starvedSuite, "after"} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		suites = append(suites, newSuite(releasesPart, dir, dir, failIfBusy))
	}
	r := &report{out: io.Discard}
	r.runAll(suites, 4)
	if err := r.summarize(nil); err != nil {
		t.Error(err)
	}
}
