package server

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"maps"
	"net"
	"runtime/metrics"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// timeout limits every read of a test client, in fake time. It is longer than any time in
// the protocol, so only a hang exceeds it.
const timeout = 10 * time.Minute

// testServer is a server in a synctest bubble, with connections in memory.
type testServer struct {
	t        *testing.T
	server   *Server
	service  *service.Service // nil if the test uses another Service
	ln       *memListener
	observer *countingObserver
	served   chan error // result of Serve
	start    time.Time
}

// newTestServer starts a server with the real service. At the end of the test, it shuts the
// server down and checks that every connection has ended with one reason.
func newTestServer(t *testing.T, cfg Config) *testServer {
	t.Helper()
	svc := service.New(local.New(1), service.Config{Limits: service.DefaultLimits()})
	t.Cleanup(svc.Close)
	w := newTestServerWith(t, svc, cfg)
	w.service = svc
	return w
}

// newTestServerWith does the same with the given service.
func newTestServerWith(t *testing.T, svc Service, cfg Config) *testServer {
	t.Helper()
	w := &testServer{t: t, ln: newMemListener(), observer: newCountingObserver(), served: make(chan error, 1), start: time.Now()}
	cfg.Observer = w.observer
	if cfg.MaxConnections == 0 {
		cfg.MaxConnections = wire.DefaultConnections
	}
	w.server = New(svc, cfg)
	go func() { w.served <- w.server.Serve(w.ln) }()
	t.Cleanup(func() {
		w.shutdown(time.Minute)
		if err := <-w.served; err != nil {
			t.Errorf("Serve returned %v after Shutdown", err)
		}
		w.observer.checkAllClosed(t)
		if st := w.server.Stats(); st.Connections != 0 || st.Pending != 0 {
			t.Errorf("after the shutdown: got %+v, want no connections and replies", st)
		}
	})
	return w
}

func (w *testServer) shutdown(timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return w.server.Shutdown(ctx)
}

// now returns the time since the start of the test.
func (w *testServer) now() time.Duration { return time.Since(w.start) }

// countingObserver counts the events of connections.
type countingObserver struct {
	noopObserver
	mu     sync.Mutex
	opened int
	closed map[CloseReason]int
	failed []error
}

func newCountingObserver() *countingObserver {
	return &countingObserver{closed: make(map[CloseReason]int)}
}

func (o *countingObserver) ConnectionOpened() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.opened++
}

func (o *countingObserver) ConnectionClosed(reason CloseReason, _ time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed[reason]++
}

func (o *countingObserver) AcceptFailed(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.failed = append(o.failed, err)
}

func (o *countingObserver) reasons() map[CloseReason]int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.closed)
}

// expectClosed checks the reasons of all closed connections.
func (o *countingObserver) expectClosed(t *testing.T, want map[CloseReason]int) {
	t.Helper()
	synctest.Wait()
	if got := o.reasons(); !maps.Equal(got, want) {
		t.Errorf("closed connections: got %v, want %v", got, want)
	}
}

// checkAllClosed checks that every connection has ended once, with a known reason.
func (o *countingObserver) checkAllClosed(t *testing.T) {
	t.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	known := CloseReasons()
	total := 0
	for reason, n := range o.closed {
		total += n
		if !slices.Contains(known, reason) {
			t.Errorf("%d connections closed with the unknown reason %q", n, reason)
		}
	}
	if total != o.opened {
		t.Errorf("%d connections opened, but %d closed: %v", o.opened, total, o.closed)
	}
}

// client is a test client.
type client struct {
	t       *testing.T
	nc      net.Conn
	end     *memConn // nc, if it is in memory
	stream  net.Conn // nc, or TLS on top of it
	timeout time.Duration
	nonce   wire.Nonce
}

// dial connects without a handshake.
func (w *testServer) dial() *client {
	w.t.Helper()
	end, server := newLink()
	select {
	case w.ln.arrivals <- server:
	case <-w.ln.closed:
		w.t.Fatal("the listener is closed")
	}
	return &client{t: w.t, nc: end, end: end, stream: end, timeout: timeout}
}

// dialTLS connects and negotiates TLS.
func (w *testServer) dialTLS(cfg *tls.Config) *client {
	w.t.Helper()
	return w.dial().negotiate(cfg)
}

// connect connects and authenticates with the empty token.
func (w *testServer) connect() *client {
	w.t.Helper()
	c := w.dial()
	c.authenticate("")
	return c
}

// authenticate completes the handshake, including the ready frame.
func (c *client) authenticate(token string) {
	c.t.Helper()
	c.challenge()
	c.send(c.digest(token))
	c.expect("\n")
}

// challenge reads the server's challenge.
func (c *client) challenge() {
	c.t.Helper()
	line := c.read(len("SHA-256 ") + wire.NonceLen + 1)
	nonce, err := wire.ParseChallenge(line[:len(line)-1])
	if err != nil || line[len(line)-1] != '\n' {
		c.t.Fatalf("invalid challenge %q", line)
	}
	c.nonce = nonce
}

// digest returns the answer to the challenge, with its newline.
func (c *client) digest(token string) string {
	d := wire.Digest([]byte(token), c.nonce)
	return string(d[:]) + "\n"
}

// send sends data in one write.
func (c *client) send(data string) {
	c.t.Helper()
	c.nc.SetWriteDeadline(time.Now().Add(c.timeout))
	if _, err := c.stream.Write([]byte(data)); err != nil {
		c.t.Fatalf("send: %v", err)
	}
}

// read reads exactly n bytes.
func (c *client) read(n int) []byte {
	c.t.Helper()
	buf := make([]byte, n)
	c.nc.SetReadDeadline(time.Now().Add(c.timeout))
	if n, err := io.ReadFull(c.stream, buf); err != nil {
		c.t.Fatalf("read %q, then got %v", buf[:n], err)
	}
	return buf
}

// expect reads len(want) bytes and compares them.
func (c *client) expect(want string) {
	c.t.Helper()
	if got := c.read(len(want)); string(got) != want {
		c.t.Fatalf("got %q, want %q", got, want)
	}
}

// expectEnd checks that the server closes its sending side without sending more.
func (c *client) expectEnd() {
	c.t.Helper()
	c.nc.SetReadDeadline(time.Now().Add(c.timeout))
	if got, err := io.ReadAll(c.stream); err != nil || len(got) > 0 {
		c.t.Fatalf("got %q, %v, want EOF", got, err)
	}
}

// expectNothing checks that there is no unread input.
func (c *client) expectNothing() {
	c.t.Helper()
	if got := c.end.unread(); len(got) > 0 {
		c.t.Fatalf("got %q, want nothing", got)
	}
}

// closeWrite closes the client's sending side.
func (c *client) closeWrite() { c.end.CloseWrite() }

// The following functions return encoded frames.

func acquire(key string, wait, lease byte, owner uint64) string {
	return string(wire.Request{Op: wire.OpAcquire, Key: key, Wait: wait, Lease: lease, Owner: owner}.Append(nil))
}

func release(key string, token uint64) string {
	return string(wire.Request{Op: wire.OpRelease, Key: key, Token: token}.Append(nil))
}

func renew(key string, token uint64, lease byte) string {
	return string(wire.Request{Op: wire.OpRenew, Key: key, Token: token, Lease: lease}.Append(nil))
}

func cancel(key string, owner uint64) string {
	return string(wire.Request{Op: wire.OpCancel, Key: key, Owner: owner}.Append(nil))
}

func identify(name string) string {
	return string(wire.Request{Op: wire.OpIdentify, Key: name}.Append(nil))
}

func granted(key string, token, owner uint64) string {
	return string(wire.Reply{Op: wire.OpAcquire, Text: key, Token: token, Owner: owner}.Append(nil))
}

func timedOut(key string, owner uint64) string {
	return string(wire.Reply{Op: wire.OpTimeout, Text: key, Owner: owner}.Append(nil))
}

func busy(key string, owner uint64) string {
	return string(wire.Reply{Op: wire.OpBusy, Text: key, Owner: owner}.Append(nil))
}

func released(key string, token uint64) string {
	return string(wire.Reply{Op: wire.OpRelease, Text: key, Token: token}.Append(nil))
}

func renewed(key string, token uint64) string {
	return string(wire.Reply{Op: wire.OpRenew, Text: key, Token: token}.Append(nil))
}

func notCurrent(key string, token uint64) string {
	return string(wire.Reply{Op: wire.OpNotCurrent, Text: key, Token: token}.Append(nil))
}

// replies decodes all complete frames.
func replies(t *testing.T, data []byte) (all []wire.Reply) {
	t.Helper()
	var d wire.ReplyDecoder
	d.Feed(data)
	for r, ok := d.Next(); ok; r, ok = d.Next() {
		all = append(all, r)
	}
	if err := d.Err(); err != nil {
		t.Fatalf("the server sent %q: %v", data, err)
	}
	return all
}

// debugLog returns a logger that writes all levels to out.
func debugLog(out io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// goroutinesStartedBy returns how many goroutines started while f ran.
func goroutinesStartedBy(f func()) uint64 {
	sample := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(sample)
	before := sample[0].Value.Uint64()
	f()
	metrics.Read(sample)
	return sample[0].Value.Uint64() - before
}
