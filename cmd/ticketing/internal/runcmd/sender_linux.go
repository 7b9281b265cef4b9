package runcmd

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
)

// senderStartTime limits the wait until a sender can handle TERM.
const senderStartTime = 100 * time.Millisecond

// senderVariables are those that a sender inherits. It can outlive the job by days, so it gets none of the job's secrets.
var senderVariables = []string{"SSL_CERT_FILE", "SSL_CERT_DIR", "GODEBUG", "GORACE", "LOCALDOMAIN", "RES_OPTIONS", "TZ"}

// startSender starts a sender that has nothing of the job: no descriptor, directory, terminal or process group. Call it only after
// the command has ended.
func (r *runner) startSender(order runreport.Order) error {
	err := closeInheritedOnExec()
	if err != nil {
		return err
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "sender"), os.NewFile(uintptr(pair[1]), "run")
	defer ours.Close()

	cmd := exec.Command("/proc/self/exe", senderCommand)
	cmd.Args[0], cmd.Dir, cmd.Stdin, cmd.Env = "ticketing", "/", theirs, []string{}
	for _, name := range senderVariables {
		value, isSet := r.p.LookupEnv(name)
		if isSet {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err = cmd.Start()
	theirs.Close()
	if err != nil {
		return err
	}

	err = order.Encode(ours)
	if err != nil {
		return err
	}
	if r.senderRisk() == "" {
		return nil
	}
	_ = ours.SetDeadline(time.Now().Add(senderStartTime)) // sockets have deadlines
	_, err = ours.Read(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}

// nameSender replaces the name "exe", which the sender has from its path, so that ps and pgrep show it with the program.
func nameSender() {
	_ = os.WriteFile("/proc/self/comm", []byte("ticketing"), 0) // it is only for people
}

// closeInheritedOnExec keeps the descriptors that run has inherited, such as the lock of flock(1), from later children.
func closeInheritedOnExec() error {
	const firstInherited = 3
	err := unix.CloseRange(firstInherited, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)
	if err == nil {
		return nil
	}

	open, err := os.ReadDir("/proc/self/fd") // before Linux 5.11
	if err != nil {
		return fmt.Errorf("list the open files: %w", err)
	}
	for _, entry := range open {
		fd, _ := strconv.Atoi(entry.Name())
		if fd >= firstInherited {
			unix.CloseOnExec(fd)
		}
	}
	return nil
}

// senderRisk says why a sender may end together with run, or returns "".
//
// cron and sshd start a session for each job, and set no INVOCATION_ID. A container's first process leads session 1, and the
// session of another PID namespace has the number 0.
func (r *runner) senderRisk() string {
	session, _ := unix.Getsid(0)
	switch {
	case r.p.Getenv("INVOCATION_ID") != "":
		return "systemd may end its sender with this unit"
	case os.Getpid() == 1 || session <= 1:
		return "its sender may end with this container"
	}
	return ""
}
