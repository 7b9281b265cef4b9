// Package openidtest is an OpenID Connect provider for tests. Unlike a real one, it can send wrong tokens.
package openidtest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/access/openid"
)

// The only client of a Provider.
const (
	ClientID     = "ticketing"
	ClientSecret = "the secret/of+a test"
)

// Claims are the claims of a token. A nil value removes one.
type Claims = map[string]any

// Provider is a provider with a private CA on loopback. Change its fields only between sign-ins.
type Provider struct {
	Issuer    string
	Discovery Claims                      // replaces fields of the discovery document
	UserInfo  Claims                      // nil makes that endpoint fail
	Signer    ed25519.PrivateKey          // signs the tokens
	Handlers  map[string]http.HandlerFunc // replace endpoints, by path
	OnlyPost  bool                        // the client is registered for client_secret_post

	t      testing.TB
	server *httptest.Server
	public ed25519.PublicKey

	mu    sync.Mutex
	codes map[string]authorization // unused ones
	calls map[string]int           // by path
}

type authorization struct {
	request url.Values
	claims  Claims
}

// Start starts a provider that ends with the test. Its issuer ends in a slash.
func Start(t testing.TB) *Provider {
	p := &Provider{t: t, codes: map[string]authorization{}, calls: map[string]int{}}
	p.public, p.Signer, _ = ed25519.GenerateKey(nil) // never fails
	p.server = httptest.NewTLSServer(http.HandlerFunc(p.serve))
	t.Cleanup(p.server.Close)
	p.Issuer = p.server.URL + "/"
	return p
}

// Stop makes the provider unreachable.
func (p *Provider) Stop() { p.server.Close() }

// Config returns the configuration of its client.
func (p *Provider) Config() openid.Config {
	ca := x509.NewCertPool()
	ca.AddCert(p.server.Certificate())
	return openid.Config{Issuer: p.Issuer, ClientID: ClientID, ClientSecret: ClientSecret, CA: ca, GroupsClaim: "groups"}
}

// Calls returns how often a path was requested.
func (p *Provider) Calls(path string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.calls[path]
}

// Authorize acts as a user who signs in at an address, and returns the query of the redirect. The claims replace
// those of a valid ID token for the subject "1".
func (p *Provider) Authorize(address string, claims Claims) url.Values {
	p.t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		p.t.Fatal(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	code := rand.Text()
	p.codes[code] = authorization{u.Query(), claims}
	return url.Values{"code": {code}, "state": {u.Query().Get("state")}}
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	p.calls[r.URL.Path]++
	p.mu.Unlock()
	if handler := p.Handlers[r.URL.Path]; handler != nil {
		handler(w, r)
		return
	}

	base := p.server.URL
	switch path := r.URL.Path; {
	case path == "/.well-known/openid-configuration":
		reply(w, http.StatusOK, changed(Claims{
			"issuer": p.Issuer, "authorization_endpoint": base + "/authorize", "token_endpoint": base + "/token",
			"jwks_uri": base + "/keys", "userinfo_endpoint": base + "/me", "id_token_signing_alg_values_supported": []string{"EdDSA"},
		}, p.Discovery))
	case path == "/keys":
		reply(w, http.StatusOK, Claims{"keys": []Claims{{"kty": "OKP", "crv": "Ed25519", "x": encode(p.public)}}})
	case path == "/token":
		p.token(w, r)
	case path == "/me" && p.UserInfo != nil:
		reply(w, http.StatusOK, p.UserInfo)
	default:
		http.NotFound(w, r)
	}
}

func (p *Provider) token(w http.ResponseWriter, r *http.Request) {
	secret := r.FormValue("client_secret")
	if _, escaped, ok := r.BasicAuth(); ok && !p.OnlyPost {
		secret, _ = url.QueryUnescape(escaped)
	}
	if secret != ClientSecret {
		reply(w, http.StatusUnauthorized, Claims{"error": "invalid_client", "error_description": "wrong secret " + secret})
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	a, known := p.codes[r.FormValue("code")]
	delete(p.codes, r.FormValue("code"))
	challenge := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	sameClient := a.request.Get("code_challenge") == encode(challenge[:]) && a.request.Get("redirect_uri") == r.FormValue("redirect_uri")
	if !known || !sameClient {
		reply(w, http.StatusBadRequest, Claims{"error": "invalid_grant"})
		return
	}

	claims := changed(Claims{
		"iss": p.Issuer, "aud": ClientID, "sub": "1", "preferred_username": "alice", "nonce": a.request.Get("nonce"),
		"iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
	}, a.claims)
	payload, _ := json.Marshal(claims) // tests use plain values
	signed := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode(payload)
	token := signed + "." + encode(ed25519.Sign(p.Signer, []byte(signed)))
	reply(w, http.StatusOK, Claims{"access_token": rand.Text(), "token_type": "Bearer", "id_token": token})
}

func changed(claims, changes Claims) Claims {
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	return claims
}

func encode(data []byte) string { return base64.RawURLEncoding.EncodeToString(data) }

func reply(w http.ResponseWriter, status int, body Claims) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have gone
}
