package httpapi

import (
	"crypto/tls"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
)

// reports keeps everything that Config.Report gets.
type reports struct {
	mu     sync.Mutex
	closed []server.ClosedConnection
}

func (r *reports) Closed(c server.ClosedConnection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = append(r.closed, c)
}

// wantReport returns the only report since the last call.
func (n *testNode) wantReport(reason server.CloseReason) server.ClosedConnection {
	n.t.Helper()
	time.Sleep(time.Second)
	synctest.Wait()
	n.reports.mu.Lock()
	defer n.reports.mu.Unlock()
	got := n.reports.closed
	n.reports.closed = nil
	if len(got) != 1 || got[0].Reason != reason || !got[0].HTTP {
		n.t.Fatalf("got %+v, want one HTTP connection with the reason %s", got, reason)
	}
	return got[0]
}

func TestInvalidTokenIsReportedUnderTheNameOfItsOwnRequest(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		proxy := n.connect()
		proxy.send(rawPost("acquire", `{"key": "k", "name": "innocent"}`))
		proxy.want(200)
		for body, want := range map[string]string{`{"key": "k", "name": "outdated"}`: "outdated", `{"name": 5}`: "", `{"name":`: "", "": ""} {
			proxy.send(strings.Replace(rawPost("acquire", body), "app-secret", "old-secret", 1))
			proxy.want(401)
			if got := n.wantReport(server.ClosedAuth); got.Name != want || got.Client != "" {
				t.Errorf("%s: got %+v, want the name %q", body, got, want)
			}
		}
	})
}

func TestEachEndOfAConnectionIsReportedOnce(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		for reason, end := range map[server.CloseReason]func(line){
			server.ClosedByClient: func(l line) { l.Close() },
			closedFinished:        func(line) { time.Sleep(idleTime) },
			server.ClosedOperator: func(line) { n.api.CloseConnection(n.api.OpenConnections()[0].ID) },
		} {
			l := connect()
			l.send(rawPost("renew", `{"key": "k", "token": "1", "name": "pod"}`))
			l.want(410)
			end(l)
			if got := n.wantReport(reason); got.Name != "pod" || got.Client != "app" {
				t.Errorf("got %+v", got)
			}
		}
	})
}

func TestWrongSchemeIsAFailedHandshake(t *testing.T) {
	for sent, config := range map[string]*tls.Config{getReady: {}, "\x16\x03\x01\n\n": nil} {
		at(t, "a", func(t *testing.T, n *testNode) {
			n.api.TLS = config
			l := n.connect()
			l.send(sent)
			io.Copy(io.Discard, l)
			if got := n.wantReport(server.ClosedTLS); got.Err == nil {
				t.Errorf("%q: the report has no error", sent)
			}
		})
	}
}

func TestSlowLogDoesNotBlockOtherConnections(t *testing.T) {
	var wasUnlocked bool
	var full connections
	full.report = func(server.ClosedConnection) { wasUnlocked = full.mu.TryLock() }
	full.add(&conn{})
	if !wasUnlocked {
		t.Error("a rejected connection must be reported without the mutex that all requests need")
	}
}
