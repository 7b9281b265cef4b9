package rawsocket

import (
	"encoding/binary"
	"errors"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// epoll has two epoll instances. The inner one watches the sockets, and is edge-triggered. The gate watches only the
// inner one, and Go's poller watches the gate. So a goroutine can wait for the sockets without blocking a thread, and one
// system call cuts all sockets off from Go's poller.
type epoll struct {
	inner, gate int
	bell        int // an eventfd that ends await
	gateFile    *os.File
}

func newEpoll() (*epoll, error) {
	inner, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	gate, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		unix.Close(inner)
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	bell, errBell := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	errAdd := unix.EpollCtl(gate, unix.EPOLL_CTL_ADD, inner, &unix.EpollEvent{Events: unix.EPOLLIN})
	errMode := unix.SetNonblock(gate, true) // Go's poller takes only such files
	e := &epoll{inner: inner, gate: gate, bell: bell, gateFile: os.NewFile(uintptr(gate), "epoll")}
	errWatch := e.gateFile.SetDeadline(time.Time{}) // fails unless it has taken the file
	if err := errors.Join(errBell, errAdd, errMode, errWatch); err != nil {
		e.close()
		return nil, err
	}
	return e, nil
}

// close waits for the current call of watchGate's function.
func (e *epoll) close() {
	e.gateFile.Close()
	unix.Close(e.inner)
	unix.Close(e.bell)
}

// watchGate calls poll after each new event while the gate is open. It returns when e is closed.
func (e *epoll) watchGate(poll func()) {
	raw, err := e.gateFile.SyscallConn()
	if err != nil {
		return
	}
	raw.Read(func(uintptr) (done bool) {
		poll()
		return false
	})
}

// setGate opens or shuts the gate. Changing the events of a watched descriptor can't fail.
func (e *epoll) setGate(open bool) {
	var watched unix.EpollEvent
	if open {
		watched.Events = unix.EPOLLIN
	}
	unix.EpollCtl(e.gate, unix.EPOLL_CTL_MOD, e.inner, &watched)
}

// addCopy watches a new descriptor for the socket of a connection.
func (e *epoll) addCopy(tcp *net.TCPConn) (int32, error) {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, err
	}
	var fd int
	var errCopy error
	err = raw.Control(func(original uintptr) { fd, errCopy = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) })
	if err := errors.Join(err, errCopy); err != nil {
		return 0, err
	}
	watched := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLPRI | unix.EPOLLET, Fd: int32(fd)}
	if err := unix.EpollCtl(e.inner, unix.EPOLL_CTL_ADD, fd, &watched); err != nil {
		unix.Close(fd)
		return 0, os.NewSyscallError("epoll_ctl", err)
	}
	return int32(fd), nil
}

// remove stops watching a socket. Closing it is not enough while a child process that is being started has a copy.
func (e *epoll) remove(fd int32) { unix.EpollCtl(e.inner, unix.EPOLL_CTL_DEL, int(fd), nil) }

// collect fills events without waiting, and returns their number.
func (e *epoll) collect(events []event) int {
	for {
		n, err := unix.EpollWait(e.inner, events, 0)
		if err != unix.EINTR {
			return max(n, 0)
		}
	}
}

// await blocks its thread until there is an event to collect, or the bell has rung. It returns false after the limit.
// It uses ppoll, because epoll_wait counts in milliseconds, and epoll_pwait2 needs Linux 5.11.
func (e *epoll) await(limit time.Duration) bool {
	watched := [...]unix.PollFd{{Fd: int32(e.inner), Events: unix.POLLIN}, {Fd: int32(e.bell), Events: unix.POLLIN}}
	timeout := unix.NsecToTimespec(int64(limit))
	ready, err := unix.Ppoll(watched[:], &timeout, nil)
	if watched[1].Revents != 0 {
		var rings [8]byte
		unix.Read(e.bell, rings[:])
	}
	return ready > 0 || err == unix.EINTR
}

// ring ends the current or the next await.
func (e *epoll) ring() { unix.Write(e.bell, binary.NativeEndian.AppendUint64(nil, 1)) }

type event = unix.EpollEvent

// decode returns the descriptor and the state of an event's socket.
func decode(e event) (fd int32, r readiness) {
	const failed = unix.EPOLLHUP | unix.EPOLLERR
	r.irregular = e.Events&(unix.EPOLLRDHUP|unix.EPOLLPRI|failed) != 0
	r.readable = e.Events&unix.EPOLLIN != 0 || r.irregular
	r.writable = e.Events&(unix.EPOLLOUT|failed) != 0
	return e.Fd, r
}

func closeWrite(fd int32) error {
	return os.NewSyscallError("shutdown", unix.Shutdown(int(fd), unix.SHUT_WR))
}

func closeSocket(fd int32) error { return os.NewSyscallError("close", unix.Close(int(fd))) }
