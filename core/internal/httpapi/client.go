package httpapi

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/server"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/input"
)

// client is a client token.
type client struct {
	name   string
	sum    [sha256.Size]byte
	valid  context.Context // ends when the token is revoked, or the server stops
	waits  context.Context // ends with valid, and when the node has drained
	revoke context.CancelFunc
}

// digest identifies a secret. The time that its look-up takes says nothing about other secrets.
func digest(secret []byte) string {
	sum := sha256.Sum256(secret)
	return string(sum[:])
}

// noToken is the digest of a request without a client token.
var noToken = digest(nil)

// bearer returns the digest for an Authorization header, or "" for another scheme.
func bearer(header string) string {
	if header == "" {
		return noToken
	}
	scheme, secret, _ := strings.Cut(header, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return digest([]byte(strings.TrimLeft(secret, " ")))
}

// SetTokens replaces the client tokens, and ends the waits of removed ones. Without any, only requests
// without a token are valid.
func (s *Server) SetTokens(tokens []server.Token) {
	if len(tokens) == 0 {
		tokens = []server.Token{{}}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.clients
	s.clients = make(map[string]client, len(tokens))
	for _, t := range tokens {
		id := digest(t.Secret)
		c, kept := old[id]
		if !kept {
			c = s.newClient()
		}
		c.name, c.sum = input.Truncate(t.Name, lock.MaxHolderName), sha256.Sum256(t.Secret)
		s.clients[id] = c
	}
	for id, c := range old {
		if _, kept := s.clients[id]; !kept {
			c.revoke()
		}
	}
}

func (s *Server) newClient() client {
	valid, invalidate := context.WithCancel(s.running)
	waits, endWaits := context.WithCancel(s.waitable)
	return client{valid: valid, waits: waits, revoke: func() {
		invalidate() // first, so that an interrupted request sees the reason
		endWaits()
	}}
}

func (s *Server) client(digest string) (c client, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, ok = s.clients[digest]
	return c, ok
}

// maxGateDelay is how long the Gate can delay one call. That leaves time for the answer.
const maxGateDelay = 3 * time.Second

// passGate waits until the client tokens can decide about a call. With a valid token, renewals, releases and cancels
// never wait.
func (s *Server) passGate(ctx context.Context, c *call) {
	if s.Gate == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxGateDelay)
	defer cancel()
	_, known := s.client(c.Client)
	switch op := operations[c.Operation].op; {
	case !known:
		s.Gate.Recheck(ctx)
	case op == wire.OpAcquire || op == wire.OpObserve:
		s.Gate.Wait(ctx)
	}
}

// interruptible calls answer with a context that ends at the request's answerLimit. For a request that waits, it also
// ends with the client token, and when the node has drained.
func (s *Server) interruptible(ctx context.Context, from client, c *call, r *request, answer func(context.Context) reply) reply {
	if r.op == wire.OpRelease || r.op == wire.OpCancel {
		ctx = s.running // a process that exits may not wait for the answer
	}
	ctx, cancel := context.WithTimeout(ctx, r.answerLimit()-c.Delay)
	defer cancel()
	if r.Wait == 0 {
		return answer(ctx)
	}
	defer context.AfterFunc(from.waits, cancel)()
	a := answer(ctx)
	if a.Code != codeOK && from.valid.Err() != nil && s.running.Err() == nil {
		return unauthorized.reply()
	}
	return a
}
