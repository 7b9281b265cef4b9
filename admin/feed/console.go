package feed

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/gorilla/websocket"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// console is one feed. One goroutine reads the requests of the browser, and another one writes.
type console struct {
	hub      *Hub
	socket   *websocket.Conn
	user     access.User
	requests chan []byte // closed by the reader

	// Only the writer uses these.
	view         *view
	watch        *events.Watch // nil if the console wants no events
	dropsCounted time.Time     // the console knows of all events that were dropped before
}

// run serves the feed until it ends.
func (c *console) run(ended <-chan struct{}) {
	read := make(chan struct{})
	go func() {
		defer close(read)
		c.read()
	}()
	reason := c.write(ended)
	if reason != "" {
		c.bye(reason)
	}
	c.socket.Close() // ends the reader
	for range c.requests {
	}
	<-read
	c.stopEvents()
	if c.view != nil {
		c.view.stop()
		if reason == "" || reason == byeDrain {
			c.hub.save(c.user, c.view)
		}
	}
}

// read passes the requests of the browser to the writer.
func (c *console) read() {
	defer close(c.requests)
	c.socket.SetReadLimit(maxRequest)
	alive := func(string) error { return c.socket.SetReadDeadline(time.Now().Add(silenceTime)) }
	c.socket.SetPongHandler(alive)
	for {
		if alive("") != nil {
			return
		}
		kind, data, err := c.socket.ReadMessage()
		if err != nil || kind != websocket.TextMessage {
			return
		}
		c.requests <- data
	}
}

// write sends frames until the feed ends. It returns the reason for the last frame, or "" if the
// connection is lost.
func (c *console) write(ended <-chan struct{}) (reason string) {
	flush, stats, ping := time.NewTicker(flushTime), time.NewTicker(statsTime), time.NewTicker(pingTime)
	defer flush.Stop()
	defer stats.Stop()
	defer ping.Stop()
	for {
		var err error
		select {
		case <-c.hub.stop:
			return byeDrain
		case <-ended:
			return byeSession
		case data, ok := <-c.requests:
			if !ok {
				return ""
			}
			if err = c.subscribe(data); errors.Is(err, errRequest) {
				return byeRequest
			}
		case <-flush.C:
			if _, _, serving := c.hub.config.State(); !serving {
				return byeLeader // before the emptied table reaches the console
			}
			if err = c.flush(); err == nil {
				err = c.sendEvents()
			}
			if errors.Is(err, errStopping) {
				return byeDrain
			}
		case <-stats.C:
			if c.view != nil {
				err = c.send(statsFrame{"stats", c.hub.config.Table.Now(), c.hub.config.Stats()})
				err = errors.Join(err, c.followNamespaces())
			}
		case <-ping.C:
			err = c.socket.WriteControl(websocket.PingMessage, nil, time.Now().Add(stallTime))
		}
		if err != nil {
			return ""
		}
	}
}

// errRequest means that the browser sent an invalid request.
var errRequest = errors.New("invalid console request")

// subscribe handles a request of the browser.
func (c *console) subscribe(data []byte) error {
	r, s, err := parse(data)
	if err != nil {
		c.hub.config.Logger.Debug("invalid request from a console", "error", err)
		return errRequest
	}
	if s.mine {
		if c.hub.config.Mine == nil {
			return errRequest
		}
		s.query.Within = c.hub.config.Mine(c.user)
	}
	first := c.view == nil
	if first && r.Type == "resume" {
		c.view = c.hub.restore(c.user, r.Epoch)
	}
	resumed := c.view != nil && first && c.view.same(s)
	if c.view == nil || first && !resumed {
		c.view = newView()
	}
	if err := c.view.start(c.hub.config.Table, s); err != nil {
		return errRequest
	}
	c.watchEvents(s)
	if first {
		if err := c.hello(); err != nil {
			return err
		}
	}
	if resumed {
		return c.resume(r.Seq)
	}
	if first && r.Type == "resume" {
		if err := c.send(plainFrame{Type: "resync"}); err != nil {
			return err
		}
	}
	return c.snapshot()
}

// followNamespaces sends the keys again if a reload has changed which of them the user manages.
func (c *console) followNamespaces() error {
	s := c.view.of
	if !s.mine {
		return nil
	}
	mine := c.hub.config.Mine(c.user)
	if mine == s.query.Within {
		return nil
	}
	s.query.Within = mine
	if err := c.view.start(c.hub.config.Table, s); err != nil {
		return err
	}
	return c.snapshot()
}

func (c *console) hello() error {
	node, leader, _ := c.hub.config.State()
	if err := c.send(helloFrame{"hello", c.view.epoch, c.view.seq, node, leader, c.hub.config.Table.Now()}); err != nil {
		return err
	}
	return c.send(statsFrame{"stats", c.hub.config.Table.Now(), c.hub.config.Stats()})
}

// resume sends what a console has missed since a sequence number.
func (c *console) resume(seq uint64) error {
	frames, ok := c.view.since(seq)
	if !ok {
		if err := c.send(plainFrame{Type: "resync"}); err != nil {
			return err
		}
		return c.snapshot()
	}
	for _, data := range frames {
		if err := c.sendData(data); err != nil {
			return err
		}
	}
	return c.flush()
}

func (c *console) snapshot() error {
	if c.view.watch == nil {
		return nil
	}
	for _, frame := range c.view.snapshot() {
		if err := c.send(frame); err != nil {
			return err
		}
	}
	return nil
}

// flush sends the changes since the last frame.
func (c *console) flush() error {
	if c.view == nil || c.view.watch == nil {
		return nil
	}
	data, err := c.view.delta()
	if err != nil || data == nil {
		return err
	}
	return c.sendData(data)
}

// watchEvents starts or stops the events as requested.
func (c *console) watchEvents(s subscription) {
	c.stopEvents()
	if s.events {
		c.watch = c.hub.config.Events.Watch(s.filter)
		c.dropsCounted = time.Now()
	}
}

func (c *console) stopEvents() {
	if c.watch != nil {
		c.watch.Close()
		c.watch = nil
	}
}

// errStopping means that the event recorder is closed, because the server is stopping.
var errStopping = errors.New("event recorder is closed")

// sendEvents sends up to eventsMax events, and how many were dropped.
func (c *console) sendEvents() error {
	if c.watch == nil {
		return nil
	}
	since := c.dropsCounted
	c.dropsCounted = time.Now()
	if n := c.watch.Dropped(); n > 0 {
		if err := c.send(droppedFrame{"dropped", n, since.UnixMilli(), c.dropsCounted.UnixMilli()}); err != nil {
			return err
		}
	}
	frames, isOpen := c.takeEvents()
	if len(frames) > 0 {
		if err := c.send(frames); err != nil {
			return err
		}
	}
	if !isOpen {
		return errStopping
	}
	return nil
}

// takeEvents returns up to eventsMax queued events. isOpen is false if the recorder is closed.
func (c *console) takeEvents() (frames []eventFrame, isOpen bool) {
	for len(frames) < eventsMax {
		select {
		case e, ok := <-c.watch.Events():
			if !ok {
				return frames, false
			}
			form := e.FormFor(c.user.Role >= access.Operator, time.Now())
			frames = append(frames, eventFrame{"event", toldEvent{form, story.OfLive(&form)}})
		default:
			return frames, true
		}
	}
	return frames, true
}

// bye sends the reason why the feed ends.
func (c *console) bye(reason string) {
	if c.send(plainFrame{Type: "bye", Reason: reason}) != nil {
		return
	}
	code := websocket.CloseGoingAway
	switch reason {
	case byeSession:
		code = websocket.ClosePolicyViolation
	case byeRequest:
		code = websocket.CloseUnsupportedData
	}
	// If the browser doesn't receive this, it closes the connection after its own timeout.
	_ = c.socket.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(code, reason), time.Now().Add(stallTime))
}

func (c *console) send(frame any) error {
	data, err := json.Marshal(frame)
	if err != nil {
		return err
	}
	return c.sendData(data)
}

func (c *console) sendData(data []byte) error {
	if err := c.socket.SetWriteDeadline(time.Now().Add(stallTime)); err != nil {
		return err
	}
	return c.socket.WriteMessage(websocket.TextMessage, data)
}
