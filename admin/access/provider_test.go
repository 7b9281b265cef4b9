package access

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/access/openid"
	"github.com/ticketing-io/ticketing/internal/test/openidtest"
)

type claims = openidtest.Claims

const consoleURL = "https://localhost:5280/locks/"

func grant(kind, value string, role Role, prefixes ...string) Grant {
	manages, err := NewManages(prefixes...)
	if err != nil {
		panic(err)
	}
	return Grant{Condition{kind, value}, role, manages}
}

var grants = []Grant{
	grant(ByGroup, "billing", Viewer, "billing/"), grant(ByGroup, "reports", Operator, "reports/"),
	grant(ByEmail, "Kim@example.com", Admin), grant(ByDomain, "example.com", Viewer), grant(BySubject, "root", Admin),
}

func nodeOf(t *testing.T, p *openidtest.Provider, c Config) *testServer {
	c.Provider = &Provider{Client: openid.New(p.Config()), Grants: grants}
	return newTestServer(t, c)
}

// trip is a sign-in that the provider has answered.
type trip struct {
	cookie *http.Cookie
	answer url.Values
}

func (w *testServer) start(console string, change ...func(*http.Request)) *httptest.ResponseRecorder {
	return w.ask("POST", "/api/v1/session/provider/start", fmt.Sprintf(`{"console":%q}`, console), change...)
}

func (w *testServer) visit(p *openidtest.Provider, token claims) trip {
	w.t.Helper()
	started := w.start(consoleURL)
	var form struct{ URL string }
	if err := json.Unmarshal(started.Body.Bytes(), &form); err != nil || started.Code != http.StatusOK {
		w.t.Fatalf("start: got %d %s", started.Code, started.Body)
	}
	if want := "redirect_uri=" + url.QueryEscape(consoleURL+"signin/callback"); !strings.Contains(form.URL, want) {
		w.t.Errorf("got %s, want %s", form.URL, want)
	}
	return trip{started.Result().Cookies()[0], p.Authorize(form.URL, token)}
}

// finish returns the answer, and the session or nil.
func (w *testServer) finish(t trip, change ...func(*http.Request)) (string, *browser) {
	change = append(change, withCookie(t.cookie))
	answer := w.ask("POST", "/api/v1/session/provider/finish", fmt.Sprintf(`{"answer":%q}`, t.answer.Encode()), change...)
	return answer.Body.String(), w.browserAfter(answer)
}

// rights returns the role and the namespaces of a session.
func (w *testServer) rights(cookie *browser) string {
	if cookie == nil {
		return "none"
	}
	form := struct {
		Role    string
		Manages []string
	}{Role: "none"}
	if err := json.Unmarshal(w.ask("GET", "/api/v1/session", "", withSession(cookie)).Body.Bytes(), &form); err != nil {
		w.t.Fatal(err)
	}
	return strings.Join(append([]string{form.Role}, form.Manages...), " ")
}

func TestGrantsDecideTheRights(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	for _, test := range []struct {
		token claims
		want  string
	}{
		{claims{"groups": []string{"billing", "other"}}, "viewer billing/"},
		{claims{"groups": []string{"reports", "billing"}}, "operator billing/ reports/"},
		{claims{"groups": []string{"Billing", "billing/x", "root"}}, "none"},
		{claims{"email": "kim@Example.com", "email_verified": true}, "admin"},
		{claims{"email": "kim@example.com", "email_verified": "false"}, "none"},
		{claims{"email": "kim@example.com"}, "none"},
		{claims{"email": "\u212aim@example.com", "email_verified": true}, "none"},
		{claims{"email": "bob@example.com", "email_verified": true}, "none"},
		{claims{"hd": "example.com"}, "viewer"},
		{claims{"sub": "root"}, "admin"},
		{claims{"preferred_username": "root"}, "none"},
	} {
		answer, cookie := w.finish(w.visit(p, test.token))
		outcome := `"outcome":"signed_in"`
		if test.want == "none" {
			outcome = `"outcome":"no_grant"`
		}
		if got := w.rights(cookie); got != test.want || !strings.Contains(answer, outcome) {
			t.Errorf("%v: got %s and %s, want %s", test.token, got, answer, test.want)
		}
	}
}

func TestAUserWithoutAGrantSeesTheClaims(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	answer, _ := w.finish(w.visit(p, claims{"groups": slices.Repeat([]string{"sales"}, maxShownGroups+7), "email": "a@b"}))
	for _, want := range []string{`"subject":"1"`, `"name":"alice"`, `"email":"a@b","email_verified":false`, `["sales",`, `"more_groups":7`} {
		if !strings.Contains(answer, want) {
			t.Errorf("%s is missing in %s", want, answer)
		}
	}
}

func TestAnAnswerWorksOnceAndOnlyInItsBrowser(t *testing.T) {
	p := openidtest.Start(t)
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	a, b := nodeOf(t, p, Config{Suffix: "a", Logger: logger}), nodeOf(t, p, Config{Suffix: "b", Logger: logger})
	mine, other := a.visit(p, claims{"sub": "root"}), a.visit(p, claims{"sub": "root"})

	renamed := &http.Cookie{Name: mine.cookie.Name, Value: other.cookie.Value}
	for _, cookie := range []*http.Cookie{other.cookie, renamed, {Name: mine.cookie.Name, Value: "x"}} {
		if answer, session := b.finish(trip{cookie, mine.answer}); session != nil {
			t.Errorf("with the cookie %v: got %s", cookie, answer)
		}
	}
	if answer, session := b.finish(mine); b.rights(session) != "admin" {
		t.Fatalf("on another node: got %s", answer)
	}
	for _, node := range []*testServer{a, b} {
		if answer, session := node.finish(mine); session != nil || !strings.Contains(answer, "invalid_grant") {
			t.Errorf("a replay on %s: got %s", node.access.config.Suffix, answer)
		}
	}
	for _, secret := range []string{openidtest.ClientSecret, mine.answer.Get("code"), mine.cookie.Value, "eyJ"} {
		if strings.Contains(log.String(), secret) {
			t.Errorf("the log has %s:\n%s", secret, &log)
		}
	}
}

func TestTheReturnAddressIsTheConsole(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{TLS: true})
	for _, address := range []string{
		"", "/", "//localhost:5280/", "https://other.example/", "https://localhost:5281/", "https://localhost:5280.other.example/",
		"https://localhost:5280@other.example/", "https://a@localhost:5280/", "http://localhost:5280/", "javascript://localhost:5280/",
		"https://localhost:5280", "https://localhost:5280//", "https://localhost:5280//other.example/", `https://localhost:5280/\other/`,
		"https://localhost:5280/a/../", "https://localhost:5280/a/%2e%2e/", "https://localhost:5280/?a=/", "https://localhost:5280/#/",
		consoleURL + strings.Repeat("a/", maxConsoleURL),
	} {
		if answer := w.start(address, withHeader("X-Forwarded-Host", "other.example")); answer.Code != http.StatusBadRequest {
			t.Errorf("%q: got %d %s", address, answer.Code, answer.Body)
		}
	}
	if answer := w.start(consoleURL, withHeader("Sec-Fetch-Site", "cross-site")); answer.Code != http.StatusForbidden {
		t.Errorf("from another site: got %d", answer.Code)
	}

	cookie := w.start("https://localhost:5280/").Result().Cookies()[0]
	if !strings.HasPrefix(cookie.Name, "__Host-") || !cookie.Secure || !cookie.HttpOnly || cookie.MaxAge != 600 {
		t.Errorf("got the cookie %v", cookie)
	}
	relayed := w.ask("GET", "/signin/callback?code=a%23b&next=//other.example", "")
	if got, want := relayed.Header().Get("Location"), "../#/callback?code=a%23b&next=%2F%2Fother.example"; got != want {
		t.Errorf("got a redirect to %s, want %s", got, want)
	}
}

func TestABrowserKeepsFewAttempts(t *testing.T) {
	w := nodeOf(t, openidtest.Start(t), Config{})
	var earlier []func(*http.Request)
	for i := range maxAttempts {
		earlier = append(earlier, withCookie(&http.Cookie{Name: fmt.Sprint(attemptCookie, i), Value: "x"}))
	}
	cookies := w.start(consoleURL, earlier...).Result().Cookies()
	if len(cookies) != 2 || cookies[0].Name != attemptCookie+"0" || cookies[0].MaxAge >= 0 {
		t.Errorf("got %v, want the oldest deleted", cookies)
	}
}

func TestCredentialsAndSessionsDoNotNeedTheProvider(t *testing.T) {
	p := openidtest.Start(t)
	first := nodeOf(t, p, Config{})
	_, session := first.finish(first.visit(p, claims{"sub": "root"}))
	p.Stop()

	w := nodeOf(t, p, Config{})
	if !w.signedIn(w.signIn(Admin)) || !first.signedIn(session) {
		t.Error("not signed in")
	}
	if answer := w.start(consoleURL); !strings.Contains(answer.Body.String(), "cannot use the identity provider") {
		t.Errorf("got %d %s", answer.Code, answer.Body)
	}
}

func TestASessionEndsWithItsGrant(t *testing.T) {
	p := openidtest.Start(t)
	otherIssuer, otherClient := p.Config(), p.Config()
	otherIssuer.Issuer += "other"
	otherClient.ClientID += "other"
	for name, test := range map[string]struct {
		next *Provider
		ends bool
	}{
		"another grant is removed": {&Provider{openid.New(p.Config()), grants[:1]}, false},
		"its grant is removed":     {&Provider{openid.New(p.Config()), grants[1:]}, true},
		"its namespaces change":    {&Provider{openid.New(p.Config()), []Grant{grant(ByGroup, "billing", Viewer)}}, true},
		"the issuer changes":       {&Provider{openid.New(otherIssuer), grants}, true},
		"the client ID changes":    {&Provider{openid.New(otherClient), grants}, true},
		"the provider is removed":  {nil, true},
	} {
		w := nodeOf(t, p, Config{})
		local := w.signIn(Viewer)
		_, session := w.finish(w.visit(p, claims{"groups": "billing"}))
		w.ask("GET", "/watch", "", withSession(session))
		w.access.SetProvider(test.next)
		if w.signedIn(session) == test.ends || hasEnded(w.ended) != test.ends || !w.signedIn(local) {
			t.Errorf("%s: signed in: %v, socket ended: %v", name, w.signedIn(session), hasEnded(w.ended))
		}
	}
}

func TestAUserOfTheProviderCannotPoseAsAnother(t *testing.T) {
	p := &Provider{openid.New(openid.Config{Issuer: "https://id.example.com/"}), grants}
	for name, want := range map[string]string{
		"the-admin":            "the-admin (oidc https://id.example.com/ 7)",
		"a (oidc x 1)\n\u202e": "a _oidc x 1___ (oidc https://id.example.com/ 7)",
	} {
		user := p.userOf(p.personOf(&openid.User{Subject: "7", Name: name}))
		if user.AuditName() != want || checkName(user.Name) == nil {
			t.Errorf("%q: got %q, and %q in the audit log", name, user.Name, user.AuditName())
		}
	}
}

func TestRefusalsAreShownAndLogged(t *testing.T) {
	p := openidtest.Start(t)
	var log bytes.Buffer
	w := nodeOf(t, p, Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	for _, test := range []struct {
		hasState bool
		want     string
	}{{true, `the provider refused: consent_required declined"`}, {false, `the provider refused: consent_required"`}} {
		refused := w.visit(p, nil)
		refused.answer.Set("error", "consent_required")
		refused.answer.Set("error_description", "declined")
		if !test.hasState {
			refused.answer.Del("state")
		}
		if answer, _ := w.finish(refused); !strings.Contains(answer, test.want) || !strings.Contains(log.String(), test.want) {
			t.Errorf("got %s and the log %s, want %s in both", answer, &log, test.want)
		}
	}
}

func TestALargeSignInRequestNamesTheLimit(t *testing.T) {
	w := nodeOf(t, openidtest.Start(t), Config{})
	for path, limit := range map[string]int{"/api/v1/session": maxSignIn, "/api/v1/session/provider/finish": maxProviderRequest} {
		got := w.ask("POST", path, `{"token":"`+strings.Repeat("x", limit)+`"}`).Body.String()
		if want := fmt.Sprintf("too large: the limit is %d bytes", limit); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

// slowBody is a request body during whose arrival something else happens.
type slowBody struct {
	io.ReadCloser
	meanwhile func()
}

func (b slowBody) Read(p []byte) (int, error) {
	b.meanwhile()
	return b.ReadCloser.Read(p)
}

func TestAGrantThatIsRemovedDuringASignInStartsNoSession(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	removeGrant := func() { w.access.SetProvider(&Provider{openid.New(p.Config()), grants[:1]}) }
	answer, session := w.finish(w.visit(p, claims{"sub": "root"}), func(r *http.Request) { r.Body = slowBody{r.Body, removeGrant} })
	if session != nil || !strings.Contains(answer, "configuration has just changed") {
		t.Errorf("got %s, with the rights %s", answer, w.rights(session))
	}
}

func TestALinkCannotPutItsOwnTextOnTheSignInPage(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	for _, text := range []string{"Please call this number", strings.Repeat("x", 41)} {
		link := w.visit(p, nil)
		link.answer = url.Values{"error": {text}}
		answer, _ := w.finish(link)
		if strings.Contains(answer, text) || !strings.Contains(answer, "began in another browser") {
			t.Errorf("%q: got %s", text, answer)
		}
	}
}
