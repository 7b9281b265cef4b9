package client

import (
	"cmp"
	"crypto/sha256"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/input"
)

// refreshInterval is how often the broker checks the token and the TLS files for changes. Until
// then, sessions with a replaced token accept new calls. Operators can see on the servers which
// clients still use an old token before they remove it.
const refreshInterval = 30 * time.Second

// credentialsHash identifies the credentials of a session. A hash is enough to compare them, so
// the broker doesn't keep the secrets.
type credentialsHash [sha256.Size]byte

// credentialsHash hashes the token and the current content of the TLS files. An unreadable file
// counts as empty. The next dial reports the error.
func (cfg *Config) credentialsHash(token []byte) credentialsHash {
	h := sha256.New()
	add := func(data []byte) {
		sum := sha256.Sum256(data) // fixed length, so that the parts can't run into each other
		h.Write(sum[:])
	}
	add(token)
	add([]byte(cfg.TLS.certPEM))
	for _, name := range []string{cfg.TLS.CAFile, cfg.TLS.CertFile, cfg.TLS.KeyFile} {
		if name == "" {
			continue
		}
		if data, err := input.ReadPEM(name); err == nil {
			add(data)
		}
	}
	if cfg.TLS.CAFunc != nil {
		if data, err := cfg.TLS.CAFunc(); err == nil {
			add(data)
		}
	}
	return credentialsHash(h.Sum(nil))
}

// reloadsCredentials reports whether the credentials can change while the broker runs.
func (cfg *Config) reloadsCredentials() bool {
	hasFile := cmp.Or(cfg.ClientFile, cfg.TokenFile, cfg.TLS.CAFile, cfg.TLS.CertFile) != ""
	return hasFile || cfg.TokenFunc != nil || cfg.TLS.CAFunc != nil
}

// refreshCredentials is the goroutine that replaces sessions after the token or a certificate
// has changed.
func (b *Broker) refreshCredentials() {
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-b.ctx.Done():
			return
		}
		cfg := b.cfg.current()
		token, err := cfg.token()
		if err != nil {
			continue // keep the sessions, because a new dial would fail
		}
		is := cfg.credentialsHash(token)
		b.mu.Lock()
		b.credentials = is
		b.replaceOutdated()
		b.unlock()
	}
}

// replaceOutdated opens a second session to each node whose session uses old credentials. When
// the new one is ready, the old one is retired, so no acquire fails. If a node rejects the new
// credentials, its old session stays, and the next refresh tries again. Callers hold b.mu, as
// for closeReplaced.
func (b *Broker) replaceOutdated() {
	if b.closing {
		return
	}
	for _, n := range b.nodes {
		if s := n.current(); s != nil && s.credentials != b.credentials && !n.opening() {
			b.addSlot(n)
		}
	}
}

// closeReplaced closes the standby sessions that s replaces. startServing retires a replaced
// session that serves.
func (b *Broker) closeReplaced(s *session, now time.Duration) {
	for _, sl := range s.node.slots {
		if o := sl.sess; o != nil && o != s && o.state == sessionStandby {
			b.end(o, errReplaced, now)
		}
	}
}
