package admin

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/internal/base/loopback"
)

func TestInsecureServerListensOnlyOnLoopback(t *testing.T) {
	for _, test := range []struct {
		addr    string
		secured bool
		refused bool
	}{
		{"127.0.0.1:0", false, false},
		{"localhost:0", false, false},
		{"127.8.9.1:0", false, false},
		{":0", false, true},
		{"0.0.0.0:0", false, true},
		{"[::]:0", false, true},
		{"192.0.2.1:0", false, true},
		{"node.example:0", false, true},
		{"0.0.0.0:0", true, false},
		{":0", true, false},
	} {
		ln, err := Listen(t.Context(), test.addr, test.secured)
		if err == nil {
			if local := loopback.Is(ln.Addr().String()); local == test.secured {
				t.Errorf("%s: on loopback: %v", test.addr, local)
			}
			ln.Close()
		}
		if refused := errors.Is(err, ErrExposed); refused != test.refused || err != nil && !refused {
			t.Errorf("%s: %v", test.addr, err)
		}
	}
	if _, err := Listen(t.Context(), "no port", false); err == nil {
		t.Error("Listen accepted an invalid address")
	}
}

// serve starts a server on a free port. The channel receives the result of Serve.
func serve(t *testing.T, s *Server) (addr string, served <-chan error) {
	t.Helper()
	ln, err := Listen(t.Context(), "127.0.0.1:0", false)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ln) }()
	return ln.Addr().String(), ended
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	// This fails before slow requests can time out and free their connections.
	client := http.Client{Timeout: requestTimeout / 2, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

func TestServeUntilShutdown(t *testing.T) {
	s := localServer(nil)
	addr, served := serve(t, s)
	if status, body := get(t, "http://"+addr+"/metrics"); status != 200 || body != "ticketing_ready 1\n" {
		t.Errorf("got %d %q", status, body)
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	if err := <-served; err != nil {
		t.Errorf("Serve: %v", err)
	}
	if nc, err := net.Dial("tcp", addr); err == nil {
		nc.Close()
		t.Error("the server still listens after Shutdown")
	}
}

func TestShutdownAbortsRequestsWhenContextEnds(t *testing.T) {
	begun, cut := make(chan struct{}), make(chan struct{})
	s := New(Config{Access: access.New(access.Config{Local: true}), Local: true, API: http.NotFoundHandler(), Ready: func() error { return nil }, Metrics: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(begun)
		<-r.Context().Done()
		close(cut)
	})})
	addr, served := serve(t, s)
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	io.WriteString(nc, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
	<-begun
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Shutdown(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Shutdown: %v", err)
	}
	<-cut
	if err := <-served; err != nil {
		t.Errorf("Serve: %v", err)
	}
}

func TestLargeHeadersAreRejected(t *testing.T) {
	s := localServer(nil)
	addr, served := serve(t, s)
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	// The server may answer and close the connection before the whole header is sent.
	io.WriteString(nc, "GET /livez HTTP/1.1\r\nHost: localhost\r\nX: "+strings.Repeat("x", 2*headerMax)+"\r\n\r\n")
	answer, err := http.ReadResponse(bufio.NewReader(nc), nil)
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("got status %d, want 431", answer.StatusCode)
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	<-served
}

// flood opens unauthenticated connections that each send a part of a request. They stay open until the test ends.
func flood(t *testing.T, addr string, count int) {
	t.Helper()
	for range count {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			continue // the server may be busy with the others
		}
		t.Cleanup(func() { nc.Close() })
		io.WriteString(nc, "POST /api/v1/session HTTP/1.1\r\nHost: localhost\r\nContent-Length: 50\r\n\r\n{")
	}
}

// Unauthenticated connections with incomplete requests must not block health checks or end a user's
// connection.
func TestUnauthenticatedConnectionsDontBlockOthers(t *testing.T) {
	token, credential, err := access.NewCredential("alice", access.Viewer, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	s := serverOf(Config{Ready: func() error { return nil }, Access: access.New(access.Config{Credentials: []access.Credential{credential}})})
	addr, served := serve(t, s)
	user := http.Client{Transport: &http.Transport{MaxConnsPerHost: 1}}
	var used []bool
	ask := func() {
		trace := httptrace.ClientTrace{GotConn: func(i httptrace.GotConnInfo) { used = append(used, i.Reused) }}
		req, _ := http.NewRequestWithContext(httptrace.WithClientTrace(t.Context(), &trace), http.MethodGet, "http://"+addr+"/metrics", nil)
		req.Header.Set("Authorization", "Bearer "+token)
		answer, err := user.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, answer.Body)
		answer.Body.Close()
	}
	ask()
	flood(t, addr, 1000)
	for range 10 {
		if status, _ := get(t, "http://"+addr+"/livez"); status != http.StatusOK {
			t.Errorf("/livez: got status %d", status)
		}
	}
	ask()
	if !slices.Equal(used, []bool{false, true}) {
		t.Errorf("connection reuse by the authenticated client: got %v, want [false true]", used)
	}
	user.CloseIdleConnections()
	s.http.Close()
	<-served
}

func TestNewConnectionsAreProtectedAtTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &limitedListener{Listener: endless{}, max: 2}
		start := time.Now()
		var all []net.Conn
		for range 2 * p.max {
			c, err := p.Accept()
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, c)
		}
		if waited := time.Since(start); waited != minAge {
			t.Errorf("accepting twice the limit took %s, want %s", waited, minAge)
		}
		if p.open.Len() != p.max {
			t.Errorf("open connections: got %d, want %d", p.open.Len(), p.max)
		}
		for _, c := range all {
			c.Close()
		}
	})
}

// endless is a listener that accepts connections without end.
type endless struct{ net.Listener }

func (endless) Accept() (net.Conn, error) {
	nc, _ := net.Pipe()
	return nc, nil
}

func TestWhichConnectionIsClosedAtTheLimit(t *testing.T) {
	one, other := net.Pipe()
	defer one.Close()
	defer other.Close()
	p := &limitedListener{max: 4}
	var all []*conn
	for range p.max {
		c := &conn{Conn: one, in: p, authenticated: true}
		c.entry = p.open.PushBack(c)
		all = append(all, c)
	}
	if p.leastNeeded() != all[0] {
		t.Error("all are active: want the oldest one")
	}
	setIdle(all[2], http.StateIdle)
	setIdle(all[3], http.StateIdle)
	if p.leastNeeded() != all[2] {
		t.Error("want the oldest idle one")
	}
	setIdle(all[2], http.StateActive)
	if p.leastNeeded() != all[3] {
		t.Error("want the idle one, got an active one")
	}
	all[1].authenticated = false
	if p.leastNeeded() != all[1] {
		t.Error("want the unauthenticated one")
	}
	for _, c := range all {
		c.Close()
		c.Close()
	}
	if p.open.Len() != 0 {
		t.Errorf("%d closed connections are still counted", p.open.Len())
	}
}

func TestTimeoutsAreSet(t *testing.T) {
	h := &localServer(nil).http
	if h.ReadHeaderTimeout <= 0 || h.ReadTimeout <= 0 || h.WriteTimeout <= 0 || h.IdleTimeout <= 0 || h.MaxHeaderBytes <= 0 {
		t.Errorf("a limit is missing: %+v %v %v %v %d", h.ReadHeaderTimeout, h.ReadTimeout, h.WriteTimeout, h.IdleTimeout, h.MaxHeaderBytes)
	}
}
