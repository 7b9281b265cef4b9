//go:build e2e

package main

import (
	"os"
	"testing"
	"testing/fstest"

	"golang.org/x/sys/unix"
)

func TestPausesFreezeTestsButNotTheTimingLane(t *testing.T) {
	group, err := controlGroup(os.Getpid())
	if err != nil || unix.Access(group, unix.W_OK) != nil {
		t.Skip("needs root and cgroup v2")
	}
	const source = `//go:build e2e

package p
import ("testing"; "time")
func TestUntilFrozen(t *testing.T) {
	for start := time.Now(); time.Since(start) < time.Minute; {
		before := time.Now()
		time.Sleep(10 * time.Millisecond)
		if time.Since(before) > 1900*time.Millisecond { t.Skip("needs no more pauses") }
	}
}` + "\nfunc TestTimingA(t *testing.T) { time.Sleep(7 * time.Second) }" // the runner must not find it here
	project(t, fstest.MapFS{"a/a_test.go": {Data: []byte(source)}})
	check(t, "-pauses system", false, map[string]int{"needs no more pauses": 1, "Pauses in all: 0": 0})
	check(t, "-pauses timing", false, map[string]int{"Pauses in all: 0": 1, "ok  ": 1})
}
