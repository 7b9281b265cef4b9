package server

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// Connections are sorted by ID. An ID is never used twice.
func TestOpenConnectionsAreListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{Tokens: tokensOf("a", "b")})
		began := time.Now()
		gone, first := w.dial(), w.dial()
		gone.authenticate("a")
		first.authenticate("b")
		gone.end.Close()
		time.Sleep(time.Minute)
		pending := w.dial()
		pending.challenge()
		synctest.Wait()
		challenge := uint64(len("SHA-256 ") + wire.NonceLen + 1)
		want := []Connection{
			{ID: 2, Address: "mem", Client: "token-b", Open: true, Since: began, Received: wire.DigestLen + 1, Sent: challenge + 1},
			{ID: 3, Address: "mem", Since: began.Add(time.Minute), Sent: challenge},
		}
		if got := w.server.OpenConnections(); !slices.Equal(got, want) {
			t.Errorf("got\n%+v, want\n%+v", got, want)
		}
	})
}

func TestPendingRepliesAreListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		svc := answering()
		w := newTestServerWith(t, svc, Config{})
		c := w.connect()
		sink := svc.sink()
		c.end.setWindow(1)
		grant(sink, "in a write", 1)
		synctest.Wait()
		sink.Deliver(service.Answer{Outcome: service.TimedOut, Key: "queued"})
		if got := w.server.OpenConnections(); len(got) != 1 || got[0].Pending != 1 {
			t.Errorf("got %+v, want one pending reply", got)
		}
		c.end.setWindow(defaultWindow)
	})
}

func TestClientCertificateSubjectIsListed(t *testing.T) {
	server, trusting := testTLS(t)
	cert, err := x509.ParseCertificate(server.Certificates[0].Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	server.ClientAuth, server.ClientCAs = tls.VerifyClientCertIfGiven, x509.NewCertPool()
	server.ClientCAs.AddCert(cert)
	showing := trusting.Clone()
	showing.Certificates = server.Certificates
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{TLS: server})
		for _, cfg := range []*tls.Config{trusting, showing} {
			w.dialTLS(cfg).authenticate("")
		}
		synctest.Wait()
		got := w.server.OpenConnections()
		if len(got) != 2 || !got[0].TLS || got[0].Subject != "" || !got[1].TLS || got[1].Subject != "CN="+testName {
			t.Errorf("got %+v", got)
		}
	})
}

// The result is always valid UTF-8.
func TestSubjectIsTruncated(t *testing.T) {
	if got := input.Truncate(strings.Repeat("é", 500)+"\xff", maxSubject); got != strings.Repeat("é", maxSubject/2) {
		t.Errorf("long subject: got %q", got)
	}
	if got := input.Truncate("a\xffb", maxSubject); got != "a?b" {
		t.Errorf("invalid UTF-8: got %q, want %q", got, "a?b")
	}
}

// Closed connections are listed with their reason, newest first.
func TestEndedConnectionsAreListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{MaxConnections: 2, Tokens: tokensOf("a")})
		began := time.Now()
		c := w.dial()
		c.authenticate("a")
		w.dial().authenticate("a")
		w.dial()
		synctest.Wait()
		time.Sleep(time.Minute)
		c.end.Close()
		synctest.Wait()
		got := w.server.ClosedConnections()
		if len(got) != 2 {
			t.Fatalf("got %+v, want two connections", got)
		}
		if e := got[0]; e.ID != 1 || e.Client != "token-a" || !e.Open || e.Reason != ClosedByClient ||
			!e.Since.Equal(began) || !e.At.Equal(began.Add(time.Minute)) || e.Received != wire.DigestLen+1 {
			t.Errorf("latest: got %+v", e)
		}
		if e := got[1]; e.ID != 3 || e.Client != "" || e.Open || e.Reason != ClosedLimit || !e.At.Equal(began) {
			t.Errorf("second: got %+v", e)
		}
		if open := w.server.OpenConnections(); len(open) != 1 || open[0].ID != 2 {
			t.Errorf("open connections: got %+v", open)
		}
	})
}

func TestEndedConnectionsAreBounded(t *testing.T) {
	s := New(nil, Config{MaxConnections: 1})
	_, nc := newLink()
	for i := range 3 * maxEnded {
		c := newConn(s, nc)
		c.id = uint64(i)
		s.unregister(c, ClosedByClient)
	}
	got := s.ClosedConnections()
	if len(got) != 256 {
		t.Fatalf("got %d connections, want 256", len(got))
	}
	for i, e := range got {
		if want := uint64(3*maxEnded - 1 - i); e.ID != want {
			t.Fatalf("connection %d: got ID %d, want %d", i, e.ID, want)
		}
	}
}

// Only the connection with this ID ends. Decided replies are sent first, and its waiters
// leave their queues.
func TestCloseConnection(t *testing.T) {
	plainAndTLS(t, func(t *testing.T, w *testServer, connect func() *client) {
		c, other := connect(), connect()
		other.send(acquire("held", 0, 200, 1))
		other.expect(granted("held", 1, 1))
		c.send(acquire("k", 0, 9, 1) + acquire("held", 60, 9, 2))
		c.expect(granted("k", 2, 1))
		synctest.Wait()
		for _, id := range []uint64{0, 3, 1 << 63} {
			if w.server.CloseConnection(id) {
				t.Errorf("CloseConnection(%d): got true for an unknown ID", id)
			}
		}
		if !w.server.CloseConnection(1) {
			t.Error("CloseConnection(1): got false")
		}
		if w.server.CloseConnection(1) {
			t.Error("second CloseConnection(1): got true")
		}
		c.expectEnd()
		c.end.Close()
		w.observer.expectClosed(t, map[CloseReason]int{ClosedOperator: 1})
		if st := w.service.Stats(); st.Waiters != 0 {
			t.Errorf("after the close: got %+v, want no waiters", st)
		}
		if w.server.CloseConnection(1) {
			t.Error("CloseConnection(1) after the close: got true")
		}
		other.send(release("held", 1))
		other.expect(released("held", 1))
	})
}

// Connections can be listed and closed while others open and close.
func TestConcurrentListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{Tokens: tokensOf("a")})
		stop, stopped := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(stopped)
			for tick := time.NewTicker(time.Millisecond); ; {
				select {
				case <-stop:
					return
				case <-tick.C:
				}
				for _, v := range w.server.OpenConnections() {
					w.server.CloseConnection(v.ID + 1)
				}
				w.server.ClosedConnections()
			}
		}()
		for i := range 50 {
			c := w.dial()
			c.end.SetDeadline(time.Now().Add(timeout))
			go c.end.Write([]byte(fmt.Sprint(i)))
			time.Sleep(3 * time.Millisecond)
			c.end.Close()
		}
		close(stop)
		<-stopped
	})
}
