package supervisor

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
	"github.com/ticketing-io/ticketing/internal/base/bootclock"
)

// PassedOn are the signals that run passes on to its command.
var PassedOn = []os.Signal{
	unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGTERM,
	unix.SIGUSR1, unix.SIGUSR2, unix.SIGWINCH, unix.SIGCONT,
}

// maxSleep is the longest sleep between two checks of the lease. Timers stop while the machine is
// suspended, but the lease continues.
const maxSleep = 200 * time.Millisecond

// renewalStep is the smallest change of the lease's end that counts as a renewal. Smaller changes come
// from the inaccuracy of the clocks.
const renewalStep = 50 * time.Millisecond

// endless is a time that never comes.
const endless = time.Duration(math.MaxInt64)

// Run runs the command until it ends, reaches its timeout, or is about to lose its lock. It returns when
// no process of the command is running, or when it gives up killing them. An error means that nothing
// was started.
func (j *Job) Run() (End, error) {
	if left := j.Remaining(); left <= j.Plan.Term {
		return End{}, fmt.Errorf("too little of the lease is left: %s", left.Round(time.Millisecond))
	}
	// Processes whose parent ended become children of run and not of init, so run can find them.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return End{}, fmt.Errorf("set PR_SET_CHILD_SUBREAPER: %w", err)
	}
	inherited := inheritedGroups()
	out, err := j.openOutput()
	if err != nil {
		return End{}, fmt.Errorf("capture the output: %w", err)
	}
	g, err := j.startGuard(out)
	out.closeInputs()
	if err != nil {
		out.discard()
		return End{}, err
	}
	defer g.release()
	tty := openTerminal(j.Stdin, j.Stdout)
	defer tty.close()
	tty.given = tty.wanted && tty.inForeground() // the command takes the foreground when it starts
	g.killAt, _ = j.guardTime()
	order := guardOrder{KillAt: g.killAt, Foreground: tty.given, Argv: rawStrings(j.Argv)}
	order.Outputs, order.Stderr = rawStrings(out.names), out.ownStderr
	order.SpareAfter, order.SuccessCodes = endless, j.SuccessCodes
	if j.Children == AwaitWork {
		order.SpareAfter = j.KillAfter
	}
	_ = g.send(order) // an error means that the guard has ended, which supervise notices
	s := &supervisor{attempt: j.begin(), guard: g, tty: tty}
	s.family = family{guard: g.pid, inherited: inherited, outputs: out.names, alone: g.hasEnded}
	s.supervise()
	s.judgeChildren()
	if out.capture != nil {
		s.flushOutput(out.capture, func() bool { return s.term != nil || s.script != nil || j.Remaining() == 0 })
	}
	return s.end, nil
}

// guardTime returns the time at which the guard must kill the command unless run sends a later one, and
// the remaining time of the lease.
func (j *Job) guardTime() (killAt, left time.Duration) {
	// Read the clock first: if run is stopped in between, the guard's time is too early and not too late.
	now := bootTime()
	left = j.Remaining()
	return now + left - j.Plan.Kill/2, left
}

// left returns the remaining time of the lease. After a renewal, it sends the guard the new time. After
// the guard's time, it returns 0 even if a renewal succeeded late: the guard is killing the command.
func (j *Job) left(g *guardProcess) time.Duration {
	killAt, left := j.guardTime()
	if bootTime() >= g.killAt {
		return 0
	}
	if killAt > g.killAt+renewalStep {
		g.renew(killAt)
	}
	return left
}

// lossOf returns why the lock is being lost.
func (g *guardProcess) lossOf(left time.Duration) Cause {
	switch {
	case bootTime() >= g.killAt:
		return Suspended
	case left == 0:
		return Forgotten
	}
	return NotRenewed
}

// thisProgram is the program file of this process, even if the file was replaced.
const thisProgram = "/proc/self/exe"

// guardProcess is the process between run and its command (see guard).
type guardProcess struct {
	pid     int
	process *os.Process
	killAt  time.Duration // when it kills the command, by bootTime
	control *os.File
	reports chan report   // closed when the guard ends
	quit    chan struct{} // closed by release
	done    chan struct{} // closed when the guard was reaped
	exit    int           // its exit code, after done
}

// startGuard starts the guard in its own process group. The guard starts the command when it receives
// its order.
func (j *Job) startGuard(out *output) (*guardProcess, error) {
	// Keep the descriptor number that the kernel chooses: the parent of run may pass descriptors such as
	// 3 and 4 to the command.
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("start the command: %w", err)
	}
	defer unix.Close(pair[1])
	if err := errors.Join(unix.SetNonblock(pair[0], true), clearCloseOnExec(pair[1])); err != nil {
		unix.Close(pair[0])
		return nil, fmt.Errorf("start the command: %w", err)
	}
	control := os.NewFile(uintptr(pair[0]), "control")
	cmd := exec.Command(thisProgram, GuardCommand, strconv.Itoa(pair[1]), keyLabel(j.Key)+strconv.FormatUint(j.Token, 10))
	cmd.Args[0] = GuardTitle
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = j.Env, j.Stdin, out.stdout, out.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		control.Close()
		return nil, fmt.Errorf("start the command: %w", err)
	}
	// From here on, run may be in the terminal's background. Messages and changes of the foreground must
	// not stop it there, and a closed pipe must not end it. Not earlier, because the command would
	// inherit this.
	signal.Ignore(unix.SIGTTOU, unix.SIGTTIN, unix.SIGTSTP, unix.SIGPIPE)
	g := &guardProcess{pid: cmd.Process.Pid, process: cmd.Process, control: control, reports: make(chan report), quit: make(chan struct{}), done: make(chan struct{})}
	go readReports(control, g.reports, g.quit)
	go func() {
		g.exit = exitStatus(cmd.Wait())
		close(g.done)
	}()
	return g, nil
}

func clearCloseOnExec(fd int) error {
	_, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0)
	return err
}

// send sends the guard its order.
func (g *guardProcess) send(o guardOrder) error { return json.NewEncoder(g.control).Encode(o) }

// renew sends the guard its new time after a renewal. It also continues the guard if that was stopped,
// because a stopped guard can't report the command's end.
func (g *guardProcess) renew(killAt time.Duration) {
	g.killAt = killAt
	// Errors mean that the guard has ended, which supervise notices.
	_ = g.process.Signal(unix.SIGCONT)
	_ = g.control.SetWriteDeadline(time.Now().Add(maxSleep))
	_, _ = fmt.Fprintln(g.control, int64(killAt))
}

// kill kills the guard itself. An error means that it has ended.
func (g *guardProcess) kill() { _ = g.process.Kill() }

// hasEnded reports whether the guard has ended. Its children are then children of run.
func (g *guardProcess) hasEnded() bool {
	select {
	case <-g.done:
		return true
	default:
		return false
	}
}

// release closes the connection to the guard, which then kills the remaining processes and ends.
func (g *guardProcess) release() {
	close(g.quit)
	g.control.Close()
}

// bootTime is bootclock.Now. It panics without that clock, because no deadline would ever pass.
func bootTime() time.Duration {
	now := bootclock.Now()
	if now == 0 {
		panic("cannot read CLOCK_BOOTTIME") // Linux has had it since 2.6.39
	}
	return now
}

// exitStatus returns the exit code that a shell would report.
func exitStatus(err error) int {
	var e *exec.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &e):
		return shellStatus(e.Sys().(syscall.WaitStatus))
	}
	return exitcode.RunError
}

func shellStatus(s syscall.WaitStatus) int {
	if s.Signaled() {
		return signals.ExitBase + int(s.Signal())
	}
	return s.ExitStatus()
}
