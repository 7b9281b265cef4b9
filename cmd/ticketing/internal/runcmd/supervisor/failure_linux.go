package supervisor

import (
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// The guard adopts the children that outlive the command, so it learns their exit codes. See DESIGN.md for which of
// those count as failures.

const (
	// settleTime is how long after the command's end a child may end just because the command has.
	settleTime = 2 * time.Second
	// lastSignal is the highest number of a signal.
	lastSignal = 64
)

// crashes are the signals that a program's own error causes. Any other signal was sent to end it.
var crashes = []syscall.Signal{unix.SIGABRT, unix.SIGBUS, unix.SIGFPE, unix.SIGILL, unix.SIGSEGV}

// reapSurvivors is reap after the command's end. It reports the first child that has failed.
func (w *watch) reapSurvivors() bool {
	for {
		pid, exit := endedChild()
		if pid == 0 {
			return isChildless()
		}
		if !w.sawFailure && w.isFailure(exit) && w.failedByItself(pid) {
			w.sawFailure = true
			report{event: childFailed, value: exit, name: describe([]process{{pid: pid}})[0]}.send(w.control)
		}
		_, _ = syscall.Wait4(pid, nil, syscall.WNOHANG, nil) // it is a zombie, which only this process can reap
	}
}

// isFailure reports whether an exit code means an error. A shell has the code of a signal if that has ended its child.
func (w *watch) isFailure(exit int) bool {
	sig := syscall.Signal(exit - signals.ExitBase)
	wasKilled := sig > 0 && sig <= lastSignal && !slices.Contains(crashes, sig)
	return exit != 0 && !wasKilled && !slices.Contains(w.successCodes, exit)
}

// failedByItself reports whether the exit code of a zombie shows a real failure. Daemons don't count. Neither do some
// processes that end right after the command: the script may have killed one that handles SIGTERM, and the reader in
// >(grep x) ends with its input.
func (w *watch) failedByItself(pid int) bool {
	session, _ := unix.Getsid(pid)
	ownSession, _ := unix.Getsid(0)
	if session != ownSession {
		return false
	}
	if bootTime()-w.endedAt > settleTime {
		return true
	}
	startedInBackground := handlingOf(pid, unix.SIGQUIT) == ignores // as POSIX requires of a script's &
	return startedInBackground && handlingOf(pid, unix.SIGTERM) != catches
}

// noteFailedChild records the guard's report, unless a signal may be its cause, or the job doesn't depend on children.
func (s *supervisor) noteFailedChild(r report) {
	wasSignalled := s.term != nil || s.script != nil || r.at >= s.stoppedAt
	if s.end.Succeeded && !wasSignalled && s.Children != CleanUp {
		s.end.FailedChild = &ChildFailure{Name: r.name, Exit: r.value}
	}
}
