package node_test

import (
	"bytes"
	"runtime/pprof"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// Clients get the same answers without the poller, so only the stack of a reader shows who reads its connection.
func TestADurableServerReadsWithItsPoller(t *testing.T) {
	n, _, _ := start(t, map[string]string{"data-dir": t.TempDir()})
	testenv.Await(t, "the server is ready", func() bool { return n.Ready() == nil })
	dialRaw(t, n.Addr().String(), "")
	testenv.Await(t, "the connection waits in the poller", func() bool {
		var stacks bytes.Buffer
		if err := pprof.Lookup("goroutine").WriteTo(&stacks, 1); err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(stacks.Bytes(), []byte("rawsocket.(*Polled).ReadInPoller"))
	})
}
