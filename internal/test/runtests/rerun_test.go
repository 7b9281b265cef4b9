package main

import (
	"io"
	"slices"
	"testing"
	"testing/fstest"
)

func TestAFailedSlowTestIsRepeatedAloneAndStillFailsTheRun(t *testing.T) {
	const source = `//go:build e2e

package p
import "testing"
var disturbed bool
func TestNeighbor(t *testing.T) { disturbed = true }
func TestRare(t *testing.T) { t.Run("part", func(t *testing.T) { if disturbed { t.Fail() } }) }
func TestBroken(t *testing.T) { t.Fail() }`
	project(t, fstest.MapFS{"a/a_test.go": {Data: []byte(source)}})
	check(t, "system", true, map[string]int{
		"TestRare failed in its suite, and passed alone": 1, "TestBroken failed in its suite, and failed again alone": 1, "Repeating": 2,
	})
}

func TestRerunsEndAtTheirLimit(t *testing.T) {
	r := &report{out: io.Discard, failedSlow: []failedTest{{suite{label: "a"}, "TestA"}}}
	r.rerunAlone(0)
	want := []string{"a: TestA failed in its suite, and no time was left to repeat it"}
	if !slices.Equal(r.failed, want) {
		t.Errorf("got %q, want %q", r.failed, want)
	}
}
