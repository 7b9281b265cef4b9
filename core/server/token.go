package server

import (
	"crypto/sha256"
	"crypto/subtle"

	"github.com/ticketing-io/ticketing/core/wire"
)

// Token is a valid client token. Logs and the console show its name.
type Token struct {
	Name   string
	Secret []byte
}

// clientToken is a token in use. Sessions keep a pointer to it.
type clientToken struct {
	name string
	sum  [sha256.Size]byte // of the secret; the fixed length allows comparisons in constant time
}

// tokenSet is the set of valid client tokens.
type tokenSet struct {
	tokens  []*clientToken
	secrets [][]byte // in the same order
}

func newTokenSet(tokens []Token) *tokenSet {
	if len(tokens) == 0 {
		tokens = []Token{{}}
	}
	set := &tokenSet{}
	for _, t := range tokens {
		set.tokens = append(set.tokens, &clientToken{t.Name, sha256.Sum256(t.Secret)})
		set.secrets = append(set.secrets, t.Secret)
	}
	return set
}

// match returns the token that the digest in line proves, or nil.
func (set *tokenSet) match(nonce wire.Nonce, line []byte) *clientToken {
	if i := wire.MatchDigest(set.secrets, nonce, line); i >= 0 {
		return set.tokens[i]
	}
	return nil
}

// find returns the token with the same secret as t, or nil. Its name may differ. The time
// does not depend on the result.
func (set *tokenSet) find(t *clientToken) *clientToken {
	found := -1
	for i, other := range set.tokens {
		found = subtle.ConstantTimeSelect(subtle.ConstantTimeCompare(other.sum[:], t.sum[:]), i, found)
	}
	if found < 0 {
		return nil
	}
	return set.tokens[found]
}

// SetTokens replaces the client tokens. Without any, only the empty token is valid. It ends
// all sessions whose secret is no longer valid with auth_failed, and returns their number.
// Unfinished handshakes are checked against the new tokens. SetTokens doesn't block.
func (s *Server) SetTokens(tokens []Token) (ended int) {
	set := newTokenSet(tokens)
	for _, c := range s.replaceTokens(set) {
		if c.endWithTimeout(wire.WriteTimeout, ClosedRevoked, errorReply(wire.AuthFailed)) {
			c.noteRevocation()
			ended++
		}
	}
	return ended
}

// noteRevocation tells the service why the locks of c will no longer be renewed.
func (c *conn) noteRevocation() {
	c.mu.Lock()
	session := c.session
	c.mu.Unlock()
	if session != nil {
		c.server.service.TokenRevoked(session)
	}
}

// replaceTokens makes set the current one. It returns the connections whose token is not in
// it.
func (s *Server) replaceTokens(set *tokenSet) (removed []*conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tokens.Store(set)
	updated := make(map[*clientToken]*clientToken) // by the token of the previous set
	for c := range s.conns {
		if c.token == nil {
			continue // still in its handshake
		}
		t, known := updated[c.token]
		if !known {
			t = set.find(c.token)
			updated[c.token] = t
		}
		if t == nil {
			removed = append(removed, c)
		} else {
			c.token = t // its name may have changed
		}
	}
	return removed
}
