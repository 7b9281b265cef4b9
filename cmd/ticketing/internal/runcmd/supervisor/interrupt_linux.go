package supervisor

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// flushTime limits the wait of flushSignals.
const flushTime = time.Second

// noteInterrupt records a signal that asks the command to stop before its work is done.
//
// A signal shortly after the command's end counts too. A service manager signals all processes, and the
// command can exit before run receives its own copy.
func (a *attempt) noteInterrupt(sig syscall.Signal) {
	stopsWork := sig == unix.SIGINT || sig == unix.SIGQUIT || sig == unix.SIGTERM && !a.FinishesOnTerm
	inTime := a.exitedAt == 0 || bootTime() <= a.exitedAt+broadcastWindow
	a.end.Disturbed = a.end.Disturbed || inTime && sig != 0
	if stopsWork && inTime && a.end.Interrupt == 0 {
		a.end.Interrupt = sig
	}
}

// collectInterrupts handles the signals that arrived before the command's end, but were not yet read.
func (s *supervisor) collectInterrupts() {
	if s.witness != nil {
		s.noteInterrupt(s.witness.dismiss())
	}
	s.readSignals(s.onSignal)
}

// readSignals calls handle for each signal that has been sent to this process and was not yet read.
func (a *attempt) readSignals(handle func(syscall.Signal)) {
	flushSignals()
	for range len(a.Signals) {
		sig := <-a.Signals
		handle(sig.(syscall.Signal))
	}
}

// watchKeys starts the witness when the command has got the terminal, which then sends Ctrl-C only to its group.
func (s *supervisor) watchKeys() {
	hasTerminal := s.tty.given && s.family.group != 0 && s.exitedAt == 0
	if s.WatchKeys && hasTerminal && s.witness == nil {
		s.witness = startWitness(s.family.group, s.Env)
	}
}

// flushSignals waits until the interrupts that were sent to this process have reached their channels. It
// sends a signal with a higher number after them: the kernel and the Go runtime deliver the lowest first.
func flushSignals() {
	arrived := make(chan os.Signal, 1)
	signal.Notify(arrived, unix.SIGIO)
	defer signal.Stop(arrived)
	unix.Kill(os.Getpid(), unix.SIGIO)
	select {
	case <-arrived:
	case <-time.After(flushTime):
	}
}
