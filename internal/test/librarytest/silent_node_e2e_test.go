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

// One silent node of three fails no call with a short wait, although a wait ends on time. The subtests only select languages.
func TestOneSilentNodeFailsNoCall(t *testing.T) {
	var libraries []library
	for _, l := range loadLanguages(t) {
		selected := false
		t.Run(l.name, func(*testing.T) { selected = true })
		if selected {
			libraries = append(libraries, buildLibrary(t, l))
		}
	}
	c := testcluster.Start(t, testcluster.Options{TLS: true, ProductionTimers: true})
	var calls []silentCall
	for _, l := range libraries {
		driver := startLibraryDriver(t, l, append(os.Environ(), c.Env()...))
		calls = append(calls, silentCall{driver, true}, silentCall{driver, false})
	}

	for role, choose := range map[string]func() *testcluster.Node{"follower": c.Follower, "leader": c.Leader} {
		failed := calls
		for attempt := 0; attempt < timedAttempts && len(failed) > 0; attempt++ {
			failed = callPastSilentNode(t, c, choose(), fmt.Sprint(role, "-", attempt), failed)
		}
		for _, call := range failed {
			t.Errorf("%s, warm=%t: a silent %s failed the call %d times", call.driver.name, call.warm, role, timedAttempts)
		}
	}
}

// callPastSilentNode makes the calls while a node is frozen, and returns those that found no server in time.
// A busy machine explains no other failure, so those are not repeated.
func callPastSilentNode(t *testing.T, c *testcluster.Cluster, silent *testcluster.Node, round string, calls []silentCall) (failed []silentCall) {
	key := func(i int) string { return fmt.Sprint(round, "/", i) }
	var files []string
	for i, call := range calls {
		files = append(files, "client="+clientFileStartingAt(t, c, silent))
		if call.warm {
			call.driver.hold(key(i), scenarioLongLease, files[i])
			call.driver.held(0)
			call.driver.release()
		}
	}

	silent.Freeze()
	var actors []*actor
	for i, call := range calls {
		call.driver.hold(key(i), scenarioLongLease, files[i], "wait=1")
		actors = append(actors, call.driver.actor)
	}
	for i, a := range actors {
		result := a.read()
		switch {
		case matches(result, "held"):
		case matches(result, "end unavailable"):
			t.Logf("%s: %s, warm=%t: %s", round, a.driver.name, calls[i].warm, result)
			failed = append(failed, calls[i])
		default:
			t.Errorf("%s: %s, warm=%t: got %q for a free key", round, a.driver.name, calls[i].warm, result)
		}
		a.send("return")
	}

	silent.Thaw()
	c.Leader()
	return failed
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
