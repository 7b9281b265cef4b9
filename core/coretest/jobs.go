package coretest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// jobPeriod is about as long as a run, so that runs outlast their periods. Clocks differ by as much.
const jobPeriod = 4 * time.Second

// oncePer returns the options of a run that starts at the given time.
func oncePer(period time.Duration, start time.Time) wire.Options {
	now := uint64(start.UnixMilli())
	return wire.Options{Period: period, Start: now, Clock: now, PeriodEnd: uint64(start.Truncate(period).Add(period).UnixMilli()), Zone: "UTC +00:00/+00:00"}
}

func randomRun(random *rand.Rand) wire.Options {
	return oncePer(jobPeriod, time.Now().Add(upTo(random, jobPeriod)-jobPeriod/2))
}

// gaps are the schedules of the workload, with the time between their ticks.
var gaps = map[string]time.Duration{"* * * * *": time.Minute, "*/2 * * * *": 2 * time.Minute}

// randomTick returns the options of a run with a schedule. A simulation lasts only a minute, so the starts
// move through all the time that the leader accepts.
func randomTick(random *rand.Rand) wire.Options {
	now := time.Now()
	ahead := 6*now.Sub(now.Truncate(72*time.Second)) - 3*time.Minute - upTo(random, time.Minute)
	return wire.Options{
		Schedule: pick(random, []string{"* * * * *", "*/2 * * * *"}), Zone: "UTC",
		Start: uint64(now.Add(ahead).UnixMilli()), Clock: uint64(now.UnixMilli()),
		Scheduled: random.IntN(2) == 0, Again: random.IntN(8) == 0,
	}
}

// certainlyEarly is the time before a tick in which no start counts as delayed.
const certainlyEarly = 6 * time.Second

// ticksOf returns the Unix times of the first and the last tick to which a run can belong, or zeros. They differ where
// the job's record decides whether a start is early or delayed (docs/internals/PROTOCOL.md), because a client can't see that record.
// It doesn't use the parser, which is under test.
func ticksOf(o *wire.Options) (first, last time.Duration) {
	if o.Schedule == "" {
		return 0, 0
	}
	start, gap := time.Duration(o.Start)*time.Millisecond, gaps[o.Schedule]
	lead := gap / 10
	if o.Scheduled || o.Again {
		lead = 0
	}
	return (start + min(lead, certainlyEarly)).Truncate(gap), (start + lead).Truncate(gap)
}

// waitWithinTick returns 0 for a wait that the server may end with its period. The checks expect whole waits.
func waitWithinTick(o *wire.Options, wait time.Duration) time.Duration {
	tick, _ := ticksOf(o)
	left := tick + gaps[o.Schedule] - time.Duration(o.Clock)*time.Millisecond
	if o.Schedule != "" && !o.Again && left < wait {
		return 0
	}
	return wait
}

// doneUntil returns the time before which a success makes all starts or ticks done. tick is 0 without a
// schedule. No job of the workload has both.
func doneUntil(periodEnd, tick time.Duration) time.Duration {
	if tick != 0 {
		return tick + time.Millisecond
	}
	return periodEnd
}

// randomOutcome returns what a release reports, or 0.
func randomOutcome(random *rand.Rand) uint64 {
	return pick(random, []uint64{wire.OutcomeSucceeded, wire.OutcomeSucceeded, wire.OutcomeCutShort, wire.OutcomeFailed, wire.OutcomeInterrupted, 0})
}

func isSuccess(outcome uint64) bool {
	return outcome == wire.OutcomeSucceeded || outcome == wire.OutcomeCutShort
}

// spares reports whether the success of a run makes another run needless: with some of the ticks to which the two
// can belong, and with all of them.
func spares(succeeded, run *wire.Options) (possibly, certainly bool) {
	if run.Start == 0 || run.Again {
		return false, false
	}
	start := time.Duration(run.Start) * time.Millisecond
	end := time.Duration(succeeded.PeriodEnd) * time.Millisecond
	first, last := ticksOf(run)
	firstDone, lastDone := ticksOf(succeeded)

	possibly = cmp.Or(first, start) < doneUntil(end, lastDone)
	certainly = cmp.Or(last, start) < doneUntil(end, firstDone)
	return possibly, certainly
}

// checkPeriods checks that a run is skipped only after a client has reported a success of its period. Unless
// entries may be lost, no run may follow such a report that was acknowledged.
func checkPeriods(operations []Operation, lossy bool) error {
	reports := map[string][]*Operation{}
	runs := map[uint64]wire.Options{} // by token
	for i := range operations {
		if o := &operations[i]; o.Outcome == Granted {
			runs[o.Token] = o.options
		} else if isSuccess(o.options.Outcome) && o.Outcome != NotCurrent {
			reports[o.Key] = append(reports[o.Key], o)
		}
	}
	for i := range operations {
		o, reported := &operations[i], false
		for _, r := range reports[o.Key] {
			succeeded := runs[r.Token]
			possibly, certainly := spares(&succeeded, &o.options)
			if !possibly {
				continue
			}
			isRecorded := r.Outcome == Released || r.Outcome == RecordedLate
			ranLater := o.Outcome == Granted && isRecorded && o.Token > r.Token
			if ranLater && certainly && !lossy {
				return fmt.Errorf("a job runs again after its success:\n%v\n%v", r, o)
			}
			reported = reported || r.call.seq < o.end.seq
		}
		if o.Outcome == Skipped && !reported {
			return fmt.Errorf("a job is skipped without a success: %v", o)
		}
	}
	return nil
}

// checkRun checks that an entry skips exactly the runs whose period has a success.
func (l *Ledger) checkRun(index uint64, c *lock.Command, skipped bool) {
	o := optionsOf(c)
	done := o.HasPeriod() && !o.Again && cmp.Or(o.Tick, o.Start) < l.succeeded[c.Key]
	if done != skipped {
		l.violation("entry %d decides a run of %s: its period has a success: %t, skipped: %t", index, c.Key, done, skipped)
	}
}

// recordedLate checks that an entry records a success only for an expired grant that no run has followed.
func (l *Ledger) recordedLate(index uint64, c *lock.Command) {
	t := l.tokens[c.Token]
	ranLater := func(other *Grant) bool {
		return other.Key == c.Key && other.Token > c.Token && other.doneUntil != 0 && !other.revoked
	}
	if t == nil || t.Ended == 0 || t.Released || slices.ContainsFunc(l.grants, ranLater) {
		l.violation("entry %d records a late result of %s, token %d, which isn't its last run, or wasn't lost",
			index, c.Key, c.Token)
		return
	}
	l.succeeded[t.Key] = max(l.succeeded[t.Key], t.doneUntil)
}

// describeJobs doesn't use the encoding of snapshots, which is under test.
func describeJobs(jobs []*lock.Job) string {
	var lines []string
	for _, j := range jobs {
		lines = append(lines, fmt.Sprintf("%+v", *j))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// checkRecords checks that a backup, all nodes and the ledger of a quiet cluster have the same job records.
func (c *Cluster) checkRecords() error {
	leader, err := c.servingRun()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	var file bytes.Buffer
	if err := leader.replica.SaveSnapshot(ctx, &file); err != nil {
		return err
	}
	backup, err := lock.Read(&file)
	if err != nil {
		return err
	}
	records := map[string][]*lock.Job{}
	for _, n := range c.existing() {
		if r := n.current(); r != nil {
			records[n.Name] = r.service.Jobs()
		}
	}
	c.Ledger.mu.Lock()
	defer c.Ledger.mu.Unlock()
	if !c.Ledger.forked {
		records["the ledger"] = c.Ledger.machine.Jobs()
	}
	for name, jobs := range records {
		if got, want := describeJobs(jobs), describeJobs(backup.Jobs()); got != want {
			return fmt.Errorf("%s has other job records than a backup:\n%s\n%s", name, got, want)
		}
	}
	return nil
}
