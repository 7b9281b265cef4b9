package forward

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/core/link"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

// The real types implement the interfaces.
var (
	_ Node                              = (*node.Node)(nil)
	_ interface{ Peer() link.Identity } = (*link.Conn)(nil)
	_ interface{ SetApart() }           = (*link.Conn)(nil)
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// memListener is a listener for in-memory connections.
type memListener struct {
	conns chan net.Conn
	once  sync.Once
	done  chan struct{}
}

func newMemListener() *memListener {
	return &memListener{conns: make(chan net.Conn), done: make(chan struct{})}
}

func (l *memListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *memListener) Close() error   { l.once.Do(func() { close(l.done) }); return nil }
func (l *memListener) Addr() net.Addr { return &net.TCPAddr{} }

// remover is a node that rejects all others as removed.
const remover = "remover"

var errRefused = errors.New("connection refused")

// dial connects to the listener. far may wrap the listener's end of the connection.
func (l *memListener) dial(ctx context.Context, far func(net.Conn) net.Conn) (net.Conn, error) {
	near, other := net.Pipe()
	select {
	case l.conns <- far(other):
		return near, nil
	case <-l.done:
		return nil, errRefused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// stream is a connection with an authenticated peer.
type stream struct {
	net.Conn
	peer link.Identity
}

// countedStream counts toward the admin streams of a node, as in core/link.
type countedStream struct {
	stream
	uncount func()
}

func (s countedStream) SetApart() { s.uncount() }

func (s countedStream) Close() error {
	s.uncount()
	return s.stream.Close()
}

func (s stream) Peer() link.Identity { return s.peer }

// member is an in-memory node with its console and its streams.
type member struct {
	t       *testing.T
	all     map[string]*member
	id      string
	web     *memListener // connections of browsers
	streams *memListener // streams of other nodes
	admin   slots        // those of them that are not set apart
	forward *Forwarder
	ended   chan struct{}    // closed to end the users' sessions
	extra   http.HandlerFunc // handles paths below /api/v1/x/; may be nil

	snapshots http.HandlerFunc // saves and restores; may be nil

	mu       sync.Mutex
	state    node.State
	dials    int
	received []request // by its local handler
}

// request is a request that the node answered itself.
type request struct {
	who         User
	method      string
	path        string
	body        string
	header      http.Header
	forwardedBy string // the node that forwarded it
}

// State and DialAdmin implement Node.
func (m *member) State() node.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

func (m *member) DialAdmin(ctx context.Context, p replica.Member) (net.Conn, error) {
	m.mu.Lock()
	m.dials++
	m.mu.Unlock()
	to := m.all[p.ID]
	if p.ID == remover {
		return nil, link.ErrRemoved
	}
	if to == nil {
		return nil, errRefused
	}
	if !to.admin.take(link.MaxAdmin) {
		return nil, link.ErrRefused
	}
	return to.streams.dial(ctx, func(c net.Conn) net.Conn {
		return countedStream{stream{c, link.Identity{ID: m.id}}, sync.OnceFunc(to.admin.release)}
	})
}

func peerOf(id string) replica.Member {
	return replica.Member{ID: id, Raft: id + ":1", Client: id + ":2", Admin: id + ":3"}
}

// follow sets the leader that a node knows, which may be itself; "" for none.
func (m *member) follow(leader string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = node.State{Clustered: true, ID: m.id, Role: replica.Follower}
	switch leader {
	case "":
	case m.id:
		m.state.Role, m.state.Leader = replica.Leader, peerOf(leader)
	default:
		m.state.Leader = peerOf(leader)
	}
}

func (m *member) dialled() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.dials
}

func (m *member) requests() []request {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]request(nil), m.received...)
}

type whoKey struct{}

func whoOf(ctx context.Context) User {
	who, _ := ctx.Value(whoKey{}).(User)
	return who
}

func withWho(ctx context.Context, who User) context.Context {
	return context.WithValue(ctx, whoKey{}, who)
}

// authenticate replaces admin/access. It accepts the credential "Bearer NAME:ROLE".
func authenticate(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "default-src 'none'")
		who := User{Role: RoleNone, Address: r.RemoteAddr}
		if credential, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
			who.Name, who.Role, _ = strings.Cut(credential, ":")
		}
		next.ServeHTTP(w, r.WithContext(withWho(r.Context(), who)))
	})
}

// local returns the node's own handler. It records all requests and answers with the node's ID.
func (m *member) local() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v1/feed", m.echo)
	mux.HandleFunc("GET /api/v1/events", m.events)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if m.snapshots != nil && kindOf(r) == snapshot {
			m.snapshots(w, r)
			return
		}
		body, err := io.ReadAll(r.Body)
		from, _ := ForwardedBy(r.Context())
		one := request{whoOf(r.Context()), r.Method, r.URL.RequestURI(), string(body), r.Header, from}
		m.mu.Lock()
		m.received = append(m.received, one)
		m.mu.Unlock()
		if m.extra != nil && strings.HasPrefix(r.URL.Path, "/api/v1/x/") {
			m.extra(w, r)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if one.who.Role == "" || one.who.Role == RoleNone {
			http.Error(w, "unauthenticated", http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Security-Policy", "default-src 'none'")
		http.SetCookie(w, &http.Cookie{Name: "c", Value: m.id})
		io.WriteString(w, m.id)
	})
	return mux
}

// echo is a feed that sends the user's name and then repeats each message.
func (m *member) echo(w http.ResponseWriter, r *http.Request) {
	up := websocket.Upgrader{Subprotocols: []string{"ticketing.console.v2"}, CheckOrigin: func(r *http.Request) bool {
		return isForwarded(r.Context()) || r.Header.Get("Origin") == "http://console"
	}}
	c, err := up.Upgrade(w, r, w.Header())
	if err != nil {
		return
	}
	defer c.Close()
	who := whoOf(r.Context())
	c.WriteMessage(websocket.TextMessage, []byte(who.Name+" at "+m.id))
	for {
		kind, data, err := c.ReadMessage()
		if err != nil || string(data) == "drop" {
			return
		}
		if string(data) == "bye" {
			c.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(4001, "bye"), noDeadline)
			return
		}
		c.WriteMessage(kind, data)
	}
}

// events sends one line and then waits until the client disconnects.
func (m *member) events(w http.ResponseWriter, r *http.Request) {
	io.WriteString(w, "{\"node\":\""+m.id+"\"}\n")
	w.(http.Flusher).Flush()
	<-r.Context().Done()
}

// cluster starts nodes for the duration of the test. The first one is the leader.
func cluster(t *testing.T, ids ...string) map[string]*member {
	all := make(map[string]*member)
	for _, id := range ids {
		m := &member{t: t, all: all, id: id, web: newMemListener(), streams: newMemListener(), ended: make(chan struct{})}
		m.follow(ids[0])
		all[id] = m
	}
	for _, m := range all {
		m.start()
	}
	return all
}

func (m *member) start() {
	m.forward = New(Config{
		Node:     m,
		User:     func(r *http.Request) User { return whoOf(r.Context()) },
		WithUser: withWho,
		CheckOrigin: func(r *http.Request) bool {
			return r.Header.Get("Origin") == "http://console"
		},
		Ended: func(*http.Request) <-chan struct{} { return m.ended },
	})
	local := m.local()
	server := http.Server{Handler: authenticate(m.forward.Handler(local)), ReadTimeout: idleTime / 10, WriteTimeout: idleTime / 10}
	served := make(chan error, 2)
	go func() { served <- server.Serve(m.web) }()
	go func() { served <- m.forward.Serve(m.streams, local) }()
	m.t.Cleanup(func() {
		m.forward.Close()
		server.Close()
		time.Sleep(time.Second) // net/http waits before it closes a connection with an unread body
		synctest.Wait()
		for range 2 {
			if err := <-served; err != nil && !errors.Is(err, http.ErrServerClosed) {
				m.t.Errorf("%s: %v", m.id, err)
			}
		}
	})
}

// reply is the answer that a browser or script receives.
type reply struct {
	status int
	header http.Header
	body   string
	err    error
}

// problem is an error of the API.
type problem struct {
	Code, Message, Hint string
	Leader              *struct{ ID, Client, Admin string }
}

func (a reply) problem(t *testing.T) problem {
	t.Helper()
	var body struct{ Error problem }
	if err := json.Unmarshal([]byte(a.body), &body); err != nil || a.header.Get("Content-Type") != "application/json" {
		t.Errorf("got %d %q: %v", a.status, a.body, err)
	}
	return body.Error
}

// browser returns an HTTP client for the node's console. Its connections are closed at the end of
// the test.
func (m *member) browser() *http.Client {
	transport := &http.Transport{DialContext: m.dialWeb}
	m.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func (m *member) dialWeb(ctx context.Context, _, _ string) (net.Conn, error) {
	return m.web.dial(ctx, func(c net.Conn) net.Conn { return c })
}

func (m *member) ask(method, path string, body io.Reader, change ...func(*http.Request)) reply {
	m.t.Helper()
	req, err := http.NewRequest(method, "http://console"+path, body)
	if err != nil {
		m.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer alice:operator")
	for _, f := range change {
		f(req)
	}
	res, err := m.browser().Do(req)
	if err != nil {
		return reply{err: err}
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	return reply{res.StatusCode, res.Header, string(data), err}
}

// watch opens a feed on the node and returns it with its first message.
func (m *member) watch() (*websocket.Conn, string) {
	m.t.Helper()
	d := websocket.Dialer{NetDialContext: m.dialWeb, Subprotocols: []string{"ticketing.console.v2"}}
	c, res, err := d.DialContext(context.Background(), "ws://console/api/v1/feed", http.Header{
		"Authorization": {"Bearer alice:operator"}, "Origin": {"http://console"},
	})
	if err != nil {
		m.t.Fatalf("cannot open a feed: %v, %v", err, res)
	}
	m.t.Cleanup(func() { c.Close() })
	if c.Subprotocol() != "ticketing.console.v2" {
		m.t.Errorf("subprotocol: got %q", c.Subprotocol())
	}
	_, data, err := c.ReadMessage()
	if err != nil {
		m.t.Fatal(err)
	}
	return c, string(data)
}
