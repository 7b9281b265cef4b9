package supervisor

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// copierTitle is the name in the list of processes of the one that passes on the output of daemons.
	copierTitle = "output-copier"
	// copierMode replaces the descriptor in the arguments of GuardCommand.
	copierMode = "copy"
	// standbyMode does so for a copier that waits until run has closed its stderr, the gate.
	standbyMode = "standby"
)

// startCopier starts a daemon that copies a pipe until its last writer has closed it.
func startCopier(from, to *os.File, env []string) error {
	cmd := copierCommand(copierMode, from, to, env)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start a process for the output of its daemons: %w", err)
	}
	return cmd.Process.Release()
}

func copierCommand(mode string, from, to *os.File, env []string) *exec.Cmd {
	cmd := exec.Command(thisProgram, GuardCommand, mode)
	cmd.Args[0], cmd.Env, cmd.Dir = copierTitle, env, "/"
	cmd.Stdin, cmd.Stdout = from, to
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// standby is a copier that takes over a pipe when run ends, even by KILL. Without a reader, the next write would
// end a watched command.
type standby struct {
	cmd  *exec.Cmd
	gate *os.File // the copier starts when this is closed
}

func startStandby(pipe int, to *os.File, env []string) (*standby, error) {
	fd, err := unix.FcntlInt(uintptr(pipe), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	from := os.NewFile(uintptr(fd), "output")
	defer from.Close()
	theirs, gate, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()

	cmd := copierCommand(standbyMode, from, to, env)
	cmd.Stderr = theirs
	err = cmd.Start()
	if err != nil {
		gate.Close()
		return nil, err
	}
	return &standby{cmd, gate}, nil
}

// cancel ends the standby, and with it its end of the pipe.
func (s *standby) cancel() {
	if s == nil {
		return
	}
	_ = s.cmd.Process.Kill() // errors mean that it has ended, and was reaped
	_ = s.cmd.Wait()
	s.gate.Close()
}

// standBy is the standby's side.
func standBy() {
	catchSignals()
	closeInherited()
	_, _ = io.Copy(io.Discard, os.Stderr)
	copyForDaemons()
}

// closeInherited closes the further descriptors that run has passed on, so that their readers need not wait for
// this process. Those of the Go runtime differ by their flag.
func closeInherited() {
	entries, _ := os.ReadDir("/proc/self/fd") // without the list, they stay open
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		isInherited := err == nil && flags&unix.FD_CLOEXEC == 0
		if fd > unix.Stderr && isInherited {
			unix.Close(fd)
		}
	}
}

// copyForDaemons is the copier's side. It outlasts the signals that stop a daemon, whose clean-up may still write.
func copyForDaemons() {
	catchSignals()
	closeInherited()
	_, _ = io.Copy(os.Stdout, os.Stdin) // after an error, the daemon's next write fails
}
