package listing

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// addSchedules adds the changes to the jobs' schedules.
func (v *review) addSchedules() {
	var found []*problems.Episode
	for _, j := range v.past.Jobs {
		if j.Retired || len(j.Replaced) > 0 {
			found = append(found, scheduleChanges(j)...)
		}
	}
	v.addNewest(found)
}

// placeOfJob is the same for the jobs of one crontab entry on all hosts.
func placeOfJob(j *jobs.Status) string { return cmp.Or(j.Line, j.Key) }

// jobChange returns a harmless change of a job at a Unix time.
func jobChange(j *jobs.Status, title, place string, at time.Duration) (*problems.Episode, *problems.Fact) {
	e, f := problems.Detected("job", title, place, "")
	e.Add(units.Span{From: units.MillisOf(at), To: units.MillisOf(at)}, 0)
	e.Keys, f.Where, f.Neutral = []string{j.Key}, j.Key, true
	f.LinkTo(e.Span, "Show the job", "job", "key", j.Key)
	return e, f
}

// scheduleChanges reports when a job got another schedule, or lost its last crontab entry.
func scheduleChanges(j *jobs.Status) (found []*problems.Episode) {
	for i, plan := range plansOf(j.Job) {
		summary := changeStory(j.Job, i)
		if plan.ID == 0 || summary == "" {
			continue
		}
		e, f := jobChange(j, "Schedule changed", fmt.Sprint(placeOfJob(j), " ", plan.ID), plan.Since)
		f.Where, f.Summary = placeOfJob(j), summary
		f.Detail = "This is when the schedule reached the server. It may have been edited earlier."
		if i > 0 {
			host := lock.Holder{Name: plan.Holder}.Host() // the record doesn't say which host introduced it
			f.Summary += " Another schedule followed. The last host with this one was " + host + "."
		}
		found = append(found, e)
	}
	if j.Retired {
		e, f := jobChange(j, "Job retired", placeOfJob(j), j.Used)
		f.Summary = "Its last crontab entry was removed, so it is no longer expected to run."
		found = append(found, e)
	}
	return found
}

// plansOf returns a job's known schedules, the latest first. One that came back appears only at its latest use.
func plansOf(j *lock.Job) []lock.Plan { return append([]lock.Plan{j.Plan}, j.Replaced...) }

// changeStory says how a job got the schedule at an index of plansOf. It returns "" if that isn't known to be a change.
func changeStory(j *lock.Job, i int) string {
	plans := plansOf(j)
	to := planText(&plans[i])
	// A schedule that came back later has left its place in the list, so the next one there may not be the predecessor.
	hasHole := slices.ContainsFunc(j.Replaced[:i], func(p lock.Plan) bool { return p.Rival })
	isOriginal := units.MillisOf(plans[i].Since-j.Created) < earlyStart
	switch {
	case hasHole && !isOriginal:
		return "The schedule changed to " + to + "."
	case hasHole, i == len(j.Replaced):
		return ""
	}
	return "The schedule changed from " + planText(&plans[i+1]) + " to " + to + "."
}

func planText(p *lock.Plan) string { return fmt.Sprintf("%q (%s)", p.Text, p.Zone) }
