package diagnosis

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// longQueueWait is how long a waiter that is not a standby waits before its queue needs attention.
var longQueueWait = problems.LongWait.Duration()

// age formats a time that grows while people read it.
func age(d time.Duration) string {
	if d < time.Minute {
		return duration.Flag(max(time.Second, d.Truncate(time.Second)))
	}
	return duration.Measured(d)
}

// waitersOf returns the line about the waiters of a key whose holder hangs. They get no item of their own.
func (s *survey) waitersOf(key string) []apitypes.Notice {
	s.explained[key] = true
	switch n := s.Key(key).Waiters; n {
	case 0:
		return nil
	case 1:
		return oneLine("", "1 more run is waiting for its lock")
	default:
		return oneLine("", "%d more runs are waiting for its lock", n)
	}
}

func (s *survey) addQueues() {
	total := 0
	for _, w := range s.Waits {
		if w.Waited < longQueueWait || s.explained[w.Key] || !s.within.Contains(w.Key) {
			continue
		}
		total++
		if total <= s.most(maxConcerns) {
			s.items = append(s.items, s.queueConcern(&w))
		}
	}
	link := apitypes.PageLink{Text: "Show all queues", Page: "keys?contended=1&sort=waiters&order=desc"}
	s.addRest("queue", total, false, "keys with a long wait", link)
}

// queueConcern describes a queue by its longest wait, with the cause that the ledger has decided for it.
func (s *survey) queueConcern(w *service.LongWait) apitypes.Concern {
	k := s.Key(w.Key)
	text := fmt.Sprintf("%s has waited %s", nameOf(w.Holder), age(w.Waited))
	if w.Cause.Kind != "" {
		text += " because " + w.Cause.String()
	}
	c := apitypes.Concern{Kind: "queue", Label: "1 waiting", Key: w.Key, Lines: oneLine(explain.Queue, "%s", text)}
	if k.Waiters > 1 {
		c.Label = fmt.Sprintf("%d waiting", k.Waiters)
	}
	c.Links = []apitypes.PageLink{{Text: "Show the queue", Page: keyPage("key", w.Key)}}
	c.Who = grouping.Client(w.Holder)
	c.Programs = []string{grouping.ProgramOf(w.Holder)}
	addSource(&c, k, w.Cause.Token)

	culpritStillHolds := w.Cause.Kind == service.CauseHolder && k.Held && k.Token == w.Cause.Token
	if culpritStillHolds && k.Stoppable && k.Stop == nil {
		c.Stop = s.stopTargetOf(k.Key, k.Token, k.Holder)
	}
	return c
}

// addSource adds the source of a grant, if that is known and the grant still holds the key.
func addSource(c *apitypes.Concern, k service.Key, token uint64) {
	if k.Token == token && k.Source != "" {
		c.Sources = append(c.Sources, apitypes.HoldSource{Key: k.Key, Client: nameOf(k.Holder), Source: k.Source})
	}
}

// stopTargetOf describes a grant whose holder acts on a stop.
func (s *survey) stopTargetOf(key string, token uint64, holder lock.Holder) *apitypes.StopTarget {
	mayBePaused := s.IsJob(key) && s.Key(key).Pause == nil
	return &apitypes.StopTarget{Key: key, Token: decimal(token), Client: nameOf(holder), Stoppable: true, Job: mayBePaused}
}

// stopTargetOfRun describes the oldest run of a job.
func (s *survey) stopTargetOfRun(record *lock.Job) *apitypes.StopTarget {
	run := jobs.OldestRun(record)
	t := s.stopTargetOf(record.Key, run.Token, lock.Holder{Name: run.Holder})
	t.Watched = run.Watch != 0
	t.Stoppable = t.Watched || s.Key(record.Key).Stoppable
	return t
}
