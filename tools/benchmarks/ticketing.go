package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// ticketing is a minimal client for docs/internals/PROTOCOL.md with one connection. It doesn't use the client
// library, so that only the server is measured. It doesn't use core/wire either, so that errors in that
// codec are found.
type ticketing struct {
	conn   net.Conn
	addr   string
	reader *bufio.Reader
	owner  uint64
	frame  []byte // the next request
}

const (
	ticketingWait  = 60 // longest wait in seconds; the benchmarks never reach it
	ticketingLease = 30 // in seconds, the same as lease

	// maxRedirects is the number of times that a client follows an address to another leader.
	maxRedirects = 8
	// handshakeTimeout is short, because a stopped process accepts connections but never answers.
	handshakeTimeout = 2 * time.Second
	// leaderTimeout limits how long a client retries without a leader.
	leaderTimeout = 20 * time.Second
	// retryInterval is the pause between two attempts.
	retryInterval = 20 * time.Millisecond
)

// openTicketing connects to a single server or to the leader of a cluster.
func openTicketing(ctx context.Context, addrs []string) (locker, error) {
	return findLeader(ctx, addrs)
}

// findLeader tries all addresses until one of them leads to a single server or a leader.
func findLeader(ctx context.Context, addrs []string) (*ticketing, error) {
	late := time.After(leaderTimeout)
	for {
		var failures []error
		for _, addr := range addrs {
			t, err := followTicketing(ctx, addr)
			if err == nil {
				return t, nil
			}
			failures = append(failures, fmt.Errorf("%s: %w", addr, err))
		}
		select {
		case <-late:
			return nil, errors.Join(failures...)
		case <-ctx.Done():
			return nil, errors.Join(failures...)
		case <-time.After(retryInterval):
		}
	}
}

// followTicketing connects to an address. If it is a follower, it connects to the leader that the ready
// frame names.
func followTicketing(ctx context.Context, addr string) (*ticketing, error) {
	for range maxRedirects {
		t, leader, err := dialTicketing(ctx, addr)
		if err != nil {
			return nil, err
		}
		if leader == "" || leader == addr {
			return t, nil
		}
		t.conn.Close()
		addr = leader
	}
	return nil, fmt.Errorf("%d redirects to other leaders, the last to %s", maxRedirects, addr)
}

// dialTicketing connects to an address. It also returns the leader's address from the ready frame, or ""
// for a single server.
func dialTicketing(ctx context.Context, addr string) (*ticketing, string, error) {
	greeting, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn, err := dial(greeting, addr)
	if err != nil {
		return nil, "", err
	}
	t := &ticketing{conn: conn, addr: addr, reader: bufio.NewReader(conn)}
	leader, err := t.handshake()
	if err == nil {
		deadline, _ := ctx.Deadline() // without one, this removes the deadline of the handshake
		err = conn.SetDeadline(deadline)
	}
	if err != nil {
		conn.Close()
		return nil, "", err
	}
	return t, leader, nil
}

// handshake authenticates, and returns the leader's address from the ready frame.
func (t *ticketing) handshake() (leader string, err error) {
	challenge, err := t.reader.ReadString('\n')
	if err != nil {
		return "", err
	}
	_, nonce, _ := strings.Cut(strings.TrimSuffix(challenge, "\n"), " ")
	sum := sha256.Sum256([]byte(clientToken + nonce))
	if _, err := io.WriteString(t.conn, base64.RawURLEncoding.EncodeToString(sum[:])+"\n"); err != nil {
		return "", err
	}
	ready, err := t.reader.ReadString('\n')
	if err != nil {
		return "", err
	}
	ready = strings.TrimSuffix(ready, "\n")
	if ready != "" && ready[0] != 'L' {
		return "", fmt.Errorf("ready frame %q", ready)
	}
	return strings.TrimPrefix(ready, "L"), nil
}

func (t *ticketing) lock(_ context.Context, key string) (func() error, error) {
	t.acquire(key, ticketingWait, ticketingLease)
	op, token, err := t.request()
	if err != nil {
		return nil, err
	}
	if op != 'A' {
		return nil, fmt.Errorf("answered %c", op)
	}
	return func() error { return t.unlock(key, token) }, nil
}

// acquire sets the frame to an acquire. wait and lease are in seconds.
func (t *ticketing) acquire(key string, wait, lease byte) {
	t.owner++
	t.frame = append(t.frame[:0], 'A', wait, lease)
	t.frame = binary.BigEndian.AppendUint64(t.frame, t.owner)
	t.frame = append(append(t.frame, key...), '\n')
}

func (t *ticketing) unlock(key string, token uint64) error {
	t.frame = append(t.frame[:0], 'R')
	t.frame = binary.BigEndian.AppendUint64(t.frame, token)
	t.frame = append(append(t.frame, key...), '\n')
	op, _, err := t.request()
	if err == nil && op != 'R' {
		err = fmt.Errorf("answered %c", op)
	}
	return err
}

// request sends the frame and reads the reply.
func (t *ticketing) request() (op byte, number uint64, err error) {
	if _, err := t.conn.Write(t.frame); err != nil {
		return 0, 0, err
	}
	return t.readReply()
}

// readReply reads a reply. It returns the op and the first number of the header, which is the token of a
// grant.
func (t *ticketing) readReply() (op byte, number uint64, err error) {
	if op, err = t.readOp(); err != nil {
		return 0, 0, err
	}
	var header [16]byte
	if _, err := io.ReadFull(t.reader, header[:headerLen(op)]); err != nil {
		return 0, 0, err
	}
	text, err := t.reader.ReadSlice('\n')
	if err != nil {
		return 0, 0, err
	}
	if op == 'E' || op == 'M' {
		return op, 0, fmt.Errorf("answered %c %s", op, strings.TrimSuffix(string(text), "\n"))
	}
	return op, binary.BigEndian.Uint64(header[:8]), nil
}

// readOp reads the op of the next reply. It skips keep-alives and leader addresses.
func (t *ticketing) readOp() (byte, error) {
	for {
		op, err := t.reader.ReadByte()
		if err != nil {
			return 0, err
		}
		switch op {
		case '\n':
		case 'L':
			if _, err := t.reader.ReadSlice('\n'); err != nil {
				return 0, err
			}
		default:
			return op, nil
		}
	}
}

func headerLen(op byte) int {
	switch op {
	case 'A':
		return 16
	case 'T', 'B', 'R', 'N':
		return 8
	}
	return 0
}
