package supervisor

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

// isInit reports whether this is process 1. It then inherits every orphan of its container, also those
// that don't belong to the job, such as the leftovers of a health check.
func isInit() bool { return os.Getpid() == 1 }

// ReapOrphans reaps the children of process 1 until stop is called. In other processes it does nothing.
// It must be stopped while Job.Run runs, which reaps them itself.
func ReapOrphans() (stop func()) {
	if !isInit() {
		return func() {}
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, unix.SIGCHLD)
	var reaper sync.WaitGroup
	reaper.Go(func() {
		reapAll()
		for range ended {
			reapAll()
		}
	})
	return sync.OnceFunc(func() {
		signal.Stop(ended)
		close(ended)
		reaper.Wait()
	})
}

// reapExcept reaps the children that have ended. It stops at spared, whose exit code another goroutine
// waits for.
func reapExcept(spared int) {
	for {
		pid, _ := endedChild()
		if pid == 0 || pid == spared {
			return
		}
		if _, err := syscall.Wait4(pid, nil, syscall.WNOHANG, nil); err != nil {
			return
		}
	}
}

// childInfo is the start of a siginfo_t that describes a child. unix.Siginfo hides the PID and the status.
type childInfo struct {
	_      [3]int32   // signal, errno, code
	_      [0]uintptr // the union that follows is aligned like a pointer
	pid    int32
	_      uint32 // user
	status int32  // the exit code or the signal
}

// endedChild returns the PID of a child that has ended, or 0, and its exit code as a shell reports it. It doesn't reap
// the child.
func endedChild() (pid, exit int) {
	const exited = 1 // CLD_EXITED
	var info unix.Siginfo
	if err := unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil); err != nil {
		return 0, 0
	}
	child := (*childInfo)(unsafe.Pointer(&info))
	if info.Code != exited {
		return int(child.pid), signals.ExitBase + int(child.status)
	}
	return int(child.pid), int(child.status)
}

// isChildless reports whether this process has no children, not even zombies.
func isChildless() bool {
	return unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == unix.ECHILD
}
