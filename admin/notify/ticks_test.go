package notify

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
	table     *lock.Machine
	schedule  string        // "" for --once-per gap, or without a gap, for a job without periods
	gap       time.Duration // between its ticks
	host      string        // of the next request
	lateAfter time.Duration
	alerts    lock.Alerts
	incidents map[string]bool // the keys that wantPosts has seen
	posts     []request       // since the job was created
}

func withCronJob(t *testing.T, schedule string, gap time.Duration, test func(*cronJob)) {
	receivers := []config.Target{receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty)}
	inWorld(t, receivers, func(w *world) {
		table := lock.New()
		table.Apply(&lock.Entry{First: 1, Commands: []lock.Command{{Kind: lock.KindLevel, Level: lock.Level}}}, &lock.Outcome{})
		c := &cronJob{world: w, table: table, schedule: schedule, gap: gap, incidents: map[string]bool{}, host: "db-1", lateAfter: wire.DefaultLateAfter}
		test(c)
		if len(c.incidents) > 1 {
			t.Errorf("the job has had incidents with %d keys", len(c.incidents))
		}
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
	holder := c.host + " report[7]"
	options := &lock.Options{Job: true, Alerts: c.alerts, Schedule: scheduleAt(time.Now(), c.schedule, c.gap, c.lateAfter, holder)}
	return lock.Command{Kind: kind, Lease: time.Hour, Holder: lock.Holder{Name: holder}, Options: options}
}

// scheduleAt returns what a start says about a job whose periods have the same length. Without a text, it has --once-per.
func scheduleAt(start time.Time, text string, gap, lateAfter time.Duration, holder string) lock.Schedule {
	now, tick := unix(start), unix(start.Truncate(gap))
	switch {
	case gap == 0:
		return lock.Schedule{}
	case text == "":
		return lock.Schedule{Period: gap, Start: now, End: tick + gap, Zone: "UTC"}
	}
	plan := lock.Plan{
		ID: 1, Text: text, Zone: "UTC", Holder: holder, LateAfter: lateAfter,
		Since: now, Tick: tick, Next: tick + gap, LateAt: tick + gap + min(gap, lateAfter),
	}
	return lock.Schedule{Plan: plan, Start: now, Tick: tick, Earliest: tick, End: plan.Next}
}

func (c *cronJob) start() (token uint64) {
	cmd := c.request(lock.KindHold)
	c.token++
	cmd.Claim, cmd.Stoppable = lock.Claim{byte(c.token), byte(c.token >> 8)}, true
	return c.apply(cmd).Token
}

func (c *cronJob) end(token uint64, e lock.Ending) {
	c.apply(finish(token, e))
}

func finish(token uint64, e lock.Ending) lock.Command {
	cmd := lock.Command{Kind: lock.KindFinish, Token: token, Report: lock.Report{Ending: e}}
	if e == lock.Interrupted {
		cmd.Kind = lock.KindInterrupt
	}
	return cmd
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
			gotChat = append(gotChat, e.Text+" "+e.URL)
		}
	}
	for _, e := range decoded[pagerEvent](c.world, "pager") {
		gotPager = append(gotPager, fmt.Sprint(e.Action, " ", e.Payload.Summary, " ", e.Links))
		c.incidents[e.DedupKey] = true
	}
	if !slices.EqualFunc(gotChat, chat, strings.Contains) || !slices.EqualFunc(gotPager, pager, strings.Contains) {
		c.t.Errorf("the chat got %q, want %q\nthe pager got %q, want %q", gotChat, chat, gotPager, pager)
	}
}

func TestOneLostTickReachesChatsAndNoPager(t *testing.T) {
	for schedule, gap := range map[string]time.Duration{"* * * * *": time.Minute, "*/5 * * * *": 5 * time.Minute} {
		for _, delay := range []time.Duration{0, 300 * time.Millisecond, 1100 * time.Millisecond, 14 * time.Second} {
			t.Run(gap.String()+"+"+delay.String(), func(t *testing.T) {
				withCronJob(t, schedule, gap, func(c *cronJob) {
					c.succeed(2, delay)
					c.awaitTick(delay)
					lost := time.Now().UTC().Format("2006-01-02 15:04")
					c.succeed(3, delay)
					c.wantPosts([]string{`job "a" was late: no host started the run scheduled for ` + lost}, nil)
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
		c.pass(wire.DefaultLateAfter)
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
