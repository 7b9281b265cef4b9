package jobs

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// inConflict reports whether a job's machines disagree about its schedule, or its scheduler does, or a clone reports it too.
// So is a job whose runs are skipped because its period was shortened.
func inConflict(j *lock.Job, now *Clock) bool {
	if skipsShorterPeriod(j, now) {
		return true
	}
	return j.Drifts() || len(clonesOf(j, now)) > 0 || !now.turned(func(t time.Time) bool { return j.Rival(unix(t)) == nil })
}

func skipsShorterPeriod(j *lock.Job, now *Clock) bool {
	return j.SkipsShorterPeriod() && !now.Reached(j.PeriodEnd)
}

// conflictReason names the two machines. One machine may have two jobs with one key, or a corrected crontab.
func (f *Job) conflictReason(j *lock.Job) string {
	a, b := f.Schedule, f.Conflict
	clones := clonesOf(j, At(f.Now))
	switch {
	case len(clones) > 0:
		return cloneReason(j, clones)
	case skipsShorterPeriod(j, At(f.Now)):
		const text = "%s starts it with a shorter period than that of its last success, so its runs are skipped until %s"
		return fmt.Sprintf(text, j.Drifted.Host, Time(j.PeriodEnd).Format(timeLayout))
	case b == nil:
		return driftReason(j)
	case a.Host == b.Host:
		return fmt.Sprintf("%s has started it with '%s' in %s, then with '%s' in %s, then with the first again", a.Host, a.Text, a.Zone, b.Text, b.Zone)
	case a.Text == b.Text:
		const text = "%s has '%s' in %s, but %s has it in %s"
		return fmt.Sprintf(text, a.Host, a.Text, a.Zone, b.Host, b.Zone)
	}
	const text = "%s has '%s' in %s, but %s has '%s' in %s: the job runs on both schedules until the hosts agree"
	return fmt.Sprintf(text, a.Host, a.Text, a.Zone, b.Host, b.Text, b.Zone)
}

func driftReason(j *lock.Job) string {
	p, d := parsePlan(&j.Plan), &j.Drifted
	fate := "are skipped"
	if j.OnlyWatched {
		fate = "would be skipped without --watch-only"
	}
	if d.Drift == lock.OtherDay {
		const text = "%s started it at %s, when '%s' is due in Kubernetes, but not in cron: such starts %s"
		return fmt.Sprintf(text, d.Host, p.format(Time(d.At)), p.Text, fate)
	}
	const text = "%s starts it more often than '%s' says, last at %s: the extra starts %s"
	return fmt.Sprintf(text, d.Host, p.Text, p.format(Time(d.At)), fate)
}

var endConflictNow = Step{"To end the conflict now (the job can then run again, even after a success):", "ticketing jobs reset KEY"}

func conflictAdvice(j *lock.Job, now time.Time) []Step {
	if len(clonesOf(j, At(now))) > 0 {
		return []Step{{Text: cloneFix}, {Text: "The conflict ends when the clone stops using this key."}}
	}
	if skipsShorterPeriod(j, At(now)) {
		return []Step{{"Use the same period on every host. To let the job run again now:", "ticketing jobs reset KEY"}}
	}
	rival := j.Rival(unix(now))
	if rival == nil {
		return driftAdvice(j)
	}
	end := parsePlan(rival).format(Time(rival.LateAt))
	return []Step{
		{Text: "Use the same schedule and time zone on every host. If these are two different jobs, give each its own key."},
		{Text: "If two crontab entries start the same job at different times, give each entry both --schedule flags."},
		{Text: fmt.Sprintf("If nothing starts it with '%s' in %s any more, the conflict ends by itself at %s.", rival.Text, rival.Zone, end)},
		endConflictNow,
	}
}

func driftAdvice(j *lock.Job) []Step {
	ends := Step{Text: "The conflict ends when you change the schedule, or after a whole interval without an extra start."}
	p := parsePlan(&j.Plan)
	if j.Drifted.Drift == lock.OtherDay && p.ticks != nil && p.ticks.InKubernetes() != nil {
		flag := "--schedule '" + p.ticks.InKubernetes().String() + "'"
		return []Step{{"Use a schedule that means the same days in cron and in Kubernetes:", flag}, ends}
	}
	cause := "The crontab on " + j.Drifted.Host + " starts the job at times that don't match its --schedule."
	return []Step{
		{cause + " Compare them there:", "crontab -l | ticketing crontab check"},
		{Text: "If a second crontab entry starts the job after a delay, such as \"sleep 30\", give that entry its own key."},
		{Text: "If the extra starts are retries, set --late-after long enough to cover them."},
		ends, endConflictNow,
	}
}
