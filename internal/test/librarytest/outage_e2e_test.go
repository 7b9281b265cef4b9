//go:build e2e && unix

package librarytest

import (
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
	outageCalls  = 4 // that wait in each client
	outageWindow = 4 * time.Second
	// maxOutageConnections allows two a second in outageWindow, and one more for each of three URLs.
	maxOutageConnections = 2*4 + 3
)

// balancer is a TCP load balancer that sends all new connections to one node, and counts them.
type balancer struct {
	target atomic.Pointer[testcluster.Node]
	opened atomic.Int64
}

func (b *balancer) forward(conn net.Conn) {
	b.opened.Add(1)
	passTo(conn, b.target.Load().HTTP)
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

func TestHTTPLibrariesOpenFewConnectionsInAnOutageAndStillFindAnotherNode(t *testing.T) {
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
			awaitFewConnections(t, clients)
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
	calls []*actor
}

// strand starts calls that reach only a node without a leader.
func strand(t *testing.T, driver *libraryDriver, c *testcluster.Cluster, node *testcluster.Node, urls int) *strandedClient {
	client := new(strandedClient)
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
	testenv.Await(t, "the first retries", func() bool { return client.opened.Load() > outageCalls })
	return client
}

// awaitFewConnections waits for an outageWindow in which each client opens few connections. The first seconds of the
// outage don't qualify, and neither does a stall of the machine, whose timeouts cost connections.
func awaitFewConnections(t *testing.T, clients []*strandedClient) {
	testenv.Await(t, "at most two connections a second", func() bool {
		for _, client := range clients {
			client.opened.Store(0)
		}
		time.Sleep(outageWindow)
		var counts []int64
		for _, client := range clients {
			counts = append(counts, client.opened.Load())
		}
		t.Logf("new connections of each client in %v: %d", outageWindow, counts)
		return slices.Min(counts) > 0 && slices.Max(counts) <= maxOutageConnections
	})
}
