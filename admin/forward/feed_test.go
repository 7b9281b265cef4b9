package forward

import (
	"bufio"
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
)

// noDeadline is long enough for anything.
var noDeadline = time.Now().Add(100 * 365 * 24 * time.Hour)

func TestFeedIsForwardedInBothDirections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		ws, first := c["n2"].watch()
		if first != "alice at n1" {
			t.Errorf("first message: got %q", first)
		}
		for _, pause := range []time.Duration{0, silence / 2, silence / 2, silence / 2} {
			time.Sleep(pause) // in total, this is longer than the deadline of any other request
			if err := ws.WriteMessage(websocket.TextMessage, []byte("ping")); err != nil {
				t.Fatal(err)
			}
			if _, data, err := ws.ReadMessage(); err != nil || string(data) != "ping" {
				t.Fatalf("got %q, %v", data, err)
			}
		}
		ws.WriteMessage(websocket.TextMessage, []byte("bye"))
		if _, _, err := ws.ReadMessage(); !websocket.IsCloseError(err, 4001) {
			t.Errorf("end of the feed: got %v", err)
		}
	})
}

// ends checks that a feed ends without another message, and returns after what time.
func ends(t *testing.T, ws *websocket.Conn) time.Duration {
	t.Helper()
	began := time.Now()
	ws.SetReadDeadline(began.Add(10 * silence))
	if _, data, err := ws.ReadMessage(); err == nil {
		t.Errorf("got %q", data)
	}
	return time.Since(began)
}

// The browser can then reconnect and reaches the new leader.
func TestFeedEndsAfterChanges(t *testing.T) {
	for what, test := range map[string]struct {
		do   func(c map[string]*member, ws *websocket.Conn)
		soon time.Duration
	}{
		"another leader":           {func(c map[string]*member, _ *websocket.Conn) { c["n2"].follow("n3") }, leaderLook},
		"this node becomes leader": {func(c map[string]*member, _ *websocket.Conn) { c["n2"].follow("n2") }, leaderLook},
		"no leader":                {func(c map[string]*member, _ *websocket.Conn) { c["n2"].follow("") }, leaderLook},
		"the user's session ends":  {func(c map[string]*member, _ *websocket.Conn) { close(c["n2"].ended) }, 0},
		"this node stops":          {func(c map[string]*member, _ *websocket.Conn) { c["n2"].forward.Close() }, 0},
		"the leader stops":         {func(c map[string]*member, _ *websocket.Conn) { c["n1"].forward.Close() }, lingerTime},
		"the leader closes it":     {func(_ map[string]*member, ws *websocket.Conn) { ws.WriteMessage(1, []byte("drop")) }, lingerTime},
		"the leader sends nothing": {func(map[string]*member, *websocket.Conn) {}, silence},
		"another request uses the new leader": {func(c map[string]*member, _ *websocket.Conn) {
			c["n2"].follow("n3")
			c["n2"].ask("GET", "/api/v1/keys", nil)
		}, 0},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := cluster(t, "n1", "n2", "n3")
				ws, _ := c["n2"].watch()
				synctest.Wait()
				test.do(c, ws)
				if took := ends(t, ws); took > test.soon {
					t.Errorf("the feed ended after %v, want at most %v", took, test.soon)
				}
				if what != "this node stops" && what != "the leader stops" {
					c["n2"].follow("n1")
					time.Sleep(leaderLook)
					c["n2"].ended = make(chan struct{})
					if _, first := c["n2"].watch(); first != "alice at n1" {
						t.Errorf("next feed: got %q", first)
					}
				}
			})
		})
	}
}

func TestClosedFeedsAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		for range 3 * maxRequests {
			ws, _ := c["n2"].watch()
			ws.Close()
			synctest.Wait()
		}
		if n := c["n2"].forward.feeds.count(); n != 0 {
			t.Errorf("got %d open feeds, want none", n)
		}
	})
}

// Only a page of this console may open a feed. No other request may become a WebSocket.
func TestWebSocketsNeedTheRightOriginAndPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		for path, origin := range map[string]string{"/api/v1/feed": "http://evil", "/api/v1/events?": "", "/api/v1/keys": "http://console"} {
			d := websocket.Dialer{NetDialContext: c["n2"].dialWeb}
			h := http.Header{"Authorization": {"Bearer alice:operator"}}
			if origin != "" {
				h.Set("Origin", origin)
			}
			ws, res, err := d.DialContext(context.Background(), "ws://console"+path, h)
			if err == nil {
				ws.Close()
			}
			if !errors.Is(err, websocket.ErrBadHandshake) || res.StatusCode != 403 || c["n2"].dialled() != 0 {
				t.Errorf("%s with the origin %q: got %v, %v", path, origin, err, res)
			}
		}
	})
}

func TestEventsAreForwardedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, "GET", "http://console/api/v1/events", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer alice:viewer")
		began := time.Now()
		res, err := c["n2"].browser().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		line, err := bufio.NewReader(res.Body).ReadString('\n')
		if err != nil || line != "{\"node\":\"n1\"}\n" || time.Since(began) != 0 {
			t.Errorf("got %q, %v, after %v", line, err, time.Since(began))
		}
		time.Sleep(silence - time.Second)
		synctest.Wait()
		if n := c["n2"].forward.feeds.count(); n != 1 {
			t.Errorf("got %d open feeds, want 1", n)
		}
		cancel()
		synctest.Wait()
		if n := c["n2"].forward.feeds.count(); n != 0 {
			t.Errorf("got %d open feeds after the request ended, want none", n)
		}
	})
}

func TestStalledBrowserIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster(t, "n1", "n2")
		ws, _ := c["n2"].watch()
		go func() {
			for range 10 {
				if ws.WriteMessage(websocket.TextMessage, make([]byte, 4096)) != nil {
					return
				}
			}
		}()
		time.Sleep(stallTime)
		synctest.Wait()
		if n := c["n2"].forward.feeds.count(); n != 0 {
			t.Errorf("got %d open feeds, want none", n)
		}
	})
}
