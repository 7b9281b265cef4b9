package supervisor

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

const (
	// witnessStartTime is the longest time for which the start of the witness delays a watched command.
	witnessStartTime = 250 * time.Millisecond
	// emptyPause is the time between two searches for the processes that a timeout or a stop has left.
	emptyPause = 50 * time.Millisecond
	// noGroup is family.group for a command that has no process group of its own.
	noGroup = -1
)

// watcher is run's side of a command that holds no lock. All times are by bootTime.
type watcher struct {
	attempt
	command int // its PID
	family  family
	relay   relay
	witness *witness      // nil if it could not start
	killAt  time.Duration // endless until a timeout or a stop

	unfinished string // see whyUnfinished
}

// Watch runs the command as it would run alone: as a child in the process group of this process. Only Timeout and
// Stop end it. Watch returns when the command has exited, and leaves its children alone. An error matches
// ErrNotStarted; see ShellCode.
//
// Stdin, Stdout and Stderr must be files. Watch reaps all children of this process, so stop ReapOrphans first.
func (j *Job) Watch() (End, error) {
	signals.SurvivePipes()
	changes := make(chan os.Signal, 1)
	signal.Notify(changes, unix.SIGCHLD)
	defer signal.Stop(changes)
	// If this fails, a timeout or a stop misses the processes whose parent has ended.
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)

	w := &watcher{attempt: j.begin(), killAt: endless}
	w.witness = startWitness(ownGroup, j.Env)
	defer func() { w.witness.close() }()
	out := j.openWatchedOutput()
	w.family = family{group: noGroup, spared: descendants(), alone: func() bool { return true }}
	w.witness.ask(witnessStartTime) // the command can't have received the signals so far
	w.readSignals(w.onEarlySignal)

	err := w.start(out)
	out.closeInputs()
	if err != nil {
		out.discard()
		return End{}, notStarted(err)
	}
	w.follow(changes)
	if out.capture != nil {
		w.flushOutput(out.capture, func() bool { return false })
	}
	if w.unfinished != "" && j.Notify != nil {
		j.Notify(w.unfinished)
	}
	return w.end, nil
}

func (w *watcher) start(out *output) (err error) {
	attr := &syscall.ProcAttr{Env: w.Env}
	for _, stream := range []any{w.Stdin, out.stdout, out.stderr} {
		file, isFile := stream.(*os.File)
		if !isFile {
			return errors.New("its input and output must be files")
		}
		attr.Files = append(attr.Files, file.Fd())
	}
	w.command, err = start(w.Argv, attr)
	w.end.Started = err == nil
	return err
}

// follow returns when the command has exited. After a timeout or a stop, it also waits for the descendants.
func (w *watcher) follow(changes <-chan os.Signal) {
	for {
		w.reap()
		if w.isOver() {
			w.end.Gone = true
			w.acceptFinishedWork()
			return
		}

		now := bootTime()
		if now >= w.timeoutAt {
			w.stop(TimedOut)
		}
		if now >= w.killAt {
			w.killAll()
			return
		}
		if now >= w.relay.next() {
			w.forward(now)
			continue // the command may have exited meanwhile
		}

		select {
		case <-changes:
		case sig := <-w.Signals:
			w.onSignal(sig.(syscall.Signal))
		case <-w.Stop:
			w.onStop()
		case <-time.After(w.pause()):
		}
	}
}

// pause returns the time until the next step.
func (w *watcher) pause() time.Duration {
	if w.end.Cause != Exited {
		return min(w.killAt-bootTime(), emptyPause)
	}
	next := min(w.timeoutAt, w.relay.next())
	if next == endless {
		return endless
	}
	return min(next-bootTime(), maxSleep)
}

// reap reaps the command, and the orphans that this process has adopted.
func (w *watcher) reap() {
	for {
		var status syscall.WaitStatus
		pid, _ := syscall.Wait4(-1, &status, syscall.WNOHANG, nil)
		if pid <= 0 {
			return
		}
		delete(w.family.spared, pid) // the kernel may reuse the number
		if pid == w.witness.pid() && isInterrupt(status.Signal()) {
			w.replaceWitness(status.Signal())
		}
		if pid == w.command && w.exitedAt == 0 {
			w.readSignals(w.onSignal)
			w.noteExit(status)
			w.unfinished = w.whyUnfinished()
		}
	}
}

// replaceWitness handles a witness that an interrupt has ended during its start. That is a report too.
func (w *watcher) replaceWitness(sig syscall.Signal) {
	w.relay.reachedGuard(sig, bootTime())
	w.witness.close()
	w.witness = startWitness(ownGroup, w.Env)
	if w.witness != nil {
		w.family.spared[w.witness.pid()] = process{}
	}
}

func (w *watcher) isOver() bool {
	if w.exitedAt == 0 {
		return false
	}
	return w.end.Cause == Exited || w.family.isEmpty()
}

func (w *watcher) onSignal(sig syscall.Signal) {
	w.noteInterrupt(sig)
	w.relay.reachedRun(sig, bootTime())
}

// onEarlySignal handles a signal from before the command's start. The command needs it even if the witness has it too.
func (w *watcher) onEarlySignal(sig syscall.Signal) {
	w.noteInterrupt(sig)
	w.relay.repeat(sig, bootTime())
}

// forward passes on the signals that are due, unless the command has received them from their sender.
func (w *watcher) forward(now time.Duration) {
	for _, sig := range w.witness.ask(witnessTime) {
		w.relay.reachedGuard(sig, now)
	}
	w.reap()                  // the witness may have died instead
	w.readSignals(w.onSignal) // run's own copies of what the witness has just reported

	// A command that has left the group, as timeout(1) does, has missed a signal to the group.
	group, _ := unix.Getpgid(w.command)
	inGroup := group == unix.Getpgrp()
	for _, d := range w.relay.due(now) {
		hasIt := d.broadcast && inGroup
		if !hasIt && w.exitedAt == 0 {
			unix.Kill(w.command, d.signal)
		}
	}
}

func (w *watcher) onStop() {
	w.Stop = nil
	w.reap()
	if w.end.Cause == Exited && w.exitedAt == 0 {
		w.mayFinish = w.FinishesOnTerm
		w.stop(Stopped)
	}
}

// stop sends TERM to the command and all its descendants, once.
func (w *watcher) stop(cause Cause) {
	if w.end.Cause != Exited {
		return
	}
	w.end.Cause, w.killAt = cause, after(w.KillAfter)
	w.family.terminateStrays(endless)
}

// killAll kills the command and all its descendants. No lock depends on it, so it soon gives up.
func (w *watcher) killAll() {
	if w.exitedAt == 0 {
		w.unfinished = w.whyUnfinished()
		unix.Kill(w.command, unix.SIGKILL) // also without /proc
		w.noteExit(syscall.WaitStatus(unix.SIGKILL))
	}
	giveUpAt := after(giveUpAfter)
	w.end.Gone = w.family.end(func(left []int) bool {
		w.end.Left = left
		return bootTime() >= giveUpAt
	})
}

// Repeat ends this process by the signal that ended a watched command, so that its parent sees the same end. It
// returns if there was none, after a timeout or a stop, and in process 1, which can't kill itself.
func (e End) Repeat() {
	if e.Signal == 0 || e.Cause != Exited || isInit() {
		return
	}
	// A core dump of run could replace that of the command.
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)

	// signal.Reset would leave the handler of the Go runtime, which ignores some signals and prints stacks for others.
	const signalSetSize = 8
	var defaultAction [8]uint64 // a struct sigaction of zeros
	unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(e.Signal), uintptr(unsafe.Pointer(&defaultAction)), 0, signalSetSize, 0, 0)
	dieOf(os.Getpid(), syscall.Signal(e.Signal))
}
