//go:build e2e && unix

package librarytest

import (
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// httpLanguages are those whose libraries use the HTTP API, where a follower forwards requests instead of redirecting them.
var httpLanguages = []string{"java", "node", "python"}

// A library repeats a request on a new connection after as little as half a second, so the test isn't parallel.
func TestTimingLibrariesFindTheLeaderWithOneConnectionToEachNode(t *testing.T) {
	var opened atomic.Int64
	countedRelay := func(from, to string) string {
		return accept(t, from, func(conn net.Conn) {
			opened.Add(1)
			passTo(conn, to)
		})
	}
	c := testcluster.New(t, testcluster.Options{})
	for _, n := range c.Nodes {
		direct := testenv.FreeAddr(t)
		n.Set("listen", direct)
		countedRelay(n.Addr, direct) // at the advertised address, so that a redirect counts too
	}
	c.Start()

	file, leader := clientfile.File{Token: c.Token()}, c.Leader()
	watched := map[*testcluster.Node]*watchedNode{}
	for _, n := range append(c.Running(leader), leader) { // the leader comes last
		watched[n] = watchRequests(t, n.HTTP)
		file.Addresses = append(file.Addresses, n.Addr)
		file.URLs = append(file.URLs, "http://"+countedRelay("127.0.0.1:0", strings.TrimPrefix(watched[n].url, "http://")))
	}
	newFile := func() string { return save(t, t.TempDir(), clientfile.Name, string(file.Encode())) }
	env := append(os.Environ(), clientfile.Env+"="+newFile())

	for _, l := range loadLanguages(t) {
		t.Run(l.name, func(t *testing.T) {
			driver := startLibraryDriver(t, buildLibrary(t, l), env)
			holdFiveTimes := func(options ...string) {
				for range 5 {
					driver.hold(l.name, scenarioLongLease, options...)
					driver.held(0)
					driver.release()
				}
			}
			holdFiveTimes() // some drivers connect their default client as they start
			if slices.Contains(httpLanguages, l.name) {
				testenv.Await(t, "the client to stop sending its requests to followers", func() bool {
					holdFiveTimes()
					forwarded := 0
					for _, n := range c.Running(leader) {
						forwarded += len(watched[n].takeRequests())
					}
					return forwarded == 0
				})
			}

			opened.Store(0)
			holdFiveTimes("client=" + newFile())
			if count := opened.Load(); count > int64(len(c.Nodes)) {
				t.Errorf("a new client has opened %d connections to %d nodes", count, len(c.Nodes))
			}
		})
	}
}
