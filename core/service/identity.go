package service

import "crypto/sha256"

// TokenSum is the SHA-256 of a client token. Unlike the token's name, it never changes.
type TokenSum = [sha256.Size]byte

// TokenSink is a Sink whose client has a token. The identity of its session follows the names of SetAccess.
type TokenSink interface{ TokenSum() TokenSum }

// Exempt lets a session of the server itself acquire any key, also beyond Namespace.MaxLocks.
func (s *Service) Exempt(c *Session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.exempt = true
}

// updateIdentity gives a session the current name of its token.
func (c *Session) updateIdentity(names map[TokenSum]string) {
	sink, ok := c.sink.(TokenSink)
	if !ok {
		return
	}
	if name, ok := names[sink.TokenSum()]; ok {
		c.identity = name
	}
}
