package api

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/core/node"
)

// slowNode commits a restore in the given time, and saves a snapshot of slowParts parts.
type slowNode struct {
	*fakeNode
	commit time.Duration
	ended  chan error
}

const (
	slowParts = 10
	slowPart  = 64 << 10
	slowPause = node.SnapshotTime - time.Second
)

func (n slowNode) RestoreSnapshot(ctx context.Context, r io.Reader, _ bool) error {
	_, err := io.ReadAll(r)
	if err == nil {
		err = ctx.Err()
		time.Sleep(n.commit)
	}
	n.ended <- err
	return err
}

func (n slowNode) SaveSnapshot(_ context.Context, w io.Writer) (err error) {
	for i := 0; i < slowParts && err == nil; i++ {
		_, err = w.Write(make([]byte, slowPart))
	}
	n.ended <- err
	return err
}

// oneConn is a listener with a single connection.
type oneConn chan net.Conn

func (l oneConn) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (l oneConn) Close() error   { close(l); return nil }
func (l oneConn) Addr() net.Addr { return &net.TCPAddr{} }

// dialSlow returns an admin's connection to a server with the timeouts of the admin port, and a channel for
// the result of the node's operation.
func dialSlow(t *testing.T, commit time.Duration) (net.Conn, <-chan error) {
	w := newWorld(t)
	n := slowNode{w.node, commit, make(chan error, 1)}
	w.api.Node = n
	server := http.Server{
		Handler: w.mux, ReadTimeout: 30 * time.Second, WriteTimeout: 30 * time.Second,
		BaseContext: func(net.Listener) context.Context {
			return access.WithUser(context.Background(), access.User{Name: "alice", Role: access.Admin, Via: access.ViaBearer})
		},
	}
	near, far := net.Pipe()
	listener := make(oneConn, 1)
	listener <- far
	go server.Serve(listener)
	t.Cleanup(func() {
		near.Close()
		server.Close()
		time.Sleep(time.Second) // net/http waits before it closes a connection with an unread body
	})
	return near, n.ended
}

const (
	restoreHead = "POST /api/v1/actions/restore-snapshot?reason=x HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/octet-stream\r\nContent-Length: 5\r\n"
	saveRequest = "POST /api/v1/actions/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 14\r\n\r\n" + `{"reason":"x"}`
)

func TestASlowRestoreSucceeds(t *testing.T) {
	for _, header := range []string{"", "Prefer: processing\r\n"} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := dialSlow(t, time.Hour)
			go func() {
				io.WriteString(c, restoreHead+header+"\r\n")
				for range 5 {
					io.WriteString(c, "x")
					time.Sleep(slowPause)
				}
			}()
			answers := bufio.NewReader(c)
			for last := time.Now(); ; last = time.Now() {
				res, err := http.ReadResponse(answers, nil)
				if err != nil {
					t.Fatalf("%q: %v", header, err)
				}
				if silence := time.Since(last); header != "" && silence > 30*time.Second {
					t.Fatalf("the server was silent for %s", silence)
				}
				if header != "" && res.StatusCode == http.StatusProcessing {
					continue
				}
				if body, _ := io.ReadAll(res.Body); res.StatusCode != http.StatusOK || !strings.Contains(string(body), `"done":true`) {
					t.Errorf("%q: got %s %s", header, res.Status, body)
				}
				break
			}
			time.Sleep(slowPause)
		})
	}
}

func TestAStalledUploadEndsWithAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := dialSlow(t, 0)
		io.WriteString(c, restoreHead+"\r\nx")
		began := time.Now()
		res, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(res.Body)
		if took := time.Since(began); took != node.SnapshotTime || !strings.Contains(string(body), "no data received for 2m0s") {
			t.Errorf("after %s: %s %s", took, res.Status, body)
		}
	})
}

func TestASlowDownloadSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := dialSlow(t, 0)
		io.WriteString(c, saveRequest)
		res, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range slowParts {
			time.Sleep(slowPause / 2)
			if _, err := io.CopyN(io.Discard, res.Body, slowPart); err != nil {
				t.Fatalf("part %d: %v", i, err)
			}
		}
		if rest, err := io.ReadAll(res.Body); len(rest) > 0 || err != nil {
			t.Errorf("at the end: %d bytes, %v", len(rest), err)
		}
	})
}

// Only one snapshot is saved at a time, so a client that has stopped must not keep its turn.
func TestAStalledDownloadEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, ended := dialSlow(t, 0)
		io.WriteString(c, saveRequest)
		began := time.Now()
		if err := <-ended; err == nil || time.Since(began) != node.SnapshotTime {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
	})
}
