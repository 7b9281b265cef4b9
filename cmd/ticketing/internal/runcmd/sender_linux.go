package runcmd

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/internal/background"
	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
)

// senderStartTime limits the wait until a sender can handle TERM.
const senderStartTime = 100 * time.Millisecond

// startSender starts a sender that has nothing of the job: no descriptor, directory, terminal or process group. Call it only after
// the command has ended.
func (r *runner) startSender(order runreport.Order) error {
	cmd, err := background.Command(r.p.LookupEnv, senderCommand)
	if err != nil {
		return err
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "sender"), os.NewFile(uintptr(pair[1]), "run")
	defer ours.Close()

	cmd.Stdin = theirs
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
