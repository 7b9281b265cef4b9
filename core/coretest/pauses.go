package coretest

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// maxJobPause limits the pauses of the job. It is about a period, so that some periods are skipped whole.
	maxJobPause = jobPeriod
	// maxInterventionCalm is the longest time between two stops or pauses.
	maxInterventionCalm = 2 * time.Second
)

// order calls the serving node for an operator, and waits for the result.
func (c *Cluster) order(call func(s *service.Service, done func(error))) error {
	r, err := c.servingRun()
	if err != nil {
		return err
	}
	result := make(chan error, 1)
	call(r.service, func(err error) { result <- err })
	timeout := time.NewTimer(commandTimeout)
	defer timeout.Stop()
	select {
	case err = <-result:
		return err
	case <-timeout.C:
		return service.ErrUnknown
	}
}

func (c *Cluster) pauseJob(key string, d time.Duration) error {
	return c.order(func(s *service.Service, done func(error)) { s.Pause(key, d, "operator", "simulation", done) })
}

func (c *Cluster) resumeJob(key string) error {
	return c.order(func(s *service.Service, done func(error)) { s.Resume(key, done) })
}

// intervene stops random holders, and pauses and resumes the job, until ctx ends.
func (c *Cluster) intervene(ctx context.Context, random *rand.Rand) {
	job := keyName(jobKey)
	for ; ctx.Err() == nil; pause(ctx, upTo(random, maxInterventionCalm)) {
		var err error
		var what string
		length := time.Millisecond + upTo(random, maxJobPause)
		switch grants, choice := c.Ledger.Grants(), random.IntN(8); {
		case choice == 0:
			what, err = "pauses of a job", c.pauseJob(job, length)
		case choice == 1:
			what, err = "resumed jobs", c.resumeJob(job)
		case len(grants) == 0:
			continue
		default:
			g := pick(random, grants[max(0, len(grants)-6):]) // some of them have ended
			if g.Key != job {
				length = 0
			}
			what, err = "stops of a holder", c.stop(g.Key, g.Token, length)
		}
		if err == nil {
			c.Network.events.count(what)
		}
	}
}

// jobPause has the two ends of a pause: by the machine's time, and by the wall clock.
type jobPause struct{ deadline, until time.Duration }

// notePauses follows the pauses through a command that has succeeded. It doesn't use the job records, which are under test.
func (l *Ledger) notePauses(index uint64, c *lock.Command) {
	next := jobPause{l.machine.Now() + c.Cooldown, c.Wall + c.Cooldown}
	switch c.Kind {
	case lock.KindPause:
		l.pauses[c.Key] = next
	case lock.KindStop:
		if c.Cooldown > 0 && next.deadline >= l.pauses[c.Key].deadline {
			l.pauses[c.Key] = next
		}
	case lock.KindResume:
		delete(l.pauses, c.Key)
	case lock.KindOverdue:
		l.overdue = wallReading{index, c.Wall}
		for key, p := range l.pauses {
			if p.until <= c.Wall {
				delete(l.pauses, key)
			}
		}
	}
}

// wallReading is the leader's wall clock as an entry states it.
type wallReading struct {
	index uint64
	wall  time.Duration
}

// endLatePause ends a pause that is over by the wall clock of this entry. A pause can wait for its commit until its
// end has passed, for example behind a disk that hangs. The entry that has it can then grant the key.
func (l *Ledger) endLatePause(index uint64, key string) {
	if l.overdue.index == index && l.pauses[key].until <= l.overdue.wall {
		delete(l.pauses, key)
	}
}

func (l *Ledger) paused(key string) bool { return l.pauses[key].deadline > l.machine.Now() }
