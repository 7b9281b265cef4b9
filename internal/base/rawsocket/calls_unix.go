//go:build unix && (!linux || race)

package rawsocket

import "syscall"

const supported = true

// calls makes the system calls for one direction of a socket. The race detector needs these functions of package
// syscall, to see that a read follows a write.
type calls struct{}

func (*calls) read(fd uintptr, b []byte) (int, error)  { return syscall.Read(int(fd), b) }
func (*calls) write(fd uintptr, b []byte) (int, error) { return syscall.Write(int(fd), b) }
