package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// closedGate never opens. It calls learn for an unknown token.
type closedGate struct{ learn func() }

func (closedGate) Wait(ctx context.Context)  { <-ctx.Done() }
func (g closedGate) Recheck(context.Context) { g.learn() }

func TestAGateLearnsNewTokensAndDelaysHoldersOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := new(closedGate)
		w := newTestServer(t, Config{Tokens: tokensOf("old"), Gate: gate})
		gate.learn = func() { w.server.SetTokens(tokensOf("new")) }

		revoked, current := w.dial(), w.dial()
		revoked.challenge()
		revoked.send(revoked.digest("old"))
		current.authenticate("new")
		revoked.expect("Eauth_failed\n")

		began := time.Now()
		w.dial().authenticate("new")
		if got := time.Since(began); got != maxHolderDelay {
			t.Errorf("got a delay of %v, want %v", got, maxHolderDelay)
		}
	})
}
