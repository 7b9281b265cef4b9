package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The browser gives the session's cookie to a server on another port, which can do nothing with it.
func TestTheCookieThatAnotherPortReceivesOpensNothing(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["admin"])

	cookies := make(chan string, 1)
	neighbor := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			cookies <- r.Header.Get("Cookie")
		}
		fmt.Fprintf(to, `<!doctype html><a href="%s/#/keys">link in a chat</a>`, s.AdminURL)
	}))
	defer neighbor.Close()
	other := w.another()
	other.open(neighbor.URL)
	cookie := <-cookies
	if stored := eval[int](other, "localStorage.length"); !strings.HasPrefix(cookie, "ticketing-") || stored != 0 {
		t.Fatalf("the other port got the cookie %q and %d stored values", cookie, stored)
	}

	replay := func(method, path string) int {
		r, _ := http.NewRequest(method, s.AdminURL+path, nil) // the URL is valid
		r.Header = http.Header{"Cookie": {cookie}, "Origin": {s.AdminURL}}
		if path == "/api/v1/feed" {
			r.Header.Set("Connection", "Upgrade")
			r.Header.Set("Upgrade", "websocket")
			r.Header.Set("Sec-WebSocket-Version", "13")
			r.Header.Set("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
		}
		answer, err := (&http.Client{Timeout: testenv.Patience}).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.StatusCode
	}
	for _, route := range []string{
		"GET /api/v1/session", "GET /api/v1/audit", "GET /api/v1/feed", "GET /api/v1/events", "GET /debug/pprof/",
		"GET /debug/support/log.txt", "POST /api/v1/session/link", "POST /api/v1/actions/download-backup",
	} {
		method, path, _ := strings.Cut(route, " ")
		if status := replay(method, path); status != http.StatusUnauthorized {
			t.Errorf("%s: got status %d, want 401", route, status)
		}
	}
	replay(http.MethodDelete, "/api/v1/session")

	t.Log("a link from another site opens in a new tab without a sign-in, and can't replace the secret")
	const isLive = "document.querySelector('.frame[data-feed=open]')"
	other.expects("/api/v1/session")
	other.open(s.AdminURL + "/#/signin?secret=wrong")
	other.await(isLive)
	other.open(strings.Replace(neighbor.URL, "127.0.0.1", "localhost", 1) + "/chat")
	other.leaveBy("document.querySelector('a').click()", isLive+" && location.hash === '#/keys'")
}

// A sign-in keeps the page's secret, so a viewer who had planted one would get an admin's session with its cookie.
func TestALinkCannotPlantTheSecretOfAnotherUsersSession(t *testing.T) {
	t.Parallel()
	s, tokens := startSingle(t)
	w := openTab(t)
	w.signIn(s, tokens["viewer"])
	const stored = "localStorage.getItem('ticketing-session /') ?? ''"
	secret := eval[string](w, stored)
	if secret == "" {
		t.Fatal("the page has no secret")
	}

	other := w.another()
	other.expects("/api/v1/session", "favicon.ico") // /livez names no icon
	w.open("about:blank")
	other.open(s.AdminURL + "/livez")
	other.do(evaluate("localStorage.clear()"))
	other.open(s.AdminURL + "/#/signin?secret=" + secret)
	other.await("document.querySelector('main.signin, .frame')")
	if eval[string](other, stored) != "" {
		t.Error("the page has kept the viewer's secret")
	}
}
