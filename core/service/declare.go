package service

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

var inMemoryDeclarationFields = failure(wire.CodeInMemory, "this server keeps its locks in memory, so a restart would forget which jobs it expects: "+
	"start it without --in-memory")

// Declare handles a declaration: a file of the client's machine starts the job with this key. Without a key, it withdraws
// one job that an earlier version of the file has declared (docs/internals/PROTOCOL.md, section 6). It blocks like a probe.
func (s *Service) Declare(c *Session, id uint64, key string, x *wire.Fields) {
	r := &jobRequest{session: c, id: id, key: key}
	r.command = lock.Command{Kind: lock.KindDeclare, Key: key, Declaration: &lock.Declaration{File: x.File, Version: x.Version}}
	if x.FindSimilar {
		s.findSimilarJobs(r, x)
		return
	}
	j, goesOn := s.beginDeclaration(r, x.Waited)
	if !goesOn {
		return
	}
	err := planDeclaration(&r.command, j, x) // without the lock, because parsing a schedule is slow

	s.lock(c)
	defer s.unlock()
	if err != nil {
		s.out.deliver(c, &Answer{Outcome: Failed, Owner: id, Ext: failure(wire.CodeSchedule, "%v", err)})
		return
	}
	admitted := s.admitJobRequest(r)
	if !admitted {
		return
	}
	if key != "" {
		r.then = s.table.describing(key, lock.Description{Label: x.Label, Caveat: x.Caveat})
	}
	s.proposeJobRequest(r)
}

// beginDeclaration completes a request with its machine, and without a key, with the job to withdraw. It returns that
// job's record, which may be nil, or answers the request.
func (s *Service) beginDeclaration(r *jobRequest, waited time.Duration) (j *lock.Job, goesOn bool) {
	c, cmd := r.session, &r.command
	s.lock(c)
	defer s.unlock()
	admitted := s.admitJobRequest(r)
	if !admitted {
		return nil, false
	}
	if s.immediate && !s.durable {
		s.out.deliver(c, &Answer{Outcome: Failed, Owner: r.id, Ext: inMemoryDeclarationFields})
		return nil, false
	}

	cmd.Wall, cmd.Declaration.Host = s.table.clock.wall(), c.holder.Host()
	if r.key != "" {
		return s.table.job(r.key), true
	}
	j = s.outdatedJob(c, cmd.Declaration, cmd.Wall-waited)
	if j == nil {
		s.out.deliver(c, &Answer{Outcome: Declared, Owner: r.id, Ext: noFields})
		return nil, false
	}
	cmd.Kind, cmd.Key, r.fields.Withdrawn = lock.KindWithdraw, j.Key, j.Key
	return j, true
}

// outdatedJob returns a job that only an earlier version of a file has declared, or nil. It leaves out the namespaces of others.
//
// began is when the client began to declare the file. Two clients that do so at once must not withdraw each other's jobs.
func (s *Service) outdatedJob(c *Session, file *lock.Declaration, began time.Duration) *lock.Job {
	var all []*lock.Job
	s.table.read(func(m *lock.Machine) { all = m.Jobs() })
	now := s.table.clock.wall()
	isOutdated := func(d lock.Declaration) bool {
		isConcurrent := began < d.At && d.At <= now
		return d.SameSource(file) && d.Version != file.Version && !isConcurrent
	}
	for _, j := range all {
		if slices.ContainsFunc(j.Declarations, isOutdated) && s.usage.spaces.of(j.Key).mayLock(c) {
			return j
		}
	}
	return nil
}

// planDeclaration completes a command with the plan that its job has afterwards. j may be nil.
func planDeclaration(cmd *lock.Command, j *lock.Job, x *wire.Fields) error {
	cmd.Options = new(lock.Options)
	d := cmd.Declaration
	all := j.DeclarationsWithout(d)
	if cmd.Kind == lock.KindWithdraw {
		cmd.Options.Plan, _ = declaredPlan(all, d.Host, j, cmd.Wall) // without one, the record keeps its own
		return nil
	}

	ticks, err := schedule.Parse(x.Schedule, zoneName(x.Zone))
	if err != nil {
		return err
	}
	d.Schedule, d.Zone, d.Watched = ticks.String(), ticks.Zone().String(), x.Watched
	d.LateAfter = cmp.Or(x.LateAfter, wire.DefaultLateAfter)
	cmd.Options.Plan, err = declaredPlan(slices.Insert(all, 0, *d), d.Host, j, cmd.Wall)
	return err
}

// declaredPlan returns the plan that follows from declarations, or zero if there are none. It expects the ticks after now.
// If the job has that schedule already, it keeps its place in it. j may be nil.
func declaredPlan(all []lock.Declaration, host string, j *lock.Job, now time.Duration) (lock.Plan, error) {
	d, ok := declaredFor(all, host)
	if !ok {
		return lock.Plan{}, nil
	}
	ticks, err := schedule.Parse(d.Schedule, d.Zone)
	if err != nil {
		return lock.Plan{}, err
	}

	plan := planOf(ticks, d.LateAfter)
	plan.Holder, plan.Since = d.Host, now
	at := now
	if j != nil && plan.Same(&j.Plan) {
		at = j.Plan.Tick
	}
	period, err := ticks.PeriodAt(time.Unix(0, int64(at)))
	if err != nil {
		return lock.Plan{}, err
	}
	return askedFor(plan, ticks, period), nil
}

// declaredFor returns what a machine has declared, with the schedules of all its files. For a machine without a
// declaration, it returns that of the machine that has declared the job last.
func declaredFor(all []lock.Declaration, host string) (d lock.Declaration, ok bool) {
	if len(all) == 0 {
		return d, false
	}
	own := slices.IndexFunc(all, func(other lock.Declaration) bool { return other.Host == host })
	d = all[max(own, 0)]

	var texts []string
	for _, other := range all {
		if other.Host == d.Host && other.Zone == d.Zone {
			texts = append(texts, other.Schedule)
		}
	}
	slices.Sort(texts) // the order of the files doesn't matter
	d.Schedule = schedule.Join(texts...)
	return d, true
}

// widened returns the declared schedule of a job if it has several, and a run has only some of them. Each line of a crontab
// then counts for the ticks of all. Otherwise it returns the run's own.
func (v jobView) widened(own *schedule.Schedule, start time.Time) *schedule.Schedule {
	if v.record == nil {
		return own
	}
	d, ok := declaredFor(v.record.Declarations, v.host)
	if !ok || !strings.Contains(d.Schedule, ";") {
		return own
	}
	declared, err := schedule.Parse(d.Schedule, d.Zone)
	if err != nil || !declared.Includes(own, start) {
		return own
	}
	return declared
}
