package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

// processorTime is how long a process has run: its own code, and the kernel for it.
type processorTime struct {
	own, kernel time.Duration
	switches    int // context switches of its threads
}

// clockTick is the unit of the times in /proc.
const clockTick = 10 * time.Millisecond

// processorTimeOf returns the processor time of a process so far.
func processorTimeOf(pid int) (t processorTime, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return t, err
	}
	// The name of the program is in parentheses, and may contain anything. The two times are the 12th
	// and 13th field after it.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 13 {
		return t, fmt.Errorf("/proc/%d/stat has only %d fields", pid, len(fields))
	}
	var own, kernel int64
	if _, err := fmt.Sscan(string(fields[11])+" "+string(fields[12]), &own, &kernel); err != nil {
		return t, fmt.Errorf("/proc/%d/stat: %w", pid, err)
	}
	return processorTime{time.Duration(own) * clockTick, time.Duration(kernel) * clockTick, switchesOf(pid)}, nil
}

var switchCount = regexp.MustCompile(`ctxt_switches:\s*(\d+)`)

// switchesOf returns the voluntary and forced context switches of a process's running threads.
func switchesOf(pid int) (switches int) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid)) // the pattern is valid
	for _, thread := range threads {
		status, _ := os.ReadFile(thread) // the thread may have ended
		for _, match := range switchCount.FindAllSubmatch(status, -1) {
			count, _ := strconv.Atoi(string(match[1]))
			switches += count
		}
	}
	return switches
}

// processorTimes are those of a server and of this process.
type processorTimes struct{ server, client processorTime }

// processorTimesOf returns the processor times so far, or zeros for PID 0.
func processorTimesOf(server int) (t processorTimes, err error) {
	if server == 0 {
		return t, nil
	}
	if t.server, err = processorTimeOf(server); err != nil {
		return t, err
	}
	t.client, err = processorTimeOf(os.Getpid())
	return t, err
}

// perPair is the processor time that a process needed for a pair, in microseconds.
type perPair struct {
	Own      float64 `json:"own"`
	Kernel   float64 `json:"kernel"`
	Switches float64 `json:"switches"` // a count
}

// since returns the time from before to t, divided by the number of pairs.
func (t processorTime) since(before processorTime, pairs int) perPair {
	each := func(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) / float64(pairs) }
	switches := float64(t.switches-before.switches) / float64(pairs)
	return perPair{each(t.own - before.own), each(t.kernel - before.kernel), switches}
}
