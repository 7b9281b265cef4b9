package server

import (
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func tokensOf(secrets ...string) (list []Token) {
	for _, s := range secrets {
		list = append(list, Token{Name: "token-" + s, Secret: []byte(s)})
	}
	return list
}

// Exactly the configured tokens are valid. Without any, only the empty token is valid
// (docs/internals/PROTOCOL.md, section 1).
func TestAuthentication(t *testing.T) {
	for _, test := range []struct {
		name   string
		tokens []string
		client string
		in     bool // authentication succeeds
	}{
		{"the token", []string{"s3cret"}, "s3cret", true},
		{"another token", []string{"s3cret"}, "s3creT", false},
		{"the empty token if another is configured", []string{"s3cret"}, "", false},
		{"the first of several", []string{"old", "new"}, "old", true},
		{"the last of several", []string{"old", "new"}, "new", true},
		{"none of several", []string{"old", "new"}, "oldnew", false},
		{"no tokens and the empty token", nil, "", true},
		{"no tokens and some token", nil, "s3cret", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestServer(t, Config{Tokens: tokensOf(test.tokens...)})
				c := w.dial()
				c.challenge()
				c.send(c.digest(test.client))
				if test.in {
					c.expect("\n")
					c.send(acquire("k", 0, 1, 7))
					c.expect(granted("k", 1, 7))
				} else {
					c.expect("Eauth_failed\n")
					c.expectEnd()
				}
			})
		})
	}
}

// The ready frame of a single server is one newline, and nothing follows it.
func TestReadyFrameOfASingleServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c := w.dial()
		c.challenge()
		c.send(c.digest(""))
		time.Sleep(time.Hour)
		if got := string(c.end.unread()); got != "\n" {
			t.Errorf("got %q, want one newline", got)
		}
	})
}

func TestEveryConnectionHasItsOwnNonce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		seen := make(map[wire.Nonce]bool)
		for range 50 {
			c := w.dial()
			c.challenge()
			if seen[c.nonce] {
				t.Fatalf("duplicate nonce %s", c.nonce)
			}
			seen[c.nonce] = true
		}
	})
}

// The answer is sent exactly 250 ms after the digest arrived. In the meantime, the server
// reads nothing and the connection counts towards the limit.
func TestInvalidTokenIsRejectedAfter250ms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{Tokens: tokensOf("s3cret")})
		c := w.dial()
		c.challenge()
		time.Sleep(9 * time.Second)
		c.send(c.digest("wrong"))
		synctest.Wait()
		c.send(acquire("k", 0, 1, 7))

		time.Sleep(250*time.Millisecond - time.Nanosecond)
		synctest.Wait()
		c.expectNothing()
		if got := string(c.end.peer.unread()); got != acquire("k", 0, 1, 7) {
			t.Errorf("unread input: got %q, want everything after the digest", got)
		}
		if got := w.server.Connections(); got != 1 {
			t.Errorf("got %d connections, want 1", got)
		}

		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if got := string(c.end.unread()); got != "Eauth_failed\n" {
			t.Errorf("after 250 ms: got %q, want auth_failed", got)
		}
		c.expect("Eauth_failed\n")
		c.expectEnd()
		c.end.Close()
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedAuth: 1})
		if held := w.service.Stats().Held; held != 0 {
			t.Errorf("got %d held keys, want 0: the request must be ignored", held)
		}
	})
}

// An invalid line of up to 256 bytes is answered like an invalid digest. A longer line gets
// no answer.
func TestHandshakeLines(t *testing.T) {
	for _, test := range []struct {
		name, line string
		answer     string
		reason     CloseReason
	}{
		{"empty", "\n", "Eauth_failed\n", ClosedAuth},
		{"short", "abc\n", "Eauth_failed\n", ClosedAuth},
		{"the digest with a carriage return", "DIGEST\r\n", "Eauth_failed\n", ClosedAuth},
		{"the digest with padding", "DIGEST=\n", "Eauth_failed\n", ClosedAuth},
		{"a request", acquire("k", 0, 1, 7), "Eauth_failed\n", ClosedAuth},
		{"256 bytes", strings.Repeat("x", 256) + "\n", "Eauth_failed\n", ClosedAuth},
		{"257 bytes", strings.Repeat("x", 257) + "\n", "", ClosedHandshake},
		{"257 bytes without a newline", strings.Repeat("x", 257), "", ClosedHandshake},
		{"a digest after 257 bytes", strings.Repeat("x", 257) + "\nDIGEST\n", "", ClosedHandshake},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTestServer(t, Config{})
				c := w.dial()
				c.challenge()
				digest := strings.TrimSuffix(c.digest(""), "\n")
				c.send(strings.ReplaceAll(test.line, "DIGEST", digest))
				c.expect(test.answer)
				c.expectEnd()
				c.end.Close()
				synctest.Wait()
				w.observer.expectClosed(t, map[CloseReason]int{test.reason: 1})
			})
		})
	}
}

// The digest and the requests after it can arrive in any pieces.
func TestHandshakeInPieces(t *testing.T) {
	whole := wire.DigestLen + 1 + len(acquire("a", 0, 9, 1)+release("a", 1)+acquire("b", 0, 9, 2))
	for cut := range whole + 1 {
		synctest.Test(t, func(t *testing.T) {
			w := newTestServer(t, Config{})
			c := w.dial()
			c.challenge()
			all := c.digest("") + acquire("a", 0, 9, 1) + release("a", 1) + acquire("b", 0, 9, 2)
			c.send(all[:cut])
			synctest.Wait()
			c.send(all[cut:])
			c.expect("\n" + granted("a", 1, 1) + released("a", 1) + granted("b", 2, 2))
		})
	}
}

// The input after the digest can be larger than the buffer of the handshake.
func TestManyRequestsAfterTheDigest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c := w.dial()
		c.challenge()
		const n = 2000
		c.send(c.digest("") + strings.Repeat(release("k", 0), n))
		c.expect("\n" + strings.Repeat(notCurrent("k", 0), n))
	})
}

// A client may send its requests and close its sending side before it receives the ready
// frame.
func TestHalfCloseBeforeTheReadyFrame(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c := w.dial()
		c.challenge()
		c.send(c.digest("") + acquire("k", 0, 9, 1))
		c.closeWrite()
		c.expect("\n" + granted("k", 1, 1))
		c.expectEnd()
		c.end.Close()
		synctest.Wait()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedByClient: 1})
	})
}

// writeSlowly writes a byte per second until the connection is closed.
func writeSlowly(c net.Conn, data string) {
	for _, b := range []byte(data) {
		time.Sleep(time.Second)
		if _, err := c.Write([]byte{b}); err != nil {
			return
		}
	}
}

// readSlowly reads a byte per second until the connection is closed.
func readSlowly(c net.Conn) {
	for {
		time.Sleep(time.Second)
		if _, err := c.Read(make([]byte, 1)); err != nil {
			return
		}
	}
}

// The handshake, including TLS, must finish within 10 s, whatever the client does.
// Otherwise the connection is closed.
func TestHandshakeTimeout(t *testing.T) {
	server, trusting := testTLS(t)
	for _, test := range []struct {
		name   string
		tls    bool
		client func(c *client)
	}{
		{"a silent client", false, func(c *client) {}},
		{"half a digest", false, func(c *client) { c.challenge(); c.send(c.digest("")[:20]) }},
		{"a byte a second", false, func(c *client) { c.challenge(); writeSlowly(c.end, c.digest("")) }},
		{"silence before TLS", true, func(c *client) {}},
		{"silence after TLS", true, func(c *client) { c.negotiate(trusting).challenge() }},
		{"TLS that takes nine seconds, then silence", true, func(c *client) {
			time.Sleep(9 * time.Second)
			c.negotiate(trusting).challenge()
		}},
		{"a byte of TLS a second", true, func(c *client) {
			writeSlowly(c.end, "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03 and more of a hello")
		}},
		{"TLS read a byte at a time", true, func(c *client) {
			c.end.setWindow(1)
			c.end.Write(hello(trusting))
			readSlowly(c.end)
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := Config{}
				if test.tls {
					cfg.TLS = server
				}
				w := newTestServer(t, cfg)
				c := w.dial()
				c.end.SetDeadline(time.Now().Add(timeout))
				var clients sync.WaitGroup
				defer clients.Wait()
				clients.Go(func() { test.client(c) })
				time.Sleep(10*time.Second - time.Nanosecond)
				synctest.Wait()
				w.observer.expectClosed(t, map[CloseReason]int{})
				time.Sleep(time.Nanosecond)
				synctest.Wait()
				w.observer.expectClosed(t, map[CloseReason]int{ClosedHandshakeTimeout: 1})
				if !c.end.peer.isClosed() {
					t.Error("the socket is still open")
				}
				c.end.Close()
			})
		})
	}
}

// After the digest has arrived, the handshake timeout no longer applies.
func TestHandshakeTimeoutEndsAtTheDigest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c := w.dial()
		c.challenge()
		time.Sleep(10*time.Second - time.Nanosecond)
		c.send(c.digest(""))
		c.expect("\n")
		time.Sleep(24 * time.Hour)
		c.send(acquire("k", 0, 1, 7))
		c.expect(granted("k", 1, 7))
		synctest.Wait()
		if read, write := c.end.peer.deadlines(); !read.IsZero() || !write.IsZero() {
			t.Errorf("deadlines are still set: read %v, write %v", read, write)
		}
	})
}

// If the digest arrives exactly at the timeout, either of them may win. The connection must
// then be closed or work normally.
func TestDigestAtTheHandshakeTimeout(t *testing.T) {
	for range 100 {
		synctest.Test(t, func(t *testing.T) {
			w := newTestServer(t, Config{})
			c := w.dial()
			c.challenge()
			time.Sleep(10 * time.Second)
			c.end.Write([]byte(c.digest("")))
			synctest.Wait()
			if c.end.peer.isClosed() {
				c.expectNothing()
				w.observer.expectClosed(t, map[CloseReason]int{ClosedHandshakeTimeout: 1})
				return
			}
			c.expect("\n")
			c.send(acquire("k", 0, 1, 7))
			c.expect(granted("k", 1, 7))
		})
	}
}
