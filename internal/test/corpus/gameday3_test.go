package corpus

import (
	"fmt"
	"sync/atomic"
	"time"
)

// gameDay3 has more problems whose subjects come from public bug reports.
var gameDay3 = []story{
	{"hoarded-shards", hoardedShards}, {"long-minimum", longMinimum}, {"overrunning-job", overrunningJob},
	{"stopped-scheduler", stoppedScheduler}, {"renewal-maximum", renewalMaximum},
	{"lost-mount", lostMount}, {"refresh-burst", refreshBurst}, {"exit-without-release", exitWithoutRelease},
	{"forced-release", forcedByAdmin}, {"chain-of-waits", chainOfWaits},
}

// consume lets three consumers own two shards each, and try the other shards every 20 seconds. If hoards is true, two
// of them are away when the fault begins, and the first keeps their shards until it ends.
func consume(s *stage, hoards bool) (first *pod) {
	const shards, away = 6, 50 * time.Second
	consumers, stream := s.programOn(machines, 3), s.key()
	for n, p := range consumers.pods {
		s.at(s.start.Add(time.Duration(n)*s.about(time.Second)), func() {
			owned := map[int]*grant{}
			for {
				isFaulty := hoards && s.isFaulty()
				isAway := isFaulty && n > 0 && time.Since(s.begin) < away
				adopts := isFaulty && n == 0
				for shard := range shards {
					key, isOwn := fmt.Sprintf("%s/shardId-%012d", stream, shard), shard/2 == n
					mayKeep := isOwn && !isAway || adopts
					if owned[shard] != nil && owned[shard].hasEnded() { // in a restart
						owned[shard] = nil
					}
					if owned[shard] == nil && !isAway {
						owned[shard] = p.acquire(key, try)
					}
					if owned[shard] == nil && isOwn && !isAway {
						s.note(missed, key, p, time.Now(), consumers.pods[0])
					}
					if owned[shard] != nil && !mayKeep {
						owned[shard].release()
						owned[shard] = nil
					}
				}
				s.sleep(s.about(20 * time.Second))
			}
		})
	}
	return consumers.pods[0]
}

// hoardedShards has a consumer that adopts all shards, so that the others idle.
func hoardedShards(s *stage) *truth {
	hoarder := consume(s, true)
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{hoarding}, pods: []*pod{hoarder}}}
}

// longMinimum keeps the key of a job unavailable for several of its runs.
func longMinimum(s *stage) *truth {
	hosts, key := s.programOn(machines, 2), s.key()
	var lastRun atomic.Int64
	hosts.cron(time.Minute, func(host *pod, tick time.Time) {
		t := unscheduled(0)
		t.minimum = 30 * time.Second
		if s.isFaultyAt(tick) {
			t.minimum = s.finish.Sub(s.begin) - 10*time.Second
		}
		if host.run(key, t, s.about(4*time.Second), 0) {
			lastRun.Store(tick.Unix())
		}
	})
	s.every(time.Minute, func(tick time.Time) {
		s.sleep(20 * time.Second)
		if lastRun.Load() != tick.Unix() {
			s.note(missed, key, hosts.pods[0], tick, hosts.pods...)
		}
	})
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{cooldown}, ruledOut: []mechanism{longerHolds}}}
}

// overrunningJob takes longer than its interval, so its later copies queue.
func overrunningJob(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(30*time.Second, func(host *pod, _ time.Time) {
		c := host.newProcess()
		defer c.exit()
		g, work := c.acquire(key, unscheduled(forever)), 7*time.Second
		if s.isFaulty() && time.Until(s.finish) > time.Minute {
			work = 63 * time.Second
		}
		g.work(s.about(work))
		g.finishRun(0)
	})
	return &truth{symptom: waited, cause: cause{mechanisms: []mechanism{longerHolds, queued}}}
}

// stoppedScheduler doesn't start a job, while its workers go on with their other locks.
func stoppedScheduler(s *stage) *truth {
	workers, key, tariffs := s.program(2), "tasks."+s.key(), s.keyspace(0)
	s.arrivals(0.3, func() { workers.pick().hold(tariffs.pick(), within(5*time.Second), s.typically(100*ms)) })
	s.finish = s.finish.Add(2 * time.Minute) // longer than the default of late_after
	s.every(time.Minute, func(tick time.Time) {
		s.sleep(s.about(300 * ms))
		if s.isFaultyAt(tick) {
			s.note(missed, key, workers.pick(), tick)
			return
		}
		workers.pick().run(key, scheduled(time.Minute), s.about(3*time.Second), 0)
	})
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{notStarted}, keys: []string{key}}}
}

// renewalMaximum has work that outlasts the time for which its lock is renewed, so the next run overlaps it.
func renewalMaximum(s *stage) *truth {
	workers, key := s.programOn(docker, 2), s.key()+":BER-01"
	var runs atomic.Int64
	s.every(45*time.Second, func(tick time.Time) {
		s.sleep(s.about(300 * ms))
		work := 4 * time.Second
		if s.isFaultyAt(tick) && time.Until(s.finish) > 45*time.Second {
			work = 78 * time.Second
		}
		workers.pods[runs.Add(1)%2].hold(key, terms{wait: 30 * time.Second, maximum: 20 * time.Second}, s.about(work))
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{overlapping, renewalsEnded}}}
}

// lostMount makes all work fail on one host.
func lostMount(s *stage) *truth {
	printers, labels := s.programOn(machines, 3), s.keyspace(0)
	broken := printers.pods[1]
	s.arrivals(0.8, func() {
		p := printers.pick()
		if p == broken && s.isFaulty() {
			p.holdOrFail(labels.pick(), within(5*time.Second), s.about(13*ms), 1)
			return
		}
		p.holdOrFail(labels.pick(), within(5*time.Second), s.typically(300*ms), 0.025)
	})
	return &truth{symptom: failed, cause: cause{mechanisms: []mechanism{workFailed}, pods: []*pod{broken}}}
}

// refreshBurst has many requests that each refresh one token in turn, for the usual time.
func refreshBurst(s *stage) *truth {
	app, tokens := s.program(3), s.keyspace(4)
	hot := tokens.known[0]
	for _, key := range tokens.known {
		offset := time.Duration(s.between(0, 40_000)) * ms
		s.every(time.Minute, func(time.Time) {
			s.sleep(offset)
			callers := s.between(1, 2)
			if key == hot && s.isFaulty() {
				callers = s.between(26, 29)
			}
			for range callers {
				s.sleep(s.about(30 * ms))
				s.spawn(func() { app.pick().hold(key, within(12*time.Second), s.about(900*ms)) })
			}
		})
	}
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{moreRequests}, keys: []string{hot}, ruledOut: []mechanism{longerHolds},
	}}
}

// exitWithoutRelease has a leader that exits in a rollout, and leaves its long lease behind.
func exitWithoutRelease(s *stage) *truth {
	scheduler, key := s.programOn(deployment, 1), s.key()+"-lock"
	leader, candidate := scheduler.pods[0], standby.leased(137*time.Second)
	s.finish = s.begin.Add(candidate.lease)
	s.spawn(func() {
		g := leader.acquire(key, candidate)
		s.sleepUntil(s.begin)
		scheduler.nextVersion()
		for range 2 {
			successor := scheduler.add()
			s.spawn(func() { successor.acquire(key, candidate) })
			s.sleep(s.about(time.Second))
		}
		g.abandon(lost)
		leader.exit()
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry, leaseLength}, pods: []*pod{leader}}}
}

// forcedByAdmin has a slow run that an admin releases by force. It carries on beside the next run.
func forcedByAdmin(s *stage) *truth {
	hosts, key := s.programOn(machines, 3), s.key()
	var runs atomic.Int64
	s.every(time.Minute, func(tick time.Time) {
		s.sleep(s.about(300 * ms))
		g := hosts.pods[runs.Add(1)%3].acquire(key, try)
		if g == nil {
			return
		}
		work := s.about(14 * time.Second)
		if s.isFaultyAt(tick) && tick.Sub(s.begin) < time.Minute {
			work = 150 * time.Second
			s.at(tick.Add(s.about(80*time.Second)), func() {
				body := map[string]any{"key": key, "token": fmt.Sprint(g.token), "reason": "looks stuck"}
				s.act("oncall", "force-release?now=1", body)
			})
		}
		g.work(work)
		g.release()
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{forcedRelease, overlapping}}}
}

// planWave acquires some bins one after the other, and keeps them all for a moment.
func planWave(planner *pod, bins []string) {
	t := within(forever)
	var held []*grant
	for _, bin := range bins {
		g := planner.acquire(bin, t)
		held, t = append(held, g), t.holding(g)
	}
	s := planner.program.stage
	s.sleep(s.about(300 * ms))
	for _, g := range held {
		g.release()
	}
}

// chainOfWaits has a planner that holds eleven bins while it waits for a stocktake, so the pickers time out.
func chainOfWaits(s *stage) *truth {
	pickers, planner, stocktake, bins := s.program(3), s.program(1), s.program(1), s.keyspace(40)
	wave := bins.known[:12]
	s.arrivals(1, func() { pickers.pick().hold(bins.pick(), within(5*time.Second), s.typically(100*ms)) })
	s.arrivals(0.02, func() { stocktake.pick().hold(bins.pick(), within(time.Minute), s.about(time.Second/2)) })
	s.spawn(func() {
		for {
			s.sleep(s.about(30 * time.Second))
			planWave(planner.pick(), wave)
		}
	})
	s.at(s.begin, func() { stocktake.pick().hold(wave[11], within(time.Minute), time.Until(s.finish)) })
	return &truth{symptom: timedOut, cause: cause{
		mechanisms: []mechanism{holderWaited}, programs: []*program{planner, stocktake},
	}}
}
