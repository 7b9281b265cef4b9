package notify

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// These tests follow the section "Missing results of watched jobs" in docs/jobs/watching-jobs.md.

// watchedJob is a job whose machine stores the results that it can't deliver.
type watchedJob struct {
	*cronJob
	overdue time.Duration
	stored  []time.Time // the starts of those runs
}

const takes = 10 * time.Second

// withWatchedJob runs a test at the first tick after a success. change may be nil.
func withWatchedJob(t *testing.T, gap time.Duration, change func(*watchedJob), test func(*watchedJob)) {
	schedule := map[time.Duration]string{time.Minute: "* * * * *", 10 * time.Minute: "*/10 * * * *", time.Hour: "@hourly"}[gap]
	withCronJob(t, schedule, gap, func(c *cronJob) {
		w := &watchedJob{cronJob: c}
		if change != nil {
			change(w)
		}
		w.skipToTick()
		w.pass(takes)
		w.deliver(time.Now().Add(-takes), lock.Succeeded)
		w.skip(gap - takes - 20*time.Second)
		w.pass(20 * time.Second)
		w.posts = nil
		test(w)
	})
}

// deliver reports a run. Without an ending, it is in progress.
func (w *watchedJob) deliver(start time.Time, e lock.Ending) {
	cmd := w.request(lock.KindReport)
	cmd.Options.Schedule = scheduleAt(start, w.schedule, w.gap, w.lateAfter, cmd.Holder.Name)
	cmd.Options.Overdue, cmd.Lease, cmd.Report.Ending = w.overdue, wire.SignLease, e
	cmd.Notice = &lock.Notice{Watch: uint64(start.Unix()), Ran: min(takes, time.Since(start)), Ago: max(0, time.Since(start)-takes)}
	w.apply(cmd)
}

// giveUp ends a run that has sent no sign of life since its start.
func (w *watchedJob) giveUp(start time.Time) {
	w.apply(lock.Command{Kind: lock.KindGiveUp, Notice: &lock.Notice{Watch: uint64(start.Unix())}, Report: lock.Report{Ending: lock.Lost}})
}

// work lets time pass, in which each tick's run succeeds. Without a leader, its result is stored.
func (w *watchedJob) work(d time.Duration) {
	for range d / time.Second {
		w.pass(time.Second)
		start := time.Now().Add(-takes)
		switch {
		case !start.Equal(start.Truncate(w.gap)):
		case w.leader == "":
			w.stored = append(w.stored, start)
		default:
			w.deliver(start, lock.Succeeded)
		}
	}
}

// outage has no leader while something happens.
func (w *watchedJob) outage(meanwhile func(time.Duration), d time.Duration) {
	w.stopServing()
	meanwhile(d)
	w.serve("a")
	w.waiters.Since = time.Now()
}

// wantAboutJob is wantPosts without those about the health.
func (w *watchedJob) wantAboutJob(chat, pager []string) {
	w.t.Helper()
	var posts []request
	for _, r := range w.posts {
		isEnd := strings.Contains(string(r.body), `"resolve"`)
		if strings.Contains(string(r.body), `job \"a\"`) && !isEnd {
			posts = append(posts, r)
		}
	}
	w.posts = posts
	w.wantPosts(chat, pager)
}

// wantPageIn expects nothing about the job until a time has passed, and then a page and a message.
func (w *watchedJob) wantPageIn(d time.Duration, text string) {
	w.t.Helper()
	w.pass(d - time.Second)
	w.wantAboutJob(nil, nil)
	w.pass(time.Second + posted)
	w.wantAboutJob(each(text), each(text))
}

func TestResultsThatArriveInAnyOrderAfterAnOutagePostNothing(t *testing.T) {
	for name, job := range map[string]struct {
		gap, outage time.Duration
		change      func(*watchedJob)
	}{
		"each minute":              {time.Minute, 10 * time.Minute, nil},
		"more than the record has": {time.Minute, 25 * time.Minute, nil},
		"hourly":                   {time.Hour, 10 * time.Minute, nil},
		"a restart":                {time.Minute, 12 * time.Second, nil},
		"--late-after":             {time.Minute, 10 * time.Minute, func(w *watchedJob) { w.lateAfter = 30 * time.Second }},
		"--overdue":                {time.Hour, 10 * time.Minute, func(w *watchedJob) { w.overdue = 61 * time.Minute }},
		"--alert-after":            {time.Minute, 10 * time.Minute, func(w *watchedJob) { w.alerts.AlertAfter = 3 }},
	} {
		for seed := range uint64(2) {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				withWatchedJob(t, job.gap, job.change, func(w *watchedJob) {
					if seed == 1 { // it then looks slow, or lost
						w.deliver(time.Now(), 0)
					}
					w.outage(w.work, job.outage)
					random := rand.New(rand.NewPCG(seed, 1))
					for _, i := range random.Perm(len(w.stored)) {
						w.work(90 * time.Second / time.Duration(len(w.stored)))
						w.deliver(w.stored[i], lock.Succeeded)
					}
					w.work(6 * time.Minute)
					w.wantAboutJob(nil, nil)
				})
			})
		}
	}
}

func TestADeadMachinePagesOnTime(t *testing.T) {
	lateAfter := func(d time.Duration) func(*watchedJob) { return func(w *watchedJob) { w.lateAfter = d } }
	for name, job := range map[string]struct {
		gap, outage, pages time.Duration // after the tick, or after the outage that begins with it
		change             func(*watchedJob)
	}{
		"hourly":                          {time.Hour, 0, 5 * time.Minute, nil},
		"each minute":                     {time.Minute, 0, 5 * time.Minute, nil},
		"after an outage":                 {time.Hour, 10 * time.Minute, 5 * time.Minute, nil},
		"after a restart":                 {time.Hour, 20 * time.Second, 5 * time.Minute, nil},
		"a short --late-after":            {time.Hour, 0, time.Minute, lateAfter(time.Minute)},
		"a short one after an outage":     {time.Hour, 20 * time.Second, 5 * time.Minute, lateAfter(time.Minute)},
		"a long --late-after":             {time.Hour, 0, 8 * time.Minute, lateAfter(8 * time.Minute)},
		"a long one after a short outage": {time.Hour, time.Minute, 7 * time.Minute, lateAfter(8 * time.Minute)},
		"--alert-after":                   {time.Minute, 0, 7 * time.Minute, func(w *watchedJob) { w.alerts.AlertAfter = 3 }},
	} {
		t.Run(name, func(t *testing.T) {
			withWatchedJob(t, job.gap, job.change, func(w *watchedJob) {
				if job.outage != 0 {
					w.outage(w.pass, job.outage)
				}
				w.wantPageIn(job.pages, "is late")
			})
		})
	}
}

func TestRepeatedElectionsPostponeAPageOnlyByTheirLength(t *testing.T) {
	withWatchedJob(t, time.Hour, nil, func(w *watchedJob) {
		for range 29 {
			w.pass(10 * time.Second)
			w.outage(w.pass, 2*time.Second)
		}
		w.wantAboutJob(nil, nil)
		for range 3 { // no leader serves for jobs.ReturnTime
			w.pass(10 * time.Second)
			w.outage(w.pass, 2*time.Second)
		}
		w.wantAboutJob(each("is late"), each("is late"))
	})
}

func TestALostRunWaitsForItsResult(t *testing.T) {
	for _, arrives := range []bool{true, false} {
		withWatchedJob(t, 10*time.Minute, nil, func(w *watchedJob) {
			w.pass(time.Minute)
			start := time.Now()
			w.deliver(start, 0)
			w.pass(wire.SignLease)
			w.giveUp(start)
			if !arrives {
				w.wantPageIn(5*time.Minute-wire.SignLease, "its host stopped reporting")
				return
			}
			w.pass(90 * time.Second)
			w.deliver(start, lock.Succeeded)
			w.quietFor(4 * time.Minute)
		})
	}
}

// Its record never has a loss that is five minutes old.
func TestAWatchedJobThatIsLostEveryFewSecondsPages(t *testing.T) {
	withCronJob(t, "", 0, func(c *cronJob) {
		w := &watchedJob{cronJob: c}
		crash := func(times int) {
			for range times {
				start := time.Now()
				w.deliver(start, 0)
				w.pass(5 * time.Second)
				w.giveUp(start)
			}
		}
		crash(lock.MaxRuns - 1)
		w.wantAboutJob(nil, nil)
		crash(int(5 * time.Minute / (5 * time.Second)))
		w.wantAboutJob(each("its host stopped reporting"), each("its host stopped reporting"))
	})
}

func TestAChatWaitsForWhatIsMissingBeforeANewerSuccess(t *testing.T) {
	for text, isLost := range map[string]bool{"was late: no host started the run": false, "its host stopped reporting": true} {
		withWatchedJob(t, time.Minute, func(w *watchedJob) { w.alerts.WarnAfter = time.Hour }, func(w *watchedJob) {
			start := time.Now()
			if isLost {
				w.deliver(start, 0)
			}
			w.pass(time.Minute)
			w.work(wire.SignLease - time.Minute)
			w.giveUp(start)
			w.work(5*time.Minute - wire.SignLease - time.Second)
			w.wantPosts(nil, nil)
			w.work(time.Minute)
			w.wantPosts(each(text), nil)
		})
	}
}

func TestAnOverdueWatchedJobWaitsForItsResult(t *testing.T) {
	withCronJob(t, "", 0, func(c *cronJob) {
		w := &watchedJob{cronJob: c, overdue: time.Minute}
		w.deliver(time.Now(), lock.Succeeded)
		w.wantPageIn(6*time.Minute, "is overdue")
	})
}

func TestAReportedFailureWaitsForNoOtherResult(t *testing.T) {
	withWatchedJob(t, time.Minute, nil, func(w *watchedJob) {
		w.outage(w.work, 3*time.Minute)
		w.deliver(w.stored[1], lock.Failed)
		w.pass(time.Minute)
		w.wantAboutJob(each("failed (on db-1"), each("failed (on db-1"))
	})
}

func TestALockedJobWaitsForNoResult(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		w := &watchedJob{cronJob: c}
		w.end(w.start(), lock.Succeeded)
		w.skipToTick()
		w.outage(w.pass, 10*time.Minute)
		w.pass(time.Minute)
		w.wantAboutJob(each("is late"), each("is late"))
	})
}

func TestARunThatHangsInAnOutagePagesFiveMinutesAfterIt(t *testing.T) {
	withWatchedJob(t, time.Hour, nil, func(w *watchedJob) {
		w.deliver(time.Now(), 0)
		w.outage(w.pass, 10*time.Minute)
		w.wantPageIn(5*time.Minute, "is slow")
	})
}
