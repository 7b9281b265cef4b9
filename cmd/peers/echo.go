package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
)

// The echo server is the floor of the comparison. A pair takes two round trips, as with Ticketing, but the
// server does no work.

// echoFrame is the length of a message in bytes, about that of a grant with a short key.
const echoFrame = 24

// serveEcho sends back all data that it receives, until the process is killed.
func serveEcho(addr string) error {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			io.Copy(conn, conn) // until the client closes the connection
		}()
	}
}

type echo struct{ conn net.Conn }

func openEcho(ctx context.Context, addrs []string) (locker, error) {
	conn, err := dial(ctx, addrs[0])
	return echo{conn}, err
}

// dial opens a connection with the deadline of ctx, and with clientTLS.
func dial(ctx context.Context, addr string) (net.Conn, error) {
	connect := new(net.Dialer).DialContext
	if clientTLS != nil {
		connect = (&tls.Dialer{Config: clientTLS}).DialContext
	}
	conn, err := connect(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return nil, fmt.Errorf("set deadline: %w", err)
		}
	}
	return conn, nil
}

func (e echo) lock(context.Context, string) (func() error, error) {
	return e.roundTrip, e.roundTrip()
}

func (e echo) roundTrip() error {
	var frame [echoFrame]byte
	if _, err := e.conn.Write(frame[:]); err != nil {
		return err
	}
	_, err := io.ReadFull(e.conn, frame[:])
	return err
}
