package replica

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// callers is a service and its poller. Each poll reads one of the waiting requests.
type callers struct {
	Service
	waiting, queued int
	events          []string // without repetitions
}

func (c *callers) record(event string) { c.events = slices.Compact(append(c.events, event)) }

func (c *callers) QueuedCommands() int    { return c.queued }
func (c *callers) TakeOver(time.Duration) { c.record("take over") }
func (c *callers) Wake()                  {}
func (c *callers) HandBack()              { c.record("hand back") }

func (c *callers) Poll() {
	c.record("poll")
	if c.waiting > 0 {
		c.waiting--
		c.queued++
	}
}

func (c *callers) Wait(limit time.Duration, _ func() bool) bool {
	hasInput := c.waiting > 0
	if hasInput {
		c.waiting--
		c.queued++
	} else {
		time.Sleep(limit)
	}
	c.record("wait")
	return hasInput
}

// caller is a connection whose client sends its next request as soon as it has a reply.
type caller struct {
	of     *callers
	polled bool
}

func (c caller) Polled() bool { return c.polled }

func (c caller) Flush() {
	c.of.record("reply")
	c.of.waiting++
}

func (c *callers) connections(n int, polled bool) []flusher {
	return slices.Repeat([]flusher{caller{c, polled}}, n)
}

func (c *callers) instance() *raftInstance {
	return &raftInstance{r: &Replica{service: c, opts: Options{Poller: c}}}
}

// aWhileAgo is the start of a commit that has just ended.
func aWhileAgo() time.Time { return time.Now().Add(-10 * time.Millisecond) }

func TestLoopReadsTheRequestsOfManyCallersItself(t *testing.T) {
	for _, test := range []struct {
		name            string
		conns, commands int
		polled          bool
		want            []string
		queued          int
	}{
		{"many connections", minPolled, minPolled, true, []string{"take over", "reply", "poll"}, minPolled},
		{"few connections", minPolled - 1, 100, true, []string{"reply"}, 0},
		{"TLS or HTTP", 16, 16, false, []string{"reply"}, 0},
		{"one command with many replies", 16, 1, true, []string{"take over", "reply", "poll"}, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := new(callers)
				c.instance().answer(c.connections(test.conns, test.polled), test.commands, aWhileAgo())
				if !slices.Equal(c.events, test.want) || c.queued != test.queued {
					t.Errorf("got %q and %d commands, want %q and %d", c.events, c.queued, test.want, test.queued)
				}
			})
		})
	}
}

func TestASingleServerWaitsInThePollerUnlessAConnectionHasManyCallers(t *testing.T) {
	for _, test := range []struct {
		name            string
		conns, commands int
		polled          bool
		want            []string
	}{
		{"one caller", 1, 1, true, []string{"take over", "reply", "poll", "take over", "wait"}},
		{"two callers", 2, 2, true, []string{"take over", "reply", "poll", "take over", "wait", "take over", "wait"}},
		{"many callers on one connection", 1, 32, true, []string{"reply"}},
		{"a connection outside the poller", 1, 1, false, []string{"reply"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := new(callers)
				ri := c.instance()
				ri.lingers = true
				ri.answer(c.connections(test.conns, test.polled), test.commands, aWhileAgo())
				if ri.linger() || !slices.Equal(c.events, test.want) {
					t.Errorf("got %q, want %q and no more input", c.events, test.want)
				}
			})
		})
	}
}

func TestLoopHandsBackWhenFewCallersAreLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := new(callers)
		ri := c.instance()
		ri.answer(c.connections(minPolled, true), minPolled, aWhileAgo())
		c.events = nil
		ri.answer(c.connections(1, true), 1, aWhileAgo())
		if want := []string{"hand back", "reply"}; !slices.Equal(c.events, want) {
			t.Errorf("got %q, want %q", c.events, want)
		}
	})
}

func TestNapsLastForTheWholeWaitAfterAnyCommit(t *testing.T) {
	for took := time.Microsecond; took < outcomeTimeout; took += took / 8 {
		most, gap, step := gatherTimes(took)
		if gatherNaps*step < most || step >= gap {
			t.Errorf("after %v: %d naps of %v, for a wait of %v with a gap of %v", took, gatherNaps, step, most, gap)
		}
	}
}

// distantCallers is a service whose callers send their next requests at the given time.
type distantCallers struct {
	Service
	commands int
	at       time.Time
}

func (c distantCallers) QueuedCommands() int {
	if time.Now().Before(c.at) {
		return 0
	}
	return c.commands
}

func TestLoopWaitsForDistantCallersAfterASlowCommit(t *testing.T) {
	const commands, longest = 128, time.Second / slowGatherDivisor
	for roundTrip, want := range map[time.Duration]time.Duration{20 * time.Millisecond: 20 * time.Millisecond, time.Hour: longest} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			ri := &raftInstance{r: &Replica{service: distantCallers{commands: commands, at: start.Add(roundTrip)}}}
			ri.gather(commands, time.Second)
			if got := time.Since(start); got < want || got > want+time.Millisecond {
				t.Errorf("with a round trip of %v, the loop waited for %v, want %v", roundTrip, got, want)
			}
		})
	}
}
