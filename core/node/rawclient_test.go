package node_test

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// rawClient is a session without the client library, so that benchmarks measure only the
// server.
type rawClient struct {
	net.Conn
	replies wire.ReplyDecoder
	buf     [16 << 10]byte
	out     []byte
	claims  bool   // acquires have a claim
	leader  string // from the ready frame; empty for a single server
}

func dialRaw(tb testing.TB, addr, token string) *rawClient {
	tb.Helper()
	c, err := tryRaw(tb, addr, token)
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

func tryRaw(tb testing.TB, addr, token string) (*rawClient, error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	tb.Cleanup(func() { nc.Close() })
	c := &rawClient{Conn: nc}
	return c, c.authenticate(token)
}

func (c *rawClient) authenticate(token string) error {
	r := bufio.NewReaderSize(c.Conn, 16)
	line, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	nonce, err := wire.ParseChallenge(line[:len(line)-1])
	if err != nil {
		return err
	}
	digest := wire.Digest([]byte(token), nonce)
	if _, err := c.Write(append(digest[:], '\n')); err != nil {
		return err
	}
	ready, err := c.read()
	if err == nil && ready.Op != wire.OpEmpty && ready.Op != wire.OpLeader {
		err = fmt.Errorf("ready frame %+v", ready)
	}
	c.leader = ready.Text
	return err
}

// acquire buffers an acquire; flush sends what is buffered.
func (c *rawClient) acquire(key string, wait, lease uint8, owner uint64) {
	r := wire.Request{Op: wire.OpAcquire, Wait: wait, Lease: lease, Owner: owner, Key: key}
	if c.claims {
		r.Ext = &wire.Fields{Wait: time.Duration(wait) * time.Second, Lease: time.Duration(lease) * time.Second, Attempt: 1}
		binary.BigEndian.PutUint64(r.Ext.Claim[:], rand.Uint64()|1)
	}
	c.out = r.Append(c.out)
}

func (c *rawClient) useClaims(tb testing.TB) {
	c.claims = true
	c.replies.Extend()
	c.out = wire.Request{Op: wire.OpIdentify, Key: wire.Hello}.Append(c.out)
	c.flush()
	if r, err := c.read(); err != nil || r.Op != wire.OpState {
		tb.Fatalf("hello: got %+v, %v", r, err)
	}
}

func (c *rawClient) release(key string, token uint64) {
	c.out = wire.Request{Op: wire.OpRelease, Token: token, Key: key}.Append(c.out)
}

func (c *rawClient) flush() error {
	_, err := c.Write(c.out)
	c.out = c.out[:0]
	return err
}

// read returns the next reply.
func (c *rawClient) read() (wire.Reply, error) {
	for {
		if r, ok := c.replies.Next(); ok {
			return r, nil
		}
		if err := c.replies.Err(); err != nil {
			return wire.Reply{}, err
		}
		n, err := c.Read(c.buf[:])
		if err != nil {
			return wire.Reply{}, err
		}
		c.replies.Feed(c.buf[:n])
	}
}
