package lock

import (
	"slices"
	"strings"
	"time"
)

const (
	// MaxJobs is the largest number of job records.
	MaxJobs = 10_000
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
	Earliest  time.Duration // with a Plan: the earliest start that belongs to its tick
	Chosen    bool          // the caller has chosen Start, so it is never early
	Again     bool          // run although the period is done
	NoOverdue bool          // remove the record's Overdue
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

// Report is an ending with its detail.
type Report struct {
	Ending Ending
	Code   uint32 // Failed: the exit code, if there is one; Signalled, Interrupted: the signal
}

// Run is one grant of a job's key, or a missed period. The zero Run means none.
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
}

// Job is the record of a key's runs. Readers and snapshots share it with the machine, so it never
// changes, and is replaced instead. Its times are Unix times.
type Job struct {
	Key       string
	Period    time.Duration
	Zone      string
	PeriodEnd time.Duration // a run that starts before it is skipped
	Overdue   time.Duration
	Created   time.Duration
	Used      time.Duration // when a run last started or waited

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
	// Outage is the latest time without a serving node that overlapped the time to ask for Plan.Next, as that was then.
	Outage Outage

	done     Run           // see Done
	finished time.Duration // the end of the last Finished run
	reported bool          // a run has reported an outcome
}

// Prevents returns Skipped or OtherZone if the record prevents a run, and otherwise 0. j may be nil.
func (j *Job) Prevents(s *Schedule) Status {
	switch {
	case j == nil || s.Period == 0:
	case j.Zone != "" && !sameZone(j.Zone, s.Zone):
		return OtherZone
	case s.Start < j.PeriodEnd:
		return Skipped
	}
	return 0
}

// Knows reports whether the period with this end has a run, or is entered as missed. j may be nil.
func (j *Job) Knows(periodEnd time.Duration) bool {
	return j != nil && (j.Running.PeriodEnd == periodEnd || slices.ContainsFunc(j.Runs, func(r Run) bool { return r.PeriodEnd == periodEnd }))
}

// run returns the run with this token, if it has ended. j may be nil.
func (j *Job) run(token uint64) (Run, bool) {
	if j != nil {
		for _, r := range append([]Run{j.LastSuccess, j.LastFailure}, j.Runs...) {
			if r.Token == token {
				return r, true
			}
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

// adopt takes over the settings of a request.
func (j *Job) adopt(s *Schedule) {
	if s.Period != 0 {
		j.Period, j.Zone = s.Period, s.Zone
	}
	if s.Overdue != 0 {
		j.Overdue = s.Overdue
	}
}

func (j *Job) addRun(r Run) {
	i := len(j.Runs)
	for r.Ending != Missed && i > 0 && j.Runs[i-1].Ending == Missed && j.Runs[i-1].Start >= r.Start {
		i--
	}
	j.Runs = slices.Concat(j.Runs[:i], []Run{r}, j.Runs[i:])
	j.Runs = j.Runs[max(0, len(j.Runs)-MaxRuns):]
}
