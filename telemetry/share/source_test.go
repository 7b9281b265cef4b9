package share

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	// fullParts is the number of parts in a full history of the default size, and partTime what each takes on a busy machine.
	fullParts = 300
	partTime  = 30 * time.Millisecond
)

// rows is a table that sends each row in a part of its own. Its clock can be wrong.
type rows struct {
	mu     sync.Mutex
	ahead  time.Duration
	names  []string
	stamps []int64
}

func (n *nodes) rows(id string) *rows { return n.node(id).Tables.all()["rows"].(*rows) }

func (r *rows) add(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.Contains(r.names, name) {
		return
	}
	stamp := time.Now().Add(r.ahead).UnixMicro()
	if len(r.stamps) > 0 {
		stamp = max(stamp, r.stamps[len(r.stamps)-1]+1)
	}
	r.names, r.stamps = append(r.names, name), append(r.stamps, stamp)
}

// load adds a full history, as a node does that has restarted, and then the rows that only this node has.
func (r *rows) load(own ...string) {
	for i := range fullParts {
		r.add(fmt.Sprint(i))
	}
	for _, name := range own {
		r.add(name)
	}
}

func (r *rows) has(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Contains(r.names, name)
}

func (r *rows) Stamp() int64 { panic("only a file needs it") }

func (r *rows) Changes(after int64) (row any, next int64, more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i, _ := slices.BinarySearch(r.stamps, after+1)
	if i == len(r.stamps) {
		return nil, after, false
	}
	return r.names[i], r.stamps[i], i+1 < len(r.stamps)
}

func (r *rows) Merge(row json.RawMessage) error {
	var name string
	err := json.Unmarshal(row, &name)
	r.add(name)
	return err
}

// takesTime lets each answer take partTime, except that the node hanging never answers. It counts the requests.
func (n *nodes) takesTime(hanging string) (requests *atomic.Int64) {
	requests = new(atomic.Int64)
	n.setIntercept(func(ctx context.Context, to string, after Cursor, answer func(Cursor) Part) (Part, error) {
		if to == hanging {
			<-ctx.Done()
		}
		if !sleep(ctx, partTime) {
			return Part{}, ctx.Err()
		}
		requests.Add(1)
		return answer(after), nil
	})
	return requests
}

func (n *nodes) wantRows(id string, names ...string) {
	n.t.Helper()
	synctest.Wait()
	for _, name := range names {
		if !n.rows(id).has(name) {
			n.t.Errorf("node %s lacks the row %q", id, name)
		}
	}
}

func TestTheLeaderIsWholeWithinTwoMinutesOfARollingRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		n.takesTime("")
		n.rows("a").load()
		time.Sleep(10 * time.Minute)

		restart := func(id string, own ...string) {
			n.kill(id)
			time.Sleep(3 * time.Second)
			n.start(id)
			n.rows(id).load(own...)
			time.Sleep(3 * time.Second)
		}
		restart("b")
		restart("c", "only on c")
		n.elect("b")
		restart("a", "only on a")
		time.Sleep(2 * time.Minute)
		n.wantRows("b", "only on a", "only on c")
		n.wantRows("c", "only on a")
	})
}

func TestANodeThatDoesNotAnswerDoesNotDelayTheCopyOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		n.takesTime("b")
		n.rows("c").load("only on c")
		time.Sleep(80 * time.Second)
		n.wantRows("a", "only on c")
	})
}

func TestTheLeaderCopiesANodeThatWasStillLoadingItsFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		n.takesTime("")
		time.Sleep(3 * time.Second)
		n.rows("c").load("only on c")
		time.Sleep(2 * time.Minute)
		n.wantRows("a", "only on c")
	})
}

func TestAFollowerThatHasCaughtUpCopiesSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b")
		requests := n.takesTime("")
		time.Sleep(time.Minute)
		n.rows("a").load()
		requests.Store(0)
		time.Sleep(time.Minute)
		if got, most := requests.Load(), int64(time.Minute/pauseMax)+1; got == 0 || got > most {
			t.Errorf("got %d requests in a minute, want up to %d", got, most)
		}
	})
}

// setClock gives the node a's table and answers a clock that is ahead.
func (n *nodes) setClock(ahead time.Duration) {
	r := n.rows("a")
	r.mu.Lock()
	r.ahead = ahead
	r.mu.Unlock()
	n.setIntercept(func(_ context.Context, to string, after Cursor, answer func(Cursor) Part) (Part, error) {
		p := answer(after)
		if to == "a" {
			p.Now += ahead.Microseconds()
		}
		return p, nil
	})
}

func TestALeaderWhoseClockWasAheadDoesNotStopTheCopying(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "a", "b", "c")
		leadAndAdd := func(id, row string) {
			n.elect(id)
			n.rows(id).add(row)
			time.Sleep(10 * time.Second)
			n.wantRows("c", row)
		}
		n.setClock(time.Hour)
		leadAndAdd("a", "with the wrong clock")
		leadAndAdd("b", "from the next leader")

		n.kill("a")
		n.start("a")
		n.setClock(0)
		leadAndAdd("a", "with the corrected clock")
	})
}

func TestAFollowerWhoseClockIsAheadCopiesTheNextLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNodes(t, "b", "a", "c")
		n.setClock(-time.Hour)
		time.Sleep(time.Minute)
		n.elect("a")
		n.rows("a").add("new")
		time.Sleep(10 * time.Second)
		n.wantRows("c", "new")
	})
}
