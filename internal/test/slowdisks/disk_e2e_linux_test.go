//go:build e2e

package slowdisks

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// pollMilliseconds is how often an unused disk checks whether the benchmark has ended.
const pollMilliseconds = 1000

// disk replaces each fsync and fdatasync of one node by a pause, so that clusters side by side don't wait for the same real disk.
// It uses seccomp notifications, which unlike strace delay no other system call.
type disk struct{ pause atomic.Int64 }

// notification is the kernel's seccomp_notif.
type notification struct {
	id uint64
	_  [72]byte
}

// success is the kernel's seccomp_notif_resp for a call that returns 0.
type success struct {
	id uint64
	_  [16]byte
}

// startOnDisk starts a node whose syncs take no time at first.
func startOnDisk(b *testing.B, n *testcluster.Node) *disk {
	var listener int
	var err error
	var work sync.WaitGroup
	work.Go(func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine gets the filter
		listener, err = interceptSyncs()
		if err == nil {
			n.Start()
		}
	})
	work.Wait()
	if err != nil {
		b.Fatal(err)
	}
	d := new(disk)
	work.Go(func() { d.serve(b, listener) })
	b.Cleanup(work.Wait)
	return d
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

// serve answers the syncs until the node or the benchmark ends.
func (d *disk) serve(b *testing.B, listener int) {
	defer unix.Close(listener)
	var syncs sync.WaitGroup
	defer syncs.Wait()
	for b.Context().Err() == nil {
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
			time.Sleep(time.Duration(d.pause.Load()))
			answer(listener, &success{id: call.id})
		})
	}
}

// answer lets a sync return, unless its node has ended.
func answer(listener int, result *success) {
	for errno := unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, uintptr(listener), unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(result)))
	}
}
