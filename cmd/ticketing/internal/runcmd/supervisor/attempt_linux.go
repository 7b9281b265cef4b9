package supervisor

import (
	"slices"
	"syscall"
	"time"
)

// attempt is what Run and Watch both know of a command. All times are by bootTime.
type attempt struct {
	*Job
	end       End
	exitedAt  time.Duration // end of the command; 0 while it runs
	timeoutAt time.Duration
	mayFinish bool // an operator has stopped a command that completes its work after TERM
}

// begin starts the time of Job.Timeout.
func (j *Job) begin() attempt {
	a := attempt{Job: j, timeoutAt: endless}
	if j.Timeout > 0 {
		a.timeoutAt = after(j.Timeout)
	}
	return a
}

// after returns the time that is d from now.
func after(d time.Duration) time.Duration { return bootTime() + min(d, endless/2) }

// noteExit records the end of the command.
func (a *attempt) noteExit(status syscall.WaitStatus) {
	a.end.Exit, a.exitedAt = shellStatus(status), bootTime()
	if status.Signaled() {
		a.end.Signal = int(status.Signal())
	}
	a.end.GoodExit = a.isSuccess(status)
}

// isSuccess reports whether a process has exited with 0 or one of SuccessCodes. A death by a signal never counts.
func (j *Job) isSuccess(status syscall.WaitStatus) bool {
	code := status.ExitStatus()
	return status.Exited() && (code == 0 || slices.Contains(j.SuccessCodes, code))
}

// acceptFinishedWork counts a stopped job as a success if it has completed its work. All its processes have ended.
func (a *attempt) acceptFinishedWork() {
	if a.mayFinish && a.end.GoodExit {
		a.end.Cause = Exited
	}
}

// overrule replaces an exit code that means success, because of a failure that the command could not see.
func (a *attempt) overrule(exit, signal int) {
	if a.end.GoodExit {
		a.end.GoodExit, a.end.Exit, a.end.Signal = false, exit, signal
	}
}
