package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// held adds a renewed hold between two seconds, and returns the cause of a wait behind it.
func (p *Past) held(client, key string, from, to int) events.Cause {
	p.work(client, from, from+1, func(_ int, h *history.Hold) { h.Key, h.To, h.Renewals = key, atSecond(to), 3 })
	return events.Cause{Kind: "holder", Token: uint64(len(p.Holds))}
}

func (p *Past) waited(key string, from, to int, cause events.Cause) {
	e := history.Event{At: 1000 * atSecond(to), Kind: events.Timeout, Key: key, Client: "web-9 shop[1]", Cause: &cause}
	e.Waited = atSecond(to) - atSecond(from)
	p.Others.Events = append(p.Others.Events, e)
}

func wantLink(t *testing.T, p *Past, format string, from, to int) {
	t.Helper()
	if got, want := ReviewOf(p).Facts[0].Links[0].Page, fmt.Sprintf(format, atSecond(from), atSecond(to)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARestartLoopIsNotBlamedOnOneHolder(t *testing.T) {
	p := newHour()
	p.held("web-5 shop[1]", "leader", 0, 600)
	p.waited("leader", 100, 111, events.Cause{Kind: "mixed"})
	p.waited("leader", 2000, 2011, p.held("web-5 shop[2]", "leader", 2000, 2011))
	for i := range 6 {
		from := 600 + 18*i
		p.waited("leader", from+2, from+18, p.held(fmt.Sprintf("web-%d shop[%d]", i%2, i), "leader", from, from+18))
	}
	wantRows(t, p, "!Long waits: 2 clients of web-* shop held the lock 6 times, for 18 s each. It was a different process every time.")
	wantLink(t, p, "key?incident=%d-%d&key=leader", 602, 708)
}

func TestAQueueIsDescribedByItsHolds(t *testing.T) {
	p := newHour()
	for i := range 7 {
		p.held(fmt.Sprintf("web-%d shop[1]", i), "schema", 14*i, 14*i+14)
	}
	p.waited("schema", 1, 84, events.Cause{Kind: "queue"})
	wantRows(t, p, "!Long waits: 7 clients of web-* shop held the lock in turn, for 14 s each.")
}

func TestOnlySimilarExclusiveHoldsCountAsTurns(t *testing.T) {
	p := newHour()
	p.waited("schema", 0, 60, events.Cause{Kind: "queue"})
	p.held("web-1 shop[1]", "schema", 0, 18)
	p.held("web-2 shop[1]", "schema", 18, 32)
	p.held("web-3 shop[1]", "schema", 32, 33)
	p.held("web-4 shop[1]", "schema", 33, 45)
	lastOf(p.Holds).Slots = 5
	wantRows(t, p, "!Long waits: The longest wait took")
	p.held("web-5 shop[1]", "schema", 45, 60)
	wantRows(t, p, "!Long waits: 3 clients of web-* shop held the lock in turn, for 14 s to 18 s each.")
	for _, cause := range []events.Cause{{Kind: "commit"}, {Kind: "queue", Writer: "db"}} {
		p.Others.Events[0].Cause = &cause
		wantRows(t, p, "!Long waits: The longest wait took")
	}
	p.waited("schema", 0, 200, events.Cause{Kind: "queue"}) // the turns explain too little of it
	wantRows(t, p, "!Long waits: The longest wait took")
}

func TestStuckSlotsComeFirstEvenIfTheyAreStillHeld(t *testing.T) {
	p := newHour()
	p.work("web-1 shop[1]", 3000, 3600, func(_ int, h *history.Hold) { h.Key = "pdf" })
	p.held("web-1 shop[1]", "pdf", 3100, 3130)
	p.waited("pdf", 3500, 3512, events.Cause{Kind: "queue", Slots: 3})
	wantRows(t, p, "!Long waits: The longest wait took 12 s, because all 3 slots were in use.")
	p.held("web-1 shop[1]", "pdf", 3400, 3520)
	p.HoldersOf = func(string) []history.Holding {
		return []history.Holding{{Holder: history.Holder{Client: "web-1 shop[1]"}, Granted: 1000 * atSecond(3300)}}
	}
	wantRows(t, p, "!Long waits: Holds of 2 min to 5 min, instead of the usual 200 ms, occupied 2 of 3 slots. They belonged to web-1 shop.")
}

func TestWaitsForSeveralKeysLinkToAllAndNameTheirCommonHolder(t *testing.T) {
	p := newHour()
	p.held("web-1 shop[1]", "part:0", 0, 200)
	p.held("web-1 shop[1]", "part:9", 60, 70)
	p.held("web-2 shop[1]", "part:8", 50, 200)
	for _, key := range []string{"part:1", "part:2"} {
		p.waited(key, 60, 200, p.held("web-1 shop[1]", key, 50, 200))
	}
	wantRows(t, p, "!Long waits: web-1 shop held at least 3 part:* keys at once.")
	wantLink(t, p, "requests?incident=%d-%d&pattern=part%%3A%%2A", 60, 200)
}

func TestALeadersTermIsNotALongHold(t *testing.T) {
	p := newHour()
	p.held("web-1 shop[1]", "leader", 0, 600)
	p.To = atSecond(300)
	wantRows(t, p)
	p.To = p.Now
	p.held("web-2 shop[1]", "leader", 600, 618)
	wantRows(t, p)
}

func TestOneShortWaitIsNotAChange(t *testing.T) {
	if facts := changeFacts([]requests.Change{{Kind: "wait", Single: true}}); len(facts) > 0 {
		t.Errorf("got %+v", facts)
	}
}

func TestHostsWithTheirOwnKeysHaveNotDroppedEachOthers(t *testing.T) {
	for _, successor := range []string{"web-1 shop[2]", "web-3 shop[1]"} {
		p := newHour()
		wind := func(_ int, h *history.Hold) { h.Key = "wind" }
		p.work("web-1 shop[1]", 0, 600, wind)
		p.work("web-2 shop[1]", 0, 900, func(_ int, h *history.Hold) { h.Key = "solar" })
		p.work(successor, 600, 900, wind)
		wantRows(t, p)
	}
}

func TestAnAbandonedLockDoesNotReadAsASuccess(t *testing.T) {
	const story = "The client was alive and gave up its lock, so its work may be unfinished."
	p := newHour()
	silent := history.Event{At: 1000 * atSecond(60), Kind: events.Expired, Key: "k"}
	abandoned := silent
	abandoned.Token, abandoned.Late = 1, &history.Late{InTime: true, GaveUp: true}
	p.Lost.Events = []history.Event{abandoned}
	wantRows(t, p, "!Locks expired: "+story)
	p.Lost.Events = append(p.Lost.Events, silent)
	wantRows(t, p, "!Locks expired: One of them: "+story)
}

func TestALockThatIsStillHeldHasNotBeenDropped(t *testing.T) {
	p := newHour()
	p.work("web-1 shop[1]", 0, 600, func(_ int, h *history.Hold) { h.Key = "leader" })
	p.work("web-1 shop[1]", 0, 600, nil)
	p.work("web-2 shop[1]", 600, 900, nil)
	wantRows(t, p, "Not used by new clients")
	p.HoldersOf = func(string) []history.Holding {
		return []history.Holding{{Holder: history.Holder{Client: "web-2 shop[1]"}}}
	}
	wantRows(t, p)
}

func TestAHoldAtAnotherTimeDoesNotExplainAWait(t *testing.T) {
	p := newHour()
	p.held("web-1 shop[1]", "schema", 0, 5)
	p.waited("schema", 100, 120, events.Cause{Kind: "queue"})
	if got := ReviewOf(p).Facts[0].Detail; strings.Contains(got, longestHoldLabel) {
		t.Errorf("got %q", got)
	}
}

func TestTimeoutsBehindOneHoldSayWhatItsProcessDid(t *testing.T) {
	for failed, share := range map[int64]string{3: "all", 5: "at least 3"} {
		p := newHour()
		cause := p.held("web-1 shop[1]", "door", 100, 267)
		p.work("web-1 shop[1]", 90, 111, nil)
		for _, from := range []int{110, 150, 200} {
			p.waited("door", from, from+5, cause)
		}
		p.Requests.Changes = []requests.Change{{
			Span: spanAt(110, 210), Kind: "failed", Pattern: "door", Program: "web-* shop", Harmful: true, Text: "Some failed.",
			Count: failed, Steps: []int64{failed}, Step: 100_000,
		}}
		wantRows(t, p, "!Requests failed: Some failed. One hold caused "+share+" of them: web-1 shop held door for 2 min 47 s, "+
			"and renewed it 3 times. Meanwhile, it acquired and released other keys at least 10 times.")
	}
}

func TestADeadlockNamesBothSidesTheRolloutAndTheFailures(t *testing.T) {
	p := newHour()
	const cycle = `deadlock: shop[1] holds "cart:1" and waits for "van:2", while post[2] holds "van:2" and waits for "cart:1"`
	p.Others.Events = []history.Event{{Kind: events.Deadlock, At: 1000 * atSecond(100), Held: 8000, Key: "cart:1", Text: cycle}}
	p.Requests.Rollouts = []requests.Rollout{{At: atSecond(90), Program: "shop"}, {At: atSecond(200), Program: "post"}}
	p.Requests.Changes = []requests.Change{{Span: spanAt(100, 110), Kind: "failed", Pattern: "cart:*", Program: "post", Text: "6 failed."}}
	wantRows(t, p, "!Deadlock: Clients waited for each other for 8 s: shop held cart:* and post held van:*. "+
		"It began after a rollout of shop. In post, 6 failed.")
}

func TestOneHoldIsNotBlamedForAllTimeoutsIfOneHadAnotherCause(t *testing.T) {
	p := newHour()
	cause := p.held("web-1 shop[1]", "door", 100, 267)
	v := &review{past: p}
	v.indexHolds()
	behindHold := &history.Event{Key: "door", Cause: &cause}
	got := v.oneHoldStory([]*history.Event{behindHold, behindHold, {Key: "door"}}, 2)
	if !strings.HasPrefix(got, "One hold caused at least 2 of them") {
		t.Errorf("got %q", got)
	}
}

func TestADeadlockDoesNotClaimTheFailuresBehindAnotherProgram(t *testing.T) {
	const cycle = `deadlock: shop[1] holds "cart:1" and waits for "van:2", while post[2] holds "van:2" and waits for "cart:1"`
	for holder, want := range map[string][]string{"shop[1]": {"!Deadlock"}, "audit[3]": {"!Requests failed", "!Deadlock"}} {
		p := newHour()
		p.Others.Events = []history.Event{{Kind: events.Deadlock, At: 1000 * atSecond(100), Held: 8000, Key: "cart:1", Text: cycle}}
		p.Requests.Changes = []requests.Change{{
			Span: spanAt(100, 110), Kind: "failed", Pattern: "cart:*", Program: "post", Holder: holder, Harmful: true,
			Count: 6, Steps: []int64{6}, Step: 10_000,
		}}
		wantRows(t, p, want...)
	}
}

func TestDeadlocksOfDifferentProgramsOnOnePatternHaveTheirOwnIDs(t *testing.T) {
	p := newHour()
	for _, client := range []string{"post[2]", "audit[3]"} {
		cycle := `deadlock: shop[1] holds "cart:1" and waits for "van:2", while ` + client + ` holds "van:2" and waits for "cart:1"`
		e := history.Event{Kind: events.Deadlock, At: 1000 * atSecond(100), Held: 8000, Key: "cart:1", Text: cycle}
		p.Others.Events = append(p.Others.Events, e)
	}
	if facts := ReviewOf(p).Facts; len(facts) != 2 || facts[0].ID() == facts[1].ID() {
		t.Errorf("got %+v", facts)
	}
}
