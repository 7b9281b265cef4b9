package supervisor

import (
	"io"
	"os"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"
)

// terminal is the controlling terminal of run.
//
// Only the terminal's foreground process group receives Ctrl-C and can read. The command has its own
// group, so run gives it the foreground.
type terminal struct {
	fd     int  // -1 if there is no terminal
	own    int  // run's process group
	wanted bool // the command gets the foreground whenever run has it
	shared bool // other programs of a pipeline may use the terminal
	given  bool
}

// openTerminal returns the terminal. In a pipeline, a pager may need it. So if stdout is a pipe or stdin is
// redirected, the command gets it only when it tries to use it. Until then, run forwards Ctrl-C as a signal.
func openTerminal(stdin io.Reader, stdout io.Writer) *terminal {
	t := &terminal{own: unix.Getpgrp(), shared: true}
	var err error
	if isTerminal(stdin) {
		t.shared = isPipe(stdout)
		t.fd, err = unix.FcntlInt(stdin.(*os.File).Fd(), unix.F_DUPFD_CLOEXEC, 0)
	} else {
		t.fd, err = unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		t.fd = -1
	}
	t.wanted = !t.shared
	return t
}

// isTerminal reports whether a stream is the controlling terminal.
func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil
}

// inForeground reports whether run has the foreground. That is so at the start, and after a shell's fg.
func (t *terminal) inForeground() bool {
	group, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP)
	return err == nil && group == t.own
}

func (t *terminal) want() { t.wanted = true }

// give gives the foreground to a group and returns true, if run has it and the command wants it.
func (t *terminal) give(group int) bool {
	if !t.wanted || !t.inForeground() || unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, group) != nil {
		return false
	}
	t.given = true
	return true
}

// takeBack returns the foreground to run's group.
func (t *terminal) takeBack() {
	if !t.given {
		return
	}
	t.given = false
	unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, t.own)
	if t.shared {
		unix.Kill(0, unix.SIGCONT) // a pager may have been stopped for reading
	}
}

func (t *terminal) close() {
	t.takeBack()
	unix.Close(t.fd)
}

// ctrlCTarget returns who must still receive the INT that killed the command, as an argument of kill(2), or
// 0 for nobody. forwarded means that run has received it.
func (t *terminal) ctrlCTarget(forwarded bool) int {
	switch {
	case t.given && !forwarded && t.own > 1:
		return -t.own
	case forwarded && t.inForeground() && !isInit():
		return os.Getpid()
	}
	return 0
}

// PassOnCtrlC ends this process by INT if Ctrl-C killed the command. A calling script stops only if it
// receives the signal and its child dies of it. Otherwise, it would continue with its next command.
func (e End) PassOnCtrlC() {
	if e.ctrlC != 0 {
		signal.Reset(unix.SIGINT)
		dieOf(e.ctrlC, unix.SIGINT)
	}
}

// dieOf sends a signal that ends this process to target, an argument of kill(2).
func dieOf(target int, sig unix.Signal) {
	unix.Kill(target, sig)
	time.Sleep(time.Second) // another thread may handle the signal
}

func isPipe(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeNamedPipe != 0
}
