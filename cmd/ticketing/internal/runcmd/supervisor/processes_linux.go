package supervisor

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// killPause is the time between two checks of the processes that were killed.
const killPause = 2 * time.Millisecond

// deathPauses is the number of pauses before /proc is searched for processes that are still running. They
// take 20 ms in total.
const deathPauses = 10

// cleanScans is the number of scans in a row that must find nothing. DESIGN.md says why that is proof.
const cleanScans = 2

// process has the fields of /proc/PID/stat that are used here.
type process struct {
	pid, parent, group, session int
	ended                       bool // a zombie
}

// family is the processes of the job: those in the command's group, and the descendants of this process.
// Descendants can be in other groups and sessions: timeout and shells with job control create groups, and
// su creates a session.
type family struct {
	group int // the command's process group; 0 if unknown or empty
	guard int // PID of the guard, which is not a member
	// sessions limits the family to the processes in these sessions and their descendants. The others are
	// daemons. nil means no limit.
	sessions  map[int]bool
	inherited map[int]bool    // groups of the descendants that are older than the job
	spared    map[int]process // the descendants that are older than a job which shares their group
	outputs   []string        // the names in /proc of the job's stdout and stderr
	alone     func() bool     // no other process reaps or adopts descendants of this one
}

// clone returns a copy for another goroutine.
func (f *family) clone() *family {
	c := *f
	c.sessions = maps.Clone(f.sessions)
	return &c
}

// inheritedGroups returns the groups of the descendants that this process has now. A shell that executes
// run leaves its children to it, such as the tee of "> >(tee log)".
func inheritedGroups() map[int]bool {
	groups := map[int]bool{}
	for _, p := range descendants() {
		groups[p.group] = true
	}
	return groups
}

// descendants returns the running descendants of this process by their PIDs.
func descendants() map[int]process {
	below := map[int]process{}
	if isChildless() {
		return below
	}
	self := os.Getpid()
	all, ok := readBelow("/proc", self)
	if !ok {
		all, _ = readProcesses()
	}
	for pid, p := range all {
		if !p.ended && kin(all, p, self) == descendant {
			below[pid] = p
		}
	}
	return below
}

// isEmpty reports whether no member is left. No child may be reaped meanwhile.
func (f *family) isEmpty() bool {
	for range cleanScans {
		if !f.scan().empty() {
			return false
		}
	}
	return true
}

// isSpared reports whether p is one of f.spared, or a descendant of one.
func (f *family) isSpared(all map[int]process, p process) bool {
	for pid := range f.spared {
		if p.pid == pid || kin(all, p, pid) == descendant {
			return true
		}
	}
	return false
}

// spareDaemons limits the family to the session of this process.
func (f *family) spareDaemons() {
	session, _ := unix.Getsid(0) // it can't fail for the caller
	f.sessions = map[int]bool{session: true}
}

// adopt keeps the members that a scan found in the family. The child of su would otherwise become a daemon
// when su ends.
func (f *family) adopt(seen scanResult) {
	if f.sessions != nil {
		for _, p := range seen.running {
			f.sessions[p.session] = true
		}
	}
}

// hasOnlyDaemons reports whether all descendants are daemons. No child may be reaped meanwhile.
func hasOnlyDaemons(outputs []string) bool {
	var f family
	f.spareDaemons()
	for range cleanScans {
		if seen := f.scan(); !seen.empty() || len(seen.attached(outputs)) > 0 {
			return false
		}
	}
	return true
}

// children returns the names of the processes that a finished job waits for.
func (f *family) children() []string {
	seen := f.scan()
	return describe(append(seen.running, seen.attached(f.outputs)...))
}

// terminateStrays sends TERM to the processes outside the command's group. It also continues them, because
// a stopped process can't end. It leaves out processes that started after the group's TERM: they may be
// the clean-up of a process whose parent forwarded that signal.
func (f *family) terminateStrays(startedBefore time.Duration) {
	for _, p := range f.scan().running {
		if p.group != f.group && startTime(p.pid) <= startedBefore {
			unix.Kill(p.pid, unix.SIGTERM)
			unix.Kill(p.pid, unix.SIGCONT)
		}
	}
}

// end kills the family and returns true when no process is left. It returns false if giveUp returns true.
// giveUp receives the PIDs that are known to be left. Processes can't be killed while they hang in disk or
// network I/O, or if they changed their user.
func (f *family) end(giveUp func(left []int) bool) bool {
	if f.signalGroup(unix.SIGKILL); f.allReaped() {
		return true
	}
	// If every descendant is a member, only the lack of children is proof: /proc may hide other users.
	sparing := f.sessions != nil || len(f.inherited) > 0 || len(f.spared) > 0
	for clean := 0; clean < cleanScans; {
		f.signalGroup(unix.SIGKILL) // first, because a scan can take long
		alone := f.alone()
		if alone && reapAll() {
			return true
		}
		seen := f.scan()
		f.adopt(seen)
		seen.kill()
		if sparing && alone && seen.empty() {
			clean++
			continue
		}
		clean = 0
		if giveUp(seen.pids()) {
			return false
		}
		time.Sleep(killPause)
	}
	return true
}

// allReaped waits a moment for all children to end. Most jobs are a single process group, so a scan of
// /proc is rarely needed.
func (f *family) allReaped() bool {
	for range deathPauses {
		if f.alone() && reapAll() {
			return true
		}
		time.Sleep(killPause)
	}
	return false
}

// signalGroup signals the command's group. It forgets an empty group, because the kernel may reuse its
// number. Signal 0 does only that.
func (f *family) signalGroup(sig syscall.Signal) {
	if f.group > 1 && unix.Kill(-f.group, sig) == unix.ESRCH {
		f.group = 0
	}
}

// reapAll reaps the children that have ended. It returns true if this process has no children left: a
// subreaper then has no descendants.
func reapAll() bool {
	for {
		if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); pid <= 0 {
			return err == syscall.ECHILD
		}
	}
}

// scanResult is the result of one scan of the processes.
type scanResult struct {
	running []process    // parents before their children
	orphans []process    // daemons whose session has lost its leader
	counted bool         // a member is a zombie, so the scan may have missed its children
	shared  map[int]bool // groups that have other members
	whole   bool         // false if a process could not be read
}

func (s scanResult) empty() bool { return s.whole && len(s.running) == 0 && !s.counted }

// attached returns the orphans that still write to the job's output. A script under su leaves its children
// like this, while a program that becomes a daemon closes its output.
func (s scanResult) attached(outputs []string) []process {
	return slices.DeleteFunc(slices.Clone(s.orphans), func(p process) bool { return !writesTo(p.pid, outputs) })
}

// kill kills the running processes by group, because no fork can escape a signal to a group.
func (s scanResult) kill() {
	done := map[int]bool{}
	for _, p := range s.running {
		if p.group > 1 && !s.shared[p.group] && !done[p.group] {
			done[p.group] = true
			unix.Kill(-p.group, unix.SIGKILL)
		}
		unix.Kill(p.pid, unix.SIGKILL)
	}
}

func (s scanResult) pids() []int {
	var pids []int
	for _, p := range s.running {
		pids = append(pids, p.pid)
	}
	return pids
}

// scan finds the family. It searches the descendants of this process first. If that finds nothing, or a
// group that may have other members, it searches all processes.
func (f *family) scan() scanResult {
	self := os.Getpid()
	if below, ok := readBelow("/proc", self); ok {
		if seen := f.pick(below, false, self); len(seen.running) > 0 && f.knows(below, seen) {
			return seen
		}
	}
	all, whole := readProcesses()
	return f.pick(all, whole, self)
}

// knows reports whether the family created the groups of all processes that were found.
func (f *family) knows(below map[int]process, seen scanResult) bool {
	for _, p := range seen.running {
		if _, leader := below[p.group]; p.group != f.group && !leader {
			return false
		}
	}
	return true
}

// pick selects the family of self from all processes.
func (f *family) pick(all map[int]process, whole bool, self int) scanResult {
	s := scanResult{whole: whole, shared: map[int]bool{}}
	for _, p := range all {
		relation := kin(all, p, self)
		switch {
		case p.pid == self, p.pid == f.guard:
			s.shared[p.group] = true
		case p.ended:
			s.counted = s.counted || p.parent == self && !f.isDaemon(all, p, self) && !f.inherited[p.group]
		case f.group > 1 && p.group == f.group: // 0 is also the group of a process that entered a PID namespace
			s.running = append(s.running, p)
		case relation == unknown: // don't spare its group: it probably belongs to a job that forks fast
		case relation == stranger, f.isSpared(all, p), f.inherited[p.group] && kin(all, p, f.guard) != descendant:
			s.shared[p.group] = true
		case !f.isDaemon(all, p, self):
			s.running = append(s.running, p)
		default:
			if leader, ok := all[p.session]; !ok || leader.ended {
				s.orphans = append(s.orphans, p)
			}
		}
	}
	// A shell must receive TERM before its child dies of it, or it continues with its next command.
	slices.SortFunc(s.running, func(a, b process) int { return depth(all, a) - depth(all, b) })
	return s
}

// depth returns the number of ancestors of p.
func depth(all map[int]process, p process) (n int) {
	for ; p.parent != 0 && n < len(all); n++ {
		p = all[p.parent]
	}
	return n
}

// isDaemon reports whether a descendant of self is outside the family's sessions, as are all its ancestors
// within the job.
func (f *family) isDaemon(all map[int]process, p process, self int) bool {
	if f.sessions == nil {
		return false
	}
	for ; p.pid != self && p.pid != f.guard; p = all[p.parent] {
		if f.sessions[p.session] {
			return false
		}
	}
	return true
}

// kinship is the relation of two processes.
type kinship int

const (
	stranger kinship = iota
	descendant
	unknown // a process between them ended during the scan
)

// kin returns the relation of p to the process with the PID from.
func kin(all map[int]process, p process, from int) kinship {
	for steps := 0; steps < len(all); steps++ { // a changing table may contain a cycle
		if p.parent == from {
			return descendant
		}
		if p.parent == 0 { // init, or a process that entered this PID namespace
			return stranger
		}
		parent, ok := all[p.parent]
		if !ok {
			return unknown
		}
		p = parent
	}
	return stranger
}

// readProcesses reads all processes from /proc, except those that end meanwhile. ok is false if another one
// could not be read, for example because no file descriptor was free.
func readProcesses() (all map[int]process, ok bool) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil, false
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	ok = err == nil
	all = make(map[int]process, len(names))
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue // not a process
		}
		stat, err := os.ReadFile("/proc/" + name + "/stat")
		if err != nil {
			ok = ok && (errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ESRCH))
			continue
		}
		if p, whole := parseStat(pid, stat); whole {
			all[pid] = p
		}
	}
	return all, ok
}

// parseStat parses /proc/PID/stat: "PID (NAME) STATE PPID PGRP SESSION ..." (see proc(5)). The name may
// contain any character, so the fields are counted from the last closing parenthesis.
func parseStat(pid int, stat []byte) (process, bool) {
	const state, parent, group, session, threads = 0, 1, 2, 3, 17
	fields := statFields(stat)
	if len(fields) <= threads {
		return process{}, false
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(string(fields[i]))
		return n
	}
	// The first thread may have ended while others are running.
	ended := (fields[state][0] == 'Z' || fields[state][0] == 'X') && number(threads) <= 1
	return process{pid, number(parent), number(group), number(session), ended}, true
}

// statFields returns the fields of /proc/PID/stat after the name.
func statFields(stat []byte) [][]byte { return bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) }
