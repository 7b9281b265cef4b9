package lock

import (
	"cmp"
	"slices"
	"time"
)

// A watched run has no grant. Its client starts it without asking, and then repeats one report until the end. Each
// report describes the whole run, so any one of them suffices, and a repeated or delayed one changes nothing.

const (
	// MaxWatched is how many watched runs in progress a record has. A further one is recorded when it ends.
	MaxWatched = 16
	// expirySlack is how late the entry at the end of a lease can be. A later one shows that the leader was suspended.
	expirySlack = 2 * time.Second
)

// WatchedRun is a watched run in progress. Its Token only numbers it: no client can use it for a lock or a fence.
type WatchedRun struct {
	Run
	Ran time.Duration // its duration as of the last report in the log

	// After KindWatch, the table gives a silent run up.
	Deadline time.Duration // machine time by which the next report is due
	Epoch    uint64        // of the last report

	// After KindReport, the leader does, and only this is set: how long it waits for each report.
	Lease time.Duration
}

// Current returns the runs in progress, with and without the lock, oldest first. j may be nil.
func (j *Job) Current() []Run {
	if j == nil {
		return nil
	}
	var list []Run
	if j.Running.Token != 0 {
		list = append(list, j.Running)
	}
	for i := range j.Watched {
		list = append(list, j.Watched[i].Run)
	}
	slices.SortFunc(list, func(a, b Run) int { return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.Token, b.Token)) })
	return list
}

// InProgress reports whether Current has a run.
func (j *Job) InProgress() bool { return j.Running.Token != 0 || len(j.Watched) > 0 }

// WatchedRun returns the watched run with this ID, whether it has ended or not. j may be nil.
func (j *Job) WatchedRun(id uint64) (Run, bool) {
	if j == nil {
		return Run{}, false
	}
	if i := j.watchedIndex(id); i >= 0 {
		return j.Watched[i].Run, true
	}
	return j.endedRun(func(r *Run) bool { return r.Watch == id })
}

func (j *Job) watchedIndex(id uint64) int {
	return slices.IndexFunc(j.Watched, func(w WatchedRun) bool { return w.Watch == id })
}

// watch applies KindWatch and KindReport.
func (m *Machine) watch(c *Command) Result {
	old := m.Job(c.Key)
	run, known := old.WatchedRun(c.Notice.Watch)
	ends := c.Report.Ending != 0
	var refusal Status
	if !known {
		refusal = m.refusalOfNewRun(c, old)
	}
	switch {
	case refusal != 0:
		return Result{Status: refusal}
	case known && run.Ending.reported():
		return Result{Status: Done, Token: run.Token}
	case !m.hasRoomForJob(c):
		return Result{Status: JobsFull}
	case m.tokens.next() == 0:
		return Result{Status: Exhausted}
	}

	var j *Job
	if known {
		j = new(*old)
		j.takeOut(run)
	} else {
		j, run = m.beginWatched(old, c)
	}
	j.noteDrift(c)

	run.Report, run.End = c.Report, 0
	switch {
	case ends:
		run.End = min(run.Start+c.Notice.Ran, maxTime)
		m.recordEnd(j, run)
	case len(j.Watched) < MaxWatched:
		j.Watched = slices.Concat(j.Watched, []WatchedRun{m.inProgress(run, c)})
	}
	m.putJob(j)
	return Result{Status: Done, Token: run.Token, Job: ends}
}

// beginWatched returns a new watched run, and its record for putJob. old may be nil.
func (m *Machine) beginWatched(old *Job, c *Command) (j *Job, run Run) {
	token, start := m.tokens.number(), c.started()
	isOvertaken := c.Kind == KindReport && old.UsedBetween(start, c.Wall)
	if isOvertaken {
		j, run = m.beginOvertaken(old, c, token)
	} else {
		j = m.useJob(c)
		run = m.beginRun(j, c, token)
		j.OnlyWatched = true
	}
	if c.Kind == KindReport && !isOvertaken { // so the next of several late results is not overtaken
		j.Used = start
	}
	run.Watch, run.Start, j.reported = c.Notice.Watch, start, true
	return j, run
}

func (m *Machine) inProgress(run Run, c *Command) WatchedRun {
	if c.Kind == KindReport {
		return WatchedRun{Run: run, Ran: c.Notice.Ran, Lease: c.Lease}
	}
	return WatchedRun{Run: run, Ran: c.Notice.Ran, Deadline: m.clock.now + c.Lease, Epoch: m.clock.epoch}
}

// takeOut removes a run from the record. If the table had given it up, that no longer counts as a failure.
func (j *Job) takeOut(run Run) {
	j.Watched = slices.DeleteFunc(slices.Clone(j.Watched), func(w WatchedRun) bool { return w.Watch == run.Watch })
	if run.Ending == 0 {
		return
	}

	j.Runs = slices.DeleteFunc(slices.Clone(j.Runs), func(r Run) bool { return r.is(&run) })
	if j.LastFailure.is(&run) {
		j.LastFailure = j.lastRun(Ending.failure)
	}
	if run.Ending == Lost {
		j.uncountFailure(&run)
	}
}

// nextReportDue returns the earliest Deadline of the watched runs, if one has any.
func (j *Job) nextReportDue() (at time.Duration, found bool) {
	for i := range j.Watched {
		if j.Watched[i].Lease == 0 {
			at, found = earlier(at, found, j.Watched[i].Deadline), true
		}
	}
	return at, found
}

// endSilentRuns gives up the watched runs whose Deadline has passed, in at most MaxEnded records.
//
// Nobody knows how such a run has ended. If the server was there to take its reports, something has happened to its
// machine, and it is Lost. Otherwise it has probably ended during the outage, and is Finished.
func (m *Machine) endSilentRuns() {
	for range min(m.jobs.watched.Len(), MaxEnded) {
		row, _ := m.jobs.watched.First()
		if row.DueAt() > m.clock.now {
			return
		}

		old := m.Job(row.key)
		j := new(*old)
		for _, w := range old.Watched {
			if w.Lease != 0 || w.Deadline > m.clock.now {
				continue
			}
			ending := Finished
			servedThroughout := w.Epoch == m.clock.epoch && m.clock.now-w.Deadline <= expirySlack
			if servedThroughout {
				ending = Lost
			}
			m.endSilentRun(j, w.Run, ending, w.Ran)
		}
		m.putJob(j)
	}
}

// giveUp applies KindGiveUp.
func (m *Machine) giveUp(c *Command) Status {
	old := m.Job(c.Key)
	run, known := old.WatchedRun(c.Notice.Watch)
	if !known || run.Ending != 0 || c.Notice.Watch == 0 {
		return NotCurrent
	}
	j := new(*old)
	m.endSilentRun(j, run, c.Report.Ending, c.Notice.Ran)
	m.putJob(j)
	return Done
}

func (m *Machine) endSilentRun(j *Job, run Run, ending Ending, ran time.Duration) {
	j.takeOut(run)
	run.Ending, run.End = ending, min(run.Start+ran, maxTime)
	m.recordEnd(j, run)
}

// stopWatched applies KindStop to a watched run.
func (m *Machine) stopWatched(c *Command, out *Outcome) Status {
	old := m.Job(c.Key)
	if old == nil {
		return NotCurrent
	}
	i := slices.IndexFunc(old.Watched, func(w WatchedRun) bool { return w.Token == c.Token })
	if i < 0 {
		return NotCurrent
	}

	if old.Watched[i].Stopped.At == 0 {
		j := new(*old)
		j.Watched = slices.Clone(old.Watched)
		j.Watched[i].Stopped = c.stop()
		m.putJob(j)
	}
	m.pauseWithStop(c, out)
	return Done
}
