package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/fstest"
	"time"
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

func TestTheTimingLaneRunsAfterAllOtherTestsHaveEnded(t *testing.T) {
	const slow = "//go:build e2e"
	project(t, fstest.MapFS{
		"a/a_test.go":          testFile(slow, "TestTimingA", `t.Skip("needs apples")`),
		"a/b_test.go":          testFile(slow, "TestTimings", `t.Skip("needs pears")`),
		lintDir + "/a_test.go": testFile(slow, "TestLintGo", ""), // runs in the background
	})
	check(t, "system", false, map[string]int{"apples": 0, "pears": 1})

	all, err := allSuites()
	if err != nil {
		t.Fatal(err)
	}
	r := &report{out: io.Discard, start: time.Now()}
	r.runParts(inParts(all, lintPart, systemPart, timingPart))
	if len(r.times) != 3 || r.times[2].label != "timing:a" || r.times[2].start < r.times[1].end {
		t.Errorf("the suites ran like this: %v", r.times)
	}
}
