package listing

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

const (
	// earlyStart is how long before its scheduled time a host may start a run, in ms.
	earlyStart = 2 * units.SecondMillis
	// maxCountedTicks limits the scheduled times that are counted between two runs.
	maxCountedTicks = 10_000
	// maxRecordedRuns limits the runs that one judgment takes from the jobs' records.
	maxRecordedRuns = 20_000
)

// addJobs adds what only the jobs' records and incidents know.
func (e *Evidence) addJobs(in *problems.Input, v *review) {
	limit := len(in.Holds) + maxRecordedRuns
	in.Succeeded = map[string]*lock.Run{}
	for _, j := range e.past.Jobs {
		in.Succeeded[j.Key] = &j.LastSuccess
		e.addIncidents(in, j)
		e.addMissed(in, j, v)
		if units.MillisOf(j.Heard) < in.Now-problems.Lookback {
			continue
		}
		runs := slices.Concat(j.Runs, j.Current())
		slices.SortStableFunc(runs, func(a, b lock.Run) int { return cmp.Compare(a.Start, b.Start) })
		skips := e.skipsOf(j, runs)
		in.Harms = append(in.Harms, skips...)
		for i := range runs {
			r := &runs[i]
			lacksRecord := r.Watch != 0 || units.MillisOf(r.End) < in.Now-problems.Lookback
			if hasSucceeded(*r) && lacksRecord && units.MillisOf(r.End) <= in.Now && len(in.Holds) < limit {
				in.Holds = append(in.Holds, &problems.Hold{Call: e.callOfRun(j, r, in.Now), IsRun: true})
			}
			// Some jobs always leave an agent behind.
			if r.Ending == lock.CutShort && slices.ContainsFunc(runs, hasSucceeded) {
				known := &problems.Cause{Kind: problems.Incident, Reason: string(jobs.CutShort)}
				h := &problems.Harm{Call: e.callOfRun(j, r, in.Now), Symptom: problems.JobAlert, Known: known}
				in.Harms = append(in.Harms, h)
			}
			if i > 0 && units.MillisOf(r.Start) >= in.Now-problems.Lookback {
				e.addGap(in, j, &runs[i-1], r, skips)
				e.addUnlockedOverlap(in, j, runs[:i], r)
			}
		}
	}
}

// wasJob reports whether a key is a job, or was one until an admin forgot it. Plain locks can have outcomes too.
func (v *review) wasJob(key string) bool {
	forgets := func(a action) bool { return a.Action == "forget-job" && a.key == key }
	return v.past.Jobs[key] != nil || slices.ContainsFunc(v.actions, forgets)
}

func hasSucceeded(r lock.Run) bool { return r.Ending == lock.Succeeded }

func (e *Evidence) callOfRun(j *jobs.Status, r *lock.Run, now units.Millis) problems.Call {
	end := cmp.Or(units.MillisOf(r.End), now)
	return e.callOf(j.Key, lock.Holder{Name: r.Holder}, r.Token, units.MillisOf(r.Start), end)
}

// missingCall returns a call for a time in which a job didn't do its work. It has the client of the last run before
// that, or none.
func (e *Evidence) missingCall(j *jobs.Status, from, to units.Millis) problems.Call {
	var last lock.Run
	for _, r := range slices.Concat(j.Runs, j.Current(), []lock.Run{j.LastSuccess, j.LastFailure}) {
		mayBeEarlier := units.MillisOf(r.Start) <= from+earlyStart || len(j.Runs) >= lock.MaxRuns
		if r.Token != 0 && mayBeEarlier && r.Start >= last.Start {
			last = r
		}
	}
	c := e.callOf(j.Key, lock.Holder{Name: last.Holder}, 0, from, to)
	if last.Holder == "" {
		c.Process, c.Client, c.Program = "", "", ""
	}
	return c
}

// addMissed adds the periods in which the job was started, but didn't run. Each counts when it has ended.
func (e *Evidence) addMissed(in *problems.Input, j *jobs.Status, v *review) {
	for i := range j.Runs {
		r := &j.Runs[i]
		if r.Ending != lock.Missed || units.MillisOf(r.End) < in.Now-problems.Lookback {
			continue
		}
		h := &problems.Harm{Call: e.missingCall(j, units.MillisOf(r.Start), units.MillisOf(r.End))}
		h.Symptom = problems.MissedRun
		switch {
		case r.Paused:
			first := cmp.Or(filtered(v.pauses[j.Key], func(a action) bool { return a.Overlaps(h.Span) })...)
			h.Known = &problems.Cause{Kind: problems.Paused, Admin: first.User, Reason: first.Reason}
		case r.Holder != "" && h.Length() > problems.Revisable: // the holds of its start may be gone
			h.Known = &problems.Cause{Kind: problems.Held, OtherClient: grouping.Client(lock.Holder{Name: r.Holder})}
		}
		in.Harms = append(in.Harms, h)
	}
}

// skipsOf returns the starts that were skipped because the same host had already run the job. Other skips are routine,
// as when a host loses the race.
func (e *Evidence) skipsOf(j *jobs.Status, runs []lock.Run) (harms []*problems.Harm) {
	if j.Plan.ID == 0 {
		return nil
	}
	skips, _ := e.History.Skips(j.Key)
	for i := range skips {
		at, who := skips[i].At.Millis(), holderOf(&skips[i])
		earlier := filtered(runs, func(r lock.Run) bool { return r.Token != 0 && units.MillisOf(r.Start) <= at })
		if len(earlier) == 0 {
			continue
		}
		before := lastOf(earlier)
		isSameHost := lock.Holder{Name: before.Holder}.Host() == who.Host()
		if isSameHost && at-skips[i].Waited-units.MillisOf(before.Start) >= sameStart {
			call, known := e.callOf(j.Key, who, 0, at, at), &problems.Cause{Kind: problems.Drift}
			harms = append(harms, &problems.Harm{Call: call, Symptom: problems.MissedRun, Known: known})
		}
	}
	if len(harms) == 1 { // it may have been a start by hand
		return nil
	}
	return harms
}

// addGap adds the scheduled times between two entries of a job's record, for which no start has reached the server.
// A pause explains none of them, because a start that it skips has an entry.
func (e *Evidence) addGap(in *problems.Input, j *jobs.Status, before, after *lock.Run, skips []*problems.Harm) {
	from, to := units.MillisOf(before.Start), units.MillisOf(after.Start)
	isNextPeriod := before.PeriodEnd != 0 && after.For != 0 && after.For <= before.PeriodEnd
	if isNextPeriod || units.MillisOf(j.Plan.Since) > from+earlyStart {
		return
	}
	missing := jobs.TimesDue(j.Job, int64(from+earlyStart), int64(to+earlyStart), maxCountedTicks) - 1
	isSkip := func(h *problems.Harm) bool { return from < h.To && h.To < to }
	if missing <= 0 || slices.ContainsFunc(skips, isSkip) {
		return
	}
	h := &problems.Harm{Call: e.missingCall(j, max(from, units.MillisOf(before.PeriodEnd)), to)}
	h.Symptom, h.Weight = problems.MissedRun, float64(missing)
	wasFree := before.End != 0 && units.MillisOf(before.End) <= h.From
	if wasFree {
		h.Known = &problems.Cause{Kind: problems.NotStarted}
	}
	in.Harms = append(in.Harms, h)
}

// addUnlockedOverlap adds a run that began during an earlier one, which is possible if one of them had no lock.
func (e *Evidence) addUnlockedOverlap(in *problems.Input, j *jobs.Status, earlier []lock.Run, r *lock.Run) {
	for i := range slices.Backward(earlier) {
		other := &earlier[i]
		bothRan := other.Token != 0 && r.Token != 0
		hasKnownEnd := other.Ending != lock.Lost && other.Ending != lock.Finished
		goesOn := other.End == 0 || units.MillisOf(other.End) > units.MillisOf(r.Start)+earlyStart
		if bothRan && hasKnownEnd && goesOn && (other.Watch != 0 || r.Watch != 0) {
			h := &problems.Harm{Call: e.callOfRun(j, r, in.Now), Symptom: problems.RanAtOnce}
			h.To = h.From
			h.Known = &problems.Cause{Kind: problems.NoLock, OtherClient: e.callOfRun(j, other, in.Now).Client}
			h.Known.Token = r.Token
			in.Harms = append(in.Harms, h)
			return
		}
	}
	if r.Token != 0 {
		in.Cleared[problems.Suspicion{Symptom: problems.RanAtOnce, Token: r.Token}] = true
	}
}

// addIncidents adds the job's incidents that its runs may not show. An open one lasts until now.
func (e *Evidence) addIncidents(in *problems.Input, j *jobs.Status) {
	for _, incident := range e.past.IncidentsOf(j.Key) {
		end := cmp.Or(units.MillisOf(incident.End), e.past.Now)
		if end < in.Now-problems.Revisable {
			return
		}
		hasOtherRow := incident.Cause == jobs.Failing
		if hasOtherRow || units.MillisOf(incident.Start) > in.Now {
			continue
		}
		h := &problems.Harm{Call: e.missingCall(j, units.UnixMillis(incident.Began()), min(end, in.Now))}
		h.Symptom, h.IsOpen = problems.JobAlert, incident.End == 0 || end > in.Now
		h.Known = &problems.Cause{Kind: problems.Incident, Reason: string(incident.Cause)}
		switch {
		case incident.Cause == jobs.Late:
			h.Known.Kind = problems.NotStarted
		case incident.Cause == jobs.Slow:
			h.Known.Is, h.Known.Was = float64(h.Length()), float64(j.UsualDuration().Milliseconds())
		case incident.Cause == jobs.Conflict && j.Drifted.Drift != 0 && j.Drifted.At >= incident.Start-actionSlack:
			h.Known.Kind = problems.Drift
		}
		in.Harms = append(in.Harms, h)
	}
}
