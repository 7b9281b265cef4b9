package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// tracepoints are the kernel's events whose sum is a count. They need root, and tracefs at tracingDirectory.
var tracepoints = map[string][]string{
	systemCalls: {"raw_syscalls/sys_enter"},
	syncs:       {"syscalls/sys_enter_fsync", "syscalls/sys_enter_fdatasync"},
}

const tracingDirectory = "/sys/kernel/tracing"

// kernelCounters count the thread switches, system calls and syncs of a process. The kernel only adds to
// counters, so the process is never stopped, as it would be by strace.
type kernelCounters struct {
	pid      int
	switches switchesByThread        // at the start; nil if they are unknown
	events   map[string]eventCounter // by the name of the count
}

// startKernelCounters starts the counters that this machine allows. For PID 0, it starts none.
func startKernelCounters(pid int) *kernelCounters {
	k := &kernelCounters{pid: pid, events: map[string]eventCounter{}}
	if pid == 0 {
		return k
	}
	for name, events := range tracepoints {
		counter, err := countEvents(pid, events)
		if err == nil {
			k.events[name] = counter
		}
	}
	k.switches, _ = switchesOf(pid)
	return k
}

// read returns the totals since the start. It leaves out those that it can't measure.
func (k *kernelCounters) read() counts {
	result := counts{}
	for name, counter := range k.events {
		total, err := counter.read()
		if err == nil {
			result[name] = total
		}
	}
	if k.switches == nil {
		return result
	}
	now, _ := switchesOf(k.pid)
	if total, complete := now.since(k.switches); complete {
		result[threadSwitches] = total
	}
	return result
}

func (k *kernelCounters) close() {
	for _, counter := range k.events {
		counter.close()
	}
}

// threadsOf returns the IDs of the threads of a process.
func threadsOf(pid int) ([]int, error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return nil, err
	}
	var threads []int
	for _, entry := range entries {
		thread, err := strconv.Atoi(entry.Name())
		if err != nil {
			return nil, err
		}
		threads = append(threads, thread)
	}
	return threads, nil
}

// switchesByThread says how often each thread has left a processor, by its own choice or not.
type switchesByThread map[int]float64

var switchesLine = regexp.MustCompile(`(?m)^(?:non)?voluntary_ctxt_switches:\s*(\d+)$`)

// switchesOf returns the switches of all threads of some processes.
func switchesOf(pids ...int) (switchesByThread, error) {
	switches := switchesByThread{}
	for _, pid := range pids {
		threads, err := threadsOf(pid)
		if err != nil {
			return nil, err
		}
		for _, thread := range threads {
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/status", pid, thread))
			if err != nil {
				return nil, err
			}
			lines := switchesLine.FindAllSubmatch(status, -1)
			if lines == nil {
				return nil, errors.New("this kernel doesn't count thread switches")
			}
			for _, line := range lines {
				n, _ := strconv.ParseFloat(string(line[1]), 64) // the pattern matches only digits
				switches[thread] += n
			}
		}
	}
	return switches, nil
}

// since returns the number of switches after before. It is incomplete if a thread has ended, because /proc
// forgets its count.
func (s switchesByThread) since(before switchesByThread) (total float64, complete bool) {
	for thread := range before {
		if _, alive := s[thread]; !alive {
			return 0, false
		}
	}
	for thread, n := range s {
		total += n - before[thread]
	}
	return total, true
}

// eventCounter has a descriptor of perf_event_open for each thread and tracepoint.
type eventCounter []int

// countEvents counts tracepoints in all threads of a process, and in the threads and children that it starts later.
func countEvents(pid int, events []string) (counter eventCounter, err error) {
	var opened eventCounter
	defer func() {
		if err != nil {
			opened.close()
		}
	}()
	threads, err := threadsOf(pid)
	if err != nil {
		return nil, err
	}
	for _, event := range events {
		id, err := tracepointID(event)
		if err != nil {
			return nil, err
		}
		attributes := unix.PerfEventAttr{Type: unix.PERF_TYPE_TRACEPOINT, Config: id, Bits: unix.PerfBitInherit}
		attributes.Size = uint32(unsafe.Sizeof(attributes))
		for _, thread := range threads {
			fd, err := unix.PerfEventOpen(&attributes, thread, -1, -1, unix.PERF_FLAG_FD_CLOEXEC)
			if err != nil {
				return nil, err
			}
			opened = append(opened, fd)
		}
	}

	// A thread that has started meanwhile may not have inherited a counter.
	after, err := threadsOf(pid)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(threads, after) {
		return nil, errors.New("the threads changed while their counters were opened")
	}
	return opened, nil
}

func tracepointID(event string) (uint64, error) {
	text, err := os.ReadFile(tracingDirectory + "/events/" + event + "/id")
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
}

func (c eventCounter) read() (total float64, err error) {
	var value [8]byte
	for _, fd := range c {
		if _, err := unix.Read(fd, value[:]); err != nil {
			return 0, err
		}
		total += float64(binary.NativeEndian.Uint64(value[:]))
	}
	return total, nil
}

func (c eventCounter) close() {
	for _, fd := range c {
		unix.Close(fd)
	}
}
