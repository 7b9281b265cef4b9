package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

var onlyAdds = regexp.MustCompile(`(?m)^@@ -\d+,0 `)

// If this fails, plant the bug in the changed code, and replace the patch's hunks by those of "git diff -U0".
func TestPlantedBugsStillApply(t *testing.T) {
	need.Tool(t, "patch")
	t.Chdir("../../..")
	bugs, err := readBugs("*")
	if err != nil {
		t.Fatal(err)
	}
	c := &campaign{ctx: t.Context(), work: t.TempDir()}
	for _, b := range bugs {
		if _, err := b.plant(c); err != nil {
			t.Error(err)
		}
		if patch, _ := os.ReadFile(b.patch); onlyAdds.Match(patch) {
			t.Errorf("%s: a hunk only adds lines, so it applies even at a wrong place: let it replace a line", b.name)
		}
		if len(filesWith(t, b.directed.dir+"/*_test.go", "func "+b.directed.test+"(")) == 0 {
			t.Errorf("%s: no test %s in %s", b.name, b.directed.test, b.directed.dir)
		}
		filesWith(t, b.file, "") // go test caches a result until a file changes that the test itself has read
	}
	for _, file := range filesWith(t, "core/replica/internal/raftfix/*.go", "\n// Bug") {
		name := "raft-" + strings.TrimSuffix(filepath.Base(file), ".go")
		if !slices.ContainsFunc(bugs, func(b bug) bool { return b.name == name }) {
			t.Errorf("%s needs %s.patch, which removes its workaround", file, name)
		}
	}
}

func filesWith(t *testing.T, pattern, text string) []string {
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return slices.DeleteFunc(files, func(name string) bool {
		content, _ := os.ReadFile(name)
		return !strings.Contains(string(content), text)
	})
}

// A test that is skipped, hangs or is killed neither passes nor catches a bug.
func TestOnlyAFinishedTestIsEvidence(t *testing.T) {
	exit := errors.New("exit status 1")
	for _, test := range []struct {
		out            string
		exit           error
		passed, failed bool
	}{
		{"--- PASS: TestX (1s)", nil, true, false},
		{"--- FAIL: TestX (1s)", exit, false, true},
		{"=== RUN TestX\npanic: log not found", exit, false, true},
		{"--- SKIP: TestX (0s)\nPASS", nil, false, false},
		{"=== RUN TestX\npanic: test timed out", exit, false, false},
		{"=== RUN TestX", exit, false, false},
	} {
		if err := (suite{test: "TestX"}).verdict(test.out, test.exit); (err == nil) != test.passed || errors.Is(err, errFailed) != test.failed {
			t.Errorf("%q: got %v", test.out, err)
		}
	}
}

func TestBugThatHangsASimulationCountsAsMissed(t *testing.T) {
	const out = "=== RUN   TestSimulations/7\n=== RUN   TestSimulations/8\npanic: test timed out"
	got, err := randomResult(out, simulations.verdict(out, errors.New("exit status 2")))
	if want := "missed: run 2 did not end in time"; got != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}
