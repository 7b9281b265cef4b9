package lock

import (
	"slices"
	"strings"
	"time"
)

const (
	// MaxRuns is how many recent runs a record has.
	MaxRuns = 20
	// MaxZone is the longest Schedule.Zone in bytes.
	MaxZone = 96
	// MaxSkew is how far a client's clock may differ from the leader's. A record prevents runs for that
	// long after its period.
	MaxSkew = 5 * time.Minute
)

// Schedule is what an acquire says about its job. Start and End are Unix times by the client's clock.
type Schedule struct {
	Period  time.Duration // nominal length; 0 if the job may run at any time, and then Start, End and Zone are zero
	Start   time.Duration
	End     time.Duration // of the period that contains Start
	Zone    string        // name and offsets, such as "Europe/Berlin +01:00/+02:00"
	Overdue time.Duration // longest expected time between two successes; 0 changes nothing

	// These need ScheduleLevel.
	Plan      Plan          // zero without a cron schedule; with one, Period and Zone are zero, and End is that of the tick's period
	Tick      time.Duration // with a Plan: the tick to which Start belongs
	Earliest  time.Duration // with a Plan: the earliest start that belongs to Tick
	Chosen    bool          // the caller has chosen Start, so it is never early
	Again     bool          // run although the period is done
	NoOverdue bool          // remove the record's Overdue
}

// Alerts say when operators want to hear about a job. The table only stores them. Zero means the default.
type Alerts struct {
	WarnAfter  time.Duration // a run is slow after this time
	AlertAfter uint32        // failures alert once this many periods in a row have one
}

// ServiceAfter is the WarnAfter above which a job without periods is a service.
const ServiceAfter = 24 * time.Hour

// NeedsScheduleLevel reports whether KindStart, KindShare and KindAwait can't carry the schedule.
func (s *Schedule) NeedsScheduleLevel() bool {
	return s.Plan.ID != 0 || s.Chosen || s.Again || s.NoOverdue
}

// HasPeriod reports whether the job succeeds once per period or tick.
func (s *Schedule) HasPeriod() bool { return s.Period != 0 || s.Plan.ID != 0 }

// needsRecord reports whether the job must not run without a record.
func (s *Schedule) needsRecord() bool { return s.HasPeriod() || s.Overdue != 0 }

// period returns a run that has only what says to which period it belongs.
func (s *Schedule) period() Run {
	r := Run{PeriodEnd: s.End, For: s.Start, Period: s.Period, PlanID: s.Plan.ID, Chosen: s.Chosen, Again: s.Again}
	if s.Plan.ID != 0 {
		r.For = s.Tick
	}
	return r
}

// Ending is how a run ended. The numbers are stored, and those up to CutShort are the outcomes of the wire.
type Ending uint8

const (
	// Succeeded: the holder reported a success.
	Succeeded Ending = iota + 1
	// Failed: it reported an error, or an exit code other than 0.
	Failed
	// Signalled: a signal ended its command.
	Signalled
	// TimedOut: it stopped its work at a time limit.
	TimedOut
	// CutShort: its command succeeded, but left children that had to be stopped.
	CutShort
	// Finished: it released the key without a report.
	Finished
	// Lost: its lease expired.
	Lost
	// Revoked: an operator released the key.
	Revoked
	// Missed: a client waited for the key, but no run started in its period.
	Missed
	// Interrupted: its work was told to stop before it ended. It needs ScheduleLevel.
	Interrupted
)

var endingNames = [...]string{"", "succeeded", "failed", "signalled", "timed_out", "cut_short", "finished", "lost", "revoked", "missed", "interrupted"}

// String returns the ending's name in the API and in metrics, or "" for none.
func (e Ending) String() string { return endingNames[e] }

// Success reports whether the ending completes its period.
func (e Ending) Success() bool { return e == Succeeded || e == CutShort }

// failure reports whether the ending is a job's LastFailure.
func (e Ending) failure() bool { return e != 0 && !e.Success() && e != Finished && e != Missed }

// Report is an ending with its detail.
type Report struct {
	Ending Ending
	Code   uint32 // Succeeded, Failed: the exit code, if there is one; Signalled, Interrupted: the signal; see also Leftover
}

// Run is one grant of a job's key, a watched run, or a missed period. The zero Run means none.
type Run struct {
	Report
	Token      uint64        // 0 if Missed
	Holder     string        // Holder.Name, or the address without one; if Missed, who was in the way
	Start, End time.Duration // the leader's Unix time; if Missed, the first request and the end of the period
	PeriodEnd  time.Duration // 0 without a period

	// These are zero below ScheduleLevel, and all but Again without a period.
	For    time.Duration // its tick, or without a Plan, its start by the client's clock
	Period time.Duration // nominal length; 0 with a Plan
	PlanID uint64        // 0 without a Plan
	Chosen bool          // see Schedule
	Again  bool          // see Schedule

	// These are zero below PauseLevel.
	Paused  bool // only if Missed: a pause has held the period back, so it is skipped on purpose
	Stopped Stop // an operator has asked it to stop, whatever its ending is

	// These are zero below WatchLevel.
	Watch   uint64 // the ID of a watched run; 0 for one with the lock
	Yielded bool   // only if Missed: its client didn't wait for the job's current run, so it is skipped on purpose

	// Late is false below ReserveLevel. It means that the run had the lock, and that its report has replaced its loss.
	Late bool
}

// is reports whether two entries of a record are the same run.
func (r *Run) is(other *Run) bool {
	return r.Watch == other.Watch && (r.Watch != 0 || r.Token == other.Token)
}

// samePeriod reports whether two runs belong to the same period. Two schedules can share a tick, but not its end.
func (r *Run) samePeriod(other *Run) bool {
	if r.PlanID != 0 && other.PlanID != 0 {
		return r.For == other.For
	}
	return r.PeriodEnd == other.PeriodEnd
}

// follows reports whether a run began after another. Watched runs get their numbers when their first report arrives,
// which can be much later.
func (r *Run) follows(other *Run) bool {
	if r.Watch|other.Watch != 0 && r.Start != other.Start {
		return r.Start > other.Start
	}
	return r.Token > other.Token
}

// cures reports whether a success ends a failure. One that overlaps it proves nothing: a script with its own lock file succeeds
// at once while its first copy works.
func (r *Run) cures(failure *Run) bool {
	overlaps := r.Watch|failure.Watch != 0 && r.Start < failure.End
	return !failure.follows(r) && !overlaps
}

// earliest estimates the first start that belongs to a run's tick. Only a request knows the gap before that tick.
func (r *Run) earliest() time.Duration { return r.For - earlyBy(r.PeriodEnd-r.For) }

// Job is the record of a key's runs. Readers and snapshots share it with the machine, so it never
// changes, and is replaced instead. Its times are Unix times.
type Job struct {
	Key       string
	Period    time.Duration
	Zone      string
	PeriodEnd time.Duration // a run that starts before it is skipped
	Overdue   time.Duration
	Created   time.Duration
	Used      time.Duration // when a run last started or waited, or a declaration last came or went

	Running     Run
	LastSuccess Run
	LastFailure Run // any ending but a success, Finished and Missed
	// Runs are the last ones that have ended, by their start. A Missed one is entered when a client starts to
	// wait, and removed if a run starts after all. So it only counts once its End has passed.
	Runs []Run

	// These are zero below ScheduleLevel.

	// Plan is the job's cron schedule, or zero. With one, Period, Zone and PeriodEnd only concern the acquires that have none.
	Plan Plan
	// Replaced are the earlier schedules, the latest first.
	Replaced []Plan
	// Unasked is the first tick of the latest series of ticks for which no client asked. It is set when a client
	// asks for a later tick, so it shows what was late between two looks at the record.
	Unasked time.Duration
	// Outages are the last times without a serving node at whose end a tick had no request, oldest first.
	// If the job was late before one, it may overlap no tick.
	Outages []Outage

	done     Run           // see Done
	finished time.Duration // the end of the last Finished run
	reported bool          // a run has reported an outcome

	// These are zero below PauseLevel.

	// Pause is the current or the last one.
	Pause Pause
	// Alerts are those of the last run that started without Again.
	Alerts
	// FailedPeriods counts the periods with a failure since the last success. Each run without a period counts as one.
	// Periods without a run neither count nor end the series. It is 0 after a failure at a lower level.
	FailedPeriods uint32
	lastFailed    failedPeriod

	// These are zero below WatchLevel.

	// Watched are the watched runs in progress.
	Watched []WatchedRun
	// OnlyWatched means that the last run was watched, or that a later declaration says so.
	OnlyWatched bool
	// Askers are the machines that have asked for the job, and Declarations the files that start it. The latest are first.
	Askers       []Asker
	Declarations []Declaration
	// Retired means that its last declaration was withdrawn, and that nothing has started it since.
	Retired bool
	Drifted Drifted
	// Longest is the duration of its longest success since the last reset. From FleetLevel on, a slow one doesn't raise it,
	// and a reset sets it to the longest recent one.
	Longest time.Duration

	// Description is zero below FleetLevel.
	Description Description
	// wasLocked is false below FleetLevel. See neverLocked.
	wasLocked bool
}

// Prevents returns Skipped or OtherZone if the record prevents a run, and otherwise 0. j may be nil.
func (j *Job) Prevents(s *Schedule) Status {
	switch {
	case j == nil || !s.HasPeriod():
	case s.Plan.ID == 0 && j.Zone != "" && !sameZone(j.Zone, s.Zone):
		return OtherZone
	case !s.Again && j.isDone(new(s.period()), s.Earliest):
		return Skipped
	}
	return 0
}

// isDone reports whether the period of a run has a success. earliest is the first start that belongs to its tick.
//
// A tick never looks at the record's end: after a monthly success, that would skip a month of daily ticks.
func (j *Job) isDone(r *Run, earliest time.Duration) bool {
	if r.PlanID == 0 {
		return r.For < j.PeriodEnd
	}
	done := j.Done()
	canBeEarly := done.PlanID == 0 && !done.Chosen && !done.Again
	if canBeEarly {
		return done.Token != 0 && done.For >= earliest
	}
	return done.For >= r.For
}

// Expects reports whether the author of a skipped run certainly wants the skip: the same job has succeeded for the
// same period, and the start is expected.
func (j *Job) Expects(s *Schedule) bool {
	done := j.Done()
	if done.Again { // its author may have meant an earlier period
		return false
	}
	if s.Plan.ID == 0 {
		return done.Period == s.Period && done.PeriodEnd == s.End
	}
	return done.PlanID == s.Plan.ID && done.For == s.Tick && s.Start-s.Tick <= s.Plan.LateAfter
}

// Knows reports whether the period with this end has a run, or is entered as missed. j may be nil.
func (j *Job) Knows(periodEnd time.Duration) bool {
	return j.knows(&Run{PeriodEnd: periodEnd})
}

func (j *Job) knows(period *Run) bool {
	same := func(r Run) bool { return r.samePeriod(period) }
	sameWatched := func(w WatchedRun) bool { return same(w.Run) }
	return j != nil && (same(j.Running) || slices.ContainsFunc(j.Runs, same) || slices.ContainsFunc(j.Watched, sameWatched))
}

// WouldMiss reports whether KindAwait enters the period of a run that waits as missed. j may be nil.
func (j *Job) WouldMiss(s *Schedule) bool {
	return s.HasPeriod() && !s.Again && j.Prevents(s) == 0 && !j.knows(new(s.period()))
}

// WouldAdopt reports whether a request changes how the job is watched. That must reach the record even if
// nothing runs. j may be nil.
func (j *Job) WouldAdopt(s *Schedule) bool {
	switch {
	case j == nil:
		return s.needsRecord()
	case s.Overdue != 0 && s.Overdue != j.Overdue, s.NoOverdue && j.Overdue != 0:
		return true
	case s.Plan.ID == 0:
		return false
	case !s.Plan.Same(&j.Plan):
		return !s.Again
	}
	return s.Plan.Tick > j.Plan.Tick || s.Plan.Tick == j.Plan.Tick && s.Plan.LateAfter != j.Plan.LateAfter
}

// Adopted returns a copy of the record with the settings of a request. j may be nil.
func (j *Job) Adopted(s *Schedule) *Job {
	next := new(Job)
	if j != nil {
		*next = *j
	}
	next.adopt(s, Level)
	return next
}

// EndedRun returns the run with this token, if it has ended. j may be nil.
func (j *Job) EndedRun(token uint64) (Run, bool) {
	if j == nil {
		return Run{}, false
	}
	return j.endedRun(func(r *Run) bool { return r.Token == token })
}

func (j *Job) endedRun(matches func(*Run) bool) (Run, bool) {
	for _, r := range append([]Run{j.LastSuccess, j.LastFailure}, j.Runs...) {
		if matches(&r) {
			return r, true
		}
	}
	return Run{}, false
}

// sameZone accepts equal names, because a zone's rules can change, and equal offsets, because a zone has
// several names.
func sameZone(a, b string) bool {
	nameA, offsetsA, _ := strings.Cut(a, " ")
	nameB, offsetsB, _ := strings.Cut(b, " ")
	return a == b || nameA != "" && nameA == nameB || offsetsA != "" && offsetsA == offsetsB
}

// adopt takes over the settings of a request. A repeat is typed by hand, often in another zone, so it replaces
// no period and no schedule.
func (j *Job) adopt(s *Schedule, level uint32) {
	mayReplace := !s.Again || j.Period == 0 && j.Plan.ID == 0
	if s.Period != 0 && mayReplace {
		j.Period, j.Zone = s.Period, s.Zone
	}
	if s.Plan.ID != 0 && (mayReplace || s.Plan.Same(&j.Plan)) {
		j.adoptPlan(s.Plan, level)
	}
	if s.Overdue != 0 || s.NoOverdue {
		j.Overdue = s.Overdue
	}
}

// PlaceOf returns the index at which a run belongs into a list like Runs.
func PlaceOf(r *Run, list []Run) int {
	startedLater := func(other *Run) bool {
		if other.Ending == Missed {
			return other.Start >= r.Start
		}
		return other.follows(r)
	}
	i := len(list)
	for r.Ending != Missed && i > 0 && startedLater(&list[i-1]) {
		i--
	}
	return i
}

func (j *Job) addRun(r Run) {
	others := j.Runs
	if r.Watch != 0 { // it may have outlasted all of them
		others = others[max(0, len(others)-MaxRuns+1):]
	}
	i := PlaceOf(&r, others)
	j.Runs = slices.Concat(others[:i], []Run{r}, others[i:])
	j.Runs = j.Runs[max(0, len(j.Runs)-MaxRuns):]
}
