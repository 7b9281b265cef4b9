package server

import (
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/service"
)

// closeCases has at least one cause for each CloseReason.
var closeCases = []struct {
	name   string
	reason CloseReason
	max    int // connection limit; 0 means the default
	tls    bool
	loud   string // level of the log message for operators; empty if there is none
	do     func(w *testServer)
}{
	{"the client closes", ClosedByClient, 0, false, "", func(w *testServer) { w.connect().end.Close() }},
	{"the client half-closes", ClosedByClient, 0, false, "", func(w *testServer) { w.connect().end.CloseWrite() }},
	{"the client resets", ClosedReset, 0, false, "", func(w *testServer) { w.connect().end.Reset() }},
	{"the client resets within a frame", ClosedReset, 0, false, "", func(w *testServer) {
		c := w.connect()
		c.send("A")
		synctest.Wait()
		c.end.Reset()
	}},
	{"the limit is reached", ClosedLimit, 1, false, "WARN", func(w *testServer) {
		w.connect()
		w.dial()
	}},
	{"a newer unauthenticated connection", ClosedDisplaced, 4, false, "WARN", func(w *testServer) {
		w.dial()
		w.dial()
		time.Sleep(firstBytePatience + lobbyInterval)
	}},
	{"an idle session on a full server", ClosedIdle, 1, false, "", func(w *testServer) {
		idle := w.connectExtended()
		w.connect()
		idle.expect("Eidle\n")
		idle.end.Close()
	}},
	{"the client closes in the handshake", ClosedHandshake, 0, false, "", func(w *testServer) { w.dial().end.Close() }},
	{"the client resets in the handshake", ClosedHandshake, 0, false, "", func(w *testServer) { w.dial().end.Reset() }},
	{"the client closes inside its digest", ClosedHandshake, 0, false, "INFO", func(w *testServer) {
		c := w.dial()
		c.challenge()
		c.send("abc")
		c.end.Close()
	}},
	{"a long line", ClosedHandshake, 0, false, "INFO", func(w *testServer) { w.dial().send(strings.Repeat("x", 300)) }},
	{"no digest in time", ClosedHandshakeTimeout, 0, false, "INFO", func(w *testServer) {
		w.dial()
		time.Sleep(10 * time.Second)
	}},
	{"no TLS in time", ClosedHandshakeTimeout, 0, true, "INFO", func(w *testServer) {
		w.dial()
		time.Sleep(10 * time.Second)
	}},
	{"no TLS", ClosedTLS, 0, true, "WARN", func(w *testServer) { w.dial().send("hello, is this a plain server?") }},
	{"the client closes within TLS", ClosedTLS, 0, true, "", func(w *testServer) { w.dial().end.Close() }},
	{"the client doesn't read a reply", ClosedSlow, 0, false, "", func(w *testServer) {
		c := w.connect()
		c.end.setWindow(0)
		c.send(acquire("k", 0, 1, 7))
		time.Sleep(5 * time.Second)
	}},
	{"the client freezes with waiters", ClosedSilent, 0, false, "", func(w *testServer) {
		w.connectExtended().queueBehindItself(1)
		time.Sleep(time.Minute)
	}},
	{"the client vanishes before a reply", ClosedWrite, 0, false, "", func(w *testServer) {
		// Only the write detects the reset, because the server doesn't read while the
		// socket is full.
		c := w.connect()
		c.end.setWindow(0)
		c.send(acquire("k", 0, 1, 7))
		synctest.Wait()
		c.end.Reset()
	}},
	{"a shutdown", ClosedDrain, 0, false, "", func(w *testServer) {
		w.connect()
		w.shutdown(time.Minute)
	}},
	{"a shutdown in the handshake", ClosedDrain, 0, false, "", func(w *testServer) {
		w.dial()
		w.shutdown(time.Minute)
	}},
	{"a shutdown within TLS", ClosedDrain, 0, true, "", func(w *testServer) {
		w.dial()
		w.shutdown(time.Minute)
	}},
	{"a shutdown before auth_failed", ClosedDrain, 0, false, "", func(w *testServer) {
		c := w.dial()
		c.challenge()
		c.send(c.digest("wrong"))
		synctest.Wait()
		w.shutdown(time.Minute)
	}},
	{"a shutdown within a frame", ClosedDrain, 0, false, "", func(w *testServer) {
		w.connect().send("A")
		synctest.Wait()
		w.shutdown(time.Minute)
	}},
	{"an operator closes it", ClosedOperator, 0, false, "", func(w *testServer) {
		c := w.connect()
		w.server.CloseConnection(1)
		c.expectEnd()
		c.end.Close()
	}},
	{"an operator closes it in its handshake", ClosedOperator, 0, true, "", func(w *testServer) {
		c := w.dial()
		synctest.Wait()
		w.server.CloseConnection(1)
		c.expectEnd()
		c.end.Close()
	}},
	{"its token is removed", ClosedRevoked, 0, false, "", func(w *testServer) {
		c := w.connect()
		w.server.SetTokens(tokensOf("other"))
		c.expect("Eauth_failed\n")
		c.expectEnd()
		c.end.Close()
	}},
	{"a wrong token", ClosedAuth, 0, false, "WARN", func(w *testServer) {
		c := w.dial()
		c.challenge()
		c.send(c.digest("wrong"))
		c.expect("Eauth_failed\n")
		c.end.Close()
	}},
	{"another node leads", ClosedMoved, 0, false, "", func(w *testServer) {
		c := w.connect()
		w.server.each(func(c *conn) { c.End(service.EndMoved, "n2:1") })
		c.expect("Mn2:1\n")
		c.end.Close()
	}},
	{"no leader is known", ClosedNoLeader, 0, false, "", func(w *testServer) {
		c := w.connect()
		w.server.each(func(c *conn) { c.End(service.EndNoLeader, "") })
		c.expect("Eno_leader\n")
		c.end.Close()
	}},
	{"the tokens are used up", ClosedNotActive, 0, false, "", func(w *testServer) {
		c := w.connect()
		c.send(acquire("a", 0, 1, 1) + acquire("b", 0, 1, 2))
		c.end.CloseWrite()
	}},
}

// The observer and the debug log get exactly one reason for each connection.
func TestEveryCloseHasOneReason(t *testing.T) {
	server, _ := testTLS(t)
	all := closeCases
	for _, bad := range invalidFrames {
		c := closeCases[0]
		c.name, c.reason = bad.name, bad.reason
		c.do = func(w *testServer) {
			c := w.connect()
			c.send(bad.bytes)
			if bad.ends {
				c.closeWrite()
			}
			c.expect(bad.answer)
			c.end.Close()
		}
		all = append(slices.Clip(all), c)
	}
	caused := make(map[CloseReason]bool)
	for _, test := range all {
		caused[test.reason] = true
		t.Run(string(test.reason)+"/"+test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log syncBuffer
				cfg := Config{MaxConnections: test.max, Logger: debugLog(&log)}
				if test.tls {
					cfg.TLS = server
				}
				svc := service.New(local.New(math.MaxUint64), service.Config{Limits: service.DefaultLimits()})
				t.Cleanup(svc.Close)
				w := newTestServerWith(t, svc, cfg)
				test.do(w)
				synctest.Wait()
				w.observer.expectClosed(t, map[CloseReason]int{test.reason: 1})
				if n := strings.Count(log.String(), "msg=\"connection closed\""); n != 1 {
					t.Errorf("got %d log messages for the close, want 1:\n%s", n, &log)
				}
				if !strings.Contains(log.String(), "level=DEBUG msg=\"connection closed\" remote=mem client=\"\" reason="+string(test.reason)+" duration=") {
					t.Errorf("the log message for the close has unexpected fields:\n%s", &log)
				}
				loud := strings.Count(log.String(), "level=WARN") + strings.Count(log.String(), "level=INFO")
				if test.loud != "" && (loud != 1 || !strings.Contains(log.String(), "level="+test.loud) || !strings.Contains(log.String(), "remote=mem reason="+string(test.reason))) {
					t.Errorf("want one log message for the rejected client at level %s:\n%s", test.loud, &log)
				}
				if test.loud == "" && loud != 0 || strings.Contains(log.String(), "level=ERROR") {
					t.Errorf("a normal close must not be logged for operators:\n%s", &log)
				}
			})
		})
	}
	for _, reason := range CloseReasons() {
		if !caused[reason] {
			t.Errorf("no test case for %s", reason)
		}
	}
}

// CloseReasons must return every declared reason once.
func TestCloseReasonsIsComplete(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "reason.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	declared := 0
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && strings.HasPrefix(spec.Names[0].Name, "Closed") {
			declared++
		}
		return true
	})
	set := make(map[CloseReason]bool)
	for _, reason := range CloseReasons() {
		set[reason] = true
	}
	if len(set) != declared || len(CloseReasons()) != declared {
		t.Errorf("CloseReasons returns %d reasons, but %d are declared", len(CloseReasons()), declared)
	}
	if set[""] {
		t.Error("CloseReasons returns an empty reason")
	}
}

func TestFirstCloseReasonIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		c := w.connect()
		c.end.setWindow(0)
		c.send("Z")
		synctest.Wait()
		go w.shutdown(time.Second) // closes the connection while its E is blocked
		time.Sleep(time.Minute)
		w.observer.expectClosed(t, map[CloseReason]int{ClosedOp: 1})
	})
}

// Client tokens, digests, nonces and keys must never be logged.
func TestNoSecretsInTheLog(t *testing.T) {
	server, trusting := testTLS(t)
	synctest.Test(t, func(t *testing.T) {
		var log syncBuffer
		w := newTestServer(t, Config{TLS: server, Logger: debugLog(&log), Tokens: []Token{{Name: "shop", Secret: []byte("s3cret-s3cret")}}})
		c := w.dialTLS(trusting)
		c.challenge()
		right := c.digest("s3cret-s3cret")
		c.send(right)
		c.expect("\n")
		c.send(acquire("secret-key\r\x1b[31m", 0, 1, 7) + "Z")
		c.end.CloseWrite()
		wrong := w.dialTLS(trusting)
		wrong.challenge()
		wrong.send(wrong.digest("s3cret-guess"))
		wrong.expect("Eauth_failed\n")
		w.dial().send("s3cret-s3cret\n")
		time.Sleep(time.Minute)
		for _, secret := range []string{"s3cret", strings.TrimSpace(right), string(c.nonce[:]), "secret-key", "\x1b"} {
			if strings.Contains(log.String(), secret) {
				t.Errorf("the log contains %q:\n%s", secret, &log)
			}
		}
		if !strings.Contains(log.String(), "client=shop reason=bad_op") {
			t.Errorf("the log does not contain the name of the token:\n%s", &log)
		}
	})
}
