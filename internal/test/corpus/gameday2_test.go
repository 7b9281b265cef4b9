package corpus

import (
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const ms = time.Millisecond

// gameDay2 has problems whose subjects come from public bug reports.
var gameDay2 = []story{
	{"unawaited-work", unawaitedWork}, {"poison-file", poisonFile},
	{"database-pool", databasePool}, {"long-reader", longReader}, {"wrong-unit", wrongUnit},
	{"preview-environment", previewEnvironment}, {"slow-network", slowNetwork}, {"callback", callback},
	{"zombie-leader", zombieLeader}, {"undefined-key", undefinedKey}, {"bulk-task", bulkTask},
}

// unawaitedWork has a version that releases its lock before it does the work.
func unawaitedWork(s *stage) *truth {
	app, keys := s.program(2), s.keyspace(3)
	app.rollOutFault()
	s.arrivals(1.5, func() {
		p, key, work := app.pick(), keys.pick(), s.typically(180*ms)
		if !p.isBad() {
			p.hold(key, within(5*time.Second), work)
			return
		}
		if g := p.acquire(key, within(5*time.Second)); g != nil {
			g.release()
			g.work(work)
		}
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{shorterHolds, rollout}}}
}

// poisonFile has a file that gets each worker killed. The retries then run into the lease that is left.
func poisonFile(s *stage) *truth {
	workers, files := s.program(2), s.keyspace(0)
	poison, importing := files.pick(), try.leased(time.Minute)
	s.arrivals(0.3, func() { workers.pick().hold(files.pick(), importing, s.typically(2*time.Second)) })
	s.at(s.begin, func() {
		for time.Until(s.finish) > time.Minute {
			worker := workers.pick().newProcess()
			if g := worker.acquire(poison, importing); g != nil {
				g.work(20500 * ms)
				g.abandon(lost)
			}
			worker.exit()
			s.sleep(s.about(10 * time.Second))
		}
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry}, keys: []string{poison}}}
}

// databasePool has requests that wait for a database connection before they ask for their lock.
func databasePool(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(0)
	s.arrivals(1, func() {
		p, key, began := app.pick(), keys.pick(), time.Now()
		if s.isFaulty() {
			s.sleep(s.about(3 * time.Second))
			s.note(slowCalls, key, p, began)
		}
		p.hold(key, within(5*time.Second), s.typically(80*ms))
	})
	return &truth{symptom: slowCalls, noTrace: true}
}

// longReader holds a shared lock. The usual writer queues behind it, and the other readers time out behind the writer.
func longReader(s *stage) *truth {
	readers, writer, reporter, key := s.program(3), s.program(1), s.program(1), s.key()
	s.arrivals(1, func() { readers.pick().hold(key, within(3*time.Second).shared(), s.typically(40*ms)) })
	writer.cron(40*time.Second, func(p *pod, _ time.Time) { p.hold(key, within(25*time.Second), s.about(200*ms)) })
	s.at(s.begin, func() { reporter.pick().hold(key, within(time.Minute).shared(), time.Until(s.finish)) })
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{writerQueued}, programs: []*program{reporter},
	}}
}

// wrongUnit has a version that waits 5 milliseconds instead of 5 seconds.
func wrongUnit(s *stage) *truth {
	app, keys := s.program(3), s.keyspace(11)
	app.rollOutFault()
	s.arrivals(0.5, func() {
		key := keys.pick()
		for range s.between(1, 2) { // an order and its payment often arrive together
			s.sleep(s.about(30 * ms))
			p, wait, work := app.pick(), 5*time.Second, s.typically(150*ms)
			if p.isBad() {
				wait = 5 * ms
			}
			s.spawn(func() { p.hold(key, within(wait), work) })
		}
	})
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{waitLimit, rollout}, ruledOut: []mechanism{longerHolds, moreRequests},
	}}
}

// previewEnvironment has a test copy of a service, which gets production's key first.
func previewEnvironment(s *stage) *truth {
	production, preview, key := s.programOn(deployment, 1), s.programOn(deployment, 1), s.key()+":2027-01-01"
	production.cron(time.Minute, func(p *pod, _ time.Time) {
		s.sleep(time.Second)
		p.hold(key, try, s.about(5*time.Second))
	})
	preview.cron(time.Minute, func(p *pod, tick time.Time) {
		if s.isFaultyAt(tick) {
			p.hold(key, try, s.about(5*time.Second))
		}
	})
	return &truth{symptom: refused, cause: cause{programs: []*program{preview}}}
}

// slowNetwork gives one pod a long round trip. The server sees only that its holds are longer, so the pod is enough.
func slowNetwork(s *stage) *truth {
	app, keys := s.program(2), s.keyspace(0)
	distant := app.pods[0]
	s.at(s.begin, func() {
		usual := distant.roundTrip.Swap(int64(300 * ms))
		s.sleepUntil(s.finish)
		distant.roundTrip.Store(usual)
	})
	s.arrivals(1.5, func() {
		p, key, began := app.pick(), keys.pick(), time.Now()
		p.hold(key, within(5*time.Second), s.typically(55*ms))
		if time.Since(began) > 500*ms {
			s.note(slowCalls, key, p, began)
		}
	})
	return &truth{symptom: slowCalls, cause: cause{mechanisms: []mechanism{longerHolds}, pods: []*pod{distant}}}
}

// callback has a holder that calls another service, which needs the same key.
func callback(s *stage) *truth {
	billing, hooks, customers := s.program(2), s.program(2), s.keyspace(0)
	callHooks := func(key string) { hooks.pick().hold(key, within(8*time.Second), s.typically(60*ms)) }
	s.arrivals(0.5, func() { callHooks(customers.pick()) })
	s.arrivals(0.2, func() {
		key := customers.pick()
		g := billing.pick().acquire(key, within(10*time.Second))
		g.work(s.typically(200 * ms))
		if s.isFaulty() {
			callHooks(key)
		}
		g.release()
	})
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{endedWithWait}, programs: []*program{billing},
	}}
}

// standby has the terms of a candidate in an election.
var standby = terms{wait: forever, standby: true, options: wire.Options{Note: "candidate"}}

// zombieLeader stops working, but keeps renewing its lock until it is restarted.
func zombieLeader(s *stage) *truth {
	relay, key := s.programOn(machines, 2), s.key()+"/leader"
	leader := relay.pods[0]
	s.spawn(func() {
		g := leader.acquire(key, standby)
		s.spawn(func() { relay.pods[1].acquire(key, standby) })
		s.sleepUntil(s.finish)
		s.note(missed, key, leader, s.begin, leader)
		g.release()
	})
	return &truth{symptom: missed, noTrace: true, cause: cause{pods: []*pod{leader}}}
}

// undefinedKey has a version that loses the ID, so most of its requests share one key.
func undefinedKey(s *stage) *truth {
	app, baskets := s.program(3), s.keyspace(0)
	shared := baskets.prefix + "undefined"
	app.rollOutFault()
	s.arrivals(2.5, func() {
		p, key := app.pick(), baskets.pick()
		if p.isBad() && s.chance(0.7) {
			key = shared
		}
		p.hold(key, within(3*time.Second), s.typically(600*ms))
	})
	return &truth{symptom: timedOut, cause: cause{keys: []string{shared}, ruledOut: []mechanism{longerHolds}}}
}

// bulkTask fills a semaphore with its threads.
func bulkTask(s *stage) *truth {
	const slots, threads = 4, 24
	downloads, task, key := s.program(2), s.programOn(docker, 1), s.key()
	s.arrivals(0.3, func() { downloads.pick().hold(key, within(5*time.Second).slots(slots), s.typically(time.Second)) })
	for range threads {
		s.at(s.begin.Add(s.about(100*ms)), func() {
			for s.isFaulty() {
				task.pick().hold(key, within(forever).slots(slots), s.about(2*time.Second))
			}
		})
	}
	return &truth{symptom: timedOut, cause: cause{mechanisms: []mechanism{slotsFull}, programs: []*program{task}}}
}
