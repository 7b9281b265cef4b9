package diagnosis

import (
	"fmt"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// sameStart is how far apart two starts can be and still mean the same scheduled time, in ms.
const sameStart = 20_000

// skipFacts reports the starts that were skipped because the same host had already run the job.
// Other skips are routine: a host lost the race, or a job without a cron schedule was started again within its period.
func (v *review) skipFacts(p *jobPast) []recent.Fact {
	if p.Plan.ID == 0 {
		return nil
	}
	skips, isFull := v.past.SkipsOf(p.Key)
	var times []recent.Occurrence
	var hosts []string
	for _, e := range skips {
		at := e.At/1000 - e.Waited
		host := lock.Holder{Name: e.Client}.Host()
		before := p.runBefore(e.At / 1000)
		isRepeat := before.host() == host && at-before.from >= sameStart
		if isRepeat && v.From <= at && at <= v.To {
			times = append(times, recent.Occurrence{From: at, To: at, Count: 1})
			hosts = union(hosts, []string{host})
		}
	}
	if len(times) == 0 {
		return nil
	}

	f := jobFact(p.Status, "Starts skipped", times...)
	f.Unit, f.Who = "start", firstOf(hosts)
	f.Summary = "The job was started, but skipped as already done."
	f.Detail = "A job runs only once per scheduled time, however often it is started."
	plans := plansOf(p.Job)
	plans = plans[:min(len(plans), 2)] // the record doesn't say until when the older ones applied
	if i := slices.IndexFunc(plans, func(plan lock.Plan) bool { return plan.Since.Milliseconds() <= f.To+earlyStart }); i >= 0 {
		f.Summary += fmt.Sprintf(" Its declared schedule was %q.", plans[i].Text)
		others := slices.Delete(plans, i, i+1)
		if other := planDueAt(others, f.To); other != nil {
			f.Neutral = len(times) == 1 // a start by hand can match by chance
			f.Detail += fmt.Sprintf(" The last skipped start matches %q, which the job has also used.", other.Text)
		}
	}
	if isFull && skips[0].At/1000 > v.From {
		f.AtLeast = true
		f.Summary += " This may have begun earlier, because only the latest skips are kept."
	}
	return []recent.Fact{f}
}

// firstSkipAfter returns the Unix time in ms of the first start in the range that found its --once-per period done by a run, or 0.
// It ignores the hosts that lost the race for that run.
func (v *review) firstSkipAfter(p *jobPast, r run) int64 {
	if p.Plan.ID != 0 || !r.succeeded() {
		return 0
	}
	skips, _ := v.past.SkipsOf(p.Key)
	for _, e := range skips {
		at := e.At/1000 - e.Waited
		isLaterInPeriod := at-r.from >= sameStart && jobs.TimesDue(p.Job, r.from, at, 1) == 0
		if isLaterInPeriod && v.From <= at && at <= v.To {
			return at
		}
	}
	return 0
}

// runBefore returns the last run that had started by a Unix time in ms, or the zero run.
func (p *jobPast) runBefore(at int64) run {
	for _, r := range slices.Backward(p.runs) {
		if r.from <= at {
			return r
		}
	}
	return run{}
}

// planDueAt returns the first schedule that explains a start at a Unix time in ms, or nil.
func planDueAt(plans []lock.Plan, start int64) *lock.Plan {
	for _, plan := range plans {
		if jobs.TimesDue(&lock.Job{Plan: plan}, start-sameStart, start+earlyStart, 1) > 0 {
			return &plan
		}
	}
	return nil
}
