//go:build e2e && unix

package librarytest

import (
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// route is one client's way to all nodes. While it is cut, it keeps the bytes back, as TCP does during an outage.
type route struct {
	urls string
	gate sync.RWMutex
	// resets ends each earlier connection at its next bytes, which are dropped.
	resets atomic.Int64
}

func newRoute(t *testing.T, c *testcluster.Cluster) *route {
	r := new(route)
	var urls []string
	for _, n := range c.Nodes {
		urls = append(urls, "http://"+r.listen(t, "127.0.0.1:0", n.HTTP))
	}
	r.urls = strings.Join(urls, ",")
	return r
}

// listen forwards the connections to an address, which it returns with its port.
func (r *route) listen(t testing.TB, addr, node string) string {
	return accept(t, addr, func(client net.Conn) { r.forward(client, node) })
}

// cut stops all traffic until the returned function is called.
func (r *route) cut() (mend func()) {
	r.gate.Lock()
	return sync.OnceFunc(r.gate.Unlock)
}

func (r *route) forward(client net.Conn, node string) {
	server, err := net.Dial("tcp", node)
	if err != nil {
		return
	}
	go r.copy(server, client)
	r.copy(client, server)
}

func (r *route) copy(to, from net.Conn) {
	defer to.Close()
	io.Copy(to, gatedReader{from, r, r.resets.Load()})
}

type gatedReader struct {
	from   io.Reader
	route  *route
	resets int64 // the route's count when the connection began
}

func (g gatedReader) Read(p []byte) (int, error) {
	n, err := g.from.Read(p)
	g.route.gate.RLock()
	defer g.route.gate.RUnlock()
	if g.route.resets.Load() != g.resets {
		return 0, net.ErrClosed
	}
	return n, err
}
