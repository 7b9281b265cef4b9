package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/ticketing-io/ticketing/core/internal/sockopt"
)

// peerTimeout is how long it takes to detect that a client has vanished. Its waiters stay
// in their queues until then.
const peerTimeout = 30 * time.Second

// Listen returns a TCP listener for Serve.
func Listen(ctx context.Context, addr string) (net.Listener, error) {
	lc := net.ListenConfig{
		// Keep-alive sends no probes while data is unacknowledged. UserTimeout covers this
		// case on systems that support it. Both settings apply to accepted connections.
		Control: sockopt.UserTimeout(peerTimeout),
		KeepAliveConfig: net.KeepAliveConfig{
			Enable: true,
			// peerTimeout in total: idle for half of it, then three unanswered probes.
			Idle: peerTimeout / 2, Interval: peerTimeout / 6, Count: 3,
		},
	}
	ln, err := lc.Listen(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", addr, err)
	}
	return ln, nil
}

// errUsable ends the attempt of CheckAddress before the socket listens.
var errUsable = errors.New("the address is usable")

// CheckAddress returns the error that Listen would return. It only binds a socket, so that a script which waits for the
// port doesn't see it open.
func CheckAddress(ctx context.Context, addr string) error {
	lc := net.ListenConfig{Control: func(network, address string, socket syscall.RawConn) error {
		local, err := net.ResolveTCPAddr("tcp", address)
		if err != nil || local.Zone != "" { // Listen reports the problems of such an address
			return errUsable
		}
		errControl := socket.Control(func(fd uintptr) { err = bind(syscall.Bind, fd, sockaddr(network, local)) })
		return cmp.Or(errControl, os.NewSyscallError("bind", err), errUsable)
	}}
	_, err := lc.Listen(ctx, "tcp", addr)
	if errors.Is(err, errUsable) {
		return nil
	}
	return fmt.Errorf("listen on %s: %w", addr, err)
}

// bind calls syscall.Bind, whose descriptor has another type on Windows.
func bind[D ~int | ~uintptr](call func(D, syscall.Sockaddr) error, fd uintptr, to syscall.Sockaddr) error {
	return call(D(fd), to)
}

func sockaddr(network string, a *net.TCPAddr) syscall.Sockaddr {
	if network == "tcp4" {
		v4 := &syscall.SockaddrInet4{Port: a.Port}
		copy(v4.Addr[:], a.IP.To4())
		return v4
	}
	v6 := &syscall.SockaddrInet6{Port: a.Port}
	if !a.IP.IsUnspecified() { // Go serves 0.0.0.0 with a socket for both families
		copy(v6.Addr[:], a.IP)
	}
	return v6
}
