//go:build e2e && unix

package librarytest

import (
	"fmt"
	"os"
	"testing"

	"github.com/ticketing-io/ticketing/internal/clientlib/clientfile"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// silentCall is a call with a short wait, which begins just after a node has frozen.
type silentCall struct {
	driver *libraryDriver
	warm   bool // its client was connected before
}

// One silent node of three fails no call with a short wait, although a wait ends on time. The election takes much of
// the calls' time, so the test isn't parallel.
func TestTimingOneSilentNodeFailsNoCall(t *testing.T) {
	libraries := buildLibraries(t)
	c := testcluster.Start(t, testcluster.Options{TLS: true, ProductionTimers: true})
	var calls []silentCall
	for _, l := range libraries {
		driver := startLibraryDriver(t, l, append(os.Environ(), c.Env()...))
		calls = append(calls, silentCall{driver, true}, silentCall{driver, false})
	}

	callPastSilentNode(t, c, c.Follower(), "follower", calls)
	callPastSilentNode(t, c, c.Leader(), "leader", calls)
}

// callPastSilentNode makes the calls while a node is frozen. Each must get its key.
func callPastSilentNode(t *testing.T, c *testcluster.Cluster, n *testcluster.Node, role string, calls []silentCall) {
	key := func(i int) string { return fmt.Sprint(role, "/", i) }
	var files []string
	for i, call := range calls {
		files = append(files, "client="+clientFileStartingAt(t, c, n))
		if call.warm {
			call.driver.hold(key(i), scenarioLongLease, files[i])
			call.driver.held(0)
			call.driver.release()
		}
	}

	n.Freeze()
	var actors []*actor
	for i, call := range calls {
		call.driver.hold(key(i), scenarioLongLease, files[i], "wait=1")
		actors = append(actors, call.driver.actor)
	}
	for i, a := range actors {
		result := a.read()
		if !matches(result, "held") {
			t.Errorf("silent %s: %s, warm=%t: got %q for a free key", role, a.driver.name, calls[i].warm, result)
		}
		a.send("return")
	}

	n.Thaw()
	c.Leader()
}

// clientFileStartingAt writes a new client file that lists one node before the others, and returns its path.
func clientFileStartingAt(t *testing.T, c *testcluster.Cluster, first *testcluster.Node) string {
	file := clientfile.File{Addresses: []string{first.Addr}, URLs: []string{first.URL}, CA: load(t, c.CAFile), Token: c.Token()}
	for _, n := range c.Running(first) {
		file.Addresses = append(file.Addresses, n.Addr)
		file.URLs = append(file.URLs, n.URL)
	}
	return save(t, t.TempDir(), clientfile.Name, string(file.Encode()))
}
