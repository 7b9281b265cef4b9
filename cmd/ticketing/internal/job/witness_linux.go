package job

import (
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/signals"
)

const (
	// witnessTitle is the witness's name in the list of processes.
	witnessTitle = "ctrl-c-witness"
	// witnessMode replaces the descriptor in the arguments of GuardCommand.
	witnessMode = "witness"
	// witnessTime limits the wait for the witness's answer.
	witnessTime = time.Second
)

// witness is a process in the command's group. A terminal sends Ctrl-C and Ctrl-\ only to that group, so
// run can't see them itself.
type witness struct {
	cmd      *exec.Cmd
	question io.Closer // the witness answers when this is closed
	answer   io.Reader
}

// startWitness returns nil if the witness can't start, for example because the group has ended.
func startWitness(group int, env []string) *witness {
	cmd := exec.Command(thisProgram, GuardCommand, witnessMode)
	cmd.Args[0], cmd.Env = witnessTitle, env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	question, err := cmd.StdinPipe()
	if err != nil {
		return nil
	}
	answer, err := cmd.StdoutPipe()
	if err != nil {
		question.Close()
		return nil
	}
	if cmd.Start() != nil {
		return nil
	}
	return &witness{cmd, question, answer}
}

// dismiss ends the witness, and returns the INT or QUIT that it received, or 0.
func (w *witness) dismiss() syscall.Signal {
	limit := time.AfterFunc(witnessTime, func() { w.cmd.Process.Kill() })
	defer limit.Stop()
	w.question.Close()
	answer, _ := io.ReadAll(w.answer)
	w.cmd.Wait()
	if len(answer) == 1 {
		return syscall.Signal(answer[0])
	}
	// A signal kills the witness if it arrives during its start.
	if state := w.cmd.ProcessState; state != nil && state.Sys().(syscall.WaitStatus).Signal() == unix.SIGINT {
		return unix.SIGINT
	}
	return 0
}

// testify is the witness's side. When its input ends, it writes the first INT or QUIT as one byte.
func testify() {
	keys := make(chan os.Signal, 1)
	signals.Catch(keys, []os.Signal{unix.SIGINT, unix.SIGQUIT})
	catchSignals()
	io.Copy(io.Discard, os.Stdin)
	flushSignals()
	select {
	case sig := <-keys:
		os.Stdout.Write([]byte{byte(sig.(syscall.Signal))})
	default:
	}
}
