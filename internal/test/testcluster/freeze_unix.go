//go:build unix

package testcluster

import "syscall"

// Freeze stops the node's process. Its ports still accept connections, but nothing answers.
func (n *Node) Freeze() {
	if n.frozen {
		return
	}
	n.cluster.check(n.cmd.Process.Signal(syscall.SIGSTOP))
	n.frozen = true
	n.cluster.check(awaitStop(n.cmd.Process.Pid))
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

// Thaw lets a frozen node go on.
func (n *Node) Thaw() {
	n.cluster.check(n.cmd.Process.Signal(syscall.SIGCONT))
	n.frozen = false
}
