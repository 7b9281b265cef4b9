package slowdisks

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// pollMilliseconds is how often serve checks whether the test has ended, while no sync arrives.
const pollMilliseconds = 1000

// notification is the kernel's seccomp_notif.
type notification struct {
	id uint64
	_  [24]byte
	fd uint64 // the first argument
	_  [40]byte
}

// response is the kernel's seccomp_notif_resp.
type response struct {
	id    uint64
	_     [8]byte
	error int32 // the negative errno, or 0
	_     [4]byte
}

// ReplaceSyncs calls run on a thread of its own, and returns when run does. Until the test ends, each fsync and
// fdatasync of that thread, and of the processes that it starts, calls replacement in a new goroutine instead. That
// gets the caller's descriptor, and returns the error for the caller, or 0.
//
// It uses seccomp notifications, which unlike strace delay no other system call.
func ReplaceSyncs(tb testing.TB, replacement func(fd int) unix.Errno, run func()) error {
	var serving, running sync.WaitGroup
	tb.Cleanup(serving.Wait)
	var err error
	running.Go(func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine gets the filter
		var listener int
		listener, err = interceptSyncs()
		if err != nil {
			return
		}
		serving.Go(func() { serve(tb.Context(), listener, replacement) })
		run()
	})
	running.Wait()
	return err
}

// interceptSyncs returns a descriptor that receives the syncs of this thread, and of the processes that it starts.
func interceptSyncs() (listener int, err error) {
	rules := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	program := unix.SockFprog{Len: uint16(len(rules)), Filter: &rules[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("intercept syncs, which needs Linux 5.19: %w", errno)
	}
	return int(fd), nil
}

// serve answers the syncs until their thread and its processes have ended, or ctx has.
func serve(ctx context.Context, listener int, replacement func(fd int) unix.Errno) {
	defer unix.Close(listener)
	var syncs sync.WaitGroup
	defer syncs.Wait()
	for ctx.Err() == nil {
		events := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		ready, err := unix.Poll(events, pollMilliseconds)
		if ready == 0 || errors.Is(err, unix.EINTR) {
			continue
		}
		if events[0].Revents&unix.POLLHUP != 0 {
			return
		}
		if events[0].Revents&unix.POLLIN == 0 { // a signal has interrupted the poll
			continue
		}
		var call notification
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call)))
		if errno != 0 { // a signal has interrupted either side
			continue
		}
		syncs.Go(func() {
			result := replacement(int(call.fd))
			answer(listener, &response{id: call.id, error: -int32(result)})
		})
	}
}

// answer lets a sync return, unless its caller has ended.
func answer(listener int, result *response) {
	for errno := unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(result)))
	}
}
