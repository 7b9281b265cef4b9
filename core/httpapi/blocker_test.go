package httpapi

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

func TestHeldNamesTheHolder(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k", "name": "web-1 billing[77]", "lease": "250s"}`).want(200)
		body := n.post("acquire", `{"key": "k", "wait": "90s"}`).want(409, "code=held",
			"holder=web-1 billing[77]", "held_ms=90000", "holder_count=1",
			`message=the key stayed locked for the entire wait: "web-1 billing[77]" has held it for 1m30s`)
		for field := range body {
			if !slices.Contains([]string{"code", "message", "holder", "held_ms", "holder_count"}, field) {
				t.Errorf("the error reveals %s: %v", field, body)
			}
		}

		n.post("release", `{"key": "k", "token": "1", "cooldown": "5s"}`).want(200)
		n.post("acquire", `{"key": "k"}`).want(409, "cooldown_ms=5000", "holder=<nil>", "holder_count=<nil>")
	})
}

func TestHeldCountsTheHoldersAndEscapesTheName(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.post("acquire", `{"key": "k", "name": "\u001b[2J\r\"\u202e", "slots": 2}`).want(200)
		n.post("acquire", `{"key": "k", "name": "second", "slots": 2}`).want(200)
		n.post("acquire", `{"key": "k", "slots": 2, "wait": "2s"}`).want(409,
			"holder=\x1b[2J\r\"\u202e", "holder_count=2", `message=the key stayed locked for the entire wait: `+
				`"\x1b[2J\r\"\u202e" has held it for 2s, and is one of 2 holders`)
	})
}

func TestAPauseComesBeforeTheHolder(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		n.claim(1, `"job": true`).want(200)
		paused := make(chan error, 1)
		n.service.Pause("k", time.Hour, "ana", "repairs", func(err error) { paused <- err })
		if err := <-paused; err != nil {
			t.Fatal(err)
		}
		n.post("acquire", `{"key": "k"}`).want(409, "by=ana", "holder_count=<nil>")
	})
}

func TestHeldIsEncodedLikeAnyOtherProblem(t *testing.T) {
	for c := range rune(300) {
		for _, age := range []time.Duration{time.Millisecond, 961 * time.Second, 100 * time.Hour} {
			blocker := wire.Blocker{Name: "web-1 billing[77]" + string(c), HeldFor: age, Count: uint64(c%2 + 1)}
			held := fullWait(new(request), 0).withBlocker(blocker)
			ofJob := held
			ofJob.Warning = "two schedules"
			for _, p := range []problem{held, ofJob} {
				if got, want := string(p.reply().Body), string(encode(p)); got != want {
					t.Errorf("got %s, want %s", got, want)
				}
			}
			if c == 'a' && !held.isPlainHeld() {
				t.Errorf("a usual name takes the slow way: %+v", held)
			}
		}
	}
}
