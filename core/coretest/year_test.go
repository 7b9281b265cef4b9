package coretest

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	yearKey  = "payroll"
	yearZone = "Europe/Berlin"

	// serverTimeout is how long a machine looks for a leader before its run fails.
	serverTimeout = time.Minute
)

// yearJob is a crontab line, with its ticks by the calendar. They don't come from the parser, which is under test.
type yearJob struct {
	schedule     string
	hour, minute int
	weekdaysOnly bool
}

// ticks returns those of the year 2000, in which the time of a bubble begins.
func (j yearJob) ticks(zone *time.Location) (list []time.Time) {
	for day := time.Date(2000, 1, 2, 12, 0, 0, 0, zone); len(list) == 0 || list[len(list)-1].Year() == 2000; day = day.AddDate(0, 0, 1) {
		tick := time.Date(day.Year(), day.Month(), day.Day(), j.hour, j.minute, 0, 0, zone)
		switch date := day.Format(time.DateOnly); {
		case j.weekdaysOnly && (day.Weekday() == time.Saturday || day.Weekday() == time.Sunday):
			continue
		case j.hour == 2 && date == "2000-03-26": // the clock skips this hour, and cron starts the job after it
			tick = time.Date(2000, 3, 26, 1, 0, 0, 0, time.UTC)
		case j.hour == 2 && date == "2000-10-29": // the clock repeats it, and cron starts the job only the first time
			tick = time.Date(2000, 10, 29, 0, j.minute, 0, 0, time.UTC)
		}
		list = append(list, tick)
	}
	return list
}

// start is what happens to one machine at one tick.
type start struct {
	host   string
	claim  wire.Claim
	offset time.Duration // from the tick
	work   time.Duration
	ending lock.Ending
}

func randomStart(random *rand.Rand, host int) start {
	s := start{host: fmt.Sprint("web-", host), offset: upTo(random, 2*time.Second), work: upTo(random, 20*time.Second)}
	binary.BigEndian.PutUint64(s.claim[:], random.Uint64()|1)
	switch random.IntN(6) {
	case 0:
		s.offset = -upTo(random, time.Minute)
	case 1:
		s.offset = upTo(random, 4*time.Minute)
	case 2:
		s.offset = 6*time.Minute + upTo(random, 20*time.Hour)
	}
	if random.IntN(60) == 0 { // it outlasts its lease, and can pass midnight
		s.work = upTo(random, 15*time.Minute)
	}
	s.ending = pick(random, []lock.Ending{lock.Succeeded, lock.Succeeded, lock.Succeeded, lock.Interrupted, lock.Interrupted, lock.Failed, lock.Lost})
	return s
}

// tickLog is what the machines know about one tick.
type tickLog struct {
	tick, next time.Time

	mu        sync.Mutex
	asked     bool
	working   int
	successes int
	last      lock.Ending // of the last run
}

func (l *tickLog) update(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// run does what "ticketing run --schedule" does.
func (s start) run(c *quietCluster, schedule string, log *tickLog) {
	const lease = 30 * time.Second
	time.Sleep(time.Until(log.tick.Add(s.offset)))
	started, attempt := time.Now(), uint64(0)
	a, reached := c.call(s.host, serverTimeout, func(leader *service.Service, session *service.Session) {
		attempt++
		log.update(func() { log.asked = true })
		x := &wire.Fields{Claim: s.claim, Attempt: attempt, Waited: time.Since(started)}
		x.Options = wire.Options{Schedule: schedule, Zone: yearZone, Start: uint64(started.UnixMilli()), Clock: uint64(time.Now().UnixMilli())}
		leader.Acquire(session, service.Acquire{Key: yearKey, Wait: wire.MaxLongWait, Lease: lease, Ext: x})
	})
	if !reached {
		return
	}
	log.update(func() {
		rightTick := a.Ext.Tick == uint64(log.tick.UnixMilli()) && a.Ext.PeriodEnd == uint64(log.next.UnixMilli())
		mayRun := a.Outcome == service.Granted && log.successes == 0 && log.working == 0
		maySkip := a.Outcome == service.Skipped && log.successes == 1 && a.Ext.Expected == (s.offset <= wire.DefaultLateAfter)
		if !rightTick || !mayRun && !maySkip {
			c.t.Errorf("tick %v with %d successes: %+v got %d, %+v", log.tick, log.successes, s, a.Outcome, a.Ext)
		}
		if a.Outcome == service.Granted {
			log.working++
		}
	})
	if a.Outcome != service.Granted {
		return
	}

	for left := s.work; left > 0; left -= lease / 3 {
		time.Sleep(min(left, lease/3))
		c.call(s.host, time.Hour, func(leader *service.Service, session *service.Session) {
			leader.Renew(session, yearKey, a.Token, lease)
		})
	}
	log.update(func() {
		log.working, log.last = log.working-1, s.ending
		if s.ending == lock.Succeeded {
			log.successes++
		}
	})
	if s.ending == lock.Lost {
		return
	}
	outcome := map[lock.Ending]uint64{lock.Succeeded: wire.OutcomeSucceeded, lock.Failed: wire.OutcomeFailed, lock.Interrupted: wire.OutcomeInterrupted}[s.ending]
	c.call(s.host, time.Hour, func(leader *service.Service, session *service.Session) {
		leader.ReleaseWith(session, 0, yearKey, a.Token, &wire.Fields{Options: wire.Options{Outcome: outcome}})
	})
}

// liveThrough lets three machines start a tick while faults happen. It checks what an operator sees, and names the result.
func liveThrough(c *quietCluster, random *rand.Rand, schedule string, log *tickLog) string {
	var group sync.WaitGroup
	cronIsDown := random.IntN(20) == 0
	for host := range 3 {
		s := randomStart(random, host)
		if !cronIsDown && random.IntN(8) > 0 {
			group.Go(func() { s.run(c, schedule, log) })
		}
	}
	isOutage := random.IntN(12) == 0
	faultAt, lasts := log.tick.Add(upTo(random, 25*time.Second)-5*time.Second), upTo(random, 3*time.Second)
	if isOutage {
		faultAt, lasts = log.tick.Add(-2*time.Minute), 10*time.Minute+upTo(random, 30*time.Minute)
	}
	if isOutage || random.IntN(2) == 0 {
		time.Sleep(time.Until(faultAt))
		c.failOver(lasts)
		time.Sleep(service.Regroup) // a machine that has waited for a leader is granted only now
	}

	checkLate := func() {
		job := c.describe()
		log.mu.Lock()
		defer log.mu.Unlock()
		isLate, blamesServer := job.State == jobs.Late, strings.Contains(job.Text, "server")
		if isLate == log.asked || isLate && blamesServer != isOutage {
			c.t.Errorf("tick %v, asked: %t, outage: %t: at %v, the job is %s: %s", log.tick, log.asked, isOutage, time.Now(), job.State, job.Text)
		}
	}
	time.Sleep(time.Until(log.tick.Add(wire.DefaultLateAfter + time.Second)))
	checkLate()
	group.Wait()
	time.Sleep(time.Until(log.next.Add(-3 * time.Minute)))
	checkLate()

	job := c.describe()
	switch {
	case log.successes == 1 && job.State == jobs.Succeeded:
		return "succeeded"
	case log.successes == 0 && job.State.Bad() && !log.asked && isOutage:
		return "outage"
	case log.successes == 0 && job.State.Bad() && !log.asked:
		return "late"
	case log.successes == 0 && job.State == jobs.Failing && strings.Contains(job.Text, log.last.String()):
		return log.last.String()
	}
	c.t.Errorf("tick %v has %d successes, and its last run was %s, but the job is %s: %s", log.tick, log.successes, log.last, job.State, job.Text)
	return "wrong"
}

// Three machines start a job for a year: early, late or not at all. Its runs are drained, fail or die, and
// the server fails over or is down.
func TestEachTickOfAYearHasOneSuccessOrAnAlert(t *testing.T) {
	zone, err := time.LoadLocation(yearZone)
	if err != nil {
		t.Fatal(err)
	}
	for i, job := range []yearJob{{"30 2 * * *", 2, 30, false}, {"57 23 * * 1-5", 23, 57, true}, {"@daily", 0, 0, false}} {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(envNumber(t, "SEED", 1), uint64(i)))
			c, ticks := newQuietCluster(t), job.ticks(zone)
			defer c.stop()
			first := randomStart(random, 0) // the watch begins with the first run
			first.run(c, job.schedule, &tickLog{tick: ticks[0], next: ticks[1]})

			results := map[string]int{}
			for k := 1; k+1 < len(ticks) && !t.Failed(); k++ {
				results[liveThrough(c, random, job.schedule, &tickLog{tick: ticks[k], next: ticks[k+1]})]++
			}
			t.Logf("%s: %v", job.schedule, results)
			if len(results) != 6 {
				t.Errorf("%s: some kind of result never occurred: %v", job.schedule, results)
			}
		})
	}
}
