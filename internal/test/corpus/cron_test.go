package corpus

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// scheduleOf returns the cron expression for a period that divides an hour.
func scheduleOf(period time.Duration) string {
	switch period {
	case time.Minute:
		return "* * * * *"
	case time.Hour:
		return "0 * * * *"
	default:
		return fmt.Sprintf("*/%.0f * * * *", period.Minutes())
	}
}

// scheduled returns the terms of "ticketing run --schedule", started now.
func scheduled(period time.Duration) terms {
	return terms{wait: forever, standby: true, options: wire.Options{
		Job: true, Schedule: scheduleOf(period), Zone: "UTC", Start: uint64(time.Now().UnixMilli()),
		Unattended: true, Stoppable: true, SkipPaused: true,
	}}
}

// unscheduled returns the terms of "ticketing run" for a job without a schedule.
func unscheduled(wait time.Duration) terms {
	return terms{wait: wait, options: wire.Options{Job: true, Stoppable: true}}
}

// cron calls f on each host of a program, shortly after each multiple of a period.
func (p *program) cron(period time.Duration, f func(host *pod, tick time.Time)) {
	s := p.stage
	for _, host := range p.pods {
		offset := s.about(500 * time.Millisecond)
		s.every(period, func(tick time.Time) {
			s.sleep(offset)
			s.sleep(s.about(300 * time.Millisecond))
			f(host, tick)
		})
	}
}

// finishRun releases the lock of a job, with the result of its command.
func (g *grant) finishRun(exitCode uint64) {
	result := wire.Options{Outcome: wire.OutcomeSucceeded}
	if exitCode != 0 {
		result = wire.Options{Outcome: wire.OutcomeFailed, Exit: exitCode}
	}
	g.releaseWith(wire.Fields{Options: result})
	if s := g.process.stage; exitCode == 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ledger.successes = append(s.ledger.successes, g.hold)
	}
}

// run runs a job in a new process, and reports whether it got the lock.
func (p *pod) run(key string, t terms, d time.Duration, exitCode uint64) bool {
	c := p.newProcess()
	defer c.exit()
	g := c.acquire(key, t)
	if g == nil {
		return false
	}
	g.work(d)
	g.finishRun(exitCode)
	return true
}

// watch runs a job as "ticketing run --watch-only" does: without a lock, but with reports.
func (p *pod) watch(key string, period, d time.Duration) {
	const reportPause = 20 * time.Second
	s, c, began := p.program.stage, p.newProcess(), time.Now()
	defer c.exit()
	x := wire.Fields{Lease: 3 * reportPause, Options: scheduled(period).options}
	x.Run, x.SkipPaused = s.claims.Add(1), false
	report := func() {
		x.Waited, x.Clock = time.Since(began), uint64(time.Now().UnixMilli())
		c.send(func(locks *service.Service, session *service.Session, id uint64) {
			locks.ReportRun(session, id, key, new(x))
		})
	}
	report()
	s.addHold(&call{span{began, began.Add(d)}, key, p})
	s.spawn(func() { s.workOn(key, key, p, d) })
	for time.Since(began) < d {
		s.sleep(min(reportPause, d-time.Since(began)))
		if time.Since(began) >= d {
			x.Outcome = wire.OutcomeSucceeded
		}
		report()
	}
}
