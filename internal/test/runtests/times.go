package main

import (
	"fmt"
	"os"
	"time"
)

// timing says when a suite or a part ran, since the runner's start, and how much CPU time its processes used.
type timing struct {
	part, label     string
	start, end, cpu time.Duration
}

func (t timing) String() string {
	return fmt.Sprintf("%7.0f %8.0f %8.0f  %s", t.start.Seconds(), (t.end - t.start).Seconds(), t.cpu.Seconds(), t.label)
}

// addTimes records how long a suite has taken. The state is nil if its command didn't start.
func (r *report) addTimes(s suite, start time.Time, state *os.ProcessState) {
	if state == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	cpu := state.UserTime() + state.SystemTime()
	r.times = append(r.times, timing{s.part, s.label, start.Sub(r.start), time.Since(r.start), cpu})
}

// printTimes prints a line for each suite, and one for each part that has several.
func (r *report) printTimes() {
	fmt.Fprintln(r.out, "\nSeconds of each suite, with its builds:\n  start duration CPU time")
	for _, part := range parts {
		total := timing{label: part + " in total", start: time.Since(r.start)}
		suites := 0
		for _, t := range r.times {
			if t.part != part {
				continue
			}
			fmt.Fprintln(r.out, t)
			total.start = min(total.start, t.start)
			total.end = max(total.end, t.end)
			total.cpu += t.cpu
			suites++
		}
		if suites > 1 {
			fmt.Fprintln(r.out, total)
		}
	}
}
