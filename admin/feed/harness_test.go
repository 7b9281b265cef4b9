package feed

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
	"go.uber.org/goleak"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/local"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a hub with a real lock service. It runs in a synctest bubble, so its connections are
// pipes.
type world struct {
	t        *testing.T
	service  *service.Service
	recorder *events.Recorder
	table    *table.Table
	hub      *Hub
	server   *http.Server
	ln       *pipes
	serving  atomic.Bool
	ended    chan struct{} // closing it ends all sessions
	origin   atomic.Bool
	session  *service.Session
	gone     chan struct{} // closed when the test is over
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, recorder: events.New(nil), ended: make(chan struct{}), ln: newPipes(), gone: make(chan struct{})}
	w.serving.Store(true)
	w.origin.Store(true)
	w.service = service.New(local.New(1), service.Config{Limits: service.DefaultLimits(), Observer: w.recorder})
	w.table = table.New(w.service)
	w.hub = New(Config{
		Table: w.table, Events: w.recorder, Stats: func() any { return map[string]int{"n": 1} },
		State:       func() (string, string, bool) { return "n1", "n1", w.serving.Load() },
		CheckOrigin: func(*http.Request) bool { return w.origin.Load() },
		Attend:      func(context.Context) (<-chan struct{}, func()) { return w.ended, func() {} },
	})
	w.server = &http.Server{Handler: http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		user := access.User{Name: r.Header.Get("User"), Role: access.Viewer}
		if user.Name == admin {
			user.Role = access.Admin
		}
		w.hub.ServeHTTP(to, r.WithContext(access.WithUser(r.Context(), user)))
	})}
	go w.server.Serve(w.ln)
	w.session = w.service.Open(nobody{}, lock.Holder{Name: "web", Addr: "h:1"})
	return w
}

func (w *world) close() {
	close(w.gone)
	w.hub.Close()
	w.server.Close()
	w.recorder.Close()
	w.table.Close()
	w.service.Leave(w.session)
	w.service.Close()
	synctest.Wait()
}

func (w *world) acquire(key string, wait time.Duration) {
	w.service.Acquire(w.session, service.Acquire{Key: key, Owner: 1, Wait: wait, Lease: time.Minute})
}

// nobody ignores the answers to a session.
type nobody struct{}

func (nobody) Deliver(service.Answer)        {}
func (nobody) Flush()                        {}
func (nobody) Leader(string)                 {}
func (nobody) End(service.EndReason, string) {}

// pipes is a listener for in-memory connections.
type pipes struct {
	arrivals chan net.Conn
	closed   chan struct{}
}

func newPipes() *pipes { return &pipes{make(chan net.Conn), make(chan struct{})} }

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.arrivals:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}
func (p *pipes) Close() error   { close(p.closed); return nil }
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }
func (p *pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	p.arrivals <- far
	return near, nil
}

// silent is the user of a console that doesn't read automatically.
const silent = "silent"

// admin is the only user with the role admin.
const admin = "admin"

// client is a console that handles the frames as web/ does.
type client struct {
	t         *testing.T
	w         *world
	socket    *websocket.Conn
	end       net.Conn
	reads     atomic.Bool
	resume    chan struct{}
	over      chan struct{} // closed when the connection ends
	epoch     string
	seq       uint64
	rows      map[string]table.Form
	now       map[string]int64 // the time of each row
	total     int
	matched   int
	events    []events.Form
	dropTimes [][2]int64 // from and to
	dropped   uint64
	stats     int
	resyncs   int
	byes      []string
	asked     int // requests since the last read
}

func (w *world) dial(user string) (*client, error) {
	c := &client{t: w.t, w: w, rows: map[string]table.Form{}, now: map[string]int64{}, resume: make(chan struct{}, 1), over: make(chan struct{})}
	d := websocket.Dialer{Subprotocols: []string{Protocol}, NetDialContext: w.ln.dial}
	socket, answer, err := d.Dial("ws://localhost/feed", http.Header{"User": {user}})
	if err != nil {
		if answer != nil {
			answer.Body.Close()
		}
		return nil, err
	}
	c.socket, c.end = socket, socket.NetConn()
	if user != silent {
		go c.pump()
	}
	return c, nil
}

func (w *world) connect(user string) *client {
	w.t.Helper()
	c, err := w.dial(user)
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

func (c *client) ask(v any) {
	c.t.Helper()
	if err := c.socket.WriteJSON(v); err != nil {
		c.t.Fatal(err)
	}
}

// subscribe selects keys. It reads from time to time, because the server closes a console that
// sends many requests but reads no answers.
func (c *client) subscribe(q table.Query, offset, limit int) {
	c.t.Helper()
	if c.asked == requestsMax {
		c.read(flushTime)
	}
	c.asked++
	c.ask(map[string]any{"type": "subscribe", "query": requestQuery{Query: q, Offset: offset, Limit: limit}, "events": true})
}

// read handles frames for some time. Between two calls, the client reads at most one frame.
func (c *client) read(d time.Duration) {
	c.asked = 0
	c.reads.Store(true)
	select {
	case c.resume <- struct{}{}:
	default:
	}
	time.Sleep(d)
	synctest.Wait()
	c.reads.Store(false)
}

// reading handles frames until the feed ends.
func (c *client) reading() (over <-chan struct{}) {
	c.reads.Store(true)
	c.resume <- struct{}{}
	return c.over
}

// pump reads frames while reads is set.
func (c *client) pump() {
	defer close(c.over)
	for {
		if !c.reads.Load() {
			select {
			case <-c.resume:
			case <-c.w.gone:
				return
			}
			continue
		}
		_, data, err := c.socket.ReadMessage()
		if err != nil {
			return
		}
		var frames []json.RawMessage
		if json.Unmarshal(data, &frames) != nil { // a single frame
			frames = []json.RawMessage{data}
		}
		for _, frame := range frames {
			c.handle(frame)
		}
	}
}

func (c *client) handle(data []byte) {
	var f struct {
		Type, Epoch, Reason string
		Seq, Dropped        uint64
		Part, Parts         int
		Now                 int64
		Rows, Upserts       []table.Form
		Deletes             []string
		Total, Matched      int
		Event               events.Form
		From                int64 `json:"from_ms"`
		To                  int64 `json:"to_ms"`
	}
	if err := json.Unmarshal(data, &f); err != nil {
		c.t.Errorf("%v: %s", err, data)
		return
	}
	put := func(rows []table.Form) {
		for _, r := range rows {
			c.rows[r.Key], c.now[r.Key] = r, f.Now
		}
	}
	switch f.Type {
	case "hello":
		c.epoch = f.Epoch
	case "snapshot":
		if f.Part == 1 {
			clear(c.rows)
			if c.seq != 0 && f.Seq != c.seq+1 {
				c.t.Errorf("snapshot: got number %d after %d", f.Seq, c.seq)
			}
		}
		put(f.Rows)
		c.seq, c.total, c.matched = f.Seq, f.Total, f.Matched
	case "delta":
		if f.Seq != c.seq+1 {
			c.t.Errorf("delta: got number %d after %d", f.Seq, c.seq)
		}
		for _, key := range f.Deletes {
			if _, ok := c.rows[key]; !ok {
				c.t.Errorf("delta deletes the unknown key %q", key)
			}
			delete(c.rows, key)
		}
		put(f.Upserts)
		c.seq, c.total, c.matched = f.Seq, f.Total, f.Matched
	case "event":
		c.events = append(c.events, f.Event)
	case "dropped":
		c.dropped += f.Dropped
		c.dropTimes = append(c.dropTimes, [2]int64{f.From, f.To})
	case "stats":
		c.stats++
	case "resync":
		c.resyncs++
	case "bye":
		c.byes = append(c.byes, f.Reason)
	default:
		c.t.Errorf("unknown frame type %q", f.Type)
	}
}
