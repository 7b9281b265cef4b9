//go:build unix

package testcluster

import "syscall"

// Freeze stops the node's process. Its ports still accept connections, but nothing answers.
func (n *Node) Freeze() {
	n.cluster.check(n.cmd.Process.Signal(syscall.SIGSTOP))
	n.frozen = true
}

// Thaw lets a frozen node go on.
func (n *Node) Thaw() {
	n.cluster.check(n.cmd.Process.Signal(syscall.SIGCONT))
	n.frozen = false
}
