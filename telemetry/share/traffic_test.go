package share

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFailoverDoesNotCopyTheWholeHistoryAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		n.rows("a").load()
		time.Sleep(10 * time.Minute)

		var copied atomic.Int64
		n.setIntercept(func(_ context.Context, _ string, after Cursor, answer func(Cursor) Part) (Part, error) {
			p := answer(after)
			copied.Add(int64(len(p.Tables)))
			return p, nil
		})
		n.kill("a")
		n.elect("b")
		n.rows("b").add("new")
		time.Sleep(time.Minute)
		n.wantRows("c", "new")
		if got := copied.Load(); got > fullParts/10 {
			t.Errorf("the nodes have sent %d changes for one new row", got)
		}
	})
}

func TestALeaderRarelyAsksANodeThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b")
		var requests atomic.Int64
		n.setIntercept(func(_ context.Context, to string, after Cursor, answer func(Cursor) Part) (Part, error) {
			if to != "b" {
				return answer(after), nil
			}
			requests.Add(1)
			return Part{}, errors.New("connection refused")
		})
		time.Sleep(time.Minute)
		if got, most := requests.Load(), int64(time.Minute/retryTime)+1; got < 2 || got > most {
			t.Errorf("got %d requests in a minute, want 2 to %d", got, most)
		}
	})
}

// fixedTotals exports a constant.
type fixedTotals string

func (f fixedTotals) Export() json.RawMessage { return json.RawMessage(f) }
func (fixedTotals) Inherit(json.RawMessage)   {}

func TestAPartHasTheTotals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newNodes(t, "a").node("a").Memory
		m.Totals = fixedTotals("7")
		if got := string(m.Part(Cursor{}).Totals); got != "7" {
			t.Errorf("got the totals %q", got)
		}
	})
}
