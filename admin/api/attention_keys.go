package api

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/duration"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/manual/explain"
)

const (
	// longQueueWait is how long a waiter that is not a standby waits before its queue needs attention.
	longQueueWait = 10 * time.Second
	// maxLateExamined is how many late jobs are examined for an outage. That needs their schedules.
	maxLateExamined = 200
)

// badJob is a job in a bad state.
type badJob struct {
	record   *lock.Job
	state    jobs.State
	alerting bool
}

// compare puts the jobs that raise an alert first, and orders them like the list of jobs.
func (x badJob) compare(y badJob) int {
	switch {
	case x.alerting && !y.alerting:
		return -1
	case y.alerting && !x.alerting:
		return 1
	}
	return cmp.Or(slices.Index(jobs.States, x.state)-slices.Index(jobs.States, y.state), cmp.Compare(x.record.Key, y.record.Key))
}

// addJobs also names the jobs that raise no alert yet. Otherwise "nothing is wrong" would stand beside "1 failing".
func (s *survey) addJobs() {
	now := time.Now()
	var bad []badJob
	for _, j := range s.api.jobStatuses() {
		if !j.State.Bad() || !s.within.Contains(j.Key) {
			continue
		}
		hangsInDeadlock := j.Slow && s.explained[j.Key]
		if !hangsInDeadlock {
			bad = append(bad, badJob{j.Job, j.State, j.Alerting()})
		}
	}
	slices.SortFunc(bad, badJob.compare)

	bad = s.addVictims(bad, now)
	for _, j := range bad[:min(len(bad), maxConcerns)] {
		s.addJob(j.record, now)
	}
	restAlerts := len(bad) > maxConcerns && bad[maxConcerns].alerting
	s.addRest("job", len(bad), restAlerts, "jobs with a problem", showJobs)
}

func (s *survey) addJob(record *lock.Job, now time.Time) {
	j := jobs.Explained(record, now, s.causes)
	c := concern{Kind: "job", Label: j.State.Words(), Severe: j.Alerting, Key: j.Key}
	text := cmp.Or(j.Detail, j.Text)
	topic := explain.State(string(j.State))
	runLink := func(text, token string) []pageLink {
		return []pageLink{{text, keyPage("run", j.Key) + "&token=" + token}}
	}
	switch {
	case j.State != jobs.Impossible && jobs.IsSlow(record, now): // the run also explains the ticks that it has blocked
		run := jobs.RunOf(jobs.OldestRun(record), now)
		c.Label, topic = jobs.Slow.Words(), explain.State(string(jobs.Slow))
		c.Lines = slices.Concat(oneLine(topic, "on %s: %s", run.Host, text), s.waitersOf(j.Key))
		c.Links = runLink("Show the run", run.Token)
		if run.Stopped != nil {
			c.Lines[0].Hint = j.Steps[0].Text
			break
		}
		c.Stop = s.api.stopTargetOfRun(record)
	case j.State == jobs.Failing && j.LastFailure != nil && j.LastFailure.Token != "":
		c.Lines = oneLine(topic, "%s (on %s, %s ago)", text, j.LastFailure.Host, age(now.Sub(j.LastFailure.End)))
		c.Links = runLink("Show the run", j.LastFailure.Token)
		c.Pause = &pauseTarget{j.Key, j.Watched}
	default:
		c.Lines = oneLine(topic, "%s", text)
		c.Links = []pageLink{{"Show what to do", keyPage("job", j.Key)}}
		c.Pause = &pauseTarget{j.Key, j.Watched}
	}
	s.items = append(s.items, c)
}

// addVictims adds one item for each outage that explains the state of several jobs. It returns the other jobs.
func (s *survey) addVictims(bad []badJob, now time.Time) []badJob {
	victims := map[jobs.Outage][]badJob{}
	late := 0
	for _, j := range bad {
		if j.state == jobs.Late {
			late++
		}
		if j.state == jobs.Late && late > maxLateExamined {
			continue
		}
		outage := s.outageBehind(j, now)
		if outage != nil {
			victims[*outage] = append(victims[*outage], j)
		}
	}
	maps.DeleteFunc(victims, func(_ jobs.Outage, list []badJob) bool { return len(list) == 1 })

	named := map[*lock.Job]bool{}
	newestFirst := slices.SortedFunc(maps.Keys(victims), func(x, y jobs.Outage) int { return cmp.Compare(y.From, x.From) })
	for _, outage := range newestFirst[:min(len(newestFirst), maxConcerns)] {
		s.items = append(s.items, victimsConcern(&outage, victims[outage]))
		for _, j := range victims[outage] {
			named[j.record] = true
		}
	}
	return slices.DeleteFunc(bad, func(j badJob) bool { return named[j.record] })
}

// outageBehind returns the outage that the newest problem of a job comes from, or nil.
func (s *survey) outageBehind(j badJob, now time.Time) *jobs.Outage {
	switch {
	case jobs.IsSlow(j.record, now):
	case j.state == jobs.Failing && j.record.Failing():
		return jobs.Explain(jobs.RunOf(j.record.LastFailure, now), j.record.Key, s.causes).LostIn
	case j.state == jobs.Late && len(j.record.Outages) > 0:
		for _, run := range slices.Backward(jobs.Explained(j.record, now, s.causes).Runs) {
			if run.Outcome == jobs.OutcomeNotAsked {
				return run.LostIn
			}
		}
	}
	return nil
}

// victimsConcern describes the jobs that have had no success since an outage. The first one is the most urgent.
func victimsConcern(outage *jobs.Outage, victims []badJob) concern {
	var keys []string
	for _, j := range victims[:min(len(victims), maxConcerns)] {
		keys = append(keys, j.record.Key)
	}
	names := strings.Join(keys, ", ")
	if more := len(victims) - len(keys); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return concern{
		Kind: "victims", Label: fmt.Sprintf("%d jobs hit by an outage", len(victims)), Severe: victims[0].alerting,
		Lines: oneLine(explain.Victims, "%s lost a run in %s, and have not succeeded since",
			names, jobs.OutageText(outage)),
		Links: []pageLink{{"Show the outage", "history?id=" + outage.ID}, showJobs},
	}
}

// age formats a time that grows while people read it.
func age(d time.Duration) string {
	if d < time.Minute {
		return duration.Flag(max(time.Second, d.Truncate(time.Second)))
	}
	return duration.Measured(d)
}

// waitersOf returns the line about the waiters of a key whose holder hangs. They get no item of their own.
func (s *survey) waitersOf(key string) []Notice {
	s.explained[key] = true
	switch n := s.api.Locks.Key(key).Waiters; n {
	case 0:
		return nil
	case 1:
		return oneLine("", "1 more run waits for it")
	default:
		return oneLine("", "%d more runs wait for it", n)
	}
}

func (s *survey) addQueues() {
	total := 0
	for _, w := range s.api.longestWaits(maxExamined) {
		if w.Waited < longQueueWait || s.explained[w.Key] || !s.within.Contains(w.Key) {
			continue
		}
		total++
		if total <= maxConcerns {
			s.items = append(s.items, s.api.queueConcern(&w))
		}
	}
	link := pageLink{"Show all queues", "keys?contended=1&sort=waiters&order=desc"}
	s.addRest("queue", total, false, "keys with a long wait", link)
}

// queueConcern describes a queue by its longest wait, with the cause that the ledger has decided for it.
func (a *API) queueConcern(w *service.LongWait) concern {
	k := a.Locks.Key(w.Key)
	text := fmt.Sprintf("%s has waited %s", nameOf(w.Holder), age(w.Waited))
	if w.Cause.Kind != "" {
		text += " because " + w.Cause.String()
	}
	c := concern{Kind: "queue", Label: "1 waiting", Key: w.Key, Lines: oneLine(explain.Queue, "%s", text)}
	if k.Waiters > 1 {
		c.Label = fmt.Sprintf("%d waiting", k.Waiters)
	}
	c.Links = []pageLink{{"Show the queue", keyPage("key", w.Key)}}

	culpritStillHolds := w.Cause.Kind == service.CauseHolder && k.Held && k.Token == w.Cause.Token
	if culpritStillHolds && k.Stoppable && k.Stop == nil {
		c.Stop = a.stopTargetOf(k.Key, k.Token, k.Holder)
	}
	return c
}

// stopTargetOf describes a grant whose holder acts on a stop.
func (a *API) stopTargetOf(key string, token uint64, holder lock.Holder) *stopTarget {
	mayBePaused := a.jobOf(key) != nil && a.Locks.Key(key).Pause == nil
	return &stopTarget{Key: key, Token: decimal(token), Client: nameOf(holder), Stoppable: true, Job: mayBePaused}
}

// stopTargetOfRun describes the oldest run of a job.
func (a *API) stopTargetOfRun(record *lock.Job) *stopTarget {
	run := jobs.OldestRun(record)
	t := a.stopTargetOf(record.Key, run.Token, lock.Holder{Name: run.Holder})
	t.Watched = run.Watch != 0
	t.Stoppable = t.Watched || a.Locks.Key(record.Key).Stoppable
	return t
}
