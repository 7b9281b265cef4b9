package link

import (
	"net"
	"testing"

	"github.com/ticketing-io/ticketing/core/internal/testca"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A node with outdated files delays its first start while its cluster's calls fail. A check of the port must not delay it.
func TestFailedCallsOfNodesAreMismatches(t *testing.T) {
	t.Parallel()
	oldCA, newCA := testca.New(t), testca.New(t)
	secure := Config{TLS: files(t, oldCA, oldCA.Node(t, "a"))}
	for name, test := range map[string]struct {
		called         Config
		trusts, signer *testca.CA // of the caller
		want           string
	}{
		"the caller has a new certificate": {secure, oldCA, newCA, "a"},
		"it trusts only the new CA":        {secure, newCA, newCA, "a"},
		"it wants a successor":             {secure, oldCA, oldCA, "d"},
		"it has turned on TLS":             {Config{}, newCA, newCA, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			test.called.NodeID, test.called.Listen = "a", "127.0.0.1:0"
			called := start(t, test.called)
			called.Raft()
			check, err := net.Dial("tcp", called.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			check.Close()

			caller := attacker(t, "b", test.trusts, test.signer.Node(t, "b"))
			if _, err := caller.Dial(t.Context(), Raft, called.Addr().String(), test.want); err == nil {
				t.Fatal("the call succeeded")
			}
			testenv.Await(t, "a mismatch", func() bool { return called.Mismatches() > 0 })
			called.Close() // waits for both handshakes
			if got := called.Mismatches(); got != 1 {
				t.Errorf("got %d mismatches, want 1", got)
			}
		})
	}
}
