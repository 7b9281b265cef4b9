package servecmd

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"
)

// hangUpPeer sends SIGHUP to the process at the other end of a connection.
func hangUpPeer(c *net.UnixConn) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var peer *unix.Ucred
	closed := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if err := errors.Join(closed, err); err != nil {
		return err
	}
	if peer.Pid == 0 { // kill would signal this process group
		return errors.New("it runs outside of this container")
	}
	return unix.Kill(int(peer.Pid), unix.SIGHUP)
}
