package history

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// repeatPause is the longest time between two rejections that are listed as one, in µs.
const repeatPause = 5 * units.MinuteMicros

// withoutRepeats lists a series of equal rejections as its newest one, which counts them all. The list must be sorted, the newest first.
func withoutRepeats(all []Event) []Event {
	type rejection struct{ key, program, host, reason string }
	series := map[rejection]int{} // the index in result
	result := all[:0]
	for _, e := range all {
		if e.Kind != events.Busy && e.Kind != events.Rejected {
			result = append(result, e)
			continue
		}
		id := rejection{e.Key, events.Program(e.Client), hostOf(e.Address), e.Text}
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
