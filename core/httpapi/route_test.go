package httpapi

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const defaultPoll = `"wait": "1h", "poll": "10s"`

func TestPollIsAnsweredBeforeAProxysTimeoutAlthoughTheLeaderIsFrozen(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.frozen.Store(true)
		start := time.Now()
		acquire, observe := n.claim(1, defaultPoll), n.post("holders", `{"key": "k", "wait": "10s"}`)
		acquire.want(503, "code=unknown")
		observe.want(503, "code=unknown")
		if took := time.Since(start); took > 13*time.Second {
			t.Errorf("answered after %v", took)
		}
	})
}

func TestFollowerGivesAFrozenLeaderUpWhenItKnowsANewOne(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.frozen.Store(true)
		p := n.claim(1, defaultPoll)
		time.Sleep(time.Second)
		synctest.Wait()
		n.frozen.Store(false)
		n.setLeader("c")
		elected := time.Now()
		p.want(503, "code=unknown")
		n.claim(1, defaultPoll).want(200)
		if took := time.Since(elected); took > deposedTime {
			t.Errorf("granted after %v", took)
		}
	})
}

func TestIdleNodesDoNotPollForTheLeader(t *testing.T) {
	at(t, "b", func(t *testing.T, n *testNode) {
		n.claim(1, defaultPoll).want(200) // opens the stream to the leader
		time.Sleep(time.Second)
		n.lookUps.Store(0)
		time.Sleep(time.Minute)
		if got := n.lookUps.Load(); got != 0 {
			t.Errorf("%d look-ups of the leader in an idle minute", got)
		}
	})
}

func TestGrantAndWaitNameTheEndOfTheirPeriod(t *testing.T) {
	for _, calendar := range []string{`"once_per": "day"`, `"schedule": "0 0 * * *"`} {
		at(t, "b", func(t *testing.T, n *testNode) {
			job := calendar + `, "zone": "UTC", "scheduled_at": "2000-01-01T00:00:00Z", ` + defaultPoll
			end := n.claim(1, job).want(200)["period_end"]
			if text, _ := end.(string); text < "2000-01-01T23:59" || text > "2000-01-02T00:00:00Z" {
				t.Fatalf("%s: the period ends at %v", calendar, end)
			}
			n.claim(2, job).want(409, "code=waiting", "period_end="+end.(string))
		})
	}
}

func TestNodeWithoutLeaderRefusesAtOnceAndKeepsTheConnectionOnlyOnRequest(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *testNode, connect func() line) {
		lines := map[string]line{getReady: connect(), rawPost("acquire", `{"key": "k"}`): connect()}
		n.setLeader("")
		time.Sleep(leaderAge)
		start := time.Now()
		for request, l := range lines {
			l.send(strings.Replace(request, "Host:", "Ticketing-Keep-Alive: true\r\nHost:", 1))
			l.want(503)
			l.send(request)
			l.want(503)
			l.wantClosedAfter(0)
		}
		if took := time.Since(start); took != 0 {
			t.Errorf("refused after %v", took)
		}
	})
}
