package stuck

import (
	"maps"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// blink is how long a cycle may be missing without having ended. A waiter is absent while it reconnects, and over HTTP
// between two requests.
const blink = 5 * time.Second

// sighting is a cycle, and when it was last seen.
type sighting struct {
	cycle service.Deadlock
	at    time.Time
}

// noteCycles remembers the cycles that have lasted for alertTime, and returns their holds.
func (l *leadership) noteCycles(graph *service.WaitGraph, now time.Time) (holds []hold) {
	for _, cycle := range graph.Cycles(alertTime) {
		l.cycles[hold{cycle[0].Holds, cycle[0].Token}] = sighting{cycle, now}
	}
	maps.DeleteFunc(l.cycles, func(_ hold, s sighting) bool { return now.Sub(s.at) > blink })
	for _, s := range l.cycles {
		for _, step := range s.cycle {
			holds = append(holds, hold{step.Holds, step.Token})
		}
	}
	return holds
}

// locks returns a Lock for each step of the cycle, or nil if one of its holds has ended.
func (s sighting) locks(grants map[hold]service.Key) (list []Lock) {
	age := s.cycle[0].Waited
	for _, step := range s.cycle {
		grant, isHeld := grants[hold{step.Holds, step.Token}]
		if !isHeld {
			return nil
		}
		age = min(age, step.Waited, grant.HeldFor)
		list = append(list, Lock{Grant: grant, Cycle: s.cycle})
	}
	for i := range list {
		list[i].First = s.at.Add(-age)
		list[i].AlertsSince = list[i].First.Add(alertTime)
	}
	return list
}
