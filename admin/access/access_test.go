package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// credentials returns a credential for each role and their tokens.
func credentials(t *testing.T) (list []Credential, tokens map[Role]string) {
	t.Helper()
	tokens = map[Role]string{}
	for role := Metrics; role <= Admin; role++ {
		token, c, err := NewCredential("the-"+role.String(), role, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		list, tokens[role] = append(list, c), token
	}
	return list, tokens
}

// testServer has an Access and two routes that need the role viewer: /who answers with the user,
// and /watch calls Attend.
type testServer struct {
	t      *testing.T
	access *Access
	tokens map[Role]string
	mux    *http.ServeMux
	ended  <-chan struct{} // from the last request to /watch
	leave  func()
}

func newTestServer(t *testing.T, c Config) *testServer {
	t.Helper()
	w := &testServer{t: t, mux: http.NewServeMux()}
	if c.Credentials == nil && !c.Local {
		c.Credentials, w.tokens = credentials(t)
	}
	w.access = New(c)
	t.Cleanup(w.access.Close)
	w.access.Routes(w.mux)
	w.mux.Handle("/who", Require(Viewer, http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		u := Of(r.Context())
		fmt.Fprintf(to, "%s %v %s", u.Name, u.Role, u.Via)
	})))
	w.mux.Handle("/watch", Require(Viewer, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		w.ended, w.leave = w.access.Attend(r.Context())
	})))
	return w
}

// ask sends a request as a browser would, after applying the changes.
func (w *testServer) ask(method, path, body string, change ...func(*http.Request)) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, "http://localhost:5280"+path, strings.NewReader(body))
	r.RemoteAddr = "10.0.0.7:4711"
	for _, f := range change {
		f(r)
	}
	answer := httptest.NewRecorder()
	if r.Header.Get("Test-Via") == ViaSocket {
		w.mux.ServeHTTP(answer, r.WithContext(WithUser(r.Context(), User{Name: "root", Role: Admin, Via: ViaSocket})))
		return answer
	}
	w.access.Handler(w.mux).ServeHTTP(answer, r)
	return answer
}

func withToken(token string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }
}

func withCookie(c *http.Cookie) func(*http.Request) {
	return func(r *http.Request) { r.AddCookie(&http.Cookie{Name: c.Name, Value: c.Value}) }
}

// browser has what a browser keeps of a session.
type browser struct {
	*http.Cookie
	secret string
}

// browserAfter returns what a browser keeps of the answer to a sign-in, or nil if it has begun no session.
func (w *testServer) browserAfter(answer *httptest.ResponseRecorder) *browser {
	var form struct{ Secret string }
	if json.Unmarshal(answer.Body.Bytes(), &form) != nil {
		form.Secret = strings.TrimPrefix(answer.Header().Get("Location"), "./#/signin?secret=")
	}
	for _, cookie := range answer.Result().Cookies() {
		if cookie.Name == w.access.cookie && cookie.Value != "" {
			return &browser{cookie, form.Secret}
		}
	}
	return nil
}

func withSession(b *browser) func(*http.Request) {
	return func(r *http.Request) {
		withCookie(b.Cookie)(r)
		r.Header.Set(secretHeader, b.secret)
	}
}

func withHeader(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}

// signIn returns the session of a user with this role.
func (w *testServer) signIn(role Role, change ...func(*http.Request)) *browser {
	w.t.Helper()
	answer := w.ask("POST", "/api/v1/session", fmt.Sprintf(`{"token":%q}`, w.tokens[role]), change...)
	if answer.Code != http.StatusOK || len(answer.Result().Cookies()) != 1 {
		w.t.Fatalf("sign-in: got %d %s", answer.Code, answer.Body)
	}
	return w.browserAfter(answer)
}

func (w *testServer) signedIn(cookie *browser) bool {
	return w.ask("GET", "/who", "", withSession(cookie)).Code == http.StatusOK
}

func hasEnded(ended <-chan struct{}) bool {
	select {
	case <-ended:
		return true
	default:
		return false
	}
}

// wantEnded checks whether the last WebSocket has ended. It doesn't wait, because fake time would jump to whichever
// timer ends it later.
func (w *testServer) wantEnded(want bool) {
	w.t.Helper()
	if got := hasEnded(w.ended); got != want {
		w.t.Errorf("the WebSocket has ended: got %t, want %t", got, want)
	}
}

func TestBearerTokens(t *testing.T) {
	w := newTestServer(t, Config{})
	for name, test := range map[string]struct {
		header string
		status int
	}{
		"none": {"", 401}, "a viewer's": {"Bearer " + w.tokens[Viewer], 200}, "an admin's": {"bearer " + w.tokens[Admin], 200},
		"of another role": {"Bearer " + w.tokens[Metrics], 403}, "wrong": {"Bearer tka_x", 401}, "empty": {"Bearer ", 401},
		"another scheme": {"Basic " + w.tokens[Viewer], 401}, "too long": {"Bearer " + strings.Repeat("x", 4000), 401},
		"one more letter": {"Bearer " + w.tokens[Viewer] + "x", 401},
	} {
		answer := w.ask("GET", "/who", "", withHeader("Authorization", test.header))
		if answer.Code != test.status {
			t.Errorf("%s: got status %d, want %d", name, answer.Code, test.status)
		}
		if answer.Code != 200 && !strings.Contains(answer.Body.String(), `"hint":"`) {
			t.Errorf("%s: the hint is missing: %s", name, answer.Body)
		}
	}
}

// Scripts and other websites must not get the cookie. With TLS, it is restricted to TLS. Its name
// differs between nodes.
func TestSessionCookieAttributes(t *testing.T) {
	plain := newTestServer(t, Config{Local: true, Credentials: nil, Suffix: "5280"})
	plain.tokens = map[Role]string{}
	list, tokens := credentials(t)
	plain.access.SetCredentials(list)
	plain.tokens = tokens
	c := plain.signIn(Viewer)
	if c.Name != "ticketing-5280" || !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.Domain != "" || c.Secure {
		t.Errorf("without TLS: got %+v", c)
	}
	secure := newTestServer(t, Config{TLS: true, Suffix: "n1"})
	c = secure.signIn(Viewer)
	if c.Name != "__Host-ticketing-n1" || !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || c.Path != "/" || c.Domain != "" || !c.Secure {
		t.Errorf("with TLS: got %+v", c)
	}
}

// A session ends after 30 minutes without a request, and after 12 hours in total.
func TestSessionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		idle := w.signIn(Viewer)
		time.Sleep(29 * time.Minute)
		if !w.signedIn(idle) {
			t.Error("the session ended after 29 idle minutes")
		}
		time.Sleep(29 * time.Minute)
		if !w.signedIn(idle) {
			t.Error("a request did not extend the session")
		}
		time.Sleep(30*time.Minute + time.Second)
		if w.signedIn(idle) {
			t.Error("the session is valid after 30 idle minutes")
		}
		busy := w.signIn(Viewer)
		for range 71 {
			time.Sleep(10 * time.Minute)
			if !w.signedIn(busy) {
				t.Fatal("the session ended although it was used")
			}
		}
		time.Sleep(10*time.Minute + time.Second)
		if w.signedIn(busy) {
			t.Error("the session is valid after 12 hours")
		}
		w.access.Close()
	})
}

// A session with an open WebSocket is not idle, but it still ends after 12 hours.
func TestOpenWebSocketKeepsSessionActive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		cookie := w.signIn(Viewer)
		w.ask("GET", "/watch", "", withSession(cookie))
		time.Sleep(3 * time.Hour)
		synctest.Wait()
		w.wantEnded(false)
		if !w.signedIn(cookie) {
			t.Error("the session expired despite an open WebSocket")
		}
		time.Sleep(9 * time.Hour)
		synctest.Wait()
		w.wantEnded(true)
		w.leave()
		if w.signedIn(cookie) {
			t.Error("the session is valid after 12 hours")
		}
		w.access.Close()
	})
}

func TestSignOutEndsOnlyThatSession(t *testing.T) {
	w := newTestServer(t, Config{})
	cookie, other := w.signIn(Viewer), w.signIn(Viewer)
	w.ask("GET", "/watch", "", withSession(cookie))
	answer := w.ask("DELETE", "/api/v1/session", "", withSession(cookie))
	if answer.Code != http.StatusOK || answer.Result().Cookies()[0].MaxAge >= 0 {
		t.Errorf("%d %+v", answer.Code, answer.Result().Cookies())
	}
	w.wantEnded(true)
	w.leave()
	if w.signedIn(cookie) || !w.signedIn(other) {
		t.Error("the wrong session has ended")
	}
}

// Removing or changing a credential ends its sessions and WebSockets, but no others.
func TestChangedCredentialsEndTheirSessions(t *testing.T) {
	w := newTestServer(t, Config{})
	cookies := map[Role]*browser{}
	for _, role := range []Role{Viewer, Operator, Admin} {
		cookies[role] = w.signIn(role)
	}
	w.ask("GET", "/watch", "", withToken(w.tokens[Operator]))
	list := append([]Credential(nil), w.access.config.Credentials...)
	for i := range list {
		if list[i].Role == Operator {
			list[i].Role = Viewer
		}
	}
	list = list[:len(list)-1] // the admin's
	w.access.SetCredentials(list)
	w.wantEnded(true)
	if !w.signedIn(cookies[Viewer]) || w.signedIn(cookies[Operator]) || w.signedIn(cookies[Admin]) {
		t.Error("the wrong sessions have ended")
	}
	if answer := w.ask("GET", "/who", "", withToken(w.tokens[Operator])); answer.Body.String() != "the-operator viewer bearer" {
		t.Errorf("changed credential: got %d %s", answer.Code, answer.Body)
	}
	if answer := w.ask("GET", "/who", "", withToken(w.tokens[Admin])); answer.Code != http.StatusUnauthorized {
		t.Errorf("removed credential: got status %d, want 401", answer.Code)
	}
}

// An expired credential ends its sessions and WebSockets.
func TestCredentialsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		token, c, err := NewCredential("short", Viewer, time.Now().Add(time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		w := newTestServer(t, Config{Credentials: []Credential{c}})
		w.tokens = map[Role]string{Viewer: token}
		cookie := w.signIn(Viewer)
		w.ask("GET", "/watch", "", withToken(token))
		bearerEnded := w.ended
		w.ask("GET", "/watch", "", withSession(cookie))
		time.Sleep(time.Minute - time.Second)
		w.wantEnded(false)

		time.Sleep(time.Second)
		synctest.Wait()
		w.wantEnded(true)
		if !hasEnded(bearerEnded) {
			t.Error("the WebSocket of the bearer token is still open")
		}
		w.leave()
		if w.signedIn(cookie) || w.ask("GET", "/who", "", withToken(token)).Code != http.StatusUnauthorized {
			t.Error("the credential is valid after it expired")
		}
		w.access.Close()
	})
}

// A credential can be removed between checking it and starting the session.
func TestRemovedCredentialStartsNoSession(t *testing.T) {
	w := newTestServer(t, Config{})
	h := w.access.find(w.tokens[Admin])
	w.access.SetCredentials(w.access.config.Credentials[:1])
	if answer := httptest.NewRecorder(); w.access.begin(answer, httptest.NewRequest("POST", "/", nil), h) != "" || len(answer.Result().Cookies()) > 0 {
		t.Error("a removed credential started a session")
	}
	local := newTestServer(t, Config{Local: true})
	local.access.Link("")
	h = local.access.redeem(local.access.code)
	list, _ := credentials(t)
	local.access.SetCredentials(list)
	if local.access.begin(httptest.NewRecorder(), httptest.NewRequest("POST", "/", nil), h) != "" {
		t.Error("the one-time link started a session although credentials exist")
	}
	w.access.Close()
	if h := w.access.find(w.tokens[Metrics]); h != nil {
		t.Error("a credential is valid after Close")
	}
}

// Valid credentials still work, because behind a proxy all clients share an address.
func TestFailedAttemptsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		cookie := w.signIn(Viewer)
		for i := range addressBurst {
			if answer := w.ask("POST", "/api/v1/session", `{"token":"guess"}`); answer.Code != http.StatusUnauthorized {
				t.Fatalf("attempt %d: got status %d, want 401", i, answer.Code)
			}
		}
		for what, answer := range map[string]*httptest.ResponseRecorder{
			"a sign-in":         w.ask("POST", "/api/v1/session", `{"token":"guess"}`),
			"a wrong token":     w.ask("GET", "/who", "", withToken("guess")),
			"the one-time link": w.ask("GET", "/signin?code=x", ""),
		} {
			if answer.Code != http.StatusTooManyRequests {
				t.Errorf("%s: got status %d, want 429", what, answer.Code)
			}
		}
		if !w.signedIn(cookie) || w.ask("GET", "/who", "", withToken(w.tokens[Viewer])).Code != http.StatusOK {
			t.Error("a valid session or token was rejected")
		}
		if !w.signedIn(w.signIn(Viewer)) {
			t.Error("signing in with a valid token was rejected")
		}
		for range 1000 { // rejected attempts don't prolong the block
			w.ask("GET", "/who", "", withToken("guess"))
		}
		elsewhere := func(r *http.Request) { r.RemoteAddr = "10.0.0.8:1" }
		if answer := w.ask("GET", "/who", "", withToken("guess"), elsewhere); answer.Code != http.StatusUnauthorized {
			t.Errorf("other address: got status %d, want 401", answer.Code)
		}
		time.Sleep(10 * time.Second)
		if answer := w.ask("GET", "/who", "", withToken("guess")); answer.Code != http.StatusUnauthorized {
			t.Errorf("after 10 seconds: got status %d, want 401", answer.Code)
		}
		w.access.Close()
	})
}

// The one-time link works once, and only on a server without credentials that only this machine can
// reach.
func TestOneTimeLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{Local: true, Suffix: "1"})
		old := w.access.Link("http://localhost:5280")
		link := w.access.Link("http://localhost:5280")
		path := strings.TrimPrefix(link, "http://localhost:5280")
		if old == link || path == link {
			t.Fatalf("%q, %q", old, link)
		}
		for _, wrong := range []string{strings.TrimPrefix(old, "http://localhost:5280"), "/signin", "/signin?code=", path + "x"} {
			if answer := w.ask("GET", wrong, ""); len(answer.Result().Cookies()) > 0 {
				t.Errorf("%s started a session", wrong)
			}
		}
		if answer := w.ask("HEAD", path, ""); len(answer.Result().Cookies()) > 0 {
			t.Error("a HEAD request used the link")
		}
		answer := w.ask("GET", path, "")
		if answer.Code != http.StatusSeeOther || !w.signedIn(w.browserAfter(answer)) {
			t.Errorf("%d %v", answer.Code, answer.Header())
		}
		if answer := w.ask("GET", path, ""); len(answer.Result().Cookies()) > 0 {
			t.Error("the link worked twice")
		}
		again := w.ask("GET", path, "", withCookie(answer.Result().Cookies()[0]))
		if again.Header().Get("Location") != "./#/signin" || len(again.Result().Cookies()) > 0 {
			t.Errorf("the used link with the session's cookie redirects to %q, want no secret", again.Header().Get("Location"))
		}
		late := strings.TrimPrefix(w.access.Link("http://localhost:5280"), "http://localhost:5280")
		time.Sleep(linkTime + time.Second)
		if answer := w.ask("GET", late, ""); len(answer.Result().Cookies()) > 0 {
			t.Error("the link worked after it expired")
		}
		unused := strings.TrimPrefix(w.access.Link("http://localhost:5280"), "http://localhost:5280")
		list, _ := credentials(t)
		w.access.SetCredentials(list)
		if answer := w.ask("GET", unused, ""); len(answer.Result().Cookies()) > 0 {
			t.Error("the link worked after credentials were added")
		}
		w.access.Close()
	})
	withoutConsole := newTestServer(t, Config{})
	refusal := withoutConsole.ask("POST", "/api/v1/session/link", "", withToken(withoutConsole.tokens[Admin]))
	if refusal.Code != http.StatusConflict || !strings.Contains(refusal.Body.String(), "has no console") {
		t.Errorf("new link on a server without a console: got %d %s", refusal.Code, refusal.Body)
	}
	w := newTestServer(t, Config{Base: "https://h"})
	if answer := w.ask("POST", "/api/v1/session/link", "", withToken(w.tokens[Admin])); answer.Code != http.StatusConflict {
		t.Errorf("new link on a server with credentials: got status %d, want 409", answer.Code)
	}
	if answer := w.ask("POST", "/api/v1/session/link", "", withToken(w.tokens[Operator])); answer.Code != http.StatusForbidden {
		t.Errorf("new link for an operator: got status %d, want 403", answer.Code)
	}
	if link := w.access.Link("https://h"); link != "" {
		t.Errorf("server that other machines can reach: got link %q", link)
	}
}

func TestOldestSessionEndsAtTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestServer(t, Config{})
		other := w.signIn(Admin)
		first := w.signIn(Viewer)
		time.Sleep(time.Second)
		second := w.signIn(Viewer)
		time.Sleep(time.Second)
		for range maxSessions - 1 {
			w.signIn(Viewer)
		}
		if w.signedIn(first) || !w.signedIn(second) || len(w.access.sessions) != maxSessions+1 {
			t.Errorf("wrong sessions at the limit: %d are open", len(w.access.sessions))
		}
		if !w.signedIn(other) {
			t.Error("sessions of one credential ended a session of another")
		}
		w.access.Close()
	})
}

func TestFailuresFromManyAddressesNeedBoundedMemoryAndStillCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter()
		for i := range 3 * maxAddresses {
			tooMany := l.failed(fmt.Sprint("host-", i))
			if tooMany != (i >= allBurst) || len(l.of) > maxAddresses {
				t.Fatalf("failure %d: limited %t, with %d addresses in memory", i+1, tooMany, len(l.of))
			}
		}
	})
}
