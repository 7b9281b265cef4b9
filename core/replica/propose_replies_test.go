package replica

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// slowConn takes a millisecond for each flush.
type slowConn struct{ flushes int }

func (c *slowConn) Flush() {
	time.Sleep(time.Millisecond)
	c.flushes++
}

func slowConns(n int) (conns []flusher) {
	for range n {
		conns = append(conns, new(slowConn))
	}
	return conns
}

func flushedOnce(conns []flusher) bool {
	return !slices.ContainsFunc(conns, func(c flusher) bool { return c.(*slowConn).flushes != 1 })
}

func TestNextEntryIsDueWhenItIsWorthACommit(t *testing.T) {
	for _, c := range []struct {
		name            string
		conns, commands int
		commit, after   time.Duration
		due             bool
	}{
		{"few callers share one entry", 8, 8, 20 * time.Millisecond, 8 * time.Millisecond, false},
		{"many callers take turns", 100, 100, 20 * time.Millisecond, 11 * time.Millisecond, true},
		{"a slow disk needs a larger entry", 100, 100, 100 * time.Millisecond, 51 * time.Millisecond, true},
		{"commands that share a connection are cheap", 100, 1000, 30 * time.Millisecond, 100 * time.Millisecond, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var r replies
				conns, start := slowConns(c.conns), time.Now()
				oneForEachReply := func() int { return int(time.Since(start) / time.Millisecond) }
				due := r.send(conns, c.commands, c.commit, oneForEachReply)
				if after := time.Since(start); due != c.due || after != c.after {
					t.Errorf("send returned %v after %v, want %v after %v", due, after, c.due, c.after)
				}
				r.wait()
				if !flushedOnce(conns) {
					t.Error("not every connection was flushed exactly once")
				}
			})
		})
	}
}

func TestEntriesAreNotCommittedFasterThanTheyAreAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r replies
		many := func() int { return 1000 }
		first := slowConns(100)
		r.send(first, 100, time.Millisecond, many)
		r.send(slowConns(100), 100, time.Millisecond, many)
		if !flushedOnce(first) {
			t.Error("the third entry is due before the first is answered")
		}
		r.wait()
	})
}
