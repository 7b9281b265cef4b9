package supervisor

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// GuardTitle is the guard's name in the list of processes. Patterns such as "ticketing", the key or
// the command don't match it: if such a pattern is used to kill run, the guard survives and ends the
// command.
const GuardTitle = "lease-guard"

// The pause between two searches for the children of a finished command doubles within these limits.
const (
	firstSearchPause = 10 * time.Millisecond
	maxSearchPause   = time.Second
)

// guardOrder is the order that run sends to its guard.
type guardOrder struct {
	KillAt     time.Duration // by bootTime, until run sends a later one
	Foreground bool          // the command gets the terminal of stdin
	Argv       [][]byte      // the command, as bytes because it may be invalid UTF-8
	Outputs    [][]byte      // see family.outputs
	SpareAfter time.Duration // how long after the command's end Outputs count
	Stderr     int           // the descriptor of run's stderr if the guard's own is captured, or 0

	SuccessCodes []int // see Job
}

func rawStrings(ss []string) [][]byte {
	raw := make([][]byte, len(ss))
	for i, s := range ss {
		raw[i] = []byte(s)
	}
	return raw
}

func stringsOf(raw [][]byte) []string {
	ss := make([]string, len(raw))
	for i, s := range raw {
		ss[i] = string(s)
	}
	return ss
}

// enter runs the command as a child of the process that run started. When run ends for any reason, it
// kills all processes of the command. descriptor is the number of the socket to run. enter returns the
// exit code. It is also the entry of the witness and the copier.
func enter(stderr io.Writer, descriptor string) (int, error) {
	switch descriptor {
	case witnessMode:
		testify()
		return 0, nil
	case copierMode:
		copyForDaemons()
		return 0, nil
	case standbyMode:
		standBy()
		return 0, nil
	}
	fd, err := strconv.Atoi(descriptor)
	if err != nil || fd < 3 {
		return 0, errors.New("invalid descriptor")
	}
	return guard(stderr, os.NewFile(uintptr(fd), "control"))
}

// guard returns the command's exit code when no process of the command is running. It receives its order
// from control, and sends back reports. control closes when run ends.
func guard(stderr io.Writer, control *os.File) (int, error) {
	unix.CloseOnExec(int(control.Fd()))
	// The kernel sends the parent-death signal when the thread that started the child ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	interrupts := catchSignals()
	// The Go runtime opens a file descriptor for its first timer, and ends the program if that fails. Let
	// it happen now, before the guard has a command.
	time.Sleep(time.Nanosecond)
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, notStarted(err)
	}
	var order guardOrder
	orders := json.NewDecoder(control)
	if err := orders.Decode(&order); err != nil {
		return 0, notStarted(fmt.Errorf("run exited before it started its command: %w", err))
	}
	if len(order.Argv) == 0 {
		return 0, notStarted(errors.New("no command was given"))
	}
	if order.Stderr != 0 {
		unix.CloseOnExec(order.Stderr)
		stderr = os.NewFile(uintptr(order.Stderr), "stderr")
	}
	kill := &killTime{control: control, at: order.KillAt}
	if more, err := io.ReadAll(orders.Buffered()); err == nil {
		kill.postpone(more)
	}
	if kill.hasCome() {
		return exitcode.RunLost, nil // run prints the reason
	}
	changes := make(chan os.Signal, 1)
	signal.Notify(changes, unix.SIGCHLD)
	command, err := start(stringsOf(order.Argv), &syscall.ProcAttr{
		Env:   os.Environ(),
		Files: []uintptr{0, 1, 2},
		Sys:   &syscall.SysProcAttr{Setpgid: true, Foreground: order.Foreground, Pdeathsig: syscall.SIGKILL},
	})
	signal.Ignore(unix.SIGTTOU) // the guard prints from the terminal's background
	if err != nil {
		return 0, notStarted(err)
	}
	report{event: commandStarted, value: command}.send(control)
	w := &watch{control: control, command: command, spareAfter: order.SpareAfter, successCodes: order.SuccessCodes}
	w.family = family{group: command, outputs: stringsOf(order.Outputs), alone: func() bool { return true }}
	lost := make(chan struct{})
	go func() {
		kill.await()
		close(lost)
	}()
	if w.untilEmpty(changes, interrupts, lost) {
		report{event: nothingLeft}.send(control)
		return w.exit, nil
	}
	runEnded := bootTime() < kill.at
	w.family.end(never)
	report{event: allKilled}.send(control)
	if runEnded {
		fmt.Fprintf(stderr, "ticketing run: run was killed while it held %q, so all processes of its command were killed too. Their work may be incomplete.\n", os.Getenv("TICKETING_KEY"))
	}
	return exitcode.RunLost, nil
}

// watch is the guard's side of a job: it reaps processes and reports to run.
type watch struct {
	control   io.Writer
	family    family
	command   int // its PID; 0 after its end
	exit      int
	searchDue <-chan time.Time

	spareAfter time.Duration // see guardOrder
	endedAt    time.Duration // of the command, by bootTime

	successCodes []int // see Job
	sawFailure   bool  // of a child. Many reports could fill the socket of a paused run, and block the guard.
}

// untilEmpty returns true when the guard has no descendants, or false when lost is closed.
func (w *watch) untilEmpty(changes, interrupts <-chan os.Signal, lost <-chan struct{}) bool {
	pause, found, reaping := firstSearchPause, make(chan bool, 1), changes
	for {
		select {
		case <-lost:
			return false
		case sig := <-interrupts:
			report{event: guardSignalled, value: int(sig.(syscall.Signal))}.send(w.control)
		case <-reaping:
			if w.reap() {
				return true
			}
		case <-w.searchDue:
			reaping = nil // the search needs the zombies as evidence
			outputs := w.family.outputs
			if bootTime()-w.endedAt >= w.spareAfter {
				outputs = nil
			}
			go func() { found <- hasOnlyDaemons(outputs) }()
		case only := <-found:
			reaping, pause = changes, min(2*pause, maxSearchPause)
			w.family.signalGroup(0)
			if only {
				report{event: onlyDaemonsLeft}.send(w.control)
			} else {
				w.searchDue = time.After(pause)
			}
		}
	}
}

// reap handles the children that have ended or stopped. It returns true if no child is left.
func (w *watch) reap() bool {
	for w.command != 0 {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED|syscall.WNOHANG, nil)
		switch {
		case pid <= 0:
			return err == syscall.ECHILD
		case pid != w.command:
		case !status.Stopped():
			w.command, w.exit, w.searchDue = 0, shellStatus(status), time.After(firstSearchPause)
			w.endedAt = bootTime()
			report{event: commandEnded, value: int(status)}.send(w.control)
		case status.StopSignal() == syscall.SIGTSTP:
			w.family.signalGroup(unix.SIGCONT)
			report{event: commandResumed}.send(w.control)
		case status.StopSignal() != syscall.SIGSTOP:
			report{event: commandNeedsTerminal}.send(w.control)
		}
	}
	return w.reapSurvivors()
}

func notStarted(err error) error { return fmt.Errorf("%w: %w", ErrNotStarted, err) }

func never([]int) bool { return false }

// catchSignals keeps the guard running when a terminal or a user signals all processes of the job. It
// catches the signals, because the command would inherit ignored ones. It returns the interrupts.
func catchSignals() <-chan os.Signal {
	dropped := make(chan os.Signal, 1)
	signals.Catch(dropped, append([]os.Signal{unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU, unix.SIGPIPE}, PassedOn...))
	interrupts := make(chan os.Signal, len(signals.Interrupts))
	signals.Catch(interrupts, signals.Interrupts)
	return interrupts
}

// killTime is the time at which the guard kills the command. run sends a later one after each renewal of
// the lock. If run ends, the guard kills the command at once.
type killTime struct {
	control *os.File
	at      time.Duration // by bootTime
}

// await returns at that time, or when run ends.
func (k *killTime) await() {
	for !k.hasCome() && k.listen(min(max(k.at-bootTime(), 0), maxSleep)) {
	}
}

// hasCome reports whether the time is over. It first reads what run has sent, because the guard may have
// been stopped.
func (k *killTime) hasCome() bool {
	for {
		before := k.at
		if before > bootTime() {
			return false
		}
		if !k.listen(0) || k.at == before {
			return true
		}
	}
}

// listen waits up to d for a later time. It returns false when run has ended.
func (k *killTime) listen(d time.Duration) bool {
	fd := int(k.control.Fd())
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(d.Milliseconds()))
		if err == unix.EINTR {
			continue
		}
		if n == 0 || err != nil {
			return err == nil
		}
		data := make([]byte, 4096)
		n, err = unix.Read(fd, data)
		if err == unix.EINTR {
			continue
		}
		if n <= 0 {
			return false
		}
		k.postpone(data[:n])
		return true
	}
}

// postpone sets the latest of the times that run has sent, one number per line. A number that was only
// partly read does no harm, because it is smaller.
func (k *killTime) postpone(data []byte) {
	for _, line := range bytes.Fields(data) {
		if at, err := strconv.ParseInt(string(line), 10, 64); err == nil {
			k.at = max(k.at, time.Duration(at))
		}
	}
}
