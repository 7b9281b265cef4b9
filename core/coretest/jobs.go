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
	o := wire.Options{
		Schedule: pick(random, []string{"* * * * *", "*/2 * * * *"}), Zone: "UTC",
		Start: uint64(now.Add(ahead).UnixMilli()), Clock: uint64(now.UnixMilli()),
		Scheduled: random.IntN(2) == 0, Again: random.IntN(8) == 0,
	}

	earlyBy := tickOf(&o) - time.Duration(o.Start)*time.Millisecond
	if earlyBy >= certainlyEarly {
		o.Scheduled = true
	}
	return o
}

// certainlyEarly is the time before a tick in which every start belongs to that tick. The tick of an earlier start can
// depend on the job's record (docs/PROTOCOL.md), which tickOf doesn't know. So the workload marks it as scheduled.
const certainlyEarly = 6 * time.Second

// tickOf returns the Unix time of a run's tick, or 0. It doesn't use the parser, which is under test.
func tickOf(o *wire.Options) time.Duration {
	if o.Schedule == "" {
		return 0
	}
	start, gap := time.Duration(o.Start)*time.Millisecond, gaps[o.Schedule]
	if !o.Scheduled && !o.Again {
		start += gap / 10
	}
	return start.Truncate(gap)
}

// waitWithinTick returns 0 for a wait that the server would end with its period. The checks expect whole waits.
func waitWithinTick(o *wire.Options, wait time.Duration) time.Duration {
	left := tickOf(o) + gaps[o.Schedule] - time.Duration(o.Clock)*time.Millisecond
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

// checkPeriods checks that a run is skipped only after a client has reported a success of its period. Unless
// entries may be lost, no run may follow such a report that was acknowledged.
func checkPeriods(operations []Operation, lossy bool) error {
	reports := map[string][]*Operation{}
	ends := map[uint64]time.Duration{} // the doneUntil of runs, by token
	for i := range operations {
		if o := &operations[i]; o.Outcome == Granted {
			ends[o.Token] = doneUntil(time.Duration(o.options.PeriodEnd)*time.Millisecond, tickOf(&o.options))
		} else if isSuccess(o.options.Outcome) && o.Outcome != NotCurrent {
			reports[o.Key] = append(reports[o.Key], o)
		}
	}
	for i := range operations {
		o, reported := &operations[i], false
		start := cmp.Or(tickOf(&o.options), time.Duration(o.options.Start)*time.Millisecond)
		for _, r := range reports[o.Key] {
			if start == 0 || o.options.Again || start >= ends[r.Token] {
				continue
			}
			if o.Outcome == Granted && r.Outcome == Released && o.Token > r.Token && !lossy {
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
