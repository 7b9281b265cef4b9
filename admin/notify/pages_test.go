package notify

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// These tests follow the section "Which jobs share an alert" in docs/reference/notification-reference.md.

const day = 24 * time.Hour

// posted is the time in which an event that is due reaches both receivers.
const posted = 4 * time.Second

// each lists the texts of the events that a receiver is to get.
func each(text ...string) []string { return text }

// waits sets whether a run of the job is in the leader's queue.
func (c *cronJob) waits(waits bool) { c.waiters.Keys = map[string]bool{"a": waits} }

// startOn starts a run on a machine.
func (c *cronJob) startOn(host string) (token uint64) {
	c.host = host
	return c.start()
}

// skip lets time pass without a look each second, which would take long.
func (c *cronJob) skip(d time.Duration) {
	c.kill("a")
	c.pass(d)
	c.world.start("a")
}

func (c *cronJob) skipToTick() { c.skip(time.Until(time.Now().Truncate(c.gap).Add(c.gap))) }

// quietFor expects no post for a time.
func (c *cronJob) quietFor(d time.Duration) {
	c.t.Helper()
	c.pass(d)
	c.wantPosts(nil, nil)
}

// wantBoth expects an event with a text in the chat and in the pager at once.
func (c *cronJob) wantBoth(text string) {
	c.t.Helper()
	c.pass(posted)
	c.wantPosts(each(text), each(text))
}

// wantResolved expects the end of the incident.
func (c *cronJob) wantResolved(chat ...string) {
	c.t.Helper()
	c.pass(time.Minute)
	c.wantPosts(chat, each("resolve"))
}

func TestATakeoverThatWorksIsOneMessageAndNoPage(t *testing.T) {
	for name, job := range map[string]struct {
		schedule string
		gap      time.Duration
	}{"schedule": {"@hourly", time.Hour}, "once-per": {"", time.Hour}, "no period": {}} {
		t.Run(name, func(t *testing.T) {
			withCronJob(t, job.schedule, job.gap, func(c *cronJob) {
				first := c.start()
				c.waits(true)
				c.end(first, lock.Failed)
				c.quietFor(10 * time.Second)
				second := c.startOn("db-2")
				c.waits(false)
				c.quietFor(40 * time.Second)
				c.end(second, lock.Succeeded)
				c.pass(aWhile)
				c.wantPosts(each("failed (on db-1, started 2000-01-01T00:01:00Z); it has recovered since: succeeded (on db-2, started "+
					"2000-01-01T00:01:10Z) https://console.example/#/run?key=a&token=1"), nil)
			})
		})
	}
}

func TestAWatchedFailureBesideAnotherMachinesSuccessIsNoPage(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		for id, host := range []string{"db-1", "db-2"} {
			c.host = host
			c.watch(uint64(id+1), lock.Report{})
		}
		c.pass(time.Second)
		for id, e := range []lock.Ending{lock.Failed, lock.Succeeded} {
			cmd := c.request(lock.KindWatch)
			cmd.Notice, cmd.Report.Ending = &lock.Notice{Watch: uint64(id + 1), Ran: time.Second}, e
			c.apply(cmd)
		}
		c.pass(aWhile)
		c.wantPosts(each("no incident was opened, because another run has succeeded (on db-2"), nil)
	})
}

func TestAFailurePagesOnceNoOtherMachineIsExpected(t *testing.T) {
	for name, job := range map[string]struct {
		schedule              string
		gap, lateAfter, pages time.Duration
	}{
		"after --late-after":   {"@hourly", time.Hour, 7 * time.Minute, 7 * time.Minute},
		"after an hour of it":  {"@daily", day, 6 * time.Hour, time.Hour},
		"when the period ends": {"*/3 * * * *", 3 * time.Minute, 5 * time.Minute, 3 * time.Minute},
		"without a schedule":   {"", day, 0, time.Second + retryTime},
	} {
		t.Run(name, func(t *testing.T) {
			withCronJob(t, job.schedule, job.gap, func(c *cronJob) {
				c.lateAfter = job.lateAfter
				c.skipToTick()
				token := c.start()
				c.pass(time.Second)
				c.end(token, lock.Failed)
				c.quietFor(job.pages - time.Second)
				c.wantBoth(`job "a": failed (on db-1`)
				c.end(c.start(), lock.Succeeded)
				c.wantResolved("has recovered: succeeded")
			})
		})
	}
}

func TestAFailurePagesOnlyWhenNoRunWorksOrWaits(t *testing.T) {
	for _, schedule := range []string{"@hourly", ""} {
		withCronJob(t, schedule, time.Hour, func(c *cronJob) {
			c.waits(true)
			c.end(c.start(), lock.Failed)
			c.quietFor(aWhile)
			retry := c.startOn("db-2")
			c.waits(false)
			c.quietFor(aWhile)
			c.end(retry, lock.TimedOut)
			c.quietFor(retryTime - time.Second)
			c.pass(posted)
			c.wantPosts(
				each("stopped at its time limit (on db-2, started 2000-01-01T00:11:00Z); before that: failed (on db-1"),
				each("run?key=a&token=2}"),
			)
		})
	}
}

func TestAFailurePagesAtTheEndOfItsPeriodWhateverWorksOrWaits(t *testing.T) {
	for _, schedule := range []string{"*/10 * * * *", ""} {
		withCronJob(t, schedule, 10*time.Minute, func(c *cronJob) {
			c.waits(true)
			c.end(c.start(), lock.Failed)
			c.startOn("db-2")
			c.awaitTick(0)
			c.wantPosts(nil, nil)
			c.wantBoth("; another run has taken over (on db-2")
		})
	}
}

func TestAFailurePagesWhenItsRetryIsSlow(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		c.alerts.WarnAfter = time.Minute
		c.end(c.start(), lock.Failed)
		retry := c.startOn("db-2")
		c.quietFor(time.Minute)
		c.pass(time.Minute)
		c.wantPosts(each("is slow", "failed"), each("is slow: still running for 1 min 1 s, longer than its limit of 1 min (on db-2"))
		c.end(retry, lock.Succeeded)
		c.wantResolved("is no longer slow", "has recovered")
	})
}

func TestATakeoverDoesNotCountTowardsAlertAfter(t *testing.T) {
	withCronJob(t, "*/10 * * * *", 10*time.Minute, func(c *cronJob) {
		c.alerts.AlertAfter = 2
		c.end(c.start(), lock.Failed)
		c.awaitTick(0)
		c.end(c.start(), lock.Failed)
		retry := c.startOn("db-2")
		c.quietFor(6 * time.Minute)
		c.end(retry, lock.Failed)
		c.quietFor(retryTime - time.Second)
		c.wantBoth("failed (on db-2")
	})
}

func TestAServiceThatKeepsCrashingIsOneIncident(t *testing.T) {
	for _, life := range []time.Duration{2 * time.Second, 2 * time.Minute} {
		withCronJob(t, "", 0, func(c *cronJob) {
			c.waits(true)
			token := c.start()
			crashFor := func(d time.Duration) {
				for range d / life {
					c.end(token, lock.Failed)
					token = c.start()
					c.pass(life)
				}
			}
			pager := func() (actions []string) {
				c.requests = c.posts
				for _, e := range decoded[pagerEvent](c.world, "pager") {
					actions = append(actions, e.Action)
				}
				return actions
			}
			crashFor(3*life + posted)
			if got := pager(); len(got) != 1 || got[0] != "trigger" {
				t.Errorf("after three crashes, %s apart: %q", life, got)
			}
			crashFor(20 * time.Minute)
			got := pager()
			if failures, _ := c.tally(kindFailed); len(got) != 1 || len(failures) == 0 {
				t.Errorf("the pager got %q, and the chat %d failures", got, len(failures))
			}

			c.posts = nil
			c.pass(6 * time.Minute)
			c.wantResolved("has recovered: it has been running for")
		})
	}
}

// Kubernetes restarts a failed container after 10 seconds, and then after 20.
func TestARestartThatSucceedsRaisesNoAlertHoweverLongTheJobRuns(t *testing.T) {
	for _, schedule := range []string{"@hourly", ""} {
		withCronJob(t, schedule, time.Hour, func(c *cronJob) {
			c.skipToTick()
			for _, backOff := range []time.Duration{10 * time.Second, 20 * time.Second} {
				token := c.start()
				c.quietFor(320 * time.Second)
				c.end(token, lock.Failed)
				c.quietFor(backOff)
			}
			c.end(c.start(), lock.Succeeded)
			c.pass(time.Minute)
			c.wantPosts(each("it has recovered since"), nil)
		})
	}
}

func TestALoopOfQuickRetriesAlertsAtItsThirdFailure(t *testing.T) {
	withCronJob(t, "", day, func(c *cronJob) {
		for range 2 {
			c.end(c.start(), lock.Failed)
			c.quietFor(retryTime - time.Second)
		}
		c.end(c.start(), lock.Failed)
		c.wantBoth("failed")
	})
}

func TestOneCrashOrARolloutOfAServiceIsNoPage(t *testing.T) {
	withCronJob(t, "", 0, func(c *cronJob) {
		c.end(c.start(), lock.Failed)
		token := c.startOn("db-2")
		c.pass(takeoverWait + posted)
		c.wantPosts(each("failed (on db-1, started 2000-01-01T00:01:00Z); another run has taken over (on db-2"), nil)
		for range 5 {
			c.end(token, lock.Interrupted)
			token = c.start()
			c.pass(10 * time.Second)
		}
		c.pass(aWhile)
		c.wantPosts(each("interrupted"), nil)

		c.end(token, lock.Failed)
		c.pass(jobPause)
		c.wantPosts(each("failed"), each("failed"))
	})
}

func TestARolloutAfterAServiceHasRecoveredIsNoPage(t *testing.T) {
	withCronJob(t, "", 0, func(c *cronJob) {
		c.waits(true)
		for range 3 {
			c.end(c.start(), lock.Failed)
		}
		token := c.start()
		c.pass(aWhile)
		c.wantPosts(each("failed", "has recovered"), each("trigger", "resolve"))

		for range 2 {
			c.end(token, lock.Interrupted)
			token = c.start()
			c.pass(10 * time.Second)
		}
		c.pass(aWhile)
		c.wantPosts(each("another run has taken over"), nil)

		c.end(token, lock.Failed)
		c.start()
		c.wantBoth("failed")
	})
}

func TestALateJobsIncidentStaysOpenThroughATakeoverUntilTheSuccess(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		c.end(c.start(), lock.Succeeded)
		c.skipToTick()
		c.quietFor(5 * time.Minute)
		c.wantBoth("is late: no host started the run scheduled for 2000-01-01 01:00 UTC")

		c.apply(c.request(lock.KindAsk))
		c.quietFor(time.Minute)
		first := c.start()
		c.quietFor(time.Minute)
		c.end(first, lock.Failed)
		second := c.startOn("db-2")
		c.quietFor(time.Minute)
		c.end(second, lock.Succeeded)
		c.wantResolved("has recovered: succeeded (on db-2")
	})
}

func TestAHungRunWithMissedTicksIsOneIncident(t *testing.T) {
	for _, ending := range []lock.Ending{lock.Succeeded, lock.Interrupted} {
		withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
			c.succeed(1, 0)
			c.awaitTick(0)
			hung := c.start()
			for range lock.MaxRuns + 5 {
				c.awaitTick(0)
				c.apply(c.request(lock.KindAsk))
			}
			const link = "https://console.example/#/run?key=a&token=2"
			c.wantPosts(each("is slow", link), each(link))

			c.pass(10 * time.Second)
			c.end(hung, ending)
			c.pass(2 * time.Second)
			next := c.startOn("db-2")
			c.pass(10 * time.Second)
			c.end(next, lock.Succeeded)
			c.pass(20 * time.Second)
			c.requests = c.posts
			got := decoded[pagerEvent](c.world, "pager")
			for i, e := range got {
				c.incidents[e.DedupKey] = true
				if (e.Action == "resolve") != (i == len(got)-1) {
					t.Errorf("after the run has %s: %+v", ending, got)
				}
			}
			if len(got) == 0 {
				t.Errorf("the incident stays open after the run has %s", ending)
			}
		})
	}
}

func TestTicksBehindAWorkingRunAreNoPage(t *testing.T) {
	withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
		c.alerts.WarnAfter = 10 * time.Minute
		long := c.start()
		for range 3 {
			c.awaitTick(0)
			c.apply(c.request(lock.KindAsk))
		}
		c.end(long, lock.Succeeded)
		c.end(c.start(), lock.Succeeded)
		c.succeed(1, 0)
		c.wantPosts(each("; it has recovered since https://console.example/#/run?key=a&token=1"), nil)
	})
}

func TestAPlannedPausePagesOnlyIfTheNextTickIsFarAway(t *testing.T) {
	const skipped = "skipped: the job was paused by ann (migration), for 2 scheduled runs"
	for name, job := range map[string]struct {
		schedule    string
		gap         time.Duration
		asks, pages bool
	}{
		"daily": {"@daily", day, true, false}, "weekly": {"0 0 * * 1", 7 * day, true, true},
		"once per day": {"", day, true, false}, "once per week": {"", 7 * day, true, true},
		"daily, with cron stopped": {"@daily", day, false, false}, "weekly, with cron stopped": {"0 0 * * 1", 7 * day, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			withCronJob(t, job.schedule, job.gap, func(c *cronJob) {
				c.end(c.start(), lock.Succeeded)
				c.apply(lock.Command{Kind: lock.KindPause, Cooldown: lock.MaxPause, Cause: &lock.Cause{By: "ann", Reason: "migration"}})
				for range 2 {
					c.skipToTick()
					if job.asks {
						c.apply(c.request(lock.KindAsk))
					}
				}
				c.quietFor(aWhile)

				c.apply(lock.Command{Kind: lock.KindResume})
				c.pass(aWhile)
				switch {
				case !job.pages:
					c.wantPosts(nil, nil)
				case job.asks:
					c.wantPosts(each(skipped), each(skipped))
				default:
					c.wantPosts(each("is late"), each("is late"))
				}

				c.skipToTick()
				token := c.start()
				c.quietFor(time.Minute)
				c.end(token, lock.Succeeded)
				if job.pages {
					c.wantResolved("has recovered")
				}
				c.quietFor(aWhile)
			})
		})
	}
}

func TestAResumeDoesNotPageAgainForTheFailureThatLedToThePause(t *testing.T) {
	withCronJob(t, "*/10 * * * *", 10*time.Minute, func(c *cronJob) {
		c.end(c.start(), lock.Failed)
		c.pass(6 * time.Minute)
		c.apply(lock.Command{Kind: lock.KindPause, Cooldown: time.Hour, Cause: &lock.Cause{By: "ann", Reason: "a fix"}})
		c.awaitTick(0)
		c.apply(c.request(lock.KindAsk))
		c.wantPosts(each("failed", "won't trigger alerts for now"), each("trigger", "resolve"))
		c.apply(lock.Command{Kind: lock.KindResume})
		c.succeed(2, time.Second)
		c.wantPosts(nil, nil)
	})
}

func TestAPauseDoesNotHideTheTicksOfAnOutageBeforeIt(t *testing.T) {
	withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
		c.succeed(1, 0)
		c.skip(4 * time.Minute)
		c.waiters.Since = time.Now()
		token := c.start()
		c.apply(lock.Command{Kind: lock.KindPause, Cooldown: time.Hour, Cause: &lock.Cause{By: "ann"}})
		c.pass(50 * time.Second)
		c.end(token, lock.Failed) // alone, that would be tolerated
		c.pass(70 * time.Second)
		c.apply(c.request(lock.KindAsk))
		c.pass(time.Second)
		c.apply(lock.Command{Kind: lock.KindResume})
		c.pass(posted)
		got := decoded[pagerEvent](c.world, "pager")
		if len(got) != 1 {
			t.Errorf("got %+v", got)
		}
	})
}

func TestATickThatAnOutageHasEndedPagesLikeAnyFailure(t *testing.T) {
	for _, returns := range []bool{true, false} {
		withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
			token := c.start()
			c.skip(aWhile)
			c.waiters.Since = time.Now()
			c.end(token, lock.Interrupted)
			c.quietFor(10 * time.Second)
			if returns {
				c.end(c.startOn("db-2"), lock.Succeeded)
				c.pass(aWhile)
				c.wantPosts(each("it has recovered since"), nil)
				return
			}
			c.pass(retryTime - 10*time.Second)
			c.wantBoth("interrupted")
		})
	}
}

func TestAChangeOfLeaderNeitherOpensNorClosesAnIncident(t *testing.T) {
	withCronJob(t, "", time.Hour, func(c *cronJob) {
		changeLeader := func(to string) {
			c.world.start(to)
			c.pass(2 * time.Second)
			c.kill(c.leader)
			c.leader, c.waiters.Since = to, time.Now()
		}
		c.waits(true)
		c.end(c.start(), lock.Failed)
		c.quietFor(retryTime)
		changeLeader("b")
		c.waits(false)
		c.quietFor(10 * time.Second)
		c.waits(true)
		c.quietFor(time.Minute)

		c.waits(false)
		c.wantBoth("failed")
		changeLeader("c")
		c.quietFor(aWhile)
	})
}

func TestThePauseBetweenReportsDelaysNoNewIncident(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		for range 3 {
			w.run("a", lock.Failed)
			open.want(w, posted, "failed")
			w.run("a", lock.Succeeded)
			open.want(w, posted)
		}
	})
}

// The file has two open incidents for one hung run. Version 0.3.0 has written it in the same situation.
func TestIncidentsThatTheLastReleaseLeftOpenStayAndClose(t *testing.T) {
	content, err := os.ReadFile("testdata/0.3.0/notified-hung.json")
	if err != nil {
		t.Fatal(err)
	}
	withPager(t, func(w *world, _ incidents) {
		w.kill("a")
		if err := os.WriteFile(filepath.Join(w.dir, "a-pager"), content, 0o600); err != nil {
			t.Fatal(err)
		}
		w.run("a", lock.Succeeded)
		w.run("a", lock.Failed).Running = w.newRun()
		w.during(aWhile)
		w.start("a")
		open := incidents{"ticketing-d901826df33dc8711aa6a737e8b15118": {}, "ticketing-565459e1c42fdcea258f5bd4069a05f2": {}}
		open.want(w, aWhile, "", "")
		w.run("a", lock.Succeeded)
		open.want(w, time.Minute)
	})
}
