package supervisor

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// scriptPause is the time between two checks of the programs that a script waits for.
const scriptPause = 20 * time.Millisecond

// shells are the names of the program files that run scripts.
var shells = []string{"sh", "ash", "dash", "bash", "ksh", "ksh93", "mksh", "zsh", "busybox"}

// script passes a TERM around the shells of a job, which would die of it, to the programs that handle it.
//
// A shell may ignore the failure of a program, so its exit code alone doesn't show that the work is complete. The
// shells therefore pause while the programs finish. That keeps each program as a zombie, whose exit code run can read.
type script struct {
	paused    []int     // the shells that are parents of programs
	programs  []process // they catch TERM
	receivers []int     // the programs, and their descendants in the command's group
	signalled bool
}

// findScript returns nil unless the command is a shell that would die of TERM, and runs a program that would not.
// It also returns nil if the result of a program could not be known.
func findScript(command int) *script {
	all, ok := readBelow("/proc", command)
	if !ok || !isShell(command) || handlingOf(command, unix.SIGTERM) != dies {
		return nil
	}
	sc, survivors := &script{}, 0
	for next := childrenIn(all, command); len(next) > 0; next = next[1:] {
		p := next[0]
		handling := handlingOf(p.pid, unix.SIGTERM)
		if handling != dies {
			survivors++
		}
		if handling != catches {
			next = append(next, childrenIn(all, p.pid)...)
			continue
		}
		canPause := isShell(p.parent) && all[p.parent].group == command
		if !canPause || programFile(p.pid) == "" { // the kernel hides the exit code from the same users
			return nil
		}
		sc.add(all, p, command)
	}
	if survivors == 0 || sharePipe(sc.paused, sc.receivers) {
		return nil
	}
	return sc
}

func childrenIn(all map[int]process, parent int) []process {
	return slices.DeleteFunc(slices.Collect(maps.Values(all)), func(p process) bool { return p.parent != parent || p.ended })
}

func (sc *script) add(all map[int]process, program process, group int) {
	sc.paused = append(sc.paused, program.parent)
	sc.programs = append(sc.programs, program)
	sc.receivers = append(sc.receivers, program.pid)
	for _, p := range all {
		if p.group == group && kin(all, p, program.pid) == descendant {
			sc.receivers = append(sc.receivers, p.pid)
		}
	}
}

// isWaiting reports whether shells are paused. A nil script has none.
func (sc *script) isWaiting() bool { return sc != nil && len(sc.paused) > 0 }

func (sc *script) pause() { signalEach(sc.paused, unix.SIGSTOP) }

func (sc *script) resume() {
	if sc.isWaiting() {
		signalEach(sc.paused, unix.SIGCONT)
		sc.paused = nil
	}
}

// advance sends TERM once the shells have paused. It returns true when all programs have succeeded, or with an
// error as soon as one has not.
func (sc *script) advance(isSuccess func(syscall.WaitStatus) bool) (ended bool, err error) {
	if !sc.signalled {
		if slices.ContainsFunc(sc.paused, isActive) {
			return false, nil
		}
		sc.signalled = true
		signalEach(sc.receivers, unix.SIGTERM)
		signalEach(sc.receivers, unix.SIGCONT) // a stopped process could not end
	}
	ended = true
	for _, program := range sc.programs {
		stat := procFile(program.pid, "stat")
		p, exists := parseStat(program.pid, stat)
		exists = exists && p.parent == program.parent
		status, known := zombieStatus(stat)
		switch {
		case exists && !p.ended:
			ended = false
		case !exists || !known:
			return true, fmt.Errorf("the exit code of process %d is unknown", program.pid)
		case !isSuccess(status):
			return true, fmt.Errorf("%s exited with %d", List(describe([]process{p})), shellStatus(status))
		}
	}
	return ended, nil
}

// terminateRest sends TERM to the processes of the group that have been spared. The receivers get no second one, which
// could end their clean-up, and neither do their new children. In running, parents precede their children.
func (sc *script) terminateRest(running []process, group int) {
	served := slices.Clone(sc.receivers)
	for _, p := range running {
		switch {
		case slices.Contains(served, p.pid), slices.Contains(served, p.parent):
			served = append(served, p.pid)
		case p.group == group:
			unix.Kill(p.pid, unix.SIGTERM)
		}
	}
}

func signalEach(pids []int, sig syscall.Signal) {
	for _, pid := range pids {
		unix.Kill(pid, sig)
	}
}

// isActive reports whether a process is neither stopped nor ended.
func isActive(pid int) bool {
	fields := statFields(procFile(pid, "stat"))
	return len(fields) > 0 && !strings.Contains("TtZX", string(fields[0]))
}

// zombieStatus returns the wait status in /proc/PID/stat.
func zombieStatus(stat []byte) (status syscall.WaitStatus, known bool) {
	const exitCode = 49
	fields := statFields(stat)
	if len(fields) <= exitCode {
		return 0, false
	}
	n, err := strconv.Atoi(string(fields[exitCode]))
	return syscall.WaitStatus(n), err == nil
}

// handling is what a process does on a signal.
type handling int

const (
	dies handling = iota
	ignores
	catches // or blocks it, to read it from a descriptor
)

func handlingOf(pid int, sig unix.Signal) handling {
	const blocked, ignored, caught = 29, 30, 31
	fields := statFields(procFile(pid, "stat"))
	if len(fields) <= caught {
		return dies
	}
	hasSignal := func(field int) bool {
		set, _ := strconv.ParseUint(string(fields[field]), 10, 64)
		return set&(1<<(sig-1)) != 0
	}
	switch {
	case hasSignal(ignored):
		return ignores
	case hasSignal(caught), hasSignal(blocked) && !isShell(pid): // shells block all signals while they wait or fork
		return catches
	}
	return dies
}

// programFile returns the path of the program of a process, or "" if this user may not inspect it.
func programFile(pid int) string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return strings.TrimSuffix(path, " (deleted)")
}

func isShell(pid int) bool { return slices.Contains(shells, filepath.Base(programFile(pid))) }

// sharePipe reports whether two sets of processes have opposite ends of a pipe, as with $(PROGRAM). One can then not
// finish while the other pauses.
func sharePipe(a, b []int) bool {
	endsOfB := pipeEnds(b)
	for end := range pipeEnds(a) {
		if endsOfB[pipeEnd{end.name, !end.reads}] {
			return true
		}
	}
	return false
}

type pipeEnd struct {
	name  string
	reads bool
}

func pipeEnds(pids []int) map[pipeEnd]bool {
	const ownerReads = 0o400 // the link has the mode of the descriptor
	ends := map[pipeEnd]bool{}
	for _, pid := range pids {
		entries, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		for _, entry := range entries {
			fd, _ := strconv.Atoi(entry.Name())
			name := descriptorName(pid, fd)
			info, err := entry.Info()
			if err == nil && strings.HasPrefix(name, "pipe:") {
				ends[pipeEnd{name, info.Mode()&ownerReads != 0}] = true
			}
		}
	}
	return ends
}
