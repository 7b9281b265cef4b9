package board

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const day = 24 * time.Hour

// server is a real lock table with a board, and a clock that the test sets.
type server struct {
	*Board
	table   *lock.Machine
	facts   jobs.Leader
	wall    time.Duration
	serial  uint64
	periods map[moment]schedule.Period // finding one is slow
}

func newServer(t testing.TB) *server {
	s := &server{table: lock.New(), periods: map[moment]schedule.Period{}}
	s.wall = time.Duration(time.Date(2027, 3, 20, 0, 0, 1, 0, time.UTC).UnixNano())
	s.table.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
	leader := func() jobs.Leader {
		return jobs.Leader{Waiting: maps.Clone(s.facts.Waiting), Since: s.facts.Since, Outages: s.facts.Outages, Follows: s.facts.Follows}
	}
	s.Board = New(Source{Leader: leader, Changes: s.table.JobsSince})
	s.Board.now = s.time
	t.Cleanup(s.forget)
	return s
}

func (s *server) time() time.Time { return time.Unix(0, int64(s.wall)) }

// job is a line of a crontab. Without a schedule, it has --once-per period, or no periods.
type job struct {
	key, host                  string
	ticks                      *plan
	period, lateAfter, overdue time.Duration
	alerts                     lock.Alerts
	watched                    bool
}

type plan struct {
	*schedule.Schedule
	id uint64 // computing it is slow
}

func ticksOf(text string) *plan {
	if text == "" {
		return nil
	}
	ticks, _ := schedule.Parse(text, "Europe/Berlin")
	return &plan{ticks, ticks.ID()}
}

func (s *server) apply(key string, c lock.Command) lock.Result {
	var out lock.Outcome
	c.Key, c.Wall = key, s.wall
	s.table.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{c}}, &out)
	return out.Results[0]
}

type moment struct {
	ticks *plan
	at    time.Duration
}

func (s *server) periodAt(ticks *plan, at time.Duration) schedule.Period {
	p, known := s.periods[moment{ticks, at}]
	if !known {
		p, _ = ticks.PeriodAt(jobs.Time(at))
		s.periods[moment{ticks, at}] = p
	}
	return p
}

// request returns the command of a start at a Unix time.
func (s *server) request(kind lock.Kind, j *job, start time.Duration) lock.Command {
	o := &lock.Options{Job: true, Alerts: j.alerts, Schedule: lock.Schedule{Overdue: j.overdue}}
	unix := func(t time.Time) time.Duration { return time.Duration(t.UnixNano()) }
	switch {
	case j.ticks != nil:
		p := s.periodAt(j.ticks, start)
		o.Start, o.Tick, o.Earliest, o.End = start, unix(p.Tick), unix(p.Tick), unix(p.Next)
		o.Plan = lock.Plan{
			ID: j.ticks.id, Text: j.ticks.String(), Zone: "Europe/Berlin", LateAfter: j.lateAfter, Since: start,
			Tick: o.Tick, Next: o.End, LateAt: min(o.End+j.lateAfter, unix(s.periodAt(j.ticks, o.End).Next)),
		}
	case j.period != 0:
		o.Period, o.Start, o.End, o.Zone = j.period, start, start.Truncate(j.period)+j.period, "Europe/Berlin +01:00/+02:00"
	}
	s.serial++
	claim := lock.Claim{1, byte(s.serial), byte(s.serial >> 8), byte(s.serial >> 16)}
	holder := lock.Holder{Name: cmp.Or(j.host, "db-1") + " job[1]"}
	return lock.Command{Kind: kind, Lease: day, Claim: claim, Holder: holder, Options: o}
}

// start begins a run. A watched one may have begun earlier.
func (s *server) start(j *job, ago time.Duration) {
	if !j.watched {
		s.apply(j.key, s.request(lock.KindHold, j, s.wall))
		return
	}
	c := s.request(lock.KindReport, j, s.wall-ago)
	c.Notice = &lock.Notice{Watch: s.serial, Ran: ago}
	s.apply(j.key, c)
}

// end ends the oldest run in progress, if the job has one.
func (s *server) end(j *job, e lock.Ending) {
	current := s.table.Job(j.key).Current()
	if len(current) == 0 {
		return
	}
	run := current[0]
	c := lock.Command{Kind: lock.KindFinish, Token: run.Token}
	switch {
	case run.Watch != 0 && e == lock.Lost:
		c = lock.Command{Kind: lock.KindGiveUp, Notice: &lock.Notice{Watch: run.Watch}}
	case run.Watch != 0:
		c = s.request(lock.KindReport, j, run.Start)
		c.Notice = &lock.Notice{Watch: run.Watch, Ran: time.Second}
	case e == lock.Lost:
		e = lock.TimedOut
	}
	c.Report.Ending = e
	s.apply(j.key, c)
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func randomJob(random *rand.Rand, key string) *job {
	return &job{
		key: key, ticks: ticksOf(pick(random, "* * * * *", "*/20 * * * *", "@hourly", "30 2 * * *", "", "")),
		period: pick(random, 0, time.Hour, day), overdue: pick(random, 0, 0, 30*time.Minute, day), watched: random.IntN(2) == 0,
		lateAfter: pick(random, time.Minute, 5*time.Minute, 5*time.Minute, time.Hour),
		alerts:    lock.Alerts{AlertAfter: pick[uint32](random, 0, 0, 3), WarnAfter: pick(random, 0, 2*time.Minute)},
	}
}

// disturb changes a job or the leader.
func (s *server) disturb(random *rand.Rand, j *job) {
	ending := pick(random, lock.Succeeded, lock.Succeeded, lock.Succeeded, lock.Failed, lock.Lost)
	ago := pick(random, 0, 0, time.Duration(random.Int64N(int64(10*time.Minute))))
	switch n := random.IntN(100); {
	case n < 45:
		s.start(j, ago)
		s.end(j, ending)
	case n < 55:
		s.start(j, ago)
	case n < 70:
		s.end(j, ending)
	case n < 76:
		s.apply(j.key, s.request(lock.KindAsk, j, s.wall))
	case n < 82:
		s.facts.Waiting[j.key] = !s.facts.Waiting[j.key]
	case n < 85:
		s.apply(j.key, lock.Command{Kind: lock.KindPause, Cooldown: pick(random, time.Minute, 2*time.Hour), Cause: &lock.Cause{By: "ann"}})
	case n < 90:
		s.apply(j.key, lock.Command{Kind: lock.KindResume})
	case n < 92:
		s.apply(j.key, lock.Command{Kind: lock.KindForget})
	case n < 94:
		*j = *randomJob(random, j.key)
	case n < 96:
		other := *j
		other.ticks = ticksOf("*/7 * * * *")
		s.start(&other, 0)
	case n < 98:
		s.facts.Since = s.time().Truncate(time.Second)
	default:
		s.facts.Outages = []lock.Outage{{From: s.wall - ago - time.Second, To: s.wall}}
	}
}

// RUNS sets the number of seeds.
func TestABoardAlwaysEqualsAFreshEvaluation(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("RUNS"))
	states, evaluations, looks := map[jobs.State]bool{}, 0, 0
	for seed := range uint64(max(seeds, 8)) {
		random, s := rand.New(rand.NewPCG(seed, 70)), newServer(t)
		s.facts.Waiting = map[string]bool{}
		var all []*job
		for i := range 4 {
			all = append(all, randomJob(random, fmt.Sprint("job-", i)))
		}

		var last []*jobs.Status
		for step := range 700 {
			switch n := random.IntN(200); {
			case n < 50:
				s.disturb(random, pick(random, all...))
			case n < 80 && s.due != jobs.Never: // the last instant at which the board does nothing
				s.wall = max(s.wall+1, s.due-1)
			case n == 80:
				s.wall -= pick(random, time.Second, time.Hour)
			default:
				s.wall += time.Duration(random.Int64N(int64(pick(random, time.Second, 20*time.Second, time.Minute, 5*time.Minute, time.Hour))))
			}

			got := s.Look()
			fresh := cache{store: s.store}
			want := fresh.update(s.facts, lock.JobChanges{All: true, Records: s.table.Jobs()}, s.time())
			if len(got) != len(want) {
				t.Fatalf("seed %d, step %d: got %d jobs, want %d", seed, step, len(got), len(want))
			}
			for i := range want {
				if *got[i] != *want[i] {
					t.Fatalf("seed %d, step %d:\ngot  %+v\nwant %+v", seed, step, *got[i], *want[i])
				}
				states[got[i].State] = true
			}
			changed, ok := Changed(last, got)
			isOld := func(s *jobs.Status) bool { return slices.Contains(last, s) }
			if ok && !slices.Equal(changed, slices.DeleteFunc(slices.Clone(got), isOld)) {
				t.Fatalf("seed %d, step %d: Changed has returned %d jobs", seed, step, len(changed))
			}
			last, looks = got, looks+len(got)
		}
		evaluations += s.evaluations
	}

	for _, state := range jobs.States {
		if !states[state] && state != jobs.CutShort && state != jobs.Finished {
			t.Errorf("no job was %s", state)
		}
	}
	if evaluations > looks/2 {
		t.Errorf("%d evaluations for %d statuses: the test has compared few cached ones", evaluations, looks)
	}
}

// fill adds jobs with full records. Of each four, one is failing, and one runs each minute and has been late for days.
func (s *server) fill(count int) (all []*job) {
	daily, minutely := ticksOf("@daily"), ticksOf("* * * * *")
	for i := range count {
		j := &job{key: fmt.Sprint("job-", i), ticks: daily, lateAfter: 5 * time.Minute, watched: i%3 != 0}
		if i%4 == 0 {
			j.ticks, j.alerts.AlertAfter = minutely, uint32(i%8)
		}
		all = append(all, j)
	}
	for round := range lock.MaxRuns + 3 {
		s.wall += day
		for i, j := range all {
			if i%4 == 0 && round >= lock.MaxRuns {
				continue
			}
			s.start(j, 0)
			s.end(j, []lock.Ending{lock.Succeeded, lock.Failed, lock.Succeeded, lock.Succeeded}[i%4])
		}
	}
	s.wall += time.Hour
	return all
}

func TestAnIdleBoardEvaluatesEachJobOnceAnHour(t *testing.T) {
	s := newServer(t)
	count := len(s.fill(120))
	s.Look() // opens the incidents
	s.wall += time.Second
	first, before := s.Look(), s.evaluations
	if bad := jobs.Count(first).Bad(); bad != count/2 {
		t.Fatalf("%d of %d jobs are in a bad state", bad, count)
	}
	for range 3600 {
		s.wall += time.Second
		s.Look()
	}
	if got := s.evaluations - before; got != count || &s.Look()[0] != &first[0] {
		t.Errorf("%d evaluations of %d jobs, or a new list", got, count)
	}
}

func TestABoardWithoutReadersDropsItsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.fill(4)
		s.Look()
		time.Sleep(maxUnread)
		synctest.Wait()
		s.mu.Lock()
		kept := len(s.rows)
		s.mu.Unlock()
		if got := len(s.Look()); kept != 0 || got != 4 {
			t.Errorf("it has kept %d records, and then returned %d", kept, got)
		}
	})
}

func TestAnOutageThatEndsInTheFutureDelaysNoPage(t *testing.T) {
	s := newServer(t)
	j := &job{key: "a", ticks: ticksOf("@hourly"), lateAfter: 5 * time.Minute, watched: true}
	s.start(j, 0)
	s.end(j, lock.Succeeded)
	s.facts.Outages = []lock.Outage{{From: s.wall, To: s.wall + 365*day}}
	s.wall += 65 * time.Minute
	if got := s.Look()[0].Verdict; got.Problem != jobs.Late {
		t.Errorf("got %+v", got)
	}
}

// BenchmarkLook measures one second of a server: idle, with 5,000 results, and after a change of leader.
func BenchmarkLook(b *testing.B) {
	for _, count := range []int{1000, lock.MaxJobs + lock.MaxWatchedJobs} {
		b.Run(strconv.Itoa(count), func(b *testing.B) { benchmarkLook(b, count) })
	}
}

func benchmarkLook(b *testing.B, count int) {
	s := newServer(b)
	all := s.fill(count)
	s.Look()
	b.Run("new leader", func(b *testing.B) {
		for b.Loop() {
			s.facts.Since = s.time().Add(-time.Hour).Add(-time.Duration(s.evaluations) * time.Second)
			s.Look()
		}
	})
	b.Run("idle", func(b *testing.B) {
		for b.Loop() {
			s.wall += time.Second
			s.Look()
		}
	})
	b.Run("results", func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			s.wall += time.Second
			for _, j := range all[:min(count, 5000)] {
				s.start(j, 0)
				s.end(j, lock.Failed)
			}
			b.StartTimer()
			s.Look()
		}
	})
}
