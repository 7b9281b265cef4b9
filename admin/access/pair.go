package access

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"
)

const (
	// secretHeader carries the page's secret.
	secretHeader = "Ticketing-Session"
	// secretProtocol and the page's secret are a subprotocol, because a page can't add a header to a WebSocket's
	// handshake, and proxies log URLs. The server never selects it.
	secretProtocol  = "ticketing.session."
	protocolsHeader = "Sec-Websocket-Protocol"
)

// pair is what a request needs in order to use a session. Browsers send a cookie to every port of its host, so the
// console's page keeps a second secret in its own storage, which is separate for each port.
type pair struct{ cookie, secret string }

// sessionKey is the hash of a pair. A memory dump therefore contains no valid one.
type sessionKey [sha256.Size]byte

// key returns the key of a pair's session.
func (p pair) key() sessionKey { return sha256.Sum256([]byte(p.cookie + p.secret)) }

func (p pair) cookieHash() [sha256.Size]byte { return sha256.Sum256([]byte(p.cookie)) }

// pairOf returns a request's pair for a session of this node. Its parts may be empty.
func (a *Access) pairOf(r *http.Request) pair {
	p := pair{secret: r.Header.Get(secretHeader)}
	if cookie, err := r.Cookie(a.cookie); err == nil {
		p.cookie = cookie.Value
	}
	return p
}

// newPair returns the pair for a new session. It keeps at most one part of the request's pair, for the sake of the
// browser's other sessions: those at other ports share the cookie, and those of other nodes behind the same proxy
// share the secret.
func (a *Access) newPair(r *http.Request) pair {
	sent := a.pairOf(r)
	fresh := pair{cookie: randomPart(), secret: randomPart()}
	switch {
	case a.sharesCookie(sent):
		fresh.cookie = sent.cookie
	case isPart(sent.secret):
		fresh.secret = sent.secret
	}
	return fresh
}

// sharesCookie reports whether a session with another secret has the pair's cookie.
func (a *Access) sharesCookie(p pair) bool {
	ownKey, cookieHash := p.key(), p.cookieHash()
	a.mu.Lock()
	defer a.mu.Unlock()
	for key, s := range a.sessions {
		if key != ownKey && s.cookieHash == cookieHash {
			return true
		}
	}
	return false
}

func randomPart() string {
	data := make([]byte, tokenBytes)
	rand.Read(data) // never fails
	return base64.RawURLEncoding.EncodeToString(data)
}

// isPart reports whether a text has the form of a randomPart.
func isPart(text string) bool {
	data, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && len(data) == tokenBytes
}

// withSecretInHeader moves the secret of a WebSocket's handshake to secretHeader. Unlike the subprotocols, that header
// isn't forwarded to the leader.
func withSecretInHeader(r *http.Request) *http.Request {
	offered := strings.Join(r.Header.Values(protocolsHeader), ",")
	if !strings.Contains(offered, secretProtocol) {
		return r
	}
	r = r.Clone(r.Context())
	var others []string
	for protocol := range strings.SplitSeq(offered, ",") {
		protocol = strings.TrimSpace(protocol)
		if secret, isSecret := strings.CutPrefix(protocol, secretProtocol); isSecret {
			r.Header.Set(secretHeader, secret)
		} else {
			others = append(others, protocol)
		}
	}
	r.Header.Set(protocolsHeader, strings.Join(others, ", "))
	return r
}
