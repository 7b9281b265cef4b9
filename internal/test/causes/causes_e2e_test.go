//go:build e2e && unix

package causes

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The keys, each with its own story.
const (
	pileUp   = "shop/stock"   // 200 clients queue behind one long hold
	plain    = "shop/orders"  // many clients hold it for a moment each
	shared   = "shop/catalog" // writers wait for readers, of which one is slow
	failOver = "shop/prices"  // the leader is killed during a short hold
	outlasts = "shop/reports" // a long hold outlasts that outage
)

// timers make the outage long enough to be the cause of a wait, and short enough for a release that waits for its end.
var timers = []string{
	"--cluster-heartbeat-timeout=2s", "--cluster-election-timeout=2s", "--cluster-leader-lease-timeout=2s",
}

func sleep(d time.Duration) func() { return func() { time.Sleep(d) } }

// play lets clients use the keys. It returns the console of the last leader, and the traces of the first one.
func (log *truth) play() (last console, earlierTraces view) {
	t, c := log.t, log.cluster
	first := console{t, c.Leader(), c.AdminToken()}
	block := func(name, key string, shared bool) (end func()) {
		held, done := make(chan struct{}), make(chan struct{})
		log.hold(log.connect(name), name, key, shared, func() {
			close(held)
			<-done
		})
		<-held
		end = sync.OnceFunc(func() { close(done) })
		t.Cleanup(end)
		return end
	}
	queue := func(key string, programs, each int, work time.Duration) {
		for i := range programs {
			name := fmt.Sprintf("api-%d checkout[%d]", i, 100+i)
			b := log.connect(name)
			for range each {
				log.hold(b, name, key, false, sleep(work))
			}
		}
		testenv.Await(t, "all wait for "+key, func() bool {
			_, total := first.queue(key)
			return total == programs*each
		})
	}

	endReport := block("batch-2 report[2]", outlasts, false)
	queue(outlasts, 3, 1, 0)
	endReindex := block("batch-1 reindex[1]", pileUp, false)
	queue(pileUp, 10, 20, 0)
	endQuickReader, endSlowReader := block("web-1 browse[3]", shared, true), block("web-2 export[4]", shared, true)
	queue(shared, 3, 1, 0)
	endQuickReader()
	endOrder := block("api-9 checkout[5]", plain, false)
	queue(plain, 10, 3, 150*time.Millisecond)
	endOrder()
	time.Sleep(6 * time.Second)

	causes, _ := first.queue(pileUp)
	for i, cause := range causes {
		if cause == nil || cause.Client != "batch-1 reindex[1]" {
			t.Fatalf("waiter %d in the queue has the cause %+v", i+1, cause)
		}
	}
	endReindex()
	endSlowReader()
	testenv.Await(t, "the queues are empty", func() bool {
		log.mu.Lock()
		defer log.mu.Unlock()
		return len(log.turns) == 201+5+31
	})
	log.awaitCopies(first)
	earlierTraces = first.traces(pileUp)

	endRestock := block("worker-1 restock[6]", failOver, false)
	queue(failOver, 5, 1, 0)
	log.killed = time.Now()
	first.node.Kill()
	endRestock()
	log.elected = log.killed.Add(time.Second) // the timers allow no earlier election
	last = console{t, c.Leader(), c.AdminToken()}
	testenv.Await(t, "the waiters are back", func() bool {
		_, total := last.queue(outlasts)
		return total == 3
	})
	log.servedAgain = time.Now()
	time.Sleep(max(0, 2*log.servedAgain.Sub(log.killed)-6*time.Second))
	endReport()
	log.running.Wait()
	return last, earlierTraces
}

// awaitCopies waits until the followers have the leader's history.
func (log *truth) awaitCopies(leader console) {
	for _, n := range log.cluster.Running(leader.node) {
		follower := console{log.t, n, leader.token}
		testenv.Await(log.t, n.ID+" has copied the history", func() bool {
			own, copied := leader.entries("/activity", "kind", "wait"), follower.entries("/activity", "kind", "wait", "local", "1")
			return len(own) >= 200 && len(copied) == len(own)
		})
	}
}

// awaitRecords waits until a node has recorded the long waits for a key. Events reach the history, and spans the
// traces, a moment after the answer.
func (log *truth) awaitRecords(c console, key string) {
	for i := range log.turns {
		w := &log.turns[i]
		if w.key != key || !w.waitedLong() {
			continue
		}
		testenv.Await(log.t, "the wait of "+w.client+" for "+key+" is recorded", func() bool {
			_, inHistory := c.waits("/timeline", "key", key)[w.token]
			_, inTraces := c.traces(key)[w.token]
			return inHistory && inTraces
		})
	}
}

// The clients' log is the truth only if no process stalls.
func TestTimingAllViewsNameTheTrueCauseOfEachWait(t *testing.T) {
	log := &truth{t: t, cluster: testcluster.Start(t, testcluster.Options{Flags: timers})}
	c, earlierTraces := log.play()

	log.awaitRecords(c, failOver)
	log.awaitRecords(c, outlasts)
	history := c.waits("/activity")
	views := map[string]view{
		"History": history, "a search": c.waits("/activity", "q", "api-3 checkout"), "the first leader's traces": earlierTraces,
		"a client's timeline": c.waits("/timeline", "client", "api-2 checkout"), "the traces of " + failOver: c.traces(failOver),
	}
	for _, key := range []string{pileUp, plain, shared, failOver, outlasts} {
		views["the timeline of "+key] = c.waits("/timeline", "key", key)
	}
	for name, v := range views {
		if len(v) == 0 {
			t.Errorf("%s: no wait is shown", name)
		}
	}

	found := map[string]int{}
	for i := range log.turns {
		w := &log.turns[i]
		if !w.waitedLong() {
			continue
		}
		what := fmt.Sprintf("%s waited %v for %s", w.client, w.granted.Sub(w.asked), w.key)
		cause := history[w.token]
		if cause == nil {
			t.Errorf("%s, but History has no cause", what)
			continue
		}
		found[fmt.Sprint(w.key, " ", cause.Kind, " ", cause.Client)]++
		truth := log.partsOf(w)
		if objection := truth.objection(&cause.Cause); objection != "" {
			t.Errorf("%s because %s, says History; but %s", what, cause.Text, objection)
		}
		for name, v := range views {
			other, listed := v[w.token]
			if listed && (other == nil || other.Text != cause.Text || other.Token != cause.Token) {
				t.Errorf("%s because %s, says History; but %s says %+v", what, cause.Text, name, other)
			}
		}
	}
	t.Log(found)

	for _, want := range []struct{ key, cause, inProfile string }{
		{pileUp, "holder batch-1 reindex[1]", "holder batch-1 reindex"},
		{plain, "queue ", ""},
		{shared, "holder web-2 export[4]", "holder web-2 export"},
		{failOver, "no_leader ", "election"},
		{outlasts, "holder batch-2 report[2]", "holder batch-2 report"},
	} {
		if found[want.key+" "+want.cause] == 0 {
			t.Errorf("no wait for %s has the cause %q", want.key, want.cause)
		}
		if want.inProfile != "" {
			testenv.Await(t, "the profile blames "+want.inProfile, func() bool { return c.mostCharged(want.key) == want.inProfile })
		}
		out := c.node.Command("history", want.key).Output
		hasSentence := false
		for _, e := range c.entries("/timeline", "key", want.key, "group", "1") {
			named := e.PileUp != nil && fmt.Sprint(e.Cause.Kind, " ", e.Cause.Client) == want.cause
			hasSentence = hasSentence || named && strings.Contains(strings.Join(strings.Fields(out), " "), e.Text)
		}
		if !hasSentence {
			t.Errorf("ticketing history %s lacks the pile-up with the cause %q:\n%s", want.key, want.cause, out)
		}
	}
}
