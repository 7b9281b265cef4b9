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
			r = &reported{setback: time.Duration(now.Add(-lookBack).UnixNano())}
			c.jobs[j.Key] = r
		}
		r.round = c.round
		state, setback := jobs.StateOf(j, now), jobs.LastSetback(j, now)
		m.Jobs[state]++
		if kind := r.update(state, setback, now); kind != "" {
			m.addJob(func() event { return jobEvent(kind, j, setback, now) })
		}
	}
	maps.DeleteFunc(c.jobs, func(_ string, r *reported) bool { return r.round != c.round })
}

// update returns the kind of event that is due, or "". A setback counts even if a later run has succeeded.
func (r *reported) update(state jobs.State, setback lock.Run, now time.Time) (kind string) {
	if !state.Bad() {
		state = ""
	}
	pause := jobPause
	if state != "" && state == r.problem {
		pause = reminderPause
	}
	switch {
	case state == "" && r.problem != "":
		r.problem, r.setback = "", max(r.setback, setback.End)
		return kindRecovered
	case state == r.problem && setback.End <= r.setback, now.Sub(r.at) < pause:
		return ""
	}
	r.problem, r.setback, r.at = state, max(r.setback, setback.End), now
	switch {
	case state == jobs.Overdue:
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
		text = " is overdue: " + j.Text + "; last run"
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
	if kind != kindRecovered && !j.State.Bad() {
		text += "; it has recovered since"
	}
	return event{Kind: kind, Time: now.UTC(), Key: j.Key, State: string(j.State), Text: fmt.Sprintf("job %q%s", j.Key, text)}
}
