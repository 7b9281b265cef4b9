package corpus

import "time"

// jobTrials has problems of cron jobs. They are played on a server that has nothing but jobs.
var jobTrials = []story{
	{"failing-job", failingJob}, {"failing-host", failingHost}, {"killed-job", killedJob}, {"hung-job", hungJob},
	{"blocked-job", blockedJob}, {"silent-host", silentHost}, {"forgotten-pause", forgottenPause},
	{"wrong-schedule", mismatchedSchedule}, {"unlocked-overlap", unlockedOverlap},
}

// jobPeriod is the time between two runs of these jobs.
const jobPeriod = 5 * time.Minute

// failingJob exits with an error several times in a row.
func failingJob(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		host.run(key, scheduled(jobPeriod), s.about(20*time.Second), uint64(3*oneIf(s.isFaultyAt(tick))))
	})
	return &truth{symptom: failed, cause: cause{mechanisms: []mechanism{workFailed}, keys: []string{key}}}
}

// failingHost fails each run that it gets, and the other host then takes over.
func failingHost(s *stage) *truth {
	hosts, key := s.programOn(machines, 2), s.key()
	broken := hosts.pods[0]
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		if host != broken {
			s.sleep(time.Second)
		}
		if host == broken && s.isFaultyAt(tick) {
			host.run(key, scheduled(jobPeriod), s.about(3*time.Second), 127)
			return
		}
		host.run(key, scheduled(jobPeriod), s.about(20*time.Second), 0)
	})
	return &truth{symptom: failed, cause: cause{mechanisms: []mechanism{workFailed}, pods: []*pod{broken}}}
}

// isFirstInFault reports whether a scheduled time is the first one since the fault began.
func (s *stage) isFirstInFault(tick time.Time) bool {
	return s.isFaultyAt(tick) && !s.isFaultyAt(tick.Add(-jobPeriod))
}

// killedJob has one run whose host loses power.
func killedJob(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		if !s.isFirstInFault(tick) {
			host.run(key, scheduled(jobPeriod), s.about(40*time.Second), 0)
			return
		}
		g := host.newProcess().acquire(key, scheduled(jobPeriod))
		g.work(s.about(20 * time.Second))
		g.abandon(lost)
		g.exit()
	})
	return &truth{symptom: lost, cause: cause{mechanisms: []mechanism{expiry}, keys: []string{key}}}
}

// runOrMiss runs a job, and notes if it didn't get its lock. The job must have only one host.
func (p *pod) runOrMiss(key string, tick time.Time, d time.Duration, by ...*pod) {
	if !p.run(key, scheduled(jobPeriod), d, 0) {
		p.program.stage.note(missed, key, p, tick, by...)
	}
}

// hungJob has one run that lasts for several periods, whose runs are missed.
func hungJob(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		work := s.about(20 * time.Second)
		if s.isFirstInFault(tick) {
			work = time.Until(s.finish)
		}
		host.runOrMiss(key, tick, work, host)
	})
	return &truth{symptom: missed, cause: cause{
		mechanisms: []mechanism{longerHolds}, keys: []string{key}, ruledOut: []mechanism{notStarted},
	}}
}

// blockedJob misses its runs, because somebody holds its key from a shell.
func blockedJob(s *stage) *truth {
	hosts, shell, key := s.programOn(machines, 1), s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		host.runOrMiss(key, tick, s.about(20*time.Second), shell.pods[0])
	})
	s.at(s.begin, func() { shell.pick().hold(key, within(time.Minute), time.Until(s.finish)) })
	return &truth{symptom: missed, cause: cause{
		programs: []*program{shell}, keys: []string{key}, ruledOut: []mechanism{notStarted},
	}}
}

// silentHost starts none of its three jobs, because its cron has stopped.
func silentHost(s *stage) *truth {
	hosts := s.programOn(machines, 1)
	for range 3 {
		key := s.key()
		hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
			if s.isFaultyAt(tick) {
				s.note(missed, key, host, tick)
				return
			}
			host.run(key, scheduled(jobPeriod), s.about(10*time.Second), 0)
		})
	}
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{notStarted}, pods: hosts.pods}}
}

// forgottenPause keeps a job from running.
func forgottenPause(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) { host.runOrMiss(key, tick, s.about(20*time.Second)) })
	s.at(s.begin, func() {
		s.sleepUntil(s.start.Add(jobPeriod + time.Minute)) // a job can be paused only after its first run
		length := time.Until(s.finish).Milliseconds()
		s.act("oncall", "pause-job", map[string]any{"key": key, "for_ms": length, "reason": "maintenance"})
	})
	return &truth{symptom: missed, cause: cause{
		mechanisms: []mechanism{pause}, keys: []string{key}, ruledOut: []mechanism{notStarted},
	}}
}

// mismatchedSchedule has a crontab entry that starts its job more often than its --schedule says.
func mismatchedSchedule(s *stage) *truth {
	const declared = 3 * jobPeriod
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		isDeclared := tick.Truncate(declared).Equal(tick)
		if !isDeclared && !s.isFaultyAt(tick) {
			return
		}
		if !host.run(key, scheduled(declared), s.about(20*time.Second), 0) {
			s.note(missed, key, host, tick)
		}
	})
	return &truth{symptom: missed, cause: cause{mechanisms: []mechanism{wrongSchedule}, keys: []string{key}}}
}

// unlockedOverlap has a job without a lock, whose runs begin to outlast their period.
func unlockedOverlap(s *stage) *truth {
	hosts, key := s.programOn(machines, 1), s.key()
	hosts.cron(jobPeriod, func(host *pod, tick time.Time) {
		work := time.Minute
		if s.isFaultyAt(tick) && s.isFaultyAt(tick.Add(2*jobPeriod)) {
			work = 7 * time.Minute
		}
		host.watch(key, jobPeriod, s.about(work))
	})
	return &truth{symptom: overlap, cause: cause{mechanisms: []mechanism{overlapping}, keys: []string{key}}}
}
