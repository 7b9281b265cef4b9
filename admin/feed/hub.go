package feed

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/gorilla/websocket"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// MaxConsoles is the limit of open feeds. The leader serves all feeds of a cluster.
	MaxConsoles = 64
	// adminReserved of them are reserved for admins, so that forgotten pages can't lock them out.
	adminReserved = 8
	// flushTime is the interval of deltas and events.
	flushTime = 150 * time.Millisecond
	// eventsMax is how many events one interval can send.
	eventsMax = 64
	// statsTime is the interval of the statistics.
	statsTime = time.Second
	// stallTime is how long a console may accept no data.
	stallTime = 10 * time.Second
	// pingTime is the interval of pings. A console that sends nothing for silenceTime is closed.
	pingTime    = 25 * time.Second
	silenceTime = 60 * time.Second
	// maxRequest is the limit for a frame from a console in bytes.
	maxRequest = 4096
	// byeTime is how long Close waits for consoles to accept the last frame.
	byeTime = time.Second
	// requestsMax is how many frames from a console can wait to be handled.
	requestsMax = 8
	// resumeTime is how long a console can resume after its connection was lost, and resumeMax how
	// many can do so at a time.
	resumeTime = 30 * time.Second
	resumeMax  = MaxConsoles
)

// Config configures a Hub.
type Config struct {
	Table  *table.Table
	Events *events.Recorder
	// Stats returns the statistics of the server, for encoding as JSON.
	Stats func() any
	// State returns the ids of this node and of the leader, and whether this node serves. When it
	// stops serving, all feeds end.
	State func() (node, leader string, serving bool)
	// Mine returns the keys of the namespaces that a user manages. If it is nil, a console can't ask for them.
	Mine func(access.User) scope.Scope
	// CheckOrigin reports whether a request comes from a page of this server.
	CheckOrigin func(*http.Request) bool
	// Attend keeps the user's session active until leave is called (access.Access.Attend). The
	// channel is closed when the session ends.
	Attend func(context.Context) (ended <-chan struct{}, leave func())
	Logger *slog.Logger // nil discards the log
}

// Hub manages all open feeds. It is an http.Handler that upgrades requests to WebSockets.
type Hub struct {
	config   Config
	upgrader websocket.Upgrader
	stop     chan struct{}
	wg       sync.WaitGroup

	mu     sync.Mutex
	open   map[*console]struct{}
	count  int // open feeds, including those that are still being set up
	closed bool
	saved  map[string]*saved // consoles that can resume, by epoch
}

// saved is the view of a console that lost its connection.
type saved struct {
	user  access.User
	view  *view
	timer *time.Timer
}

// New returns a hub. Call Close to end its feeds.
func New(c Config) *Hub {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return &Hub{
		config: c, stop: make(chan struct{}), open: make(map[*console]struct{}), saved: make(map[string]*saved),
		upgrader: websocket.Upgrader{
			HandshakeTimeout: stallTime, Subprotocols: []string{Protocol}, CheckOrigin: c.CheckOrigin,
			EnableCompression: false, // compression could reveal secrets, because frames also contain text from clients
		},
	}
}

// Close tells all consoles that the server stops, and waits until their feeds have ended.
func (h *Hub) Close() {
	h.mu.Lock()
	if !h.closed {
		h.closed = true
		close(h.stop)
	}
	for epoch, k := range h.saved {
		k.timer.Stop()
		delete(h.saved, epoch)
	}
	h.mu.Unlock()
	defer time.AfterFunc(byeTime, h.cut).Stop()
	h.wg.Wait()
}

// cut closes the connections of consoles that still accept no data.
func (h *Hub) cut() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for c := range h.open {
		c.socket.Close()
	}
}

// Limit returns the number of open feeds at which a user with this role gets no further one.
func Limit(role access.Role) int {
	if role < access.Admin {
		return MaxConsoles - adminReserved
	}
	return MaxConsoles
}

// enter reserves a feed. It returns false if the limit is reached.
func (h *Hub) enter(role access.Role) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || h.count >= Limit(role) {
		return false
	}
	h.count++
	h.wg.Add(1)
	return true
}

func (h *Hub) exit() {
	h.mu.Lock()
	h.count--
	h.mu.Unlock()
	h.wg.Done()
}

// ServeHTTP opens a feed and returns when it has ended.
func (h *Hub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	user := access.Of(r.Context())
	if !h.enter(user.Role) {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusServiceUnavailable, Code: answer.TooMany,
			Message: "too many open consoles, or the server is stopping", Hint: "Close a console, or try again later.",
		})
		return
	}
	defer h.exit()
	// This check is last: a console sends a plain request to learn why its WebSocket was rejected.
	if !websocket.IsWebSocketUpgrade(r) {
		answer.Refuse(w, &answer.Problem{
			Status: http.StatusBadRequest, Code: answer.BadRequest,
			Message: "this endpoint needs a WebSocket", Hint: "Use the subprotocol " + Protocol + ", or read /api/v1/events instead.",
		})
		return
	}
	socket, err := h.upgrader.Upgrade(w, r, w.Header()) // a node that forwards the feed needs the headers
	if err != nil {
		return // Upgrade has sent an error
	}
	ended, leave := h.config.Attend(r.Context())
	defer leave()
	c := &console{hub: h, socket: socket, user: user, requests: make(chan []byte, requestsMax)}
	h.add(c)
	defer h.remove(c)
	c.run(ended)
}

func (h *Hub) add(c *console) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open[c] = struct{}{}
}

func (h *Hub) remove(c *console) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.open, c)
}

// save keeps the view of a console, so that it can resume.
func (h *Hub) save(user access.User, v *view) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || len(h.saved) >= resumeMax {
		return
	}
	v.stop()
	k := &saved{user: user, view: v}
	k.timer = time.AfterFunc(resumeTime, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.saved[v.epoch] == k {
			delete(h.saved, v.epoch)
		}
	})
	h.saved[v.epoch] = k
}

// restore returns the saved view of a user's console, or nil if there is none.
func (h *Hub) restore(user access.User, epoch string) *view {
	h.mu.Lock()
	defer h.mu.Unlock()
	k := h.saved[epoch]
	if k == nil || k.user.Name != user.Name || k.user.Role != user.Role {
		return nil
	}
	k.timer.Stop()
	delete(h.saved, epoch)
	return k.view
}

// newEpoch returns a random epoch. Only the same console knows it, so only that one can resume.
func newEpoch() string { return rand.Text() }
