package recorder

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// rejoin is how long the waiters of a deadlock get to find a new leader.
	rejoin = 10 * time.Second
	// blink is how long a cycle may be missing without having ended. A waiter over HTTP is absent between two requests.
	blink = 2 * time.Second
)

// lookForDeadlocks records the deadlocks that began or ended. The token of its first step identifies a cycle.
func (w *watcher) lookForDeadlocks(states []history.Event, now time.Time) {
	if w.serving.IsZero() {
		w.absent = nil
		return
	}
	last := map[uint64]history.Event{}
	for _, e := range states {
		if e.Kind.OfDeadlock() {
			last[e.Token] = e
		}
	}

	found := map[uint64]bool{}
	for _, cycle := range w.Deadlocks() {
		first := cycle[0]
		known, repeated := last[first.Token], found[first.Token]
		found[first.Token] = true
		if known.Begins() || repeated {
			continue
		}
		closing := slices.MinFunc(cycle, func(a, b service.Step) int { return cmp.Compare(a.Waited, b.Waited) })
		w.recordChange(events.Event{
			At: now.Add(-closing.Waited), Kind: events.Deadlock, Key: first.Holds, Token: first.Token, Holder: first.Holder,
			Text: w.Describe(cycle),
		}, known)
		w.Logger.Warn("clients are deadlocked; \"ticketing status\" says how to end it", "key", first.Holds, "clients", len(cycle))
	}

	absent := map[uint64]time.Time{}
	for token, known := range last {
		if !known.Begins() || found[token] {
			continue
		}
		since := cmp.Or(w.absent[token], now)
		absent[token] = since
		if now.Sub(since) < blink || !w.servedFor(rejoin, now) {
			continue
		}
		holder := lock.Holder{Name: known.Client, Addr: known.Address}
		w.recordChange(events.Event{At: since, Kind: events.DeadlockEnded, Key: known.Key, Token: token, Holder: holder}, known)
		w.Logger.Info("a deadlock has ended", "key", known.Key)
	}
	w.absent = absent
}
