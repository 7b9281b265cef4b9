package corpus

import (
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// reviewTrials has the problems with locks that the list missed or misread when they were new to it.
var reviewTrials = []story{
	{"reaper", reaper}, {"slow-dependency", slowDependency}, {"more-slots", moreSlots},
	{"became-shared", becameShared}, {"flapping-leader", flappingLeader},
}

// reviewJobTrials has those with jobs.
var reviewJobTrials = []story{{"stuck-start-time", stuckStartTime}, {"empty-runs", emptyRuns}}

// reaper is a script that releases every lock older than ten seconds, while the holders go on working.
func reaper(s *stage) *truth {
	app, script, videos := s.program(3), s.programOn(machines, 1), s.keyspace(0)
	s.arrivals(0.1, func() {
		g := app.pick().acquire(videos.pick(), within(time.Minute))
		if s.isFaulty() {
			s.at(time.Now().Add(10*time.Second), func() {
				script.pick().send(func(locks *service.Service, session *service.Session, id uint64) {
					locks.ReleaseWith(session, id, g.hold.key, g.token, new(wire.Fields))
				})
				s.note(lost, g.hold.key, g.pod, time.Now(), script.pick())
			})
		}
		g.work(s.about(22 * time.Second))
		if _, isFirst := g.end(); !isFirst {
			return
		}
		g.endHold(time.Now())
		g.send(func(locks *service.Service, session *service.Session, id uint64) {
			locks.ReleaseWith(session, id, g.hold.key, g.token, new(wire.Fields))
		})
	})
	return &truth{symptom: lost, cause: cause{programs: []*program{script}}}
}

// slowDependency delays the work of all pods alike, so no single one is to blame.
func slowDependency(s *stage) *truth {
	app, keys := s.program(2), s.keyspace(3)
	s.arrivals(0.4, func() {
		work := 300 * ms
		if s.isFaulty() {
			work = 6 * time.Second
		}
		app.pick().hold(keys.pick(), within(2*time.Second), s.about(work))
	})
	return &truth{symptom: timedOut, cause: cause{mechanisms: []mechanism{longerHolds}, programs: []*program{app}}}
}

// moreSlots has a version that lets more calls through than the provider behind a semaphore takes.
func moreSlots(s *stage) *truth {
	app, key := s.program(2), s.key()
	app.rollOutFault()
	s.arrivals(0.5, func() {
		if p := app.pick(); p.isBad() {
			p.holdOrFail(key, within(time.Minute).slots(20), s.about(time.Second), 0.6)
		} else {
			p.hold(key, within(time.Minute).slots(2), s.about(time.Second))
		}
	})
	return &truth{symptom: failed, cause: cause{mechanisms: []mechanism{otherSlots, rollout}}}
}

// becameShared has a version that writes under a shared lock.
func becameShared(s *stage) *truth {
	app, keys := s.program(2), s.keyspace(2)
	app.rollOutFault()
	s.arrivals(0.4, func() {
		p, key, t := app.pick(), keys.pick(), within(time.Minute)
		if p.isBad() {
			t = t.shared()
		}
		g := p.acquire(key, t)
		s.workOn(key, key, p, s.about(time.Second))
		g.release()
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{otherSlots, rollout}}}
}

// flappingLeader has leaders that are restarted before they have begun to work.
func flappingLeader(s *stage) *truth {
	app, key := s.programOn(deployment, 2), s.key()+"/leader"
	for n, p := range app.pods {
		s.at(s.start.Add(time.Duration(n)*time.Second), func() {
			for {
				g := p.acquire(key, standby)
				s.sleepUntil(s.begin)
				if !s.isFaulty() {
					return
				}
				s.sleep(s.about(15 * time.Second))
				s.note(missed, key, p, g.hold.from)
				g.release()
				s.sleep(4 * time.Second)
			}
		})
	}
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{shorterHolds}, ruledOut: []mechanism{moreRequests}}}
}

// stuckStartTime has a program that keeps passing an old scheduled time, so its runs are skipped as done.
func stuckStartTime(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	var last terms
	hosts.cron(time.Minute, func(host *pod, tick time.Time) {
		s.mu.Lock()
		if !s.isFaultyAt(tick) || last.wait == 0 {
			last = scheduled(time.Minute)
		}
		t := last
		s.mu.Unlock()
		if !host.run(key, t, s.about(3*time.Second), 0) {
			s.note(missed, key, host, tick)
		}
	})
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{wrongSchedule}, ruledOut: []mechanism{notStarted}}}
}

// emptyRuns succeed without doing their work.
func emptyRuns(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(time.Minute, func(host *pod, tick time.Time) {
		work := 9 * time.Second
		if s.isFaultyAt(tick) {
			work = 50 * ms
			s.note(missed, key, host, tick)
		}
		host.run(key, scheduled(time.Minute), s.about(work), 0)
	})
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{shorterHolds}, keys: []string{key}}}
}
