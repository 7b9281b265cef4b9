// Package recorder adds the events to the history that don't come from a client's request: when this node starts and stops
// granting locks, which nodes are down, and deadlocks. Start reading at Run.
package recorder

import (
	"context"
	"log/slog"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/internal/base/wakeup"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// tickTime is how often the node's state is read. The ends of an outage are that exact.
	tickTime = 250 * time.Millisecond
	// lookTicks is after how many ticks the members and the waiters are read.
	lookTicks = 4
	// frozen is the pause between two ticks after which the process counts as having been stopped.
	frozen = contention.Frozen
)

// Config configures Run.
type Config struct {
	State     func() node.State
	Members   func() []replica.MemberState
	Deadlocks func() []service.Deadlock
	Describe  func(service.Deadlock) string
	History   *history.Store
	Record    func(events.Event) // adds an event to History, within a second
	Logger    *slog.Logger
}

// watcher is the state of Run.
type watcher struct {
	Config
	runsSince time.Time // when the process started, or resumed after it had stood still

	leadership history.Term // the current or last one
	serving    time.Time    // when the current leadership began; zero without one
	lastTick   time.Time

	reported map[string]bool      // the nodes that this node has recorded as down
	absent   map[uint64]time.Time // since when a recorded deadlock was not found, by its token
}

// Run records until the context ends.
func Run(ctx context.Context, c Config) {
	w := &watcher{Config: c, runsSince: time.Now(), reported: map[string]bool{}}
	w.Record(events.Event{Kind: events.Started, Holder: lock.Holder{Name: w.State().ID}})
	ticker := wakeup.NewTicker(tickTime)
	defer ticker.Stop()
	for n := 1; ; n++ {
		st, now := w.State(), time.Now()
		w.followLeadership(st, now)
		if n%lookTicks == 0 {
			states := w.History.States()
			w.lookAtNodes(st, states, now)
			w.lookForDeadlocks(states, now)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			w.endLeadership(history.WhyShutDown)
			return
		}
	}
}

// followLeadership begins, extends or ends this node's leadership.
func (w *watcher) followLeadership(st node.State, now time.Time) {
	if now.Sub(w.lastTick) >= frozen {
		w.endLeadership("its process did not run")
		w.runsSince = now
	}
	w.lastTick = now
	if st.Outage() != nil {
		w.endLeadership(whyNotServing(st))
		return
	}
	if w.serving.IsZero() {
		w.serving = now
		w.leadership = history.Term{Node: st.ID, From: units.UnixMicros(now), First: w.leadership.From == 0}
	}
	w.leadership.Until = units.UnixMicros(now)
	w.History.Served(w.leadership)
}

func whyNotServing(st node.State) string {
	switch {
	case st.SlowDiskHandOver:
		return history.WhySlowDisk
	case st.ReasonCode == replica.ReasonDraining:
		return history.WhyDrained
	case st.ReasonCode == replica.ReasonStopping:
		return history.WhyStopping
	case st.Reason == "":
		return "it was no longer the leader"
	}
	return st.Reason
}

func (w *watcher) endLeadership(why string) {
	if w.serving.IsZero() {
		return
	}
	w.serving = time.Time{}
	w.leadership.Ended, w.leadership.Why = true, why
	w.History.Served(w.leadership)
}

// servedFor reports whether this node has served for some time.
func (w *watcher) servedFor(d time.Duration, now time.Time) bool {
	return !w.serving.IsZero() && now.Sub(w.serving) >= d
}

// recordChange records the event that follows last, which is zero if there is none. The clocks of nodes differ, but the
// new event must be the later one, or it would be recorded again and again.
func (w *watcher) recordChange(e events.Event, last history.Event) {
	lastAt := last.At.Time()
	if earliest := lastAt.Add(time.Millisecond); e.At.Before(earliest) {
		e.At = earliest
	}
	if last.Begins() {
		e.Held = e.At.Sub(lastAt)
	}
	w.Record(e)
}
