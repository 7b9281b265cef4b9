package feed

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// equals fails the test unless the client has the rows of the server's window.
func (c *client) equals(q table.Query, offset, limit int) {
	c.t.Helper()
	if difference := c.differs(q, offset, limit); difference != "" {
		c.t.Fatal(difference)
	}
}

func (c *client) differs(q table.Query, offset, limit int) string {
	c.t.Helper()
	watch, err := c.w.table.Watch(q)
	if err != nil {
		c.t.Fatal(err)
	}
	defer watch.Close()
	w := watch.Window(offset, limit)
	want := map[string]table.Form{}
	for _, r := range w.Rows {
		want[r.Key] = r.Form(c.now[r.Key])
	}
	if !maps.Equal(c.rows, want) || c.total != w.Total || c.matched != w.Matched {
		return fmt.Sprintf("the console has\n%v (%d, %d), want\n%v (%d, %d)", c.rows, c.matched, c.total, want, w.Matched, w.Total)
	}
	return ""
}

// This must hold after any sequence of lock operations and subscriptions.
func TestConsoleHasTheRowsOfTheServer(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	if given, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64); err == nil {
		seed = given
	}
	t.Logf("SEED=%d", seed)
	rng := rand.New(rand.NewPCG(seed, 1))
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		queries := []table.Query{{}, {Held: true, Sort: table.ByToken, Order: "desc"}, {Contended: true, Sort: table.ByWaiters, Order: "desc"}, {Q: "key-1", Match: table.Prefix}, {Expiring: 20000, Sort: table.ByExpires}}
		q, offset, limit := queries[0], 0, 500
		c := w.connect("alice")
		c.subscribe(q, offset, limit)
		c.read(time.Second)
		held := map[string]uint64{} // tokens
		for range 400 {
			key := fmt.Sprintf("key-%d", rng.IntN(300))
			switch rng.IntN(8) {
			case 0, 1, 2, 3:
				w.acquire(key, time.Duration(rng.IntN(2))*time.Minute)
			case 4, 5:
				if token, ok := held[key]; ok {
					w.service.Release(w.session, key, token)
				}
				delete(held, key)
			case 6:
				c.read(time.Duration(rng.IntN(5000)) * time.Millisecond)
				c.read(time.Second)
				c.settles(q, offset, limit)
			case 7:
				q, offset, limit = queries[rng.IntN(len(queries))], rng.IntN(3)*10, 1+rng.IntN(500)
				c.subscribe(q, offset, limit)
			}
			if k := w.service.Key(key); k.Held {
				held[key] = k.Token
			}
		}
		c.read(time.Second)
		c.settles(q, offset, limit)
		c.socket.Close()
	})
}

// settles is like equals, but tries again if a lease expired just now.
func (c *client) settles(q table.Query, offset, limit int) {
	c.t.Helper()
	for range 20 {
		c.read(flushTime)
		if c.differs(q, offset, limit) == "" {
			return
		}
	}
	c.equals(q, offset, limit)
}

func TestConsoleReceivesRowsEventsAndStats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		for i := range 250 {
			w.acquire(fmt.Sprintf("key-%03d", i), 0)
		}
		c := w.connect("alice")
		c.subscribe(table.Query{}, 0, 500)
		c.read(100 * time.Millisecond)
		if len(c.rows) != 250 || c.epoch == "" || c.stats != 1 {
			t.Errorf("at the start: got %d rows, epoch %q, stats %d", len(c.rows), c.epoch, c.stats)
		}
		w.acquire("another", 0)
		c.read(2 * flushTime)
		if _, ok := c.rows["another"]; !ok || c.total != 251 {
			t.Errorf("after two intervals: got %d rows of %d", len(c.rows), c.total)
		}
		if len(c.events) != 1 || c.events[0].Kind != "granted" || c.events[0].Key != "another" || c.events[0].Client != "web" {
			t.Errorf("events: got %+v", c.events)
		}
		c.read(5 * time.Second)
		if c.stats < 5 || c.stats > 7 {
			t.Errorf("got %d statistics in 5 seconds", c.stats)
		}
		c.socket.Close()
	})
}

// A console that reconnects in time receives only what it missed. If it is too late, or another
// user, it receives a snapshot.
func TestResumeAfterReconnecting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		w.acquire("a", 0)
		c := w.connect("alice")
		c.subscribe(table.Query{}, 0, 500)
		c.read(time.Second)
		again := func(old *client, user string, seq uint64) *client {
			old.socket.Close()
			synctest.Wait()
			n := w.connect(user)
			n.seq, n.epoch = seq, old.epoch
			maps.Copy(n.rows, old.rows)
			maps.Copy(n.now, old.now)
			n.total, n.matched = old.total, old.matched
			n.ask(map[string]any{"type": "resume", "epoch": old.epoch, "seq": seq, "query": requestQuery{Limit: 500}, "events": true})
			return n
		}
		// Frames that may have been lost are sent again.
		seq, rows, now := c.seq, maps.Clone(c.rows), maps.Clone(c.now)
		w.acquire("b", 0)
		c.read(time.Second)
		w.acquire("c", 0)
		c.read(time.Second)
		c.rows, c.now = rows, now
		c.total, c.matched = 1, 1
		w.acquire("d", 0)
		n := again(c, "alice", seq)
		n.read(time.Second)
		n.equals(table.Query{}, 0, 500)
		if n.resyncs != 0 || n.epoch != c.epoch || len(n.rows) != 4 {
			t.Errorf("got a snapshot: %d resyncs, %v", n.resyncs, slices.Collect(maps.Keys(n.rows)))
		}
		// A sequence number that was never sent.
		m := again(n, "alice", n.seq+7)
		m.seq = 0
		m.read(time.Second)
		m.equals(table.Query{}, 0, 500)
		if m.resyncs != 1 {
			t.Errorf("unknown sequence number: got %d resyncs, want 1", m.resyncs)
		}
		// The view of another user.
		o := again(m, "bob", m.seq)
		o.seq = 0
		o.read(time.Second)
		if o.epoch == m.epoch || o.resyncs != 1 {
			t.Error("bob resumed the feed of alice")
		}
		// After resumeTime.
		o.socket.Close()
		time.Sleep(resumeTime + time.Second)
		l := again(o, "bob", o.seq)
		l.seq = 0
		l.read(time.Second)
		l.equals(table.Query{}, 0, 500)
		if l.epoch == o.epoch || len(w.hub.saved) > resumeMax {
			t.Error("the view was kept for too long")
		}
		l.socket.Close()
	})
}

// A slow console skips intermediate states and events, but it always gets the latest state.
func TestSlowConsoleGetsTheLatestState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		c := w.connect("alice")
		c.subscribe(table.Query{}, 0, 500)
		c.read(time.Second)
		for i := range 3000 { // while it does not read
			key := fmt.Sprintf("key-%d", i%50)
			w.acquire(key, 0)
			if i%10 == 0 {
				time.Sleep(10 * time.Millisecond)
			}
			if k := w.service.Key(key); i%3 == 0 && k.Held {
				w.service.Release(w.session, key, k.Token)
			}
		}
		c.read(2 * time.Second)
		c.equals(table.Query{}, 0, 500)
		if c.dropped == 0 || len(c.events) > 1000 {
			t.Errorf("got %d events, %d dropped", len(c.events), c.dropped)
		}
		c.socket.Close()
	})
}

// The key's page marks the time of dropped events, even if it reads the frame much later.
func TestDroppedEventsHaveTheirTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		c := w.connect("alice")
		c.ask(map[string]any{"type": "subscribe", "events": true})
		c.read(5 * time.Second)
		at := time.Now().UnixMilli()
		for range 1000 {
			w.recorder.Add(events.Event{Kind: events.Action})
		}
		c.read(5 * time.Second)
		if len(c.dropTimes) != 1 {
			t.Fatalf("got the drops %v, want one", c.dropTimes)
		}
		if from, to := c.dropTimes[0][0], c.dropTimes[0][1]; from > at || to < at || to-from > flushTime.Milliseconds() {
			t.Errorf("events were dropped at %d, but the frame says %d to %d", at, from, to)
		}
		c.socket.Close()
	})
}

// A console gets the events of an interval in one message.
func TestEventsArriveInOneMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		d := websocket.Dialer{Subprotocols: []string{Protocol}, NetDialContext: w.ln.dial}
		socket, _, err := d.Dial("ws://localhost/feed", http.Header{"User": {"alice"}})
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		if err := socket.WriteJSON(map[string]any{"type": "subscribe", "events": true}); err != nil {
			t.Fatal(err)
		}
		read := func() []byte {
			_, data, err := socket.ReadMessage()
			if err != nil {
				t.Fatal(err)
			}
			return data
		}
		read() // hello
		read() // stats
		for _, text := range []string{"first", "second"} {
			w.recorder.Add(events.Event{Kind: events.Action, Text: text})
		}
		data := read()
		var frames []eventFrame
		if err := json.Unmarshal(data, &frames); err != nil || len(frames) != 2 || frames[1].Event.Text != "second" {
			t.Errorf("got %s (%v), want an array with both events in order", data, err)
		}
	})
}

// Without a limit, consoles would slow down the locks.
func TestEventsPerSecondAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		c := w.connect("alice")
		c.ask(map[string]any{"type": "subscribe", "events": true})
		c.read(time.Second)
		const many, rounds = 10000, 100
		for i := range many {
			w.recorder.Add(events.Event{Kind: events.Action, Text: strconv.Itoa(i)})
			if i%(many/rounds) == 0 {
				c.read(time.Second / rounds)
			}
		}
		if most := eventsMax * int(time.Second/flushTime+1); len(c.events) == 0 || len(c.events) > most {
			t.Errorf("got %d events in one second, the limit is %d", len(c.events), most)
		}
		c.read(time.Second)
		if all := uint64(len(c.events)) + c.dropped; all != many {
			t.Errorf("got %d events and %d dropped ones, want %d in total", len(c.events), c.dropped, many)
		}
		c.socket.Close()
	})
}

// A console that accepts no data is closed after 10 s. It doesn't delay other consoles.
func TestStalledConsoleIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		stalled, other := w.connect("alice"), w.connect("bob")
		for _, c := range []*client{stalled, other} {
			c.subscribe(table.Query{}, 0, 500)
			c.read(time.Second)
		}
		w.acquire("a", 0)
		other.read(time.Second)
		if len(other.rows) != 1 {
			t.Error("the other console received nothing")
		}
		other.read(stallTime)
		synctest.Wait()
		w.hub.mu.Lock()
		open := len(w.hub.open)
		w.hub.mu.Unlock()
		if open != 1 {
			t.Errorf("got %d open consoles after 10 s, want 1", open)
		}
		stalled.socket.Close()
		other.socket.Close()
	})
}

func TestUnresponsiveConsoleIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		c := w.connect(silent)
		c.subscribe(table.Query{}, 0, 500)
		gone := make(chan struct{})
		go func() { // reads everything, but sends no pongs
			defer close(gone)
			buf := make([]byte, 1<<16)
			for {
				if _, err := c.end.Read(buf); err != nil {
					return
				}
			}
		}()
		time.Sleep(silenceTime + time.Second)
		<-gone
		c.socket.Close()
	})
}

// The last frame contains the reason.
func TestFeedEndsWithAReason(t *testing.T) {
	for reason, end := range map[string]func(w *world){
		byeSession: func(w *world) { close(w.ended) },
		byeDrain:   func(w *world) { w.hub.Close() },
		byeLeader:  func(w *world) { w.serving.Store(false) },
	} {
		t.Run(reason, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				defer w.close()
				c := w.connect("alice")
				c.subscribe(table.Query{}, 0, 500)
				over := c.reading()
				time.Sleep(500 * time.Millisecond)
				synctest.Wait()
				end(w)
				<-over
				if !slices.Equal(c.byes, []string{reason}) {
					t.Errorf("got %v", c.byes)
				}
				c.socket.Close()
			})
		})
	}
}

func TestCloseDoesNotWaitForStalledConsoles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c := w.connect("alice")
		c.subscribe(table.Query{}, 0, 500)
		time.Sleep(2 * time.Second) // its frames are not read
		began := time.Now()
		w.close()
		if took := time.Since(began); took > 2*byeTime {
			t.Errorf("Close took %v", took)
		}
		c.socket.Close()
	})
}

func TestFeedLimitsAndOrigin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer w.close()
		w.origin.Store(false)
		if _, err := w.dial("alice"); err == nil {
			t.Error("a page of another origin could open a feed")
		}
		w.origin.Store(true)
		var all []*client
		for range MaxConsoles - adminReserved {
			all = append(all, w.connect("alice"))
		}
		if _, err := w.dial("alice"); err == nil {
			t.Error("a viewer could use a feed that is reserved for admins")
		}
		for range adminReserved {
			all = append(all, w.connect(admin))
		}
		if _, err := w.dial(admin); err == nil {
			t.Error("a feed was opened above the limit")
		}
		for _, c := range all {
			c.socket.Close()
		}
		synctest.Wait()
		w.connect("alice").socket.Close()
	})
}

func TestInvalidRequestEndsTheFeed(t *testing.T) {
	for _, text := range []string{
		``, `[]`, `{"type":"what"}`, `{"type":"subscribe","query":{"limit":0}}`, `{"type":"subscribe","query":{"limit":501}}`,
		`{"type":"subscribe","query":{"limit":1,"offset":-1}}`, `{"type":"subscribe","query":{"limit":1,"sort":"x"}}`,
		`{"type":"subscribe","event_key":"` + strings.Repeat("x", 129) + `"}`,
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			defer w.close()
			c := w.connect("alice")
			over := c.reading()
			if err := c.socket.WriteMessage(1, []byte(text)); err != nil {
				t.Fatal(err)
			}
			<-over
			if !slices.Equal(c.byes, []string{byeRequest}) {
				t.Errorf("%s: got %v", text, c.byes)
			}
			c.socket.Close()
		})
	}
}

func FuzzRequests(f *testing.F) {
	f.Add([]byte(`{"type":"subscribe","query":{"q":"a","match":"glob","limit":1,"offset":5},"events":true}`))
	f.Add([]byte(`{"type":"resume","epoch":"x","seq":18446744073709551615}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, s, err := parse(data)
		if err == nil && s.query != nil && (s.limit < 1 || s.limit > table.MaxRows || s.offset < 0 || s.query.Sort == "") {
			t.Errorf("%s was parsed as %+v", data, s)
		}
		if err == nil && !json.Valid(data) {
			t.Errorf("%q was accepted", data)
		}
	})
}

func TestAViewersFeedLacksAReasonForTheAuditLog(t *testing.T) {
	for user, want := range map[string]string{"alice": "drain, done", admin: "drain, done: leaked"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			defer w.close()
			c := w.connect(user)
			c.subscribe(table.Query{}, 0, 1)
			c.read(time.Second)
			w.recorder.Add(events.Event{Kind: events.Action, Text: "drain, done: leaked"})
			c.read(time.Second)
			if len(c.events) != 1 || c.events[0].Text != want {
				t.Errorf("%s: got %+v", user, c.events)
			}
			c.socket.Close()
		})
	}
}
