package stuck

import (
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const (
	// settleTime is how long a new leader may need to load and copy the history. It is less than the 30 seconds for
	// which the Prometheus rules keep an alert after a leader change.
	settleTime = 20 * time.Second
	// inheritPause is how often a new leader reads the history in that time.
	inheritPause = 5 * time.Second
)

// inherit counts the timeouts that earlier leaders have recorded, so that a failover neither ends an alert nor delays
// one. It reports whether the result is final.
func (l *leadership) inherit(now time.Time) (isFinal bool) {
	isFinal = l.inheritedAt.Sub(l.since) >= settleTime
	if isFinal || now.Sub(l.inheritedAt) < inheritPause {
		return isFinal
	}
	recorded := l.history.Evidence(units.UnixMicros(l.since.Add(-memory)), units.UnixMicros(l.since)).Events
	byHold := map[hold][]timeout{}
	for _, e := range slices.Backward(recorded) {
		if t, counts := timeoutOf(&e); counts {
			byHold[t.hold] = append(byHold[t.hold], t)
		}
	}

	l.inherited, l.inheritedAt = newTally(), now
	clear(l.regulars) // the history may have lacked their holds
	for h := range l.grantsOf(slices.Collect(maps.Keys(byHold))) {
		if l.locks.Job(h.key) != nil { // the history doesn't say which waiters were the job's hosts
			continue
		}
		for _, t := range byHold[h] {
			l.inherited.add(&t)
		}
	}
	return false
}

// timeoutOf applies the rules of Detector.Acquired to a recorded event.
func timeoutOf(e *history.Event) (t timeout, counts bool) {
	isBehindHold := e.Cause != nil && e.Cause.Kind == events.CauseHolder
	wasCancelled := string(e.Kind) == service.AcquireCancelled.String()
	reachedLimit := e.Kind == events.Timeout && e.Details.For(e.Kind).WaitLimit > 0
	if !isBehindHold || e.Standby || !reachedLimit && !wasCancelled {
		return t, false
	}
	return timeout{
		hold:   hold{e.Key, e.Cause.Token},
		holder: lock.Holder{Name: e.Cause.Client, Addr: e.Cause.Address},
		waiter: lock.Holder{Name: e.Client, Addr: e.Address},
		at:     e.At.Time(), waited: e.Waited.Duration(), wasCancelled: wasCancelled,
	}, true
}
