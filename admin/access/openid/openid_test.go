package openid_test

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/admin/access/openid"
	"github.com/ticketing-io/ticketing/internal/test/openidtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type claims = openidtest.Claims

const redirectURL = "https://ops.example.com/locks/signin/callback"

// authorize starts an attempt, and returns the provider's answer.
func authorize(t *testing.T, p *openidtest.Provider, a openid.Attempt, token claims) url.Values {
	t.Helper()
	address, err := openid.New(p.Config()).Start(t.Context(), a)
	if err != nil {
		t.Fatal(err)
	}
	return p.Authorize(address, token)
}

// signIn finishes with another client than it starts with, as a cluster behind a load balancer does.
func signIn(t *testing.T, p *openidtest.Provider, c openid.Config, token claims) (openid.User, error) {
	t.Helper()
	a := openid.NewAttempt(redirectURL, openid.IfNeeded)
	return openid.New(c).Finish(t.Context(), a, authorize(t, p, a, token))
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got the error %v, want one with %q", err, part)
	}
}

func TestWrongTokensAreRejected(t *testing.T) {
	p := openidtest.Start(t)
	for want, token := range map[string]claims{
		"different provider":       {"iss": strings.TrimSuffix(p.Issuer, "/")},
		"expected audience":        {"aud": "another"},
		"issued to another client": {"aud": []string{"another", openidtest.ClientID}, "azp": "another"},
		"another client":           {"azp": "another"},
		"to another client":        {"aud": []string{"another", openidtest.ClientID}},
		"nonce belongs to another": {"nonce": "of an earlier sign-in"},
		"its nonce":                {"nonce": nil},
		"token is expired":         {"exp": time.Now().Add(-time.Second).Unix()},
		"expired":                  {"exp": nil},
		"no valid subject":         {"sub": nil},
		"valid subject":            {"sub": "1\n2"},
	} {
		_, err := signIn(t, p, p.Config(), token)
		wantError(t, err, want)
	}
	if user, err := signIn(t, p, p.Config(), nil); err != nil || user.Subject != "1" {
		t.Errorf("a valid token: got %+v, %v", user, err)
	}

	_, p.Signer, _ = ed25519.GenerateKey(nil)
	_, err := signIn(t, p, p.Config(), nil)
	wantError(t, err, "failed to verify signature")
}

func TestWrongAnswersAreRejected(t *testing.T) {
	p := openidtest.Start(t)
	client := openid.New(p.Config())
	other := authorize(t, p, openid.NewAttempt(redirectURL, openid.IfNeeded), nil)
	for _, test := range []struct{ name, value, want string }{
		{"state", other.Get("state"), "belongs to another sign-in"},
		{"state", "", "belongs to another sign-in"},
		{"code", other.Get("code"), "invalid_grant"}, // its verifier is another one
		{"code", "", "sent no code"},
		{"iss", "https://other.example.com", "another issuer"},
		{"error", "access_denied", "the provider refused: access_denied"},
	} {
		a := openid.NewAttempt(redirectURL, openid.IfNeeded)
		answer := authorize(t, p, a, nil)
		answer.Set(test.name, test.value)
		_, err := client.Finish(t.Context(), a, answer)
		wantError(t, err, test.want)
	}
}

func TestOnlyASilentAttemptHidesARefusal(t *testing.T) {
	p := openidtest.Start(t)
	for _, prompt := range []openid.Prompt{openid.IfNeeded, openid.Silent, openid.AnotherAccount, "un.known"} {
		for _, refusal := range []string{"login_required", "interaction_required", "consent_required", "account_selection_required"} {
			a, err := openid.ParseAttempt(openid.NewAttempt(redirectURL, prompt).Encode())
			if err != nil {
				t.Fatal(err)
			}
			answer := url.Values{"state": {a.State()}, "error": {refusal}, "error_description": {"AADSTS65004"}}
			_, err = openid.New(p.Config()).Finish(t.Context(), a, answer)
			want := "the provider refused: " + refusal + " AADSTS65004"
			if prompt == openid.Silent {
				want = openid.ErrNeedsUser.Error()
			}
			wantError(t, err, want)
		}
	}
}

func TestASilentAttemptReportsOtherRefusals(t *testing.T) {
	p := openidtest.Start(t)
	a := openid.NewAttempt(redirectURL, openid.Silent)
	_, err := openid.New(p.Config()).Finish(t.Context(), a, url.Values{"state": {a.State()}, "error": {"server_error"}})
	wantError(t, err, "the provider refused: server_error")
}

func TestOktaVerifiesAnAddressOnlyInTheUsersInformation(t *testing.T) {
	p := openidtest.Start(t)
	p.UserInfo = claims{"sub": "1", "email": "a@example.com", "email_verified": true}
	c := p.Config()
	c.NeedsEmail = true
	if user, err := signIn(t, p, c, claims{"email": "a@example.com"}); err != nil || !user.EmailVerified {
		t.Errorf("got %+v, %v", user, err)
	}
}

func TestAClientThatIsRegisteredForPostSignsIn(t *testing.T) {
	p := openidtest.Start(t)
	p.Discovery = claims{"token_endpoint_auth_methods_supported": []string{"client_secret_basic", "client_secret_post"}}
	p.OnlyPost = true
	c := p.Config()
	if user, err := signIn(t, p, c, nil); err != nil || user.Subject != "1" {
		t.Errorf("got %+v, %v", user, err)
	}
	c.ClientSecret = "another secret"
	_, err := signIn(t, p, c, nil)
	wantError(t, err, "invalid_client")
}

func TestATokenWithASharedKeyIsExplained(t *testing.T) {
	p := openidtest.Start(t)
	p.Handlers = map[string]http.HandlerFunc{"/token": func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"access_token":"a","id_token":"eyJhbGciOiJIUzI1NiJ9.e30.AAAA"}`)
	}}
	_, err := signIn(t, p, p.Config(), nil)
	wantError(t, err, `unexpected signature algorithm "HS256"`)
}

func TestAnAttemptExpiresAndCannotBeProlonged(t *testing.T) {
	p := openidtest.Start(t)
	client := openid.New(p.Config())
	begunAt := func(at time.Time) openid.Attempt {
		a, err := openid.ParseAttempt(fmt.Sprintf("secret.%d.", at.Unix()))
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	old, prolonged := begunAt(time.Now().Add(-openid.AttemptTime-time.Second)), begunAt(time.Now())
	answer := authorize(t, p, old, nil)
	_, err := client.Finish(t.Context(), old, answer)
	wantError(t, err, "the sign-in has expired")

	answer.Set("state", prolonged.State())
	_, err = client.Finish(t.Context(), prolonged, answer)
	wantError(t, err, "invalid_grant")
}

func TestClaims(t *testing.T) {
	p := openidtest.Start(t)
	for name, test := range map[string]struct {
		claim       string
		token, info claims
		want        openid.User
	}{
		"a list":          {"groups", claims{"groups": []any{"a", 1, "b"}, "email": "e"}, claims{"sub": "1"}, openid.User{Groups: []string{"a", "b"}, Email: "e"}},
		"one string":      {"roles", claims{"roles": "a b", "email": "e"}, claims{"sub": "1"}, openid.User{Groups: []string{"a b"}, Email: "e"}},
		"nested":          {"realm.roles", claims{"realm": claims{"roles": []any{"a"}}}, claims{"sub": "1"}, openid.User{Groups: []string{"a"}}},
		"a URL as a name": {"https://x.example/g", claims{"https://x.example/g": "a"}, claims{"sub": "1"}, openid.User{Groups: []string{"a"}}},
		"too many groups": {
			"groups", claims{"_claim_names": claims{"groups": "s"}, "_claim_sources": claims{"s": claims{"endpoint": p.Issuer}}},
			claims{"sub": "1"}, openid.User{TooManyGroups: true},
		},
		"in the user's information": {
			"groups", nil, claims{"sub": "1", "groups": "a", "email": "e", "email_verified": true, "preferred_username": "bob"},
			openid.User{Groups: []string{"a"}, Email: "e", EmailVerified: true},
		},
		"another address is verified": {
			"groups", claims{"email": "e"}, claims{"sub": "1", "email": "f", "email_verified": true}, openid.User{Email: "e"},
		},
		"information about another user": {
			"groups", nil, claims{"sub": "2", "groups": "a"},
			openid.User{Incomplete: errors.New("the user's information is about another subject")},
		},
	} {
		c := p.Config()
		c.GroupsClaim, c.NeedsGroups, c.NeedsEmail = test.claim, true, true
		p.UserInfo = test.info
		test.want.Subject, test.want.Name = "1", "alice"
		if got, err := signIn(t, p, c, test.token); err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, test.want)
		}
	}
}

func TestAWrongProviderIsExplained(t *testing.T) {
	const discovery = "/.well-known/openid-configuration"
	type change = func(*openidtest.Provider, *openid.Config)
	serve := func(h http.HandlerFunc) change {
		return func(p *openidtest.Provider, _ *openid.Config) { p.Handlers = map[string]http.HandlerFunc{discovery: h} }
	}
	for want, change := range map[string]change{
		"but admin.oidc.issuer is": func(p *openidtest.Provider, c *openid.Config) { c.Issuer = strings.TrimSuffix(p.Issuer, "/") },
		"admin.oidc.ca must name":  func(_ *openidtest.Provider, c *openid.Config) { c.CA = nil },
		"connection refused":       func(p *openidtest.Provider, _ *openid.Config) { p.Stop() },
		"doesn't use https": func(p *openidtest.Provider, _ *openid.Config) {
			p.Discovery = claims{"authorization_endpoint": "javascript:1"}
		},
		"too large": serve(func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, 2<<20)) }),
		"302 Found": serve(func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/keys", http.StatusFound) }),
	} {
		p := openidtest.Start(t)
		c := p.Config()
		change(p, &c)
		_, err := openid.New(c).Start(t.Context(), openid.NewAttempt(redirectURL, openid.IfNeeded))
		wantError(t, err, want)
	}
}

func TestTheSecretIsSentAsTheProviderWantsAndNeverShown(t *testing.T) {
	p := openidtest.Start(t)
	c := p.Config()
	c.ClientSecret = "another secret"
	_, err := signIn(t, p, c, nil)
	wantError(t, err, "invalid_client wrong secret (hidden)")
	if calls := p.Calls("/token"); calls != 1 {
		t.Errorf("the code was sent %d times", calls)
	}

	p.Handlers = map[string]http.HandlerFunc{"/token": func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"error":"invalid_client","error_description":%q}`, r.Header.Get("Authorization"))
	}}
	_, err = signIn(t, p, c, nil)
	wantError(t, err, "invalid_client Basic (hidden)")

	p.Discovery = claims{"token_endpoint_auth_methods_supported": []string{"client_secret_post"}}
	p.Handlers = map[string]http.HandlerFunc{"/token": func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("client_secret") != c.ClientSecret {
			t.Error("the secret is not in the body")
		}
		http.Error(w, r.Form.Encode(), http.StatusBadGateway)
	}}
	_, err = signIn(t, p, c, nil)
	if want := "the provider issued no token: status 502"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func FuzzParseAttempt(f *testing.F) {
	f.Add(openid.NewAttempt(redirectURL, openid.IfNeeded).Encode())
	f.Add("a.-1.")
	f.Fuzz(func(t *testing.T, text string) {
		a, err := openid.ParseAttempt(text)
		if err != nil {
			return
		}
		if again, err := openid.ParseAttempt(a.Encode()); err != nil || again != a {
			t.Errorf("%q: got %v, %v after encoding", text, again, err)
		}
	})
}

func TestAProxysRefusalPointsToNoProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer proxy.Close()
	c := openid.Config{Issuer: "https://sso.invalid", Proxy: func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) }}
	_, err := openid.New(c).Start(t.Context(), openid.NewAttempt(redirectURL, openid.IfNeeded))
	wantError(t, err, "no_proxy")
}
