//go:build !race

package rawsocket

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const supported = true

// announceEvery is how often the scheduler is told about a call: once in this many.
const announceEvery = 256

// calls makes the system calls for one direction of a socket. The socket never blocks, so Go's scheduler doesn't need
// to know about them. If it does, it takes a write of 20 µs for a blocked one, and passes the processor to another
// thread. Its monitor thread then also wakes every 20 µs, instead of every 10 ms.
//
// Some calls are still announced. The monitor sleeps when the process is idle, and only an announced call or a timer
// wakes it. Without the monitor, a connection that always has data could keep its processor from other goroutines.
type calls struct{ made uint }

func (c *calls) read(fd uintptr, b []byte) (int, error) { return c.call(unix.SYS_RECVFROM, fd, b) }

func (c *calls) write(fd uintptr, b []byte) (int, error) { return c.call(unix.SYS_SENDTO, fd, b) }

// call calls recvfrom or sendto without flags and address. They skip the checks that read and write make for files.
func (c *calls) call(trap, fd uintptr, b []byte) (int, error) {
	var n uintptr
	var errno syscall.Errno
	data := unsafe.Pointer(unsafe.SliceData(b))
	c.made++
	if c.made%announceEvery == 0 {
		n, _, errno = syscall.Syscall6(trap, fd, uintptr(data), uintptr(len(b)), 0, 0, 0)
	} else {
		n, _, errno = syscall.RawSyscall6(trap, fd, uintptr(data), uintptr(len(b)), 0, 0, 0)
	}
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
