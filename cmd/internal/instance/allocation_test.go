//go:build !race

// The race detector makes sync.Pool drop its items.

package instance

import (
	"bufio"
	"context"
	"encoding/binary"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
)

// pairClient acquires and releases one key over TCP. It allocates nothing for that.
type pairClient struct {
	tb      testing.TB
	conn    net.Conn
	replies *bufio.Reader
	buf     []byte
}

// connectToDefaults starts a server in memory with its default metrics, traces and history, and connects to it.
func connectToDefaults(tb testing.TB) *pairClient {
	cfg := config.Default()
	cfg.Listen, cfg.Admin.Listen = "127.0.0.1:0", "127.0.0.1:0"
	noEnv := func(string) (string, bool) { return "", false }
	i, err := Start(tb.Context(), Config{
		Node: cfg, Env: noEnv, Logger: slog.New(slog.DiscardHandler), Level: new(slog.LevelVar),
	})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { i.Close(context.Background()) })

	conn, err := net.Dial("tcp", i.node.Addr().String())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(5 * time.Minute))
	c := &pairClient{tb: tb, conn: conn, replies: bufio.NewReader(conn)}
	nonce, err := wire.ParseChallenge(c.line())
	if err != nil {
		tb.Fatal(err)
	}
	digest := wire.Digest(nil, nonce)
	c.send(append(digest[:], '\n'))
	c.line() // the ready frame
	return c
}

func (c *pairClient) send(frame []byte) {
	if _, err := c.conn.Write(frame); err != nil {
		c.tb.Fatal(err)
	}
}

func (c *pairClient) line() []byte {
	line, err := c.replies.ReadSlice('\n')
	if err != nil {
		c.tb.Fatal(err)
	}
	return line[:len(line)-1]
}

// request sends a request, and returns the first number of its reply, which has size bytes.
func (c *pairClient) request(r wire.Request, size int) uint64 {
	c.buf = r.Append(c.buf[:0])
	c.send(c.buf)
	reply, err := c.replies.Peek(size)
	if err != nil || wire.Op(reply[0]) != r.Op {
		c.tb.Fatalf("request %c: got %q, %v", r.Op, reply, err)
	}
	c.replies.Discard(size)
	return binary.BigEndian.Uint64(reply[1:])
}

func (c *pairClient) pair() {
	const key = "order-42"
	token := c.request(wire.Request{Op: wire.OpAcquire, Key: key, Owner: 7, Wait: 5, Lease: 30}, 1+8+8+len(key)+1)
	c.request(wire.Request{Op: wire.OpRelease, Key: key, Token: token}, 1+8+len(key)+1)
}

// This is the budget of tools/benchmarks/README.md. AllocsPerRun rounds down, so the sampled traces don't count.
func TestUncontendedPairAllocatesOnlyItsGrant(t *testing.T) {
	c := connectToDefaults(t)
	// The console still allocates in the background after the start, so the first counts may be too high.
	got := testing.AllocsPerRun(2000, c.pair)
	for tries := 0; got > 1 && tries < 20; tries++ {
		got = testing.AllocsPerRun(2000, c.pair)
	}
	if got > 1 {
		t.Errorf("a pair makes %v allocations in the server, want 1", got)
	}
}

func BenchmarkUncontendedPair(b *testing.B) {
	c := connectToDefaults(b)
	b.ReportAllocs()
	for b.Loop() {
		c.pair()
	}
}
