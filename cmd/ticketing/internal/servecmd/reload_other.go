//go:build !linux

package servecmd

import (
	"errors"
	"net"
)

// hangUpPeer is implemented only for Linux.
func hangUpPeer(*net.UnixConn) error {
	return errors.New("this command needs Linux: send SIGHUP to the server instead")
}
