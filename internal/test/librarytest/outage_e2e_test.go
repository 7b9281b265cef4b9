//go:build e2e && unix

package librarytest

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	outageCalls   = 30 // that wait in each client
	outageSeconds = 4  // for which a client's traffic is counted
	// maxProbes is for each URL in that time. The pause between probes grows from 50 milliseconds to a second.
	maxProbes = 8 * outageSeconds
	// outageOnset isn't counted. In that time, the calls' own requests fail, and the pause between probes grows.
	outageOnset = 8 * time.Second
)

// maxOutageConnections is for all URLs in outageSeconds, by their number: two a second with one URL, and one in two
// seconds with several.
var maxOutageConnections = map[int]int64{1: 2*outageSeconds + 1, 3: outageSeconds/2 + 1}

// balancer is a TCP load balancer that sends all new connections to one node, and counts them and their requests.
type balancer struct {
	target                 atomic.Pointer[testcluster.Node]
	opened, probes, others atomic.Int64
}

func (b *balancer) forward(conn net.Conn) {
	b.opened.Add(1)
	passTo(countedConn{conn, b}, b.target.Load().HTTP)
}

// countedConn counts the requests that are read from it. A library writes a request's first line in one piece.
type countedConn struct {
	net.Conn
	balancer *balancer
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.balancer.probes.Add(int64(bytes.Count(b[:n], []byte("GET /v1/ready"))))
	c.balancer.others.Add(int64(bytes.Count(b[:n], []byte("POST /v1/"))))
	return n, err
}

// passTo joins a connection to a new one to addr, until either ends.
func passTo(conn net.Conn, addr string) {
	node, err := net.DialTimeout("tcp", addr, testenv.Patience)
	if err != nil {
		return
	}
	go func() {
		defer node.Close()
		io.Copy(node, conn)
	}()
	io.Copy(conn, node)
}

func TestTimingWaitingCallsShareOneProbeInAnOutageAndStillFindAnotherNode(t *testing.T) {
	onlyWith(t, httpLanguages...)
	t.Parallel()
	// The stranded node has the credentials of the working one, but its own peers never start.
	c := testcluster.New(t, testcluster.Options{ProductionTimers: true})
	working, stranded := c.Nodes[0], c.Nodes[1]
	working.SetMembers(working)
	stranded.SetMembers(c.Nodes[1:]...)
	working.Start()
	stranded.Start()
	working.AwaitReady()

	for _, l := range loadLanguages(t) {
		if !slices.Contains(httpLanguages, l.name) {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			driver := startLibraryDriver(t, buildLibrary(t, l), append(os.Environ(), c.Env()...))
			clients := []*strandedClient{strand(t, driver, c, stranded, 1), strand(t, driver, c, stranded, 3)}
			time.Sleep(outageOnset)
			wantLittleTraffic(t, clients)
			for _, client := range clients {
				client.target.Store(working) // the open connections stay with the stranded node
				for _, call := range client.calls {
					driver.actor = call
					driver.held(0)
					driver.release()
				}
			}
		})
	}
}

// strandedClient is a client of a library whose URLs all lead to one balancer.
type strandedClient struct {
	balancer
	urls  int
	calls []*actor
}

// strand starts calls that reach only a node without a leader.
func strand(t *testing.T, driver *libraryDriver, c *testcluster.Cluster, node *testcluster.Node, urls int) *strandedClient {
	client := &strandedClient{urls: urls}
	client.target.Store(node)
	file := clientfile.File{Token: c.Token(), Addresses: []string{node.Addr}}
	for range urls {
		file.URLs = append(file.URLs, "http://"+accept(t, "127.0.0.1:0", client.forward))
	}
	path := save(t, t.TempDir(), clientfile.Name, string(file.Encode()))
	for i := range outageCalls {
		driver.hold(fmt.Sprint(driver.name, "/", urls, "/", i), scenarioLongLease, "client="+path)
		client.calls = append(client.calls, driver.actor)
	}
	testenv.Await(t, "the first probe", func() bool { return client.probes.Load() > 0 })
	return client
}

// wantLittleTraffic checks that each client sends only a few probes in outageSeconds, on few new connections.
func wantLittleTraffic(t *testing.T, clients []*strandedClient) {
	for _, client := range clients {
		client.opened.Store(0)
		client.probes.Store(0)
		client.others.Store(0)
	}
	time.Sleep(outageSeconds * time.Second)
	for _, client := range clients {
		opened, probes, others := client.opened.Load(), client.probes.Load(), client.others.Load()
		t.Logf("%d URLs: %d new connections, %d probes, %d other requests", client.urls, opened, probes, others)
		onlyProbes := others == 0 && probes > 0 && probes <= int64(client.urls*maxProbes)
		if !onlyProbes || opened > maxOutageConnections[client.urls] {
			t.Errorf("%d URLs: want only a few probes and connections", client.urls)
		}
	}
}
