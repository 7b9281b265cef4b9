package corpus

import (
	"time"
)

// gameDay4 has problems that are easy to miss or misread.
var gameDay4 = []story{
	{"leaked-slots", leakedSlots}, {"losing-every-lock", losingEveryLock}, {"crash-loop", crashLoop},
	{"second-blocker", secondBlocker},
}

// leakedSlots has a code path that forgets to release its slot of a semaphore, so the library keeps renewing it.
func leakedSlots(s *stage) *truth {
	app, key, t := s.program(3), s.key(), within(3*time.Second).slots(6)
	s.arrivals(1, func() {
		if s.isFaulty() && s.chance(0.3) {
			app.pick().acquire(key, t)
			return
		}
		app.pick().hold(key, t, s.typically(400*ms))
	})
	return &truth{symptom: timedOut, ongoing: true, endsWithRestart: true, cause: cause{
		mechanisms: []mechanism{slotsFull}, programs: []*program{app}, ruledOut: []mechanism{moreRequests},
	}}
}

// losingEveryLock has a script whose work always outlasts its lease, so each of its releases comes too late.
func losingEveryLock(s *stage) *truth {
	script, invoices := s.programOn(machines, 1), s.keyspace(0)
	s.hasOneKindOfWork = true
	s.arrivalsInFault(0.1, func() {
		t := terms{wait: 5 * time.Second, lease: 5 * time.Second, isPlain: true}
		script.pick().hold(invoices.pick(), t, s.about(8*time.Second))
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry}, programs: []*program{script}}}
}

// crashLoop has a container that dies before its first renewal. It comes back with the same name and process ID.
func crashLoop(s *stage) *truth {
	container, key := s.programOn(deployment, 1).pods[0], s.key()+"-leader"
	container.isFirstProcess = true
	container.restart()
	s.at(s.begin, func() {
		for time.Until(s.finish) > defaultLease {
			container.acquire(key, standby)
			s.sleep(s.about(2 * time.Second))
			container.restart()
			s.sleep(s.about(35 * time.Second))
		}
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry}, pods: []*pod{container}}}
}

// secondBlocker has two programs that each block a key of one pattern. The second causes a third of the timeouts.
func secondBlocker(s *stage) *truth {
	app, first, second, keys := s.program(3), s.program(1), s.program(1), s.keyspace(4)
	half := s.finish.Sub(s.begin) / 2
	s.arrivals(1.5, func() { app.pick().hold(keys.pick(), within(2*time.Second), s.typically(50*ms)) })
	s.at(s.begin, func() { first.pick().hold(keys.known[0], within(time.Minute), time.Until(s.finish)) })
	s.at(s.begin.Add(40*time.Second), func() { second.pick().hold(keys.known[1], within(time.Minute), half) })
	return &truth{symptom: timedOut, cause: cause{programs: []*program{first}, onPage: []*program{second}}}
}
