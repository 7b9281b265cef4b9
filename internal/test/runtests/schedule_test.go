package main

import (
	"fmt"
	"io"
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
