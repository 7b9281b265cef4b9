package webhook

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

const (
	// A change of health must last for this many polls. Without a leader, an election may be about to end.
	settlePolls   = 2
	electionPolls = 10
	// jobPause is the shortest time between two problems of one job. A later one waits.
	jobPause = 5 * time.Minute
	// reminderPause replaces it while the job's state stays the same.
	reminderPause = 6 * time.Hour
	// lookBack covers what the previous leader may not have delivered: jobPause, and the attempts of two messages.
	lookBack = 20 * time.Minute
)

// changes finds what differs from the last reports.
type changes struct {
	health    string // its identity
	differing int    // polls for which the health has differed from that
	jobs      map[string]*reported
	round     uint64
}

// reported is what the receiver knows about a job.
type reported struct {
	problem jobs.State // "" if there is none
	setback time.Duration
	unasked time.Duration // the latest tick that began a reported series without a request
	at      time.Time
	round   uint64 // when the record was last seen
}

func (c *changes) ofHealth(m *message, h api.Health, leads bool, now time.Time) {
	identity, lines := []string{h.State}, []string{"health: " + h.State}
	for _, p := range slices.Concat(h.Problems, h.Warnings) {
		identity = append(identity, p.Hint) // a message can have figures that change all the time
		lines = append(lines, p.Message+". "+p.Hint)
	}
	health := strings.Join(identity, "\n")
	switch c.differing++; {
	case health == c.health:
	case c.health != "" && c.differing < settlePolls, !leads && c.differing < electionPolls:
		return
	default:
		if c.health == "" {
			lines[0] += " (this server reports from now on)"
		}
		m.addHealth(event{Kind: kindHealth, Time: now.UTC(), State: h.State, Text: strings.Join(lines, "\n")})
	}
	c.health, c.differing = health, 0
}

func (c *changes) ofJobs(m *message, all []*lock.Job, now time.Time) {
	if c.round++; c.jobs == nil {
		c.jobs = make(map[string]*reported)
	}
	m.Jobs = jobs.Count(nil, now)
	for _, j := range all {
		r := c.jobs[j.Key]
		if r == nil {
			r = newReported(j, now)
			c.jobs[j.Key] = r
		}
		r.round = c.round
		state, setback := jobs.StateOf(j, now), jobs.LastSetback(j, now)
		m.Jobs[state]++
		kind := r.update(state, setback, now)
		if kind != "" {
			m.addJob(func() event { return jobEvent(kind, j, setback, now) })
		}
		if r.updateUnasked(j, state, now) {
			m.addJob(func() event { return unaskedEvent(j, state, now) })
		}
	}
	maps.DeleteFunc(c.jobs, func(_ string, r *reported) bool { return r.round != c.round })
}

// newReported assumes that an earlier leader has reported all but the latest problems. None has reported the
// ticks of an outage that has just ended.
func newReported(j *lock.Job, now time.Time) *reported {
	since := time.Duration(now.Add(-lookBack).UnixNano())
	r := &reported{setback: since, unasked: since}
	for _, outage := range j.Outages {
		if outage.To > since {
			r.unasked = min(r.unasked, outage.From-j.Plan.LateAfter)
		}
	}
	return r
}

// updateUnasked reports whether an event is due for a tick that had no request, although the job was never reported
// as late. That happens if the next tick's request arrives before, or moments after, the job would be late.
func (r *reported) updateUnasked(j *lock.Job, state jobs.State, now time.Time) bool {
	alerted := state == r.problem && (state == jobs.Late || state == jobs.Overdue)
	if alerted && now.After(jobs.Time(j.Plan.LateAt)) {
		r.unasked = max(r.unasked, j.Plan.Next)
	}
	if j.Unasked <= r.unasked || now.Sub(r.at) < jobPause {
		return false
	}
	r.unasked, r.at = j.Unasked, now
	return true
}

// update returns the kind of event that is due, or "". A setback counts even if a later run has succeeded.
func (r *reported) update(state jobs.State, setback lock.Run, now time.Time) (kind string) {
	if !state.Bad() {
		state = ""
	}
	pause := jobPause
	unchanged := state == r.problem
	if unchanged && state != "" && state != jobs.Conflict { // a conflict doesn't explain a failure
		pause = reminderPause
	}
	switch {
	case state == "" && r.problem != "":
		r.problem, r.setback = "", max(r.setback, setback.End)
		return kindRecovered
	case unchanged && setback.End <= r.setback, now.Sub(r.at) < pause:
		return ""
	}
	r.problem, r.at = state, now
	if state == jobs.Conflict && !unchanged {
		return kindConflict // a setback gets its own event
	}
	r.setback = max(r.setback, setback.End)
	switch {
	case state == jobs.Impossible:
		return kindImpossible
	case state == jobs.Overdue, state == jobs.Late:
		return kindOverdue
	case setback.Ending == lock.Missed:
		return kindMissed
	}
	return kindFailed
}

func jobEvent(kind string, record *lock.Job, setback lock.Run, now time.Time) event {
	j := jobs.Describe(record, now)
	run, text := j.LastRun, ""
	switch kind {
	case kindOverdue:
		text = fmt.Sprintf(" is %s: %s; last run", j.State, j.Text)
	case kindConflict:
		text = " is in conflict: " + j.Text + "; last run"
	case kindImpossible:
		text = " can't be trusted: " + j.Text + "; last run"
	case kindRecovered:
		text = " has recovered"
	default:
		run = jobs.RunOf(setback, now)
	}
	switch {
	case run == nil:
		text += ": none"
	case run.Host == "":
		text += ": " + run.Text
	default:
		text += fmt.Sprintf(": %s (on %s, started %s)", run.Text, run.Host, run.Start.Format(time.RFC3339))
	}
	switch {
	case kind == kindFailed && setback.Again:
		text += "; that run had --again"
	case kind != kindRecovered && !j.State.Bad():
		text += "; it has recovered since"
	}
	return event{Kind: kind, Time: now.UTC(), Key: j.Key, State: string(j.State), Text: fmt.Sprintf("job %q%s", j.Key, text)}
}

func unaskedEvent(j *lock.Job, state jobs.State, now time.Time) event {
	text := fmt.Sprintf("job %q was late: %s", j.Key, jobs.UnaskedReason(j, now))
	return event{Kind: kindOverdue, Time: now.UTC(), Key: j.Key, State: string(state), Text: text}
}
