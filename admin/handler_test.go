package admin

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/fstest"
	"time"

	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/admin/access"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// localServer returns a server on loopback with the given readiness.
func localServer(ready error) *Server {
	return serverOf(Config{Local: true, Ready: func() error { return ready }})
}

// serverOf returns a server with this configuration and simple handlers.
func serverOf(c Config) *Server {
	c.Metrics = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, "ticketing_ready 1\n") })
	c.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, "the API") })
	c.Files = fstest.MapFS{
		"index.html": {Data: []byte("<title>console</title>")}, "js/app.js": {Data: []byte("run()")}, "css/a.css": {Data: []byte("a{}")},
	}
	if c.Access == nil {
		c.Access = access.New(access.Config{Local: c.Local})
	}
	return New(c)
}

// A node that catches up must not decide about a request before it has the newer credentials.
func TestARequestIsAnsweredOnlyAfterItsDelay(t *testing.T) {
	answer := httptest.NewRecorder()
	delayed := false
	s := serverOf(Config{Delay: func(*http.Request) {
		delayed = true
		if answer.Body.Len() > 0 {
			t.Errorf("answered before the delay: %s", answer.Body)
		}
	}})

	request := httptest.NewRequest("GET", "http://localhost/debug/pprof/", nil)
	s.handler().ServeHTTP(answer, request)
	if !delayed || answer.Code != http.StatusUnauthorized {
		t.Errorf("delayed: %v, status %d", delayed, answer.Code)
	}
}

func TestRoutes(t *testing.T) {
	unready := errors.New("no leader is known")
	for _, test := range []struct {
		method, path string
		ready        error
		status       int
		body         string
	}{
		{"GET", "/metrics", nil, 200, "ticketing_ready 1\n"},
		{"GET", "/metrics", unready, 200, "ticketing_ready 1\n"},
		{"GET", "/livez", nil, 200, "ok\n"},
		{"GET", "/livez", unready, 200, "ok\n"},
		{"HEAD", "/livez", nil, 200, "ok\n"}, // a real connection sends no body
		{"GET", "/readyz", nil, 200, "ok\n"},
		{"GET", "/readyz", unready, 503, "no leader is known\n"},
		{"GET", "/readyz", errors.Join(unready, errors.New("no disk")), 503, "no leader is known; no disk\n"},
		{"GET", "/", nil, 200, "<title>console</title>"},
		{"GET", "/js/app.js", nil, 200, "run()"},
		{"GET", "/js/", nil, 404, ""},
		{"GET", "/../index.html", nil, 307, ""},
		{"POST", "/", nil, 405, ""},
		{"GET", "/api/v1/keys", nil, 200, "the API"},
		{"GET", "/metrics/", nil, 404, ""},
		{"GET", "/debug/pprof/", nil, 401, ""},
		{"GET", "/debug/pprof/profile", nil, 401, ""},
		{"POST", "/metrics", nil, 405, ""},
		{"DELETE", "/livez", nil, 405, ""},
	} {
		answer := httptest.NewRecorder()
		localServer(test.ready).handler().ServeHTTP(answer, httptest.NewRequest(test.method, "http://localhost"+test.path, nil))
		if answer.Code != test.status || test.body != "" && answer.Body.String() != test.body {
			t.Errorf("%s %s got %d %q, want %d %q", test.method, test.path, answer.Code, answer.Body, test.status, test.body)
		}
		if answer.Header().Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s %s: the X-Content-Type-Options header is missing", test.method, test.path)
		}
		isStatic := test.path == "/js/app.js"
		if got := answer.Header().Get("Cache-Control"); got != "no-store" && !isStatic {
			t.Errorf("%s %s: got Cache-Control %q", test.method, test.path, got)
		}
	}
}

func TestOnlyTheQueryMakesReadinessNeedAVote(t *testing.T) {
	for _, test := range []struct {
		path   string
		ready  error
		votes  bool
		status int
	}{
		{"/readyz", nil, false, 200},
		{"/readyz?voter", nil, false, 503},
		{"/readyz?voter", nil, true, 200},
		{"/readyz?voter", errors.New("no leader"), true, 503},
	} {
		s := serverOf(Config{Local: true, Ready: func() error { return test.ready }, Votes: func() bool { return test.votes }})
		answer := httptest.NewRecorder()
		s.handler().ServeHTTP(answer, httptest.NewRequest("GET", "http://localhost"+test.path, nil))
		if answer.Code != test.status {
			t.Errorf("%+v: got %d %q", test, answer.Code, answer.Body)
		}
	}
}

// This prevents DNS rebinding: another site's name that resolves to this server is rejected.
func TestForeignHostNamesAreRejected(t *testing.T) {
	for _, test := range []struct {
		host     string
		accepted bool
	}{
		{"localhost", true},
		{"localhost:5280", true},
		{"LOCALHOST:1", true},
		{"127.0.0.1", true},
		{"127.0.0.1:5280", true},
		{"127.8.9.1:5280", true},
		{"[::1]", true},
		{"[::1]:5280", true},
		{"", false},
		{"evil.example", false},
		{"evil.example:5280", false},
		{"localhost.evil.example", false},
		{"127.0.0.1.evil.example", false},
		{"localhost@evil.example", false},
		{"0.0.0.0:5280", false},
		{"[::]:5280", false},
		{"10.0.0.1:5280", false},
		{"[::1", false},
		{"localhost:5280:5280", false},
	} {
		for _, path := range []string{"/metrics", "/livez", "/readyz", "/other"} {
			request := httptest.NewRequest("GET", path, nil)
			request.Host = test.host
			answer := httptest.NewRecorder()
			localServer(nil).handler().ServeHTTP(answer, request)
			refused := answer.Code == http.StatusForbidden
			if refused == test.accepted {
				t.Errorf("%s of Host %q got status %d", path, test.host, answer.Code)
			}
		}
	}
}

// On an address that other machines can reach, metrics and profiles need a credential. Health
// checks don't, but they give no reason.
func TestRemoteClientsNeedCredentials(t *testing.T) {
	tokens := map[access.Role]string{}
	var list []access.Credential
	for role := access.Metrics; role <= access.Admin; role++ {
		token, c, err := access.NewCredential(role.String(), role, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		tokens[role], list = token, append(list, c)
	}
	a := access.New(access.Config{Credentials: list, TLS: true, Suffix: "n1"})
	defer a.Close()
	h := serverOf(Config{Access: a, Ready: func() error { return errors.New("no leader is known") }}).handler()
	for _, test := range []struct {
		path   string
		role   access.Role
		status int
		body   string
	}{
		{"/livez", access.None, 200, "ok\n"},
		{"/readyz", access.None, 503, "not ready\n"},
		{"/readyz", access.Metrics, 503, "no leader is known\n"},
		{"/metrics", access.None, 401, ""},
		{"/metrics", access.Metrics, 200, "ticketing_ready 1\n"},
		{"/metrics", access.Viewer, 200, "ticketing_ready 1\n"},
		{"/debug/pprof/cmdline", access.Operator, 403, ""},
		{"/debug/pprof/goroutine?debug=1", access.Admin, 200, ""},
		{"/", access.None, 200, "<title>console</title>"},
	} {
		r := httptest.NewRequest("GET", "https://10.0.0.1"+test.path, nil)
		if token := tokens[test.role]; token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, r)
		if answer.Code != test.status || test.body != "" && answer.Body.String() != test.body {
			t.Errorf("%s for %v got %d %q", test.path, test.role, answer.Code, answer.Body)
		}
	}
}

func TestUnchangedFilesAreNotSentAgain(t *testing.T) {
	h := localServer(nil).handler()
	first := httptest.NewRecorder()
	h.ServeHTTP(first, httptest.NewRequest("GET", "http://localhost/js/app.js", nil))
	tag := first.Header().Get("ETag")
	if tag == "" || first.Header().Get("Cache-Control") != "no-cache" || first.Header().Get("Content-Type") != "text/javascript; charset=utf-8" {
		t.Fatalf("%v", first.Header())
	}
	r := httptest.NewRequest("GET", "http://localhost/js/app.js", nil)
	r.Header.Set("If-None-Match", tag)
	again := httptest.NewRecorder()
	h.ServeHTTP(again, r)
	if again.Code != http.StatusNotModified {
		t.Errorf("got status %d, want 304", again.Code)
	}
}

func TestFilesAreCompressedForClientsThatAcceptIt(t *testing.T) {
	h := localServer(nil).handler()
	tags := map[string]bool{}
	for accepted, want := range map[string]string{"gzip, deflate, br": "gzip", "": "", "br": "", "gzip;q=0": ""} {
		r := httptest.NewRequest("GET", "http://localhost/js/app.js", nil)
		r.Header.Set("Accept-Encoding", accepted)
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, r)
		if got := answer.Header(); got.Get("Content-Encoding") != want || got.Get("Vary") != "Accept-Encoding" {
			t.Fatalf("%q: got the headers %v", accepted, got)
		}
		tags[answer.Header().Get("ETag")] = true

		var body io.Reader = answer.Body
		if want == "gzip" {
			unzipped, err := gzip.NewReader(body)
			if err != nil {
				t.Fatal(err)
			}
			body = unzipped
		}
		if text, err := io.ReadAll(body); string(text) != "run()" || err != nil {
			t.Errorf("%q: got %q, %v", accepted, text, err)
		}
	}
	if len(tags) != 2 {
		t.Errorf("got the ETags %v, want one for each encoding", tags)
	}
}

// Only administrators may send large requests, and only updates.
func TestLargeRequestsAreRejected(t *testing.T) {
	tokens := map[access.Role]string{}
	var list []access.Credential
	for _, role := range []access.Role{access.Operator, access.Admin} {
		token, c, err := access.NewCredential(role.String(), role, time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		list, tokens[role] = append(list, c), token
	}
	s := serverOf(Config{Access: access.New(access.Config{Credentials: list})})
	defer s.config.Access.Close()
	s.config.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
	})
	for _, test := range []struct {
		path   string
		role   access.Role
		status int
	}{
		{"/api/v1/actions/configure-appliance", access.Admin, 200}, {"/api/v1/actions/restore-snapshot", access.Admin, 200},
		{uploads[0], access.Admin, 200}, {uploads[0], access.Operator, 413}, {uploads[0], access.None, 413}, {"/api/v1/actions/drain", access.Admin, 413},
	} {
		r := httptest.NewRequest("POST", "http://localhost"+test.path, bytes.NewReader(make([]byte, bodyMax+1)))
		if test.role != access.None {
			r.Header.Set("Authorization", "Bearer "+tokens[test.role])
		}
		answer := httptest.NewRecorder()
		s.handler().ServeHTTP(answer, r)
		if answer.Code != test.status {
			t.Errorf("%s as %v: got status %d, want %d", test.path, test.role, answer.Code, test.status)
		}
	}
}
