package corpus

import (
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// lockTrials has common problems of applications, and those of the server itself.
var lockTrials = []story{
	{"pile-up", pileUp}, {"overloaded-key", overloadedKey}, {"slow-version", slowVersion}, {"slow-pod", slowPod},
	{"innocent-rollout", innocentRollout}, {"leaked-lock", leakedLock}, {"stuck-slots", stuckSlots},
	{"became-exclusive", becameExclusive}, {"opposite-order", oppositeOrder}, {"frozen-holder", frozenHolder},
	{"shorter-lease", shorterLease}, {"mass-expiry", massExpiry}, {"failing-version", failingVersion},
	{"full-quota", fullQuota},
	{"slow-disk", slowDiskOfServer}, {"outage", serverOutage},
}

// pileUp has a batch that holds a busy key once, for a long time.
func pileUp(s *stage) *truth {
	app, batch, key := s.program(4), s.program(1), s.key()
	s.finish = s.begin.Add(s.about(50 * time.Second))
	s.arrivals(2, func() { app.pick().hold(key, within(2*time.Minute), s.typically(20*ms)) })
	s.at(s.begin, func() { batch.pick().hold(key, within(time.Minute), time.Until(s.finish)) })
	return &truth{symptom: waited, cause: cause{mechanisms: []mechanism{oneLongHold}, programs: []*program{batch}}}
}

// overloadedKey gets more requests than it can serve. No holder is slow.
func overloadedKey(s *stage) *truth {
	app, key := s.program(4), s.key()
	order := func() { app.pick().hold(key, within(5*time.Second), s.typically(200*ms)) }
	s.arrivals(1, order)
	s.arrivalsInFault(6, order)
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{moreRequests}, keys: []string{key}, ruledOut: []mechanism{longerHolds},
	}}
}

// slowVersion holds its locks much longer, so another program times out.
func slowVersion(s *stage) *truth {
	app, victims, keys := s.program(3), s.program(2), s.keyspace(6)
	app.rollOutFault()
	s.arrivals(1, func() {
		p, work := app.pick(), 80*ms
		if p.isBad() {
			work = 3 * time.Second
		}
		p.hold(keys.pick(), within(time.Minute), s.typically(work))
	})
	s.arrivals(1, func() { victims.pick().hold(keys.pick(), within(2*time.Second), s.typically(30*ms)) })
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{longerHolds, rollout}, programs: []*program{app}, ruledOut: []mechanism{moreRequests},
	}}
}

// slowPod holds its locks much longer than its twins do, which time out behind it.
func slowPod(s *stage) *truth {
	app, keys := s.program(4), s.keyspace(5)
	slow := app.pods[s.between(0, 3)]
	s.arrivals(2, func() {
		p, work := app.pick(), 80*ms
		if p == slow && s.isFaulty() {
			work = 4 * time.Second
		}
		p.hold(keys.pick(), within(2*time.Second), s.typically(work))
	})
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{longerHolds}, pods: []*pod{slow}, ruledOut: []mechanism{moreRequests},
	}}
}

// innocentRollout replaces the victims' pods just when another program begins to block them.
func innocentRollout(s *stage) *truth {
	victims, batch, keys := s.program(3), s.program(1), s.keyspace(5)
	s.at(s.begin, victims.rollOut)
	s.arrivals(1.5, func() { victims.pick().hold(keys.pick(), within(2*time.Second), s.typically(50*ms)) })
	s.at(s.begin, func() {
		for s.isFaulty() {
			batch.pick().hold(keys.pick(), within(time.Minute), s.about(12*time.Second))
		}
	})
	return &truth{symptom: timedOut, cause: cause{
		programs: []*program{batch}, ruledOut: []mechanism{rollout, waitLimit},
	}}
}

// leakedLock is never released, although its process goes on working. It is still held when the list is read.
func leakedLock(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(8)
	leaker, key := app.pods[0], keys.known[0]
	s.arrivals(1.5, func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(60*ms)) })
	s.at(s.begin, func() { leaker.acquire(key, within(time.Minute)) })
	return &truth{symptom: timedOut, ongoing: true, endsWithRestart: true, cause: cause{
		mechanisms: []mechanism{oneLongHold}, pods: []*pod{leaker}, keys: []string{key},
	}}
}

// stuckSlots has one pod whose calls hang in all but one slot of a semaphore.
func stuckSlots(s *stage) *truth {
	const slots = 5
	app, key := s.program(3), s.key()
	stuck, t := app.pods[2], within(3*time.Second).slots(slots)
	s.arrivals(2, func() { app.pick().hold(key, t, s.typically(700*ms)) })
	for range slots - 1 {
		s.at(s.begin.Add(s.about(5*time.Second)), func() {
			stuck.hold(key, within(time.Minute).slots(slots), time.Until(s.finish))
		})
	}
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{slotsFull}, pods: []*pod{stuck}, ruledOut: []mechanism{moreRequests},
	}}
}

// becameExclusive has a version whose readers no longer share their lock.
func becameExclusive(s *stage) *truth {
	app, key := s.program(3), s.key()
	app.rollOutFault()
	s.arrivals(3, func() {
		p, t := app.pick(), within(3*time.Second)
		if !p.isBad() {
			t = t.shared()
		}
		p.hold(key, t, s.typically(500*ms))
	})
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{becameSingle}, ruledOut: []mechanism{longerHolds, moreRequests},
	}}
}

// oppositeOrder has two programs that acquire two keys in opposite orders, until one of them times out.
func oppositeOrder(s *stage) *truth {
	transfers, refunds, accounts := s.program(2), s.program(2), s.keyspace(0)
	move := func(p *pod, first, second string, wait time.Duration) {
		g := p.acquire(first, within(time.Minute))
		s.sleep(s.about(100 * ms))
		p.hold(second, within(wait).holding(g), s.typically(50*ms))
		g.release()
	}
	s.arrivals(0.5, func() { move(transfers.pick(), accounts.pick(), accounts.pick(), 30*time.Second) })
	s.arrivals(0.2, func() { move(refunds.pick(), accounts.pick(), accounts.pick(), 40*time.Second) })
	s.every(time.Minute, func(tick time.Time) {
		if s.isFaultyAt(tick) {
			a, b := accounts.pick(), accounts.pick()
			s.at(tick.Add(10*ms), func() { move(refunds.pick(), b, a, 40*time.Second) })
			move(transfers.pick(), a, b, 30*time.Second)
		}
	})
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{deadlock}, programs: []*program{transfers, refunds},
	}}
}

// frozenHolder is paused for longer than its lease, and then finishes its work beside the next holder.
func frozenHolder(s *stage) *truth {
	app, key := s.program(3), s.key()
	frozen := app.pods[0]
	app.retire(frozen)
	s.finish = s.begin.Add(s.about(40 * time.Second))
	s.arrivals(0.4, func() { app.pick().hold(key, within(time.Minute), s.typically(200*ms)) })
	s.at(s.begin, func() {
		g := frozen.acquire(key, within(time.Minute))
		g.stopRenewing(stoodStill)
		g.work(time.Until(s.finish))
		g.release()
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{overlapping}, pods: []*pod{frozen}}}
}

// shorterLease has a version whose lease is too short for its work, in a program that doesn't renew.
func shorterLease(s *stage) *truth {
	app, keys := s.program(2), s.keyspace(0)
	app.rollOutFault()
	s.arrivals(0.5, func() {
		p, t := app.pick(), terms{wait: 5 * time.Second, lease: time.Minute, isPlain: true}
		if p.isBad() {
			t.lease = 3 * time.Second
		}
		p.hold(keys.pick(), t, s.typically(2500*ms))
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{leaseLength, rollout}}}
}

// massExpiry has a pod that is killed while it holds several hundred locks.
func massExpiry(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	dead := app.pods[0]
	s.finish = s.begin.Add(time.Minute)
	s.arrivals(0.5, func() { app.pick().hold(keys.pick(), within(5*time.Second), s.typically(time.Second)) })
	s.at(s.begin, func() {
		app.retire(dead)
		var held []*grant
		for range s.between(400, 550) {
			if g := dead.acquire(keys.pick(), within(5*time.Second)); g != nil { // it can draw a key twice
				held = append(held, g)
			}
		}
		s.sleep(8 * time.Second)
		for _, g := range held {
			g.abandon(lost)
		}
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry}, pods: []*pod{dead}}}
}

// failingVersion raises errors in half of its holds.
func failingVersion(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	app.rollOutFault()
	s.arrivals(1, func() {
		p, failures := app.pick(), 0.03
		if p.isBad() {
			failures = 0.5
		}
		p.holdOrFail(keys.pick(), within(5*time.Second), s.typically(100*ms), failures)
	})
	return &truth{symptom: failed, cause: cause{mechanisms: []mechanism{workFailed, rollout}}}
}

// fullQuota has a batch that uses up its namespace's locks, so another program is rejected.
func fullQuota(s *stage) *truth {
	const limit = 50
	app, batch, prefix, orders, exports := s.program(2), s.program(1), s.key()+"/", s.keyspace(0), s.keyspace(0)
	s.server.setNamespaces(service.Namespace{Prefix: prefix, MaxLocks: limit})
	s.arrivals(1, func() { app.pick().hold(prefix+orders.pick(), within(5*time.Second), s.typically(100*ms)) })
	for range limit {
		s.at(s.begin.Add(s.about(2*time.Second)), func() {
			for s.isFaulty() {
				batch.pick().hold(prefix+exports.pick(), try, min(s.about(time.Minute), time.Until(s.finish)))
				s.sleep(s.about(50 * ms))
			}
		})
	}
	return &truth{symptom: refused, cause: cause{mechanisms: []mechanism{quota}, programs: []*program{batch}}}
}

// slowDiskOfServer delays every request, so that a busy key can't keep up. Its holders are as quick as ever.
func slowDiskOfServer(s *stage) *truth {
	app, key := s.program(3), s.key()
	s.arrivals(2, func() { app.pick().hold(key, within(3*time.Second), s.typically(30*ms)) })
	s.at(s.begin, func() {
		for s.isFaulty() {
			s.server.setSyncTime(s.about(400 * ms))
			s.sleep(time.Second)
		}
		s.server.setSyncTime(usualSync)
	})
	return &truth{symptom: timedOut, ofServer: true, cause: cause{
		mechanisms: []mechanism{slowDisk}, ruledOut: []mechanism{longerHolds, moreRequests},
	}}
}

// serverOutage grants no locks for some seconds, as in a slow election. The clients retry until it is over.
func serverOutage(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(10)
	s.finish = s.begin.Add(s.about(7 * time.Second))
	s.arrivals(3, func() { app.pick().hold(keys.pick(), within(30*time.Second), s.typically(100*ms)) })
	s.at(s.begin, func() {
		s.server.locks().Follow("")
		s.sleepUntil(s.finish)
		s.server.locks().Lead("")
	})
	return &truth{symptom: waited, ofServer: true, cause: cause{
		mechanisms: []mechanism{outage}, ruledOut: []mechanism{moreRequests},
	}}
}

// blockedByBatch has a batch that keeps some of an application's keys for seconds at a time, whenever isActive says so.
func blockedByBatch(s *stage, isActive func() bool) *truth {
	app, batch, keys := s.program(3), s.program(1), s.keyspace(4)
	s.arrivals(0.7, func() { app.pick().hold(keys.pick(), within(2*time.Second), s.typically(50*ms)) })
	s.spawn(func() {
		for {
			s.sleep(s.about(time.Second))
			if isActive() {
				batch.pick().hold(keys.pick(), within(time.Minute), s.about(10*time.Second))
			}
		}
	})
	return &truth{symptom: timedOut, cause: cause{programs: []*program{batch}}}
}

func blockingBatch(s *stage) *truth { return blockedByBatch(s, s.isFaulty) }

// chronicFault has been there since the server started, and hasn't ended.
func chronicFault(s *stage) *truth {
	found := blockedByBatch(s, func() bool { return true })
	found.ongoing = true
	return found
}

// recurringFault comes back for a minute in every ten.
func recurringFault(s *stage) *truth {
	return blockedByBatch(s, func() bool { return s.isFaulty() && time.Since(s.begin)%(10*time.Minute) < time.Minute })
}

// quietKey is needed every few minutes, so one long hold causes only a few timeouts.
func quietKey(s *stage) *truth {
	app, migration, key := s.program(1), s.program(1), s.key()
	app.cron(4*time.Minute, func(p *pod, _ time.Time) { p.hold(key, within(30*time.Second), s.about(2*time.Second)) })
	s.at(s.begin, func() { migration.pick().hold(key, within(time.Minute), time.Until(s.finish)) })
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{oneLongHold}, programs: []*program{migration}, keys: []string{key},
	}}
}
