package history

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// repeatPause is the longest time between two rejections that are listed as one, in µs.
const repeatPause = 5 * units.MinuteMicros

// rejection is what the rejections of a series have in common.
type rejection struct{ key, program, host, reason string }

func rejectionOf(e *Event) rejection {
	return rejection{e.Key, events.Program(e.Client), hostOf(e.Address), e.Text}
}

func (e *Event) isRejection() bool { return e.Kind == events.Busy || e.Kind == events.Rejected }

// withoutRepeats lists a series of equal rejections as its newest one, which counts them all. The list must be sorted,
// the newest first.
func withoutRepeats(all []Event) []Event {
	series := map[rejection]int{} // the index in result
	result := all[:0]
	for _, e := range all {
		if !e.isRejection() {
			result = append(result, e)
			continue
		}
		id := rejectionOf(&e)
		i, found := series[id]
		if !found || result[i].began()-e.At > repeatPause {
			series[id] = len(result)
			result = append(result, e)
			continue
		}
		newest := &result[i]
		if newest.Tries == nil {
			newest.Tries = &Tries{Count: 1}
		}
		newest.Tries.Count++
		newest.Tries.From = e.At.Millis()
	}
	return result
}

// addCounted adds the rejections that only the counters know to their series. If it isn't known whose they were, it
// only marks the series that they may belong to.
func addCounted(list []Event, counted []Counted) {
	for i := range list {
		e := &list[i]
		if !e.isRejection() {
			continue
		}
		first, last := minuteOf(e.began()), minuteOf(e.At)
		for k := range counted {
			c := &counted[k]
			isDuring := first <= minuteOf(c.At) && minuteOf(c.At) <= last
			if !c.isRejection() || !isDuring || c.Key != "" && c.Key != e.Key {
				continue
			}
			if e.Tries == nil {
				e.Tries = &Tries{Count: 1, From: e.At.Millis()}
			}
			e.Tries.Partial = true
			isOwn := c.Key == e.Key && c.Text == e.Text && c.counterName() == e.counterName()
			if isOwn {
				e.Tries.Count += uint64(c.N)
			}
		}
	}
}
