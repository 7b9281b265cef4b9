package job

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

const (
	// copierTitle is the name in the list of processes of the one that passes on the output of daemons.
	copierTitle = "output-copier"
	// copierMode replaces the descriptor in the arguments of GuardCommand.
	copierMode = "copy"
)

// startCopier starts a daemon that copies a pipe until its last writer has closed it.
func startCopier(from, to *os.File, env []string) error {
	// The copier must not keep open what run has inherited. Kernels before 5.11 lack this call.
	_ = unix.CloseRange(3, ^uint(0), unix.CLOSE_RANGE_CLOEXEC)
	cmd := exec.Command(thisProgram, GuardCommand, copierMode)
	cmd.Args[0], cmd.Env, cmd.Dir = copierTitle, env, "/"
	cmd.Stdin, cmd.Stdout = from, to
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start a process for the output of its daemons: %w", err)
	}
	return cmd.Process.Release()
}

// copyForDaemons is the copier's side. It outlasts the signals that stop a daemon, whose clean-up may still write.
func copyForDaemons() {
	catchSignals()
	_, _ = io.Copy(os.Stdout, os.Stdin) // after an error, the daemon's next write fails
}
