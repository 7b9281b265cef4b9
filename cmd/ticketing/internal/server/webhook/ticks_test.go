package webhook

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// cronJob is the job "a" in a real lock table, so that the table's rules decide what its record says.
type cronJob struct {
	*world
	table    *lock.Machine
	schedule string
	gap      time.Duration // between its ticks
	posts    []request     // since the job was created
}

func withCronJob(t *testing.T, schedule string, gap time.Duration, test func(*cronJob)) {
	receivers := []config.Target{receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty)}
	inWorld(t, receivers, func(w *world) {
		table := lock.New()
		table.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
		test(&cronJob{world: w, table: table, schedule: schedule, gap: gap})
	})
}

func (c *cronJob) apply(cmd lock.Command) lock.Result {
	var out lock.Outcome
	cmd.Key, cmd.Wall = "a", unix(time.Now())
	c.table.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{cmd}}, &out)
	c.jobs["a"] = c.table.Job("a")
	return out.Results[0]
}

func (c *cronJob) pass(d time.Duration) {
	c.during(d)
	c.posts = append(c.posts, c.requests...)
}

// awaitTick lets time pass until a delay after the next tick.
func (c *cronJob) awaitTick(delay time.Duration) {
	c.pass(time.Until(time.Now().Truncate(c.gap).Add(c.gap + delay)))
}

// request returns the command of a start, with the instants that a leader computes.
func (c *cronJob) request(kind lock.Kind) lock.Command {
	const holder = "db-1 report[7]"
	now, tick := unix(time.Now()), unix(time.Now().Truncate(c.gap))
	plan := lock.Plan{
		ID: 1, Text: c.schedule, Zone: "UTC", Holder: holder, LateAfter: wire.DefaultLateAfter,
		Since: now, Tick: tick, Next: tick + c.gap, LateAt: tick + c.gap + min(c.gap, wire.DefaultLateAfter),
	}
	options := &lock.Options{Job: true, Schedule: lock.Schedule{Plan: plan, Start: now, Tick: tick, Earliest: tick, End: plan.Next}}
	return lock.Command{Kind: kind, Lease: time.Hour, Holder: lock.Holder{Name: holder}, Options: options}
}

func (c *cronJob) start() (token uint64) { return c.apply(c.request(lock.KindRun)).Token }

func (c *cronJob) end(token uint64, e lock.Ending) {
	c.apply(lock.Command{Kind: lock.KindFinish, Token: token, Report: lock.Report{Ending: e}})
}

// succeed runs the job for some ticks, each a delay after its time.
func (c *cronJob) succeed(ticks int, delay time.Duration) {
	for range ticks {
		c.awaitTick(delay)
		c.end(c.start(), lock.Succeeded)
	}
}

// wantPosts expects an event for each text in the chat, and in the pager. A resolved incident is "resolve".
func (c *cronJob) wantPosts(chat, pager []string) {
	c.t.Helper()
	c.requests, c.posts = c.posts, nil
	var gotChat, gotPager []string
	for _, m := range decoded[slackMessage](c.world, "chat") {
		for _, e := range m.Events {
			gotChat = append(gotChat, e.Text)
		}
	}
	for _, e := range decoded[pagerEvent](c.world, "pager") {
		gotPager = append(gotPager, e.Action+" "+e.Payload.Summary)
	}
	if !slices.EqualFunc(gotChat, chat, strings.Contains) || !slices.EqualFunc(gotPager, pager, strings.Contains) {
		c.t.Errorf("the chat got %q, want %q\nthe pager got %q, want %q", gotChat, chat, gotPager, pager)
	}
}

func TestOneLostTickReachesChatsAndNoPager(t *testing.T) {
	for schedule, gap := range map[string]time.Duration{"* * * * *": time.Minute, "*/5 * * * *": 5 * time.Minute} {
		for _, delay := range []time.Duration{0, 300 * time.Millisecond, 1100 * time.Millisecond, startDelay - time.Second} {
			t.Run(gap.String()+"+"+delay.String(), func(t *testing.T) {
				withCronJob(t, schedule, gap, func(c *cronJob) {
					c.succeed(2, delay)
					c.awaitTick(delay)
					lost := time.Now().UTC().Format("2006-01-02 15:04")
					c.succeed(3, delay)
					c.wantPosts([]string{`job "a" was late: no machine asked for the tick of ` + lost}, nil)
				})
			})
		}
	}
}

func TestTwoLostTicksReachAPager(t *testing.T) {
	withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
		c.succeed(2, time.Second)
		c.pass(2 * time.Minute)
		c.succeed(10, time.Second)
		c.wantPosts([]string{"is late", "has recovered"}, []string{"is late", "resolve"})
	})
}

func TestALostTickDoesNotCloseAFailure(t *testing.T) {
	withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
		c.awaitTick(0)
		c.end(c.start(), lock.Failed)
		c.pass(2*time.Minute + 5*time.Second)
		c.end(c.start(), lock.Failed)
		c.pass(50 * time.Second)
		c.wantPosts([]string{"failed"}, []string{"failed"})
	})
}

func TestALateJobRecoversWithItsResultAndNotWithItsStart(t *testing.T) {
	for ending, want := range map[lock.Ending][2]string{lock.Succeeded: {"has recovered: succeeded", "resolve"}, lock.Failed: {"failed", "failed"}} {
		withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
			c.succeed(1, 0)
			c.awaitTick(wire.DefaultLateAfter + 5*time.Second)
			token := c.start()
			c.pass(35 * time.Second)
			c.wantPosts([]string{"is late"}, []string{"is late"})

			c.end(token, ending)
			c.pass(time.Minute)
			c.wantPosts(want[:1], want[1:])
		})
	}
}

// watch reports a watched run. Without an ending, it is in progress.
func (c *cronJob) watch(id uint64, report lock.Report) {
	cmd := c.request(lock.KindWatch)
	cmd.Notice, cmd.Report, cmd.Options.WarnAfter = &lock.Notice{Watch: id}, report, 90*time.Second
	c.apply(cmd)
}

func TestAWatchedJobsFailureIsPostedWithItsCause(t *testing.T) {
	withCronJob(t, "@hourly", time.Hour, func(c *cronJob) {
		c.watch(1, lock.Report{Ending: lock.Failed, Code: 3})
		c.pass(time.Minute)
		want := []string{`job "a": failed with exit code 3 (on db-1`}
		c.wantPosts(want, want)
	})
}

func TestTheOldestOfSeveralWatchedRunsIsPostedAsSlowOnce(t *testing.T) {
	withCronJob(t, "* * * * *", time.Minute, func(c *cronJob) {
		for id := range uint64(10) {
			c.watch(id+1, lock.Report{})
			c.awaitTick(0)
		}
		want := []string{"(on db-1, started 2000-01-01T00:01:00Z)"}
		c.wantPosts(want, want)
	})
}

func TestDriftIsPostedWithItsCause(t *testing.T) {
	withCronJob(t, "*/5 * * * *", 5*time.Minute, func(c *cronJob) {
		for range 4 {
			c.succeed(1, 0)
			c.pass(time.Minute)
			needless := c.request(lock.KindNotice)
			needless.Notice = &lock.Notice{Drift: lock.Needless}
			c.apply(needless)
		}
		if advice := "ticketing crontab check"; !strings.Contains(fmt.Sprintf("%s", c.posts), advice) {
			t.Errorf("no post has the advice %q", advice)
		}
		want := []string{"is in conflict: db-1 starts it more often than '*/5 * * * *' says"}
		c.wantPosts(want, want)
	})
}
