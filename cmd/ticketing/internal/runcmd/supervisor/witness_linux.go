package supervisor

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

const (
	// witnessTitle is the witness's name in the list of processes.
	witnessTitle = "signal-witness"
	// witnessMode replaces the descriptor in the arguments of GuardCommand.
	witnessMode = "witness"
	// witnessTime limits the wait for the witness's answer.
	witnessTime = time.Second
	// endOfAnswer follows the signals of an answer, which has one byte for each.
	endOfAnswer = 0
	// ownGroup makes the witness stay in the process group of run.
	ownGroup = 0
)

// witness is a process in the command's group, which reports the signals that this group receives. A nil witness
// reports none.
type witness struct {
	cmd  *exec.Cmd
	line *os.File // a socket; each byte to the witness is a question
	owed int      // questions without a complete answer
}

// startWitness returns nil if the witness can't start, for example because the group has ended.
func startWitness(group int, env []string) *witness {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	line, theirs := os.NewFile(uintptr(pair[0]), "witness"), os.NewFile(uintptr(pair[1]), "run")
	defer theirs.Close()

	cmd := exec.Command(thisProgram, GuardCommand, witnessMode)
	cmd.Args[0], cmd.Env, cmd.Stdin = witnessTitle, env, theirs
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: group != ownGroup, Pgid: group}
	err = startBlocked(cmd)
	if err != nil {
		line.Close()
		return nil
	}
	return &witness{cmd: cmd, line: line}
}

// startBlocked starts a process with the signals of PassedOn blocked. They then wait until it catches them, except
// for the interrupts: the Go runtime unblocks those, and they end the process.
func startBlocked(cmd *exec.Cmd) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var blocked, before unix.Sigset_t
	for _, sig := range PassedOn {
		blocked.Val[0] |= 1 << (sig.(syscall.Signal) - 1)
	}
	err := unix.PthreadSigmask(unix.SIG_BLOCK, &blocked, &before)
	if err != nil {
		return err
	}
	defer unix.PthreadSigmask(unix.SIG_SETMASK, &before, nil)
	return cmd.Start()
}

// pid returns 0 for a nil witness.
func (w *witness) pid() int {
	if w == nil {
		return 0
	}
	return w.cmd.Process.Pid
}

// ask returns the signals that the witness has received since its last answer. It waits for at most limit.
func (w *witness) ask(limit time.Duration) (received []syscall.Signal) {
	if w == nil {
		return nil
	}
	_ = w.line.SetDeadline(time.Now().Add(limit)) // sockets have deadlines
	_, err := w.line.Write([]byte{1})
	if err != nil {
		return nil
	}
	w.owed++
	for w.owed > 0 {
		var answer [1]byte
		_, err := w.line.Read(answer[:])
		switch {
		case err != nil:
			return received
		case answer[0] == endOfAnswer:
			w.owed--
		default:
			received = append(received, syscall.Signal(answer[0]))
		}
	}
	return received
}

// close ends the witness.
func (w *witness) close() {
	if w == nil {
		return
	}
	w.line.Close()
	_ = w.cmd.Process.Kill() // an error means that it has ended
	_ = w.cmd.Wait()
}

// dismiss ends the witness, and returns the INT or QUIT that it received, or 0.
func (w *witness) dismiss() syscall.Signal {
	received := w.ask(witnessTime)
	w.close()
	// A signal kills the witness if it arrives during its start.
	if state := w.cmd.ProcessState; state != nil {
		received = append(received, state.Sys().(syscall.WaitStatus).Signal())
	}
	for _, sig := range received {
		if sig == unix.SIGINT || sig == unix.SIGQUIT {
			return sig
		}
	}
	return 0
}

// testify is the witness's side. It answers questions until run has ended.
func testify() {
	// One channel for each signal, so that a flood of one displaces no other.
	var caught []chan os.Signal
	for _, sig := range PassedOn {
		c := make(chan os.Signal, 1)
		signals.Catch(c, []os.Signal{sig})
		caught = append(caught, c)
	}
	catchSignals()

	line := os.Stdin
	for {
		_, err := line.Read(make([]byte, 1))
		if err != nil {
			return
		}
		flushSignals()
		var answer []byte
		for _, c := range caught {
			if len(c) > 0 {
				sig := <-c
				answer = append(answer, byte(sig.(syscall.Signal)))
			}
		}
		_, _ = line.Write(append(answer, endOfAnswer)) // after an error, the next read fails
	}
}
