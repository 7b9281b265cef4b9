package httpapi

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// rawHead is a usual head without its length and the empty line.
func rawHead(operation string) string {
	return "POST /v1/" + operation + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer app-secret\r\nContent-Type: application/json\r\n"
}

func rawPost(operation, body string) string {
	return fmt.Sprintf("%sContent-Length: %d\r\n\r\n%s", rawHead(operation), len(body), body)
}

const getReady = "GET /v1/ready HTTP/1.1\r\nHost: localhost\r\n\r\n"

// line is a connection on which a test chooses each byte.
type line struct {
	t *testing.T
	net.Conn
	in *bufio.Reader
}

func (n *testNode) connect() line {
	conn, _ := n.port.dial(n.t.Context(), "", "")
	n.t.Cleanup(func() { conn.Close() })
	return line{n.t, conn, bufio.NewReader(conn)}
}

// connectSlow returns a connection that package http has taken over.
func (n *testNode) connectSlow() line {
	l := n.connect()
	l.send(strings.ReplaceAll(getReady, "\r", ""))
	l.want(200)
	return l
}

// onBothPaths runs a test with connections on the fast path, and with those of package http.
func onBothPaths(t *testing.T, test func(t *testing.T, n *testNode, connect func() line)) {
	t.Run("fast", func(t *testing.T) { at(t, "a", func(t *testing.T, n *testNode) { test(t, n, n.connect) }) })
	t.Run("slow", func(t *testing.T) { at(t, "a", func(t *testing.T, n *testNode) { test(t, n, n.connectSlow) }) })
}

// send gives each piece its own read at the server.
func (l line) send(pieces ...string) {
	for _, piece := range pieces {
		go io.WriteString(l, piece)
		synctest.Wait()
	}
}

func (l line) want(status int) (http.Header, string) {
	l.t.Helper()
	resp, err := http.ReadResponse(l.in, nil)
	if err != nil {
		l.t.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != status {
		l.t.Fatalf("got %s %s, %v; want %d", resp.Status, body, err, status)
	}
	return resp.Header, string(body)
}

func (l line) wantClosedAfter(want time.Duration) {
	l.t.Helper()
	start := time.Now()
	io.Copy(io.Discard, l.in)
	got := time.Since(start)
	if got != want {
		l.t.Errorf("the connection was closed after %v, want %v", got, want)
	}
}

func TestBothPathsGiveTheSameAnswers(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.claim(1, longLease).want(200)
		fast, slow := n.connect(), n.connectSlow()
		for _, test := range []struct {
			request string
			status  int
		}{
			{rawPost("holders", `{"key": "k"}`), 200},
			{rawPost("acquire", `{"key": "k"}`), 409},
			{rawPost("acquire", ""), 400},
			{rawPost("lock", `{}`), 404},
			{"GET /v1/acquire HTTP/1.1\r\nHost: localhost\r\n\r\n", 405},
			{"POST /v1/acquire HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}", 401}, // the last token doesn't remain
			{rawHead("acquire") + "origin: null\r\n\r\n", 403},
			{getReady, 200},
		} {
			fast.send(test.request)
			slow.send(test.request)
			header, body := fast.want(test.status)
			wantHeader, wantBody := slow.want(test.status)
			if body != wantBody || !reflect.DeepEqual(header, wantHeader) {
				t.Errorf("%q: got %v %s, want %v %s", test.request, header, body, wantHeader, wantBody)
			}
		}
	})
}

func TestProxiesMayCacheNoAnswerToAGet(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		want := func(request string, status int, cacheControl string) {
			t.Helper()
			l := connect()
			l.send(request)
			header, _ := l.want(status)
			if got := header.Get("Cache-Control"); got != cacheControl {
				t.Errorf("%q: got Cache-Control %q, want %q", request, got, cacheControl)
			}
		}
		want(getReady, 200, "no-store")
		want(strings.Replace(getReady, "ready", "ready?probe=1", 1), 200, "no-store")
		want(strings.Replace(getReady, "ready", "holders", 1), 405, "no-store")
		want(strings.Replace(getReady, "/v1/ready", "/metrics", 1), 404, "no-store")
		want(rawPost("holders", `{"key": "k"}`), 200, "")
	})
}

func TestRequestsInEveryFormAreAnswered(t *testing.T) {
	const body = `{"key": "k"}`
	whole := rawPost("holders", body)
	for name, test := range map[string]struct {
		pieces   []string
		statuses []int
	}{
		"body later":        {[]string{strings.TrimSuffix(whole, body), body[:3], body[3:]}, []int{200}},
		"head in pieces":    {[]string{whole[:30], whole[30:]}, []int{200}},
		"two at once":       {[]string{whole + rawPost("lock", body)}, []int{200, 404}},
		"before the answer": {[]string{whole, rawPost("lock", body)}, []int{200, 404}},
		"line end first":    {[]string{lineEnd + whole}, []int{200}},
		"line end alone":    {[]string{lineEnd, whole}, []int{200}},
		"long":              {[]string{rawPost("holders", body+strings.Repeat(" ", fastBuffer))}, []int{200}},
		"long and another":  {[]string{rawPost("holders", body+strings.Repeat(" ", fastBuffer)) + rawPost("lock", body)}, []int{200, 404}},
		"chunked":           {[]string{rawHead("holders") + "Transfer-Encoding: chunked\r\n\r\nc\r\n" + body + "\r\n0\r\n\r\n"}, []int{200}},
	} {
		t.Run(name, func(t *testing.T) {
			at(t, "a", func(t *testing.T, n *testNode) {
				l := n.connect()
				l.send(whole)
				l.want(200)
				l.send(test.pieces...)
				for _, status := range test.statuses {
					l.want(status)
				}
				l.send(whole)
				l.want(200)
			})
		})
	}
}

func TestFirstRequestMustArriveInTime(t *testing.T) {
	whole := rawPost("holders", `{"key": "k"}`)
	for _, arrived := range []int{0, 30, len(whole) - 1} {
		at(t, "a", func(t *testing.T, n *testNode) {
			l := n.connect()
			time.Sleep(readTime - time.Second)
			if arrived > 0 {
				l.send(whole[:arrived])
			}
			l.wantClosedAfter(time.Second)
		})
	}
}

func TestHandshakeMustEndInTime(t *testing.T) {
	at(t, "a", func(t *testing.T, n *testNode) {
		n.api.TLS = new(tls.Config)
		l := n.connect()
		l.SetReadDeadline(time.Now().Add(idleTime))
		l.wantClosedAfter(readTime)
	})
}

func TestLaterRequestsHaveTheirDeadlines(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		whole := rawPost("holders", `{"key": "k"}`)
		for next, want := range map[string]time.Duration{"": idleTime, whole[:30]: readTime, whole[:len(whole)-1]: readTime} {
			l := connect()
			l.send(whole)
			l.want(200)
			if next != "" {
				time.Sleep(idleTime - time.Second)
				l.send(next)
			}
			l.wantClosedAfter(want)
		}

		deaf := connect()
		deaf.send(whole)
		time.Sleep(wire.WriteTimeout + time.Millisecond)
		deaf.wantClosedAfter(0)
		synctest.Wait()
		open := n.api.OpenConnections()
		if len(open) > 0 {
			t.Errorf("got the connections %+v", open)
		}
	})
}

func TestWaitOutlastsTheDeadlinesAndEndsWithItsConnection(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		n.claim(1, longLease).want(200)
		l := connect()
		l.send(rawPost("acquire", `{"key": "k", "wait": "1h"}`))
		time.Sleep(idleTime + readTime)
		n.wantWaiters(1)
		l.Close()
		n.wantWaiters(0)
	})
}

func TestUnavailableNodeClosesTheConnection(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		l := connect()
		n.draining.Store(true)
		l.send(rawPost("acquire", `{"key": "k"}`))
		l.want(503)
		l.wantClosedAfter(0)
	})
}

func TestShutdownWaitsForAnswersUntilItsContextEnds(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		idle, reading, deaf := connect(), connect(), connect()
		for _, l := range []line{idle, reading, deaf} {
			l.send(rawPost("holders", `{"key": "k"}`))
		}
		idle.want(200)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		result := make(chan error)
		go func() { result <- n.api.Shutdown(ctx) }()

		idle.wantClosedAfter(0)
		time.Sleep(time.Second / 2)
		reading.want(200)
		reading.wantClosedAfter(0)
		err := <-result
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, although an answer was not sent", err)
		}
		deaf.wantClosedAfter(0)
	})
}

type panickingGate struct{ closedGate }

func (panickingGate) Wait(context.Context) { panic("a bug") }

func TestPanicEndsOnlyItsConnection(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		n.api.Gate = panickingGate{}
		l := connect()
		l.send(rawPost("acquire", `{"key": "k"}`))
		l.wantClosedAfter(0)
		n.post("renew", `{"key": "k", "token": "1"}`).want(410)
	})
}

// isOnFastPath reports whether package http has taken over none of the connections.
func (n *testNode) isOnFastPath() bool {
	n.api.conns.mu.Lock()
	defer n.api.conns.mu.Unlock()
	for _, c := range n.api.conns.open {
		if !c.isFast {
			return false
		}
	}
	return true
}

func TestConnectionStaysOnTheFastPathAfterLongRequests(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		l := n.connect()
		long := rawPost("acquire", batchOf(freeKeys("k", maxBatchEntries)...))
		renewal := rawPost("renew", `{"key": "k0", "token": "1"}`)
		l.send(long[:200], long[200:5000], long[5000:])
		_, grants := l.want(200)
		if got := strings.Count(grants, "valid_ms"); got != maxBatchEntries {
			t.Errorf("got %d grants", got)
		}

		others := n.api.openAccount(wire.OpAcquire)
		others.add(freeMemory + batchMemory)
		l.send(long)
		l.want(413)
		others.close()
		l.send(renewal)
		l.want(200)
		synctest.Wait()
		if !n.isOnFastPath() {
			t.Error("the connection has left the fast path")
		}
		if used := n.api.lanes[wire.OpAcquire].memory.used.Load(); used != 0 {
			t.Errorf("%d bytes are still counted", used)
		}

		l.send(strings.Replace(long, "app-secret", "stranger", 1)[:200])
		if n.isOnFastPath() {
			t.Error("the fast path reads the long body of a stranger")
		}
	})
}

func TestLongBodyMustArriveInTime(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		l := connect()
		long := rawPost("acquire", batchOf(acquireOf("k", 1, patient))+strings.Repeat(" ", 2*freeMemory))
		l.send(long[:len(long)-1])
		l.wantClosedAfter(readTime)
		n.wantHolders("k", 0)
		if used := n.api.lanes[wire.OpAcquire].memory.used.Load(); used != 0 {
			t.Errorf("%d bytes are still counted", used)
		}
	})
}
