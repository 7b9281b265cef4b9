package supervisor

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// clockTick is the unit of the times in /proc (USER_HZ).
const clockTick = 10 * time.Millisecond

// maxAncestors limits the search for enclosing runs.
const maxAncestors = 1000

// procFile returns a file of a process, or nothing if the process has ended or is hidden.
func procFile(pid int, name string) []byte {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return data
}

// argumentsOf returns the command line of a process, which has at least one word. It blocks while that process hangs in
// a page fault.
func argumentsOf(pid int) []string {
	return strings.Split(strings.TrimSuffix(string(procFile(pid, "cmdline")), "\x00"), "\x00")
}

// describe returns processes as "NAME[PID]". It leaves out their arguments, which may contain secrets.
func describe(processes []process) (names []string) {
	for _, p := range processes {
		names = append(names, fmt.Sprintf("%s[%d]", bytes.TrimSpace(procFile(p.pid, "comm")), p.pid))
	}
	slices.Sort(names)
	return names
}

// startTime returns when a process started, by bootTime and rounded up. It returns 0 if that is unknown.
func startTime(pid int) time.Duration {
	const started = 19
	fields := statFields(procFile(pid, "stat"))
	if len(fields) <= started {
		return 0
	}
	ticks, _ := strconv.ParseInt(string(fields[started]), 10, 64)
	return time.Duration(ticks+1) * clockTick
}

// descriptorName returns the name in /proc of a process's descriptor, or "". Files are compared by these
// names, because stat can hang on a network file system.
func descriptorName(pid, fd int) string {
	name, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, fd))
	return name
}

// outputsOf returns the names of the stdout and stderr of a process, unless they discard their data.
func outputsOf(pid int) (names []string) {
	for fd := 1; fd <= 2; fd++ {
		if name := descriptorName(pid, fd); name != "" && name != os.DevNull {
			names = append(names, name)
		}
	}
	return names
}

// writesTo reports whether the stdout or stderr of a process is one of outputs.
func writesTo(pid int, outputs []string) bool {
	return slices.ContainsFunc(outputsOf(pid), func(name string) bool { return slices.Contains(outputs, name) })
}

// keyLabel starts the guard's last argument, which ends with the fencing token. It is a hash, so that a
// pattern with the key doesn't match the guard.
func keyLabel(key string) string {
	h := fnv.New64a()
	h.Write([]byte(key))
	return fmt.Sprintf("%d:", h.Sum64())
}

// Enclosing returns the fencing tokens of the runs whose job this process belongs to, and those for key. It reads the
// command lines of its ancestors: su and sudo clear the environment, and a daemon keeps it after the job.
func Enclosing(key string) (all, ofKey []uint64) {
	pid := os.Getppid()
	for range maxAncestors {
		p, ok := parseStat(pid, procFile(pid, "stat"))
		if !ok {
			break
		}
		args := argumentsOf(pid)
		if label, text, ok := strings.Cut(args[len(args)-1], ":"); ok && args[0] == GuardTitle {
			if token, err := strconv.ParseUint(text, 10, 64); err == nil {
				if all = append(all, token); label+":" == keyLabel(key) {
					ofKey = append(ofKey, token)
				}
			}
		}
		pid = p.parent
	}
	return all, ofKey
}
