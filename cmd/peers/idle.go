package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// The counts of idle processes, for all of them together and per second.
const (
	idleProcessor = "idle_processor_ms"
	idleSwitches  = "idle_switches"
)

// printIdle watches processes for a time, and prints what they used.
func printIdle(length string, processes []string, out io.Writer) error {
	d, err := time.ParseDuration(length)
	if err != nil {
		return err
	}
	pids := make([]int, len(processes))
	for i, process := range processes {
		pids[i], err = strconv.Atoi(process)
		if err != nil {
			return fmt.Errorf("invalid PID %q", process)
		}
	}

	switchesBefore, _ := switchesOf(pids...)
	start := time.Now()
	before, err := exactProcessorTime(pids)
	if err != nil {
		return err
	}
	time.Sleep(d)
	after, err := exactProcessorTime(pids)
	if err != nil {
		return err
	}
	seconds := time.Since(start).Seconds()
	switchesAfter, _ := switchesOf(pids...)

	result := counts{idleProcessor: milliseconds(after-before) / seconds}
	switches, complete := switchesAfter.since(switchesBefore)
	if complete && switchesBefore != nil {
		result[idleSwitches] = switches / seconds
	}
	return printCounts(result, out)
}

// exactProcessorTime returns the processor time of some processes so far. The ticks of /proc are too coarse for
// idle ones.
func exactProcessorTime(pids []int) (total time.Duration, err error) {
	for _, pid := range pids {
		clock := int32(^pid<<3 | 2) // as clock_getcpuclockid(3) makes it
		var t unix.Timespec
		if err := unix.ClockGettime(clock, &t); err != nil {
			return 0, fmt.Errorf("processor time of process %d: %w", pid, err)
		}
		total += time.Duration(t.Nano())
	}
	return total, nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// printCounts prints a measurement that has only counts.
func printCounts(c counts, out io.Writer) error {
	return json.NewEncoder(out).Encode(map[string]counts{"counts": c})
}
