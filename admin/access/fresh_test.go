package access

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/openidtest"
)

func (w *testServer) freshFor(change func(*http.Request)) (left time.Duration) {
	r := httptest.NewRequest("GET", consoleURL, nil)
	change(r)
	measure := func(_ http.ResponseWriter, r *http.Request) { left = FreshFor(r.Context()) }
	w.access.Handler(http.HandlerFunc(measure)).ServeHTTP(httptest.NewRecorder(), r)
	return left
}

func TestASignInIsFreshForFiveMinutesOnAllNodes(t *testing.T) {
	inCluster(t, func(t *testing.T, _ *testCluster, a, b *testServer) {
		session := withSession(a.signIn(Admin))
		for _, want := range []time.Duration{3 * time.Minute, time.Minute, 0} {
			pass(2 * time.Minute)
			if home, other := a.freshFor(session), b.freshFor(session); home != want || other != want {
				t.Errorf("got %v and %v, want %v", home, other, want)
			}
		}
		if a.freshFor(withToken(a.tokens[Admin])) == 0 || a.freshFor(withToken("wrong")) != 0 {
			t.Error("a request must be fresh only with a valid admin token")
		}
	})
}

func TestOnlyAnAuthenticationAtTheProviderIsFresh(t *testing.T) {
	p := openidtest.Start(t)
	w := nodeOf(t, p, Config{})
	now := time.Now().Unix()
	for _, test := range []struct {
		prompt   string
		authTime any
		want     bool
	}{
		{"login", now, true},
		{"login", now + 30, true},
		{"login", now - 3600, false}, // the browser has removed the prompt
		{"login", now * 1000, false},
		{"login", nil, false},
		{"silent", now, false},
		{"", now, false},
	} {
		started := w.ask("POST", "/api/v1/session/provider/start", fmt.Sprintf(`{"console":%q,"prompt":%q}`, consoleURL, test.prompt))
		var form struct{ URL string }
		if err := json.Unmarshal(started.Body.Bytes(), &form); err != nil {
			t.Fatal(err)
		}
		asksAgain := strings.Contains(form.URL, "max_age=300") && strings.Contains(form.URL, "prompt=login")
		_, cookie := w.finish(trip{started.Result().Cookies()[0], p.Authorize(form.URL, claims{"sub": "root", "auth_time": test.authTime})})
		isFresh := w.freshFor(withSession(cookie)) > 0
		if isFresh != test.want || asksAgain != (test.prompt == "login") {
			t.Errorf("%+v: fresh is %v after %s", test, isFresh, form.URL)
		}
	}
}
