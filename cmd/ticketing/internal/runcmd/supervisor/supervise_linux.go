package supervisor

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// The times after which run names the children that it waits for.
const (
	explainAfter           = 10 * time.Second
	explainOnTerminalAfter = 2 * time.Second
)

// lastReportsTime is how long run waits for a guard that it has killed to close its connection.
const lastReportsTime = time.Second

// phase is the state of a job. It only advances.
type phase int

const (
	running  phase = iota
	waiting        // the command has ended, and its children may finish
	stopping       // the processes have received TERM
)

// supervisor is run's side of a job: it forwards signals, and ends the processes in time. All times are
// by bootTime.
type supervisor struct {
	attempt
	guard   *guardProcess
	tty     *terminal
	family  family
	relay   relay
	witness *witness       // nil unless the command has had the terminal
	script  *script        // nil unless a TERM has spared the shells
	tasks   sync.WaitGroup // work that must not delay a KILL

	phase      phase
	awaitsWork bool      // the phase waiting is that of AwaitWork
	aborted    bool      // the command did not finish: a signal asked it to stop, or killed it
	term       *delivery // the TERM that the command received through run, if any
	sawINT     bool      // run itself received INT
	explained  bool      // the user knows why FinishesOnTerm has not helped
	explainAt  time.Duration
	termAt     time.Duration // end of the phase waiting
	killAt     time.Duration // end of the phase stopping, or of the time that a stop leaves a script
	stoppedAt  time.Duration // when run began to stop the job, or endless
}

// supervise returns when the job has ended. The result is in s.end.
func (s *supervisor) supervise() {
	defer s.tasks.Wait()
	s.explainAt, s.termAt, s.killAt, s.stoppedAt = endless, endless, endless, endless
	for {
		sleep, over := s.advance()
		if over {
			s.killAll()
			return
		}
		var incoming <-chan os.Signal
		if s.end.Started {
			incoming = s.Signals
		}
		select {
		case r, open := <-s.guard.reports:
			if !open {
				s.guardEnded()
				s.killAll()
				return
			}
			if s.onReport(r) {
				s.onFinished(r)
				return
			}
		case <-s.Stop:
			s.onStop()
		case <-s.Lost:
			s.Lost = nil // advance finds the cause
		case sig := <-incoming:
			s.onSignal(sig.(syscall.Signal))
		case <-time.After(sleep):
		}
	}
}

// onFinished handles the report that no process is left that run must end.
func (s *supervisor) onFinished(r report) {
	if r.event == onlyDaemonsLeft && s.Children == AwaitWork {
		s.end.Spared = describe(s.family.scan().attached(s.family.outputs))
	}
	if s.phase == waiting && r.at > s.exitedAt+broadcastWindow {
		s.readSignals(s.onSignal) // a signal to all processes may be what has ended the children
	}
	s.acceptFinishedWork()
	s.checkLease()
	s.guard.kill() // it would kill the daemons when run exits
	<-s.guard.done
	s.end.Gone, s.end.GoneAt, s.end.Complete = true, r.at, r.at < s.stoppedAt
}

// judgeChildren completes the facts about a command that has succeeded. The job has ended.
func (s *supervisor) judgeChildren() {
	e := &s.end
	e.Succeeded = e.Succeeded && e.Interrupt == 0
	e.Complete = e.Complete && e.Succeeded && e.GoodExit
	isFailure := e.Cause != Exited || !e.GoodExit || e.ChildrenOverran
	e.ChildrenStopped = e.Succeeded && !e.Complete && isFailure
	e.ChildrenOverran = e.ChildrenOverran && e.ChildrenStopped
}

// advance does what is due. It returns the time until the next step, or that it is time for KILL.
func (s *supervisor) advance() (sleep time.Duration, over bool) {
	if isInit() {
		reapExcept(s.guard.pid)
	}
	s.family.signalGroup(0)
	left, now := s.left(s.guard), bootTime()
	switch {
	case s.isEnding():
	case left <= s.Plan.Term:
		s.stop(s.guard.lossOf(left))
		s.GiveUp()
	case now >= s.timeoutAt:
		if s.awaitsWork && s.phase == waiting {
			s.listChildren()
			s.end.ChildrenOverran = s.end.CutShort
		}
		s.stop(TimedOut)
	}
	if left <= s.Plan.Kill {
		return 0, true
	}
	for _, d := range s.relay.due(now) {
		s.deliver(d)
	}
	s.followScript()
	if now >= s.explainAt {
		s.explainAt = endless
		s.explainWait()
	}
	if now >= s.termAt {
		s.listChildren()
		s.end.ChildrenOverran = s.awaitsWork && s.end.CutShort
		s.terminate()
	}
	if now >= s.killAt {
		if s.exitedAt == 0 {
			s.explainUnfinished()
		}
		if s.end.Cause == Exited {
			s.end.Killed = describe(s.family.scan().running)
		}
		return 0, true
	}
	if s.phase == stopping && s.family.sessions != nil && s.family.group == 0 && s.family.scan().empty() {
		return 0, true // only daemons are left
	}
	if s.end.Started && s.exitedAt == 0 && s.tty.give(s.family.group) {
		s.family.signalGroup(unix.SIGCONT) // it may have been stopped for reading
	}
	s.watchKeys()
	next := min(now+left-s.Plan.Kill, s.termAt, s.killAt, s.relay.next())
	if !s.isEnding() {
		next = min(next, now+left-s.Plan.Term, s.timeoutAt)
	}
	if s.script.isWaiting() {
		next = min(next, now+scriptPause)
	}
	return min(next-bootTime(), maxSleep), false
}

// isEnding reports whether run has decided to end the job, and has sent TERM to its processes.
func (s *supervisor) isEnding() bool { return s.end.Cause != Exited && s.phase == stopping }

// onReport handles a report of the guard. It returns true if no process is left that run must end.
func (s *supervisor) onReport(r report) (finished bool) {
	switch r.event {
	case commandStarted:
		s.family.group, s.end.Started = r.value, true
		if s.phase == stopping {
			s.terminate()
		}
	case commandNeedsTerminal:
		if s.tty.want(); !s.tty.inForeground() {
			s.notify("the command is stopped because it needs the terminal, and it still holds the lock: use fg")
		}
	case commandResumed:
		s.notify("cannot suspend the command: other clients may be waiting for its lock")
	case commandEnded:
		s.onExit(r)
	case childFailed:
		s.noteFailedChild(r)
	case guardSignalled:
		s.relay.reachedGuard(syscall.Signal(r.value), bootTime())
	case onlyDaemonsLeft:
		if s.phase == waiting && isInit() { // they would die with this process
			s.awaitsWork, s.termAt = false, min(s.termAt, s.exitedAt+min(s.KillAfter, endless/2))
		}
		return s.phase == waiting && s.family.sessions != nil
	case nothingLeft:
		return true
	case allKilled:
		s.end.GoneAt = r.at
	}
	return false
}

// onExit starts the time that the children of the command get.
func (s *supervisor) onExit(r report) {
	status := syscall.WaitStatus(r.value)
	s.collectInterrupts()
	s.noteExit(status)
	s.end.Succeeded = s.end.GoodExit && (r.at < s.stoppedAt || s.mayFinish)
	if status.Signal() == unix.SIGINT {
		s.end.ctrlC = s.tty.ctrlCTarget(s.sawINT)
	}
	s.tty.takeBack()
	s.releaseScript()
	s.explainUnfinished()
	if s.phase != running {
		return
	}
	// By the exit code, because shells and su report the signal that killed their child in this way.
	sig := syscall.Signal(s.end.Exit - signals.ExitBase)
	s.aborted = s.aborted || sig == unix.SIGKILL || isInterrupt(sig)
	if s.term != nil {
		s.beginStopping()
		if !s.term.broadcast {
			s.terminateStrays(s.term.at)
		}
		return
	}
	s.phase = waiting
	if !s.aborted && !isInit() {
		s.family.spareDaemons()
	}
	switch {
	case s.aborted, s.Children == CleanUp, s.Children == AwaitWork && !s.end.GoodExit: // a takeover waits for them
		s.termAt = after(min(s.KillAfter, (s.killAt-s.exitedAt)/2)) // after a stop, TERM must precede its KILL
	case s.Children == AwaitWork:
		s.awaitsWork, s.termAt, s.explainAt = true, after(s.ChildrenTime()), after(explainAfter)
	}
	if isTerminal(s.Stderr) {
		s.explainAt = after(explainOnTerminalAfter)
	}
}

// explainWait names the children that the job waits for. Possible daemons are about to get a message of their own,
// unless a user is watching.
func (s *supervisor) explainWait() {
	children := describe(s.family.scan().running)
	if isTerminal(s.Stderr) {
		children = s.family.children()
	}
	if len(children) > 0 {
		s.notify("the command has ended; waiting for " + List(children))
	}
}

func isInterrupt(sig os.Signal) bool { return slices.Contains(signals.Interrupts, sig) }

// onSignal handles a signal to run.
func (s *supervisor) onSignal(sig syscall.Signal) {
	if sig == unix.SIGCONT && s.script.isWaiting() {
		return // its shells must stay paused
	}
	if !isInterrupt(sig) {
		s.family.signalGroup(sig)
		return
	}
	now := bootTime()
	s.noteInterrupt(sig)
	s.relay.reachedRun(sig, now)
	s.sawINT = s.sawINT || sig == unix.SIGINT
	switch {
	case s.phase == running && sig != unix.SIGHUP: // many programs reload on HUP
		s.aborted = true
	case s.phase == waiting && now > s.exitedAt+broadcastWindow: // earlier, it may be why the command ended
		s.fail(sig)
	}
}

// fail turns a success into the exit code for a signal, because the signal cut the children short.
func (s *supervisor) fail(sig syscall.Signal) {
	s.overrule(signals.ExitBase+int(sig), int(sig))
}

// deliver forwards an interrupt, unless the processes have received it from its sender.
func (s *supervisor) deliver(d delivery) {
	s.findRemoteWork(false)
	if d.signal == unix.SIGTERM && !d.broadcast {
		spared := s.spareScript()
		if spared {
			return
		}
	}
	switch {
	case d.repeated && s.phase != running:
	case s.phase == waiting && d.broadcast:
		s.family.adopt(s.family.scan())
		s.beginStopping()
	case s.phase == waiting:
		s.fail(d.signal)
		s.listChildren()
		s.terminate()
	case d.broadcast:
		s.relay.repeat(d.signal, after(s.KillAfter))
	default:
		s.family.signalGroup(d.signal)
		s.releaseScript()
	}
	if d.signal == unix.SIGTERM {
		s.term = &d
	}
}

// onStop handles an operator's request. The lock stays held, so the processes get all of KillAfter.
func (s *supervisor) onStop() {
	s.Stop = nil
	if s.end.Cause != Exited {
		return
	}
	mayFinish := s.FinishesOnTerm && s.phase == running
	s.findRemoteWork(false)
	s.stoppedAt = min(s.stoppedAt, bootTime())
	spared := s.spareScript()
	if spared {
		s.end.Cause, s.aborted, s.killAt = Stopped, true, after(s.KillAfter)
		s.end.Disturbed = true
	} else {
		s.stop(Stopped)
	}
	s.mayFinish = mayFinish
}

// stop ends the job with all its descendants.
func (s *supervisor) stop(cause Cause) {
	s.end.Cause, s.family.sessions, s.mayFinish = cause, nil, false
	s.end.Disturbed = s.end.Disturbed || s.exitedAt == 0
	if s.phase != stopping {
		s.terminate()
	}
}

// listChildren records the children that did not finish.
func (s *supervisor) listChildren() {
	seen := s.family.scan()
	s.family.adopt(seen)
	s.end.CutShort = len(seen.running) > 0 || s.family.group != 0
	s.end.Stopped, s.end.Spared = describe(seen.running), describe(seen.attached(s.family.outputs))
}

func (s *supervisor) beginStopping() {
	s.phase, s.stoppedAt = stopping, min(s.stoppedAt, bootTime())
	s.explainAt, s.termAt, s.killAt = endless, endless, min(s.killAt, after(s.KillAfter))
}

// terminate sends TERM to all processes: first to the group, which needs no search.
func (s *supervisor) terminate() {
	s.findRemoteWork(false)
	s.beginStopping()
	if !s.end.Started {
		return
	}
	now := bootTime()
	s.family.signalGroup(unix.SIGTERM)
	s.family.signalGroup(unix.SIGCONT) // a stopped process could not end
	s.releaseScript()
	s.terminateStrays(now)
}

func (s *supervisor) terminateStrays(startedBefore time.Duration) {
	f := s.family.clone()
	s.tasks.Go(func() { f.terminateStrays(startedBefore) })
}

// notify doesn't wait for the message, because a write to stderr can block.
func (s *supervisor) notify(message string) { s.tasks.Go(func() { s.Notify(message) }) }

// checkLease notices a loss that came together with the end of the job. If run was stopped, the guard may
// have ended the command.
func (s *supervisor) checkLease() {
	if left := s.left(s.guard); s.end.Cause == Exited && left <= s.Plan.Kill {
		s.end.Cause = s.guard.lossOf(left)
		s.end.Disturbed = s.end.Disturbed || s.end.Signal == int(unix.SIGKILL)
	}
}

// guardEnded handles a guard that ended before the job did.
func (s *supervisor) guardEnded() {
	<-s.guard.done
	s.end.Exit, s.end.GoodExit, s.family.sessions = s.guard.exit, false, nil
	s.end.Disturbed = s.end.Disturbed || s.exitedAt == 0
	s.checkLease()
	switch {
	case s.end.Cause != Exited, s.end.Exit == exitcode.RunNotStarted: // the guard has printed the reason
	case s.end.Exit == exitcode.RunLost:
		s.end.Cause = Suspended
	default:
		s.end.Cause = GuardKilled
	}
}

// killAll kills the remaining processes of the job, and the guard: then only run adopts and reaps
// processes, and can tell when none is left. While the lock is renewed, killAll continues until an
// interrupt, so that no other client gets the lock.
func (s *supervisor) killAll() {
	s.findRemoteWork(true)
	s.family.signalGroup(unix.SIGKILL)
	s.guard.kill()
	stuckAt, until := after(stuckAfter), endless
	s.end.Gone = s.family.end(func(left []int) bool {
		now := bootTime()
		s.end.Left = left
		if !s.end.Late && s.Remaining() == 0 {
			s.end.Late, until = true, now+giveUpAfter
		}
		if now >= stuckAt {
			stuckAt = endless
			s.interrupted() // earlier signals were for the command
			s.Stuck(left)
		}
		return now >= until || stuckAt == endless && s.interrupted()
	})
	now := bootTime()
	s.readLastReports()
	s.end.GoneAt = cmp.Or(s.end.GoneAt, now)
}

// readLastReports finds out whether the job had already ended while run was paused. The guard has been killed.
func (s *supervisor) readLastReports() {
	limit := time.After(lastReportsTime)
	for {
		select {
		case r, open := <-s.guard.reports:
			switch {
			case !open:
				return
			case r.event == commandStarted:
				s.end.Started = true
			case r.event == commandEnded && r.at < s.stoppedAt:
				s.onExit(r)
			case r.event == childFailed:
				s.noteFailedChild(r)
			case r.event == nothingLeft:
				s.end.GoneAt, s.end.Complete = r.at, r.at < s.stoppedAt
			case r.event == allKilled:
				s.end.GoneAt = r.at
			}
		case <-limit:
			return
		}
	}
}

// interrupted reads the pending signals and reports whether one of them is an interrupt.
func (s *supervisor) interrupted() (yes bool) {
	for {
		select {
		case sig := <-s.Signals:
			yes = yes || isInterrupt(sig)
		default:
			return yes
		}
	}
}
