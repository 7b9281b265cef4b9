package httpapi

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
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

// bearer remembers the last Authorization header of a connection, because the next one is nearly always the same.
type bearer struct {
	header []byte
	sum    string
}

// digest is digestOfHeader. Behind a proxy, the last header may be another client's, so it compares in constant time.
func (b *bearer) digest(header string) string {
	isKnown := b.sum != "" && subtle.ConstantTimeCompare(b.header, []byte(header)) == 1
	if !isKnown {
		b.header, b.sum = []byte(header), digestOfHeader(header)
	}
	return b.sum
}

// digestOfHeader returns the digest for an Authorization header, or "" for another scheme.
func digestOfHeader(header string) string {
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

// maxGateDelay is how long the Gate can delay one call. That leaves time for the answer.
const maxGateDelay = 3 * time.Second

// isGateOpen reports whether an operation with a valid token may pass the Gate at once. A Gate without the method IsOpen
// may be closed.
func (s *Server) isGateOpen(o *operation) bool {
	canBeDelayed := s.Gate != nil && (o.op == wire.OpAcquire || o.op == wire.OpObserve)
	if !canBeDelayed {
		return true
	}
	gate, ok := s.Gate.(interface{ IsOpen() bool })
	return ok && gate.IsOpen()
}

// findClient sets the client of a task, and reports whether its token is valid.
func (s *Server) findClient(t *task) (isValid bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.from, isValid = s.clients[t.Client]
	return isValid
}

// recognize is awaitClient for a caller that must not block. It also returns false if the Gate would have to be asked.
func (s *Server) recognize(t *task) bool { return s.isGateOpen(t.operation) && s.findClient(t) }

// awaitClient is findClient, once the client tokens can decide about the task. With a valid token, renewals, releases and
// cancels never wait.
func (s *Server) awaitClient(ctx context.Context, t *task) (isValid bool) {
	isValid = s.recognize(t)
	if isValid || s.Gate == nil {
		return isValid
	}
	ctx, cancel := context.WithTimeout(ctx, maxGateDelay)
	defer cancel()
	isValid = s.findClient(t)
	if isValid {
		s.Gate.Wait(ctx)
	} else {
		s.Gate.Recheck(ctx)
	}
	return s.findClient(t)
}

// interruptible calls answer with a context that ends at the request's answerLimit. For a request that may wait, it
// also ends with the client token, and when the node has drained.
func (s *Server) interruptible(ctx context.Context, t *task, answer func(context.Context, *task) reply) reply {
	r := &t.request
	if r.op == wire.OpRelease || r.op == wire.OpCancel {
		ctx = s.running // a process that exits may not wait for the answer
	}
	ctx, cancel := context.WithDeadline(ctx, t.arrived.Add(r.answerLimit()))
	defer cancel()
	if !r.mayWait() {
		return answer(ctx, t)
	}
	defer context.AfterFunc(t.from.waits, cancel)()
	a := answer(ctx, t)
	if a.Code != codeOK && t.from.valid.Err() != nil && s.running.Err() == nil {
		refusal := unauthorized.reply()
		refusal.forwarded = a.forwarded
		return refusal
	}
	return a
}
