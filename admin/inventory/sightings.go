package inventory

import (
	"bytes"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/server"
)

// Sightings remembers when each configured client token was last used. It's safe for concurrent use.
type Sightings struct {
	mu     sync.Mutex
	tokens []config.Token
	last   map[string]time.Time // has an entry for the name of each token
}

// Configure replaces the tokens. A time stays with its secret, because the end of a rotation renames the new token.
func (s *Sightings) Configure(tokens []config.Token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := make(map[string]time.Time, len(tokens))
	for _, token := range tokens {
		last[token.Name()] = s.lastUseOf(token.Secret())
	}
	s.tokens, s.last = tokens, last
}

func (s *Sightings) lastUseOf(secret []byte) time.Time {
	for _, token := range s.tokens {
		if bytes.Equal(token.Secret(), secret) {
			return s.last[token.Name()]
		}
	}
	return time.Time{}
}

// ClientLeft records the end of a connection.
func (s *Sightings) ClientLeft(c server.ClosedConnection) {
	if c.Reason == server.ClosedRevoked || c.Reason == server.ClosedAuth {
		return // the name may belong to another token by now
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if before, isConfigured := s.last[c.Client]; isConfigured {
		s.last[c.Client] = later(before, c.At)
	}
}

// Tokens describes the use of each token, given the open connections.
func (s *Sightings) Tokens(open []server.Connection) (list []Token) {
	counts := map[string]int{}
	for i := range open {
		counts[open[i].Client]++
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, token := range s.tokens {
		name := token.Name()
		list = append(list, Token{Name: name, Connections: counts[name], LastSeen: s.last[name]})
	}
	return list
}
