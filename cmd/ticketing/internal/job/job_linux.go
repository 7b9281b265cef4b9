package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
	"github.com/ticketing-io/ticketing/internal/bootclock"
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
	g, err := j.startGuard()
	if err != nil {
		return End{}, err
	}
	defer g.release()
	tty := newTerminal(j.Stdin, j.Stdout, g.pid)
	foreground := tty.giveIfForeground() // the guard hands it on to the command's group
	defer tty.takeBack()
	g.killAt, _ = j.guardTime()
	// An error means that the guard has ended, which supervise notices.
	_ = g.send(guardOrder{KillAt: g.killAt, Foreground: foreground, Argv: rawStrings(j.Argv)})
	return j.supervise(g, tty), nil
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

// supervise passes signals on and ends the processes in time.
func (j *Job) supervise(g *guardProcess, tty *terminal) End {
	var end End
	var strays sync.WaitGroup
	defer strays.Wait()
	terminate := func() {
		// First the group, without a search for other processes.
		g.signal(unix.SIGTERM)
		g.signal(unix.SIGCONT) // a stopped process could not end
		f := family{group: g.group}
		strays.Go(f.terminateStrays)
	}
	termAt, killAt := endless, endless // by bootTime
	if j.Timeout > 0 {
		termAt = bootTime() + min(j.Timeout, endless/2)
	}
	started, incoming := g.started, (<-chan os.Signal)(nil)
	for {
		left, now := j.left(g), bootTime()
		lost := left <= j.Plan.Term
		if end.Cause == Exited && (lost || now >= termAt) {
			end.Cause = TimedOut
			if lost {
				end.Cause = g.lossOf(left)
			}
			termAt, killAt = endless, now+j.KillAfter
			terminate()
		}
		if left <= j.Plan.Kill || now >= killAt {
			j.endAll(g, &end)
			return end
		}
		if started == nil && tty.giveIfForeground() {
			g.signal(unix.SIGCONT) // it may have been stopped for reading
		}
		sleep := min(left-j.Plan.Kill, termAt-now, killAt-now, maxSleep)
		if end.Cause == Exited {
			sleep = min(sleep, left-j.Plan.Term)
		}
		select {
		case group := <-started:
			started, incoming = nil, j.Signals
			g.group, end.Started = group, group != 0
			tty.handTo(group)
			if end.Cause != Exited {
				terminate()
			}
		case err := <-g.done:
			g.ended = true
			if started != nil {
				end.Started = <-started != 0 // closed at the latest by the guard's end
			}
			end.Exit = exitStatus(err)
			// If run was stopped, the guard may have ended the command.
			if left := j.left(g); end.Cause == Exited && left <= j.Plan.Kill {
				end.Cause = g.lossOf(left)
			}
			j.endAll(g, &end)
			return end
		case sig := <-incoming:
			g.signal(sig.(syscall.Signal))
		case <-time.After(sleep):
		}
	}
}

// endAll kills the remaining processes of the job, and the guard: then only run adopts and reaps
// processes, and can tell when none is left. While the lock is renewed, endAll continues until an
// interrupt, so that no other client gets the lock.
func (j *Job) endAll(g *guardProcess, end *End) {
	f := family{group: g.group, alone: g.hasEnded}
	if g.hasEnded() && !isChild(f.group) {
		f.group = 0 // reaped by the guard: the number may be another's
	}
	f.killGroup()
	g.kill()
	stuckAt, until := bootTime()+stuckAfter, endless
	end.Gone = f.end(func(left []int) bool {
		now := bootTime()
		end.Left = left
		if !end.Late && j.Remaining() == 0 {
			end.Late, until = true, now+giveUpAfter
		}
		if now >= stuckAt {
			stuckAt = endless
			j.interrupted() // earlier signals were for the command
			j.Stuck(left)
		}
		return now >= until || stuckAt == endless && j.interrupted()
	})
}

// interrupted reads the pending signals and reports whether one of them is an interrupt.
func (j *Job) interrupted() (yes bool) {
	for {
		select {
		case sig := <-j.Signals:
			yes = yes || slices.Contains(signals.Interrupts, sig)
		default:
			return yes
		}
	}
}

// isChild reports whether pid is a child of this process that was not reaped.
func isChild(pid int) bool {
	return pid > 0 && unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil
}

// thisProgram is the program file of this process, even if the file was replaced.
const thisProgram = "/proc/self/exe"

// guardProcess is the process between run and its command (see guard).
type guardProcess struct {
	pid     int
	process *os.Process
	group   int // the command's process group; 0 until it has started
	ended   bool
	killAt  time.Duration // when it kills the command, by bootTime
	control *os.File
	started chan int   // the command's group, once; 0 when it was not started
	done    chan error // receives the guard's result when it ends
}

// startGuard starts the guard in its own process group. The guard starts the command when it receives
// its order.
func (j *Job) startGuard() (*guardProcess, error) {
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
	cmd := exec.Command(thisProgram, GuardCommand, strconv.Itoa(pair[1]))
	cmd.Args[0] = GuardTitle
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = j.Env, j.Stdin, j.Stdout, j.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		control.Close()
		return nil, fmt.Errorf("start the command: %w", err)
	}
	// From here on, run may be in the terminal's background. Messages and changes of the foreground must
	// not stop it there, and a closed pipe must not end it. Not earlier, because the command would
	// inherit this.
	signal.Ignore(unix.SIGTTOU, unix.SIGTTIN, unix.SIGTSTP, unix.SIGPIPE)
	g := &guardProcess{pid: cmd.Process.Pid, process: cmd.Process, control: control, started: make(chan int, 1), done: make(chan error, 1)}
	go func() {
		defer close(g.started)
		var group int
		if _, err := fmt.Fscanln(control, &group); err == nil {
			g.started <- group
		}
	}()
	go func() { g.done <- cmd.Wait() }()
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

// signal signals the command's process group.
func (g *guardProcess) signal(sig syscall.Signal) {
	if g.group > 1 {
		unix.Kill(-g.group, sig)
	}
}

// kill kills the guard itself.
func (g *guardProcess) kill() {
	if !g.hasEnded() {
		unix.Kill(g.pid, unix.SIGKILL)
	}
}

// hasEnded reports whether the guard has ended. Its children are then children of run.
func (g *guardProcess) hasEnded() bool {
	select {
	case <-g.done:
		g.ended = true
	default:
	}
	return g.ended
}

// release closes the connection to the guard, which then kills the remaining processes and ends.
func (g *guardProcess) release() { g.control.Close() }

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
	return ExitUnknown
}

func shellStatus(s syscall.WaitStatus) int {
	if s.Signaled() {
		return signals.ExitBase + int(s.Signal())
	}
	return s.ExitStatus()
}
