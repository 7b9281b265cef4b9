package server

import (
	"context"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// maxHolderDelay is how long a Gate can delay a connection with a valid token. Its client may have come to renew.
const maxHolderDelay = time.Second

// Gate delays clients while a node's tokens may be outdated. Both methods return by themselves within seconds.
type Gate interface {
	// Wait returns when the node may serve a new client.
	Wait(context.Context)
	// Recheck returns when the node may reject a token that it doesn't know.
	Recheck(context.Context)
}

// passGate waits until the tokens can decide about a digest, or the server stops.
func (s *Server) passGate(nonce wire.Nonce, line []byte) {
	if s.gate == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-s.stop:
			cancel()
		case <-ctx.Done():
		}
	}()

	if s.tokens.Load().match(nonce, line) == nil {
		s.gate.Recheck(ctx)
		return
	}
	limit := time.AfterFunc(maxHolderDelay, cancel)
	defer limit.Stop()
	s.gate.Wait(ctx)
}
