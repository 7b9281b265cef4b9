package access

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// This prevents DNS rebinding, where another site's name resolves to this server.
func TestForeignHostNamesAreRejected(t *testing.T) {
	local := newTestServer(t, Config{Local: true, Hosts: []string{"box.example"}})
	open := newTestServer(t, Config{TLS: true, Hosts: []string{"locks.example", "*.corp.example"}})
	for _, test := range []struct {
		host        string
		local, open bool
	}{
		{"localhost", true, true}, {"LOCALHOST:1", true, true}, {"127.0.0.1:5280", true, true}, {"127.8.9.1", true, true}, {"[::1]:5280", true, true}, {"[::1]", true, true},
		{"10.0.0.1:5280", false, true}, {"[2001:db8::1]:443", false, true}, {"0.0.0.0:5280", false, true},
		{"box.example:5280", true, false}, {"BOX.example", true, false}, {"locks.example", false, true},
		{"evil.example", false, false}, {"localhost.evil.example", false, false}, {"127.0.0.1.evil.example", false, false}, {"localhost@evil.example", false, false},
		{"n1.corp.example:5280", false, true}, {"N1.Corp.Example", false, true}, {"corp.example", false, false}, {".corp.example", false, false},
		{"a.n1.corp.example", false, false}, {"n1corp.example", false, false}, {"n1.corp.example.evil.example", false, false},
		{"", false, false}, {"[::1", false, false}, {"localhost:5280:5280", false, false},
		{"[localhost:1]:5280", false, false}, {"[127.0.0.1:1]:5280", false, false},
	} {
		for w, want := range map[*testServer]bool{local: test.local, open: test.open} {
			answer := w.ask("GET", "/who", "", func(r *http.Request) { r.Host = test.host })
			if answered := answer.Code != http.StatusForbidden; answered != want {
				t.Errorf("Host %q (local %v) got status %d", test.host, w == local, answer.Code)
			}
		}
	}
}

// Health checks of load balancers may use HTTP/1.0 without a Host header.
func TestHTTP10NeedsNoHost(t *testing.T) {
	w := newTestServer(t, Config{})
	for host, want := range map[string]int{"": http.StatusUnauthorized, "evil.example": http.StatusForbidden} {
		answer := w.ask("GET", "/who", "", func(r *http.Request) { r.Host, r.Proto, r.ProtoMinor = host, "HTTP/1.0", 0 })
		if answer.Code != want {
			t.Errorf("Host %q: got status %d, want %d", host, answer.Code, want)
		}
	}
}

func TestCrossOriginRequestsAreRejected(t *testing.T) {
	w := newTestServer(t, Config{})
	cookie := w.signIn(Viewer)
	for _, test := range []struct {
		header, value string
		refused       bool
	}{
		{"Sec-Fetch-Site", "same-origin", false}, {"Sec-Fetch-Site", "none", false}, {"Sec-Fetch-Site", "cross-site", true}, {"Sec-Fetch-Site", "same-site", true},
		{"Origin", "http://localhost:5280", false}, {"Origin", "http://localhost:5281", true}, {"Origin", "https://evil.example", true}, {"Origin", "null", true},
		{"X-Nothing", "", false},
	} {
		answer := w.ask("POST", "/who", "", withSession(cookie), withHeader(test.header, test.value))
		if refused := answer.Code == http.StatusForbidden; refused != test.refused {
			t.Errorf("%s: %s got status %d", test.header, test.value, answer.Code)
		}
	}
	if answer := w.ask("GET", "/who", "", withSession(cookie), withHeader("Sec-Fetch-Site", "cross-site")); answer.Code != http.StatusOK {
		t.Errorf("cross-site GET: got status %d, want 200", answer.Code)
	}
}

// Browsers may open a WebSocket only from a page of this server. Other programs need a token.
func TestWebSocketOrigins(t *testing.T) {
	w := newTestServer(t, Config{Hosts: []string{"locks.example"}})
	for _, test := range []struct {
		host, origin string
		via          string
		want         bool
	}{
		{"localhost:5280", "http://localhost:5280", ViaSession, true},
		{"locks.example", "https://locks.example", ViaSession, true},
		{"localhost:5280", "http://localhost:5290", ViaSession, false},
		{"localhost:5280", "http://evil.example", ViaSession, false},
		{"evil.example", "http://evil.example", ViaSession, false},
		{"localhost:5280", "null", ViaSession, false},
		{"localhost:5280", "file://localhost:5280", ViaSession, false},
		{"localhost:5280", "", ViaSession, false},
		{"localhost:5280", "", ViaBearer, true},
	} {
		r := httptest.NewRequest("GET", "/api/v1/feed", nil)
		r.Host = test.host
		if test.origin != "" {
			r.Header.Set("Origin", test.origin)
		}
		r = r.WithContext(WithUser(r.Context(), User{Role: Viewer, Via: test.via}))
		if got := w.access.CheckOrigin(r); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

// Browsers hide the response to a rejected WebSocket, so the console asks for the reason in a plain request.
func TestAProbeLearnsWhyItsOriginIsRejected(t *testing.T) {
	w := newTestServer(t, Config{})
	cookie := w.signIn(Viewer)
	for origin, want := range map[string]bool{"http://localhost:5280": false, "http://proxy.example": true} {
		answer := w.ask("GET", "/who", "", withSession(cookie), withHeader(probeHeader, origin))
		if got := strings.Contains(answer.Body.String(), "the server received the host"); got != want {
			t.Errorf("%s: got status %d and %s", origin, answer.Code, answer.Body)
		}
	}
}

// A server with TLS rejects WebSockets from pages without TLS, because an attacker could have modified them.
func TestWebSocketOriginsWithTLS(t *testing.T) {
	w := newTestServer(t, Config{TLS: true, Hosts: []string{"locks.example"}})
	for origin, want := range map[string]bool{"https://locks.example": true, "http://locks.example": false} {
		r := httptest.NewRequest("GET", "/api/v1/feed", nil)
		r.Host = "locks.example"
		r.Header.Set("Origin", origin)
		if got := w.access.CheckOrigin(r.WithContext(WithUser(r.Context(), User{Role: Viewer, Via: ViaSession}))); got != want {
			t.Errorf("%s: got %v", origin, got)
		}
	}
}

func TestSecurityHeaders(t *testing.T) {
	w := newTestServer(t, Config{})
	for _, path := range []string{"/who", "/nothing", "/api/v1/session"} {
		h := w.ask("GET", path, "").Header()
		for name, want := range map[string]string{
			"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'self'",
			"X-Content-Type-Options":  "nosniff", "Referrer-Policy": "no-referrer",
		} {
			if got := h.Get(name); got != want {
				t.Errorf("%s: %s: got %q", path, name, got)
			}
		}
	}
}

func TestInvalidSignIns(t *testing.T) {
	w := newTestServer(t, Config{})
	for body, status := range map[string]int{
		``: 400, `x`: 400, `{"token":7}`: 400, `{"token":"a","more":1}`: 400, `{"token":"` + strings.Repeat("x", 2000) + `"}`: 400, `{}`: 401,
		`{"token":"` + w.tokens[Metrics] + `"}`: 401, // this role can't use the console
	} {
		if answer := w.ask("POST", "/api/v1/session", body); answer.Code != status || len(answer.Result().Cookies()) > 0 {
			t.Errorf("%.40s got status %d, want %d", body, answer.Code, status)
		}
	}
}

func TestAWrongTokenIsNotAMissingSignIn(t *testing.T) {
	w := newTestServer(t, Config{})
	wrong, missing := w.ask("GET", "/who", "", withToken("tka_x")).Body.String(), w.ask("GET", "/who", "").Body.String()
	if !strings.Contains(wrong, "invalid or expired admin token") || !strings.Contains(missing, "not signed in") {
		t.Errorf("got %s for a wrong token, and %s without one", wrong, missing)
	}
}
