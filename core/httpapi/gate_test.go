package httpapi

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/server"
)

// closedGate never opens. For an unknown token, it learns the token "new-secret".
type closedGate struct{ api *Server }

func (closedGate) Wait(ctx context.Context) { <-ctx.Done() }

func (g closedGate) Recheck(context.Context) {
	g.api.SetTokens(append(slices.Clone(testTokens), server.Token{Name: "new", Secret: []byte("new-secret")}))
}

func TestAGateDelaysAcquiresButNoRenewalOrRelease(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for _, each := range n.nodes {
			each.api.Gate = closedGate{each.api}
		}
		began := time.Now()
		n.post("acquire", `{"key": "k"}`).want(200, "token=1")
		if got := time.Since(began); got < maxGateDelay {
			t.Errorf("the acquire took %v", got)
		}

		began = time.Now()
		n.post("renew", `{"key": "k", "token": "1"}`, "Authorization", "Bearer new-secret").want(200)
		n.release(1)
		if got := time.Since(began); got != 0 {
			t.Errorf("the renewal and the release took %v", got)
		}
	})
}

// reportingGate says whether it is open, as the gate of a real server does. Its Wait never returns early.
type reportingGate struct {
	closedGate
	isOpen bool
}

func (g reportingGate) IsOpen() bool { return g.isOpen }

func TestAnAcquireSkipsOnlyAGateThatIsOpen(t *testing.T) {
	for isOpen, want := range map[bool]time.Duration{true: 0, false: maxGateDelay} {
		onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
			n.api.Gate = reportingGate{closedGate{n.api}, isOpen}
			l, began := connect(), time.Now()
			l.send(rawPost("acquire", `{"key": "k"}`))
			l.want(200)
			if got := time.Since(began); got != want {
				t.Errorf("with isOpen = %v, the acquire took %v, want %v", isOpen, got, want)
			}
		})
	}
}
