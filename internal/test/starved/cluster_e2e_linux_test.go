//go:build e2e

package starved

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/distant"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// startCluster starts three nodes with TLS and the default timers. It also returns the environment of a client at this
// distance.
func startCluster(b testing.TB, roundTrip time.Duration) (*testcluster.Cluster, []string) {
	return startServers(b, roundTrip, testcluster.Options{Prebuilt: os.Getenv("PROGRAM")})
}

// startServers is startCluster with further options.
func startServers(b testing.TB, roundTrip time.Duration, options testcluster.Options) (*testcluster.Cluster, []string) {
	options.TLS, options.ProductionTimers = true, true
	c := testcluster.New(b, options)
	var addrs, urls []string
	for _, n := range c.Nodes {
		url := n.URL
		if roundTrip > 0 {
			// The relay takes the address that the node advertises, so a redirect leads to it too.
			hidden := testenv.FreeAddr(b)
			n.Set("listen", hidden)
			relay(b, n.Addr, hidden, roundTrip)
			url = "https://" + relay(b, "127.0.0.1:0", n.HTTP, roundTrip)
		}
		addrs, urls = append(addrs, n.Addr), append(urls, url)
	}
	c.Start()
	return c, trustingEnv(b, c, addrs, urls)
}

// trustingEnv returns the environment of a program that reaches a cluster with TLS at these places.
func trustingEnv(b testing.TB, c *testcluster.Cluster, addrs, urls []string) []string {
	ca, err := os.ReadFile(c.CAFile)
	check(b, err)
	return clientEnv(b, clientfile.File{Addresses: addrs, URLs: urls, CA: string(ca), Token: c.Token()})
}

// clientEnv returns the environment of a program that has this client file.
func clientEnv(b testing.TB, content clientfile.File) []string {
	file := filepath.Join(b.TempDir(), clientfile.Name)
	check(b, os.WriteFile(file, content.Encode(), 0o600))
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"), "TICKETING_CLIENT_FILE=" + file}
}

// relay forwards connections with a delay until the benchmark ends, and returns its address.
func relay(b testing.TB, from, to string, roundTrip time.Duration) string {
	listener, err := net.Listen("tcp", from)
	check(b, err)
	b.Cleanup(func() { listener.Close() })
	dial := func() (net.Conn, error) { return net.DialTimeout("tcp", to, testenv.Patience) }
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go distant.Forward(conn, dial, roundTrip)
		}
	}()
	return listener.Addr().String()
}

// lease is the default lease of the libraries and of ticketing run.
const lease = 15 * time.Second

// failovers remove the leader for longer than a lease, and then bring it back.
var failovers = []struct {
	name string
	run  func(*testcluster.Cluster)
}{
	{"the leader is killed", func(c *testcluster.Cluster) {
		leader := c.Leader()
		leader.Kill()
		time.Sleep(lease + time.Second)
		leader.Start()
		c.Leader()
	}},
	{"the leader freezes", func(c *testcluster.Cluster) {
		leader := c.Leader()
		leader.Freeze()
		time.Sleep(lease + time.Second)
		leader.Thaw()
		c.Leader()
	}},
}
