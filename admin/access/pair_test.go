package access

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestASessionNeedsItsCookieAndItsSecret(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		own, other := a.signIn(Admin), a.signIn(Viewer)
		halves := map[string]func(*http.Request){
			"the cookie":           withCookie(own.Cookie),
			"the secret":           withHeader(secretHeader, own.secret),
			"another one's secret": withSession(&browser{own.Cookie, other.secret}),
			"another one's cookie": withSession(&browser{other.Cookie, own.secret}),
		}
		for id, node := range c.nodes {
			if !node.signedIn(own) { // so the other nodes have a copy
				t.Fatalf("%s rejects the session", id)
			}
			for name, half := range halves {
				for _, path := range []string{"/who", "/api/v1/session"} {
					if got := node.ask("GET", path, "", half).Code; got != http.StatusUnauthorized {
						t.Errorf("%s of %s with %s: got status %d", path, id, name, got)
					}
				}
				node.ask("DELETE", "/api/v1/session", "", half)
			}
		}
		if !a.signedIn(own) {
			t.Error("half of the pair has ended the session")
		}
		if shown := b.ask("GET", "/api/v1/session", "", withSession(own)).Body.String(); strings.Contains(shown, "secret") {
			t.Errorf("got %s, want no secret", shown)
		}
	})
}

func TestAWebSocketOffersTheSecretAsASubprotocolThatGoesNoFurther(t *testing.T) {
	w := newTestServer(t, Config{})
	w.mux.Handle("/protocols", Require(Viewer, http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		fmt.Fprint(to, r.Header.Values(protocolsHeader))
	})))
	b := w.signIn(Viewer)
	offer := withHeader(protocolsHeader, "v2, "+secretProtocol+b.secret+", v1")
	if got := w.ask("GET", "/protocols", "", withCookie(b.Cookie), offer).Body.String(); got != "[v2, v1]" {
		t.Errorf("got %s", got)
	}
}

// The pages at two ports of a host share their cookies, but not their secrets.
func TestASignInLeavesTheSessionsOfOtherPortsAlone(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		first := a.signIn(Admin)
		second := a.signIn(Viewer, withCookie(first.Cookie))
		b.signIn(Viewer, withCookie(first.Cookie)) // fails if it deletes that cookie
		third := a.signIn(Operator, withSession(second))
		first.Cookie = third.Cookie
		if a.rights(first) != "admin" || a.rights(second) != "none" || a.rights(third) != "operator" {
			t.Errorf("got the rights %s, %s and %s", a.rights(first), a.rights(second), a.rights(third))
		}
	})
}

// Without a provider, each node behind a proxy has its own session, but the page has only one secret.
func TestASignInLeavesTheSessionsOfOtherNodesBehindAProxyAlone(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		b.access.SetProvider(nil)
		first := a.signIn(Admin)
		first.secret = b.signIn(Admin, withSession(first)).secret
		if !a.signedIn(first) {
			t.Error("the page has lost the secret of its first session")
		}
	})
}

func TestASignInDeletesTheCookieOfADeadNode(t *testing.T) {
	inCluster(t, func(t *testing.T, c *testCluster, a, b *testServer) {
		earlier := a.signIn(Admin)
		c.frozen.Store(true)
		answer := b.ask("POST", "/api/v1/session", fmt.Sprintf(`{"token":%q}`, b.tokens[Admin]), withSession(earlier))
		if deleted := answer.Result().Cookies()[0]; deleted.Name != earlier.Name || deleted.MaxAge >= 0 {
			t.Errorf("got the cookie %v", deleted)
		}
	})
}

func TestASecondSignInReplacesTheCookie(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, _ *testServer) {
		first := a.signIn(Viewer)
		second := a.signIn(Admin, withSession(first))
		if second.Value == first.Value || a.signedIn(first) {
			t.Error("the first session's cookie is still in use")
		}
	})
}

func TestOnlyAnOfferedSecretChangesTheHeaders(t *testing.T) {
	r := &http.Request{Header: http.Header{}}
	if got := withSecretInHeader(r).Header; len(got) > 0 {
		t.Errorf("without a secret: got %v", got)
	}
	r.Header.Set(protocolsHeader, "v1, "+secretProtocol+"abc")
	if got := withSecretInHeader(r).Header; got.Get(secretHeader) != "abc" || got.Get(protocolsHeader) != "v1" {
		t.Errorf("with a secret: got %v", got)
	}
	if r.Header.Get(secretHeader) != "" {
		t.Error("the caller's request has changed")
	}
}
