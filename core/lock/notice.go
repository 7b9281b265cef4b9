package lock

import (
	"slices"
	"strings"
	"time"
)

const (
	// MaxAskers is how many machines a record lists. It exceeds MaxDeclarations, so those that have declared the job stay.
	MaxAskers = 64
	// NeedlessAfter is how long after the start of a success a further start on its machine is no longer the same one.
	NeedlessAfter = 20 * time.Second
	// askerGrain is how exact Asker.At is. It saves an entry for each try of a busy client.
	askerGrain = 5 * time.Second
)

// Notice is what KindNotice and KindWatch say about a start of a job, beside its Options.
type Notice struct {
	Drift  Drift
	Yields bool          // KindNotice: it doesn't wait for the job's current run, and gives its tick up
	Watch  uint64        // KindWatch: the ID that the client has chosen for the run; never 0
	Ran    time.Duration // KindWatch: since the start of the run, or with a Report, its duration

	Ago    time.Duration // KindReport, KindFinishInTime: since the end of the run
	Resent bool          // KindReport: an earlier copy of this result may have been applied
}

// Host returns the machine of a holder: the first word of its name, or without a name, its address without the port.
func (h Holder) Host() string {
	if h.Name != "" {
		host, _, _ := strings.Cut(h.Name, " ")
		return host
	}
	port := max(strings.LastIndexByte(h.Addr, ':'), 0)
	return strings.Trim(h.Addr[:port], "[]")
}

// Asker is a machine that has asked for a job, whether it then ran, waited or was skipped.
type Asker struct {
	Host    string
	At      time.Duration // the leader's Unix time of its last request
	Tick    time.Duration // the latest for which it has asked; 0 without a schedule
	Returns bool          // it has asked before, unlike a pod
}

// Asker returns what the record knows about a machine, or zero. j may be nil.
func (j *Job) Asker(host string) Asker {
	if j == nil {
		return Asker{}
	}
	for _, a := range j.Askers {
		if a.Host == host {
			return a
		}
	}
	return Asker{}
}

// WouldNoteAsker reports whether a request of a machine at a Unix time changes the record's Askers. j may be nil.
func (j *Job) WouldNoteAsker(host string, at time.Duration, s *Schedule) bool {
	known := j.Asker(host)
	return host != "" && ((at-known.At).Abs() >= askerGrain || s.Tick > known.Tick)
}

func (j *Job) noteAsker(c *Command, at time.Duration) {
	host, s := c.Holder.Host(), &c.Options.Schedule
	if !j.WouldNoteAsker(host, at, s) {
		return
	}
	asker := Asker{Host: host, At: at, Tick: max(s.Tick, j.Asker(host).Tick)}
	others := slices.DeleteFunc(slices.Clone(j.Askers), func(a Asker) bool { return a.Host == host })
	asker.Returns = len(others) < len(j.Askers)
	if len(others) == MaxAskers {
		drop := j.dispensableAsker()
		others = slices.Delete(others, drop, drop+1)
	}
	j.Askers = slices.Insert(others, 0, asker)
}

// dispensableAsker returns the index of the machine that makes room in a full list: the oldest one without a declaration.
func (j *Job) dispensableAsker() int {
	for i, a := range slices.Backward(j.Askers) {
		if !j.isDeclaredBy(a.Host) {
			return i
		}
	}
	return len(j.Askers) - 1
}

// Drift is the evidence that a scheduler starts a job more often than its schedule says. The numbers are stored.
type Drift uint8

const (
	// Needless: the machine of a tick's success has started the job again for that tick.
	// Without a schedule, the start was skipped only because of an earlier, longer period: see Job.Outlasts.
	Needless Drift = iota + 1
	// OtherDay: the start was skipped on a day that has a tick in Kubernetes, but none in cron.
	OtherDay
)

// Drifted is the last start with a Drift. The zero value means none.
type Drifted struct {
	Drift      Drift
	Host       string
	At         time.Duration // the leader's Unix time
	PlanID     uint64
	Tick, Next time.Duration // its period
	Repeated   bool          // an earlier one of the record's periods had such a start too
}

// IsNeedless reports whether a machine that has succeeded for a tick starts the job again for it. started is that
// start by the leader's clock. Only the caller knows whether a person, or a retry that the author wants, is the cause. j may be nil.
func (j *Job) IsNeedless(s *Schedule, host string, started time.Duration) bool {
	if j == nil || s.Plan.ID == 0 || s.Again {
		return false
	}
	done := j.Done()
	sameTick := done.PlanID == s.Plan.ID && done.For == s.Tick && !done.Again
	return sameTick && Holder{Name: done.Holder}.Host() == host && started-done.Start >= NeedlessAfter
}

// Outlasts reports whether the success that skips a request began before the request's period, and belongs to a longer
// period or to a schedule. j may be nil.
func (j *Job) Outlasts(s *Schedule) bool {
	if j == nil || s.Period == 0 {
		return false
	}
	done := j.Done()
	isLonger := done.Period > s.Period || done.PlanID != 0
	return isLonger && done.For < s.End-s.Period
}

// SkipsShorterPeriod reports whether a request was skipped since the last success because that Outlasts it. Further
// ones are skipped until PeriodEnd.
func (j *Job) SkipsShorterPeriod() bool {
	d := &j.Drifted
	return d.Drift != 0 && d.PlanID == 0 && d.At >= j.Done().End
}

// Drifts reports whether the job's starts contradict its schedule. One Needless start may be a person's, so that takes two
// periods. It ends with another schedule, or with the success that follows a whole period without such a start.
func (j *Job) Drifts() bool {
	d := &j.Drifted
	certain := d.Repeated || d.Drift == OtherDay
	return certain && d.PlanID == j.Plan.ID && j.Done().For <= d.Next
}

func (j *Job) noteDrift(c *Command) {
	last, s := j.Drifted, &c.Options.Schedule
	sameSchedule := last.PlanID == s.Plan.ID
	if c.Notice.Drift == 0 || sameSchedule && s.Tick < last.Tick {
		return
	}

	isRecent := last.Next == s.Tick || len(j.Runs) < MaxRuns || j.Runs[0].For <= last.Tick
	repeated := sameSchedule && (last.Tick == s.Tick && last.Repeated || last.Tick < s.Tick && isRecent)
	j.Drifted = Drifted{Drift: c.Notice.Drift, Host: c.Holder.Host(), At: c.Wall, PlanID: s.Plan.ID, Tick: s.Tick, Next: s.End, Repeated: repeated}
}

// startError is how far apart the requests of one start can seem. They may come from several processes, a resend takes
// time to arrive, and it may find a leader with another clock.
const startError = 5 * time.Second

// AwaitsStart reports whether a tick lacked a start of this machine until the given one: it has no run at all, or the
// machine had asked for earlier ticks only. started is by the leader's clock. j may be nil.
func (j *Job) AwaitsStart(host string, tick, started time.Duration) bool {
	if j == nil {
		return true
	}
	asker := j.Asker(host)
	isTheSameStart := asker.Tick == tick && asker.At >= started-startError
	if isTheSameStart {
		return true
	}
	isItsRun := func(r Run) bool { return r.Token != 0 && r.For >= tick }
	hasRun := isItsRun(j.Done()) || slices.ContainsFunc(j.Current(), isItsRun) || slices.ContainsFunc(j.Runs, isItsRun)
	return !hasRun || asker.Tick != 0 && asker.Tick < tick
}

// notice applies KindNotice.
func (m *Machine) notice(c *Command) Status {
	if c.Notice.Yields {
		m.await(c)
	}
	old := m.Job(c.Key)
	if old == nil {
		return NoRecord
	}
	j := new(*old)
	j.noteAsker(c, c.Wall)
	j.noteDrift(c)
	m.putJob(j)
	return Done
}
