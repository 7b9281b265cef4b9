//go:build unix

package testcluster

import "syscall"

// Freeze stops the process. Its ports still accept connections, but nothing answers.
func (p *Process) Freeze() {
	if p.frozen {
		return
	}
	p.Signal(syscall.SIGSTOP)
	p.frozen = true
	check(p.t, awaitStop(p.PID()))
}

// awaitStop returns when all threads of a child have stopped. On a busy machine, some run for a while after the signal.
func awaitStop(pid int) error {
	for {
		_, err := syscall.Wait4(pid, nil, syscall.WUNTRACED, nil)
		if err != syscall.EINTR {
			return err
		}
	}
}

// Thaw lets a frozen process go on.
func (p *Process) Thaw() {
	p.Signal(syscall.SIGCONT)
	p.frozen = false
}
