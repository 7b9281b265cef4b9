//go:build e2e

package runcmd

import (
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// cronMachine starts the jobs of a test as cron does: without a terminal. Its zone is UTC.
type cronMachine struct {
	t   *testing.T
	env []string
}

func newCronMachine(c *clitest.Cluster, env ...string) cronMachine {
	return cronMachine{c.T, append(c.Env("TZ=UTC", "CRON_TZ="), env...)}
}

// start returns the result of a job that prints "ran". Commas separate the flags, which may have spaces.
func (m cronMachine) start(key, flags string, at time.Time) clitest.Result {
	args := append([]string{"run", key}, strings.Split(flags, ", ")...)
	if !at.IsZero() {
		args = append(args, "--scheduled-at", at.Format(time.RFC3339))
	}
	return clitest.Run(m.t, m.env, append(args, "--", "echo", "ran")...)
}

// want checks the output of a job with exit code 0. Without texts, stderr must be empty.
func (m cronMachine) want(r clitest.Result, stdout string, texts []string) {
	m.t.Helper()
	ok := r.Code == 0 && r.Stdout == stdout && (len(texts) > 0 || r.Stderr == "")
	for _, text := range texts {
		ok = ok && strings.Contains(r.Stderr, text)
	}
	if !ok {
		m.t.Errorf("got %v, want the output %q and the messages %q", r, stdout, texts)
	}
}

func (m cronMachine) runs(key, flags string, at time.Time, warning ...string) {
	m.t.Helper()
	m.want(m.start(key, flags, at), "ran\n", warning)
}

// skips checks that a job is skipped: in silence, or with one line that has these texts.
func (m cronMachine) skips(key, flags string, at time.Time, line ...string) {
	m.t.Helper()
	r := m.start(key, flags, at)
	if len(line) > 0 {
		line = append(line, fmt.Sprintf("skipped: %q succeeded at 2", key), ` echo[`, "--again")
	}
	m.want(r, "", line)
	if strings.Count(r.Stderr, "\n") > 1 {
		m.t.Errorf("more than one line: %v", r)
	}
}

// startsNow is the time of a start without --scheduled-at.
var startsNow time.Time

// daysAgo returns a time of day in UTC.
func daysAgo(days int, clock time.Duration) time.Time {
	return time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -days).Add(clock)
}

func TestALateStartDoesNotUseUpTheNextDay(t *testing.T) {
	t.Parallel()
	m, midnight := newCronMachine(clitest.StartCluster(t, 1, 0)), daysAgo(3, 0)
	const job = "--schedule=57 23 * * *"
	m.runs("k", job, midnight.Add(time.Minute), "counts for the scheduled time "+midnight.Add(-3*time.Minute).Format(time.RFC3339))
	m.skips("k", job, midnight.Add(90*time.Second))
	m.runs("k", job, midnight.Add(23*time.Hour+57*time.Minute))
}

func TestAnEarlyTimerBelongsToTheComingTick(t *testing.T) {
	t.Parallel()
	m := newCronMachine(clitest.StartCluster(t, 1, 0))
	tick := time.Now().UTC().Truncate(time.Minute).Add(time.Minute)
	job := fmt.Sprintf("--schedule=%d %d * * *", tick.Minute(), tick.Hour())
	m.runs("k", job, tick.AddDate(0, 0, -1))
	m.skips("k", job, tick.Add(-time.Second), "23h59m59s after its tick")
	m.runs("k", job, startsNow)
	m.skips("k", job, tick)

	midnight := daysAgo(2, 0)
	m.runs("period", "--once-per=day", midnight.AddDate(0, 0, -1))
	m.skips("period", "--once-per=day", midnight.Add(-time.Hour))
	m.skips("period", "--once-per=day", midnight.Add(-time.Second), "only 1s before the next period", "--schedule")
}

func TestTwoJobsOnOneKeyAreNotSkippedInSilence(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, two := newCronMachine(c), daysAgo(2, 2*time.Hour)
	m.runs("periods", "--once-per=hour", two)
	m.skips("periods", "--once-per=day", two.Add(30*time.Minute), "the period 1h", "its own key")
	m.runs("periods", "--once-per=day", two.Add(time.Hour), "the period 1h", "its own key")

	m.runs("schedules", "--schedule=@hourly", two)
	m.skips("schedules", "--schedule=0 2 * * *", two, "another schedule")
}

func TestMachinesThatDisagreeRunBothTicksAndWarn(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, day := newCronMachine(c), daysAgo(3, 0)
	m.runs("k", "--schedule=0 2 * * *", day.Add(2*time.Hour))
	m.runs("k", "--schedule=0 3 * * *", day.Add(3*time.Hour))
	m.runs("k", "--schedule=0 2 * * *", day.Add(26*time.Hour), "conflict", `has "0 2 * * *", but`, `has "0 3 * * *"`, "ticketing jobs reset k\n")
}

func TestAChangedScheduleLosesNoTick(t *testing.T) {
	t.Parallel()
	m, day := newCronMachine(clitest.StartCluster(t, 1, 0)), daysAgo(5, 2*time.Hour)
	m.runs("k", "--once-per=week", day)
	m.runs("k", "--schedule=0 2 * * *", day.AddDate(0, 0, 1))
	m.runs("yearly", "--schedule=@yearly", day, "is not one of the scheduled times")
	m.runs("yearly", "--schedule=0 2 * * *", day.AddDate(0, 0, 1))
}

func TestTheZoneOfASchedule(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for key, zone := range map[string]struct{ env, flag, offset string }{
		"flag":    {"CRON_TZ=Asia/Tokyo", ", --zone=Asia/Kolkata", "+05:30"},
		"cron-tz": {"CRON_TZ=Asia/Tokyo", "", "+09:00"},
		"tz":      {"TZ=Asia/Kathmandu", "", "+05:45"},
	} {
		m := newCronMachine(c, zone.env)
		tick, err := time.Parse(time.RFC3339, daysAgo(2, 0).Format(time.DateOnly)+"T02:00:00"+zone.offset)
		if err != nil {
			t.Fatal(err)
		}
		job := "--schedule=0 2 * * *" + zone.flag
		m.runs(key, job, tick.Add(-time.Second), "the scheduled time "+tick.AddDate(0, 0, -1).Format(time.RFC3339))
		m.runs(key, job, tick)
	}
	tokyo := newCronMachine(c, "CRON_TZ=Asia/Tokyo")
	tokyo.runs("ignored", "--once-per=day", startsNow, `don't follow CRON_TZ="Asia/Tokyo"`, "--schedule")
	tokyo.runs("followed", "--once-per=day, --zone=Asia/Tokyo", startsNow)
	newCronMachine(c, "CRON_TZ=Japan", "TZ=Asia/Tokyo").runs("same", "--once-per=day", startsNow)
}

func TestAgainMakesUpForAMissedDay(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, missed := newCronMachine(c), daysAgo(4, 2*time.Hour)
	for key, job := range map[string]string{"schedule": "--schedule=0 2 * * *", "period": "--once-per=day"} {
		m.runs(key, job, missed.AddDate(0, 0, 1))
		m.skips(key, job, missed, "earlier period may have no success")
		m.runs(key, job+", --again", missed)
		m.skips(key, job, missed.AddDate(0, 0, 1))
		m.runs(key, job, missed.AddDate(0, 0, 2))
		wantOutcomes(c, key, "succeeded 0", "succeeded 0", "succeeded 0")
	}
}

func TestARepeatInAnotherZoneNamesTheCure(t *testing.T) {
	t.Parallel()
	m, tick := newCronMachine(clitest.StartCluster(t, 1, 0)), daysAgo(2, 0)
	m.runs("k", "--schedule=0 9 * * *, --zone=Asia/Tokyo", tick)
	m.runs("k", "--schedule=0 9 * * *, --again", tick.Add(9*time.Hour), "completes no tick", "Asia/Tokyo", "its time zone to --zone")
}

func TestStaggeredMachinesRaiseLateAfter(t *testing.T) {
	t.Parallel()
	m, tick := newCronMachine(clitest.StartCluster(t, 1, 0)), daysAgo(2, 0)
	m.runs("k", "--schedule=@daily", tick)
	m.skips("k", "--schedule=@daily", tick.Add(10*time.Minute), "10m after its tick", "--late-after")
	m.skips("k", "--schedule=@daily, --late-after=15m", tick.Add(10*time.Minute))
}

func TestAStandbyWaitsPastMidnight(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	tick := daysAgo(1, 23*time.Hour)
	line := []string{"k", "--schedule", fmt.Sprintf("0 23 * * %d", tick.Weekday()), "--zone", "UTC", "--scheduled-at", tick.Format(time.RFC3339), "--", "sh", "-c"}
	first := startRun(t, c, append(line, "echo pid=$$; exec sleep 100")...)
	command := first.announced("pid")
	standby := startRun(t, c, append(line, "echo finished")...)
	awaitWaiter(c, "k", standby)
	if err := syscall.Kill(command, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	standby.AwaitStdout("finished")
	if code := standby.Wait(); code != 0 || standby.Log() != "" {
		t.Errorf("exit code %d, stderr %q", code, standby.Log())
	}
}

func TestASkipIsNeverSilentOnATerminal(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	at := fmt.Sprint(" --zone UTC --scheduled-at @", daysAgo(2, 0).Unix())
	for key, flags := range map[string]string{"schedule": "--schedule @daily", "period": "--once-per day"} {
		line := "ticketing run " + key + " " + flags + at + " -- true"
		screen := onTerminal(t, c, "sh", "-c", line+"; "+line+`; echo "exit $?."`)
		screen.await(fmt.Sprintf("skipped: %q succeeded at", key))
		screen.await("add --again.\r\nexit 0.")
	}
	const cooldown = "ticketing run cooldown --try --cooldown 1h -- true; "
	onTerminal(t, c, "sh", "-c", cooldown+"printf '<'; "+cooldown+"echo $?").await("<0")
}

// farFromNow returns a daily schedule whose latest tick was about 12 hours ago, and that tick.
func farFromNow() (schedule, tick string) {
	at := time.Now().UTC().Add(-12 * time.Hour).Truncate(time.Hour)
	return fmt.Sprintf("0 %d * * *", at.Hour()), at.Format(time.RFC3339)
}

func TestARunFarFromItsTickNamesIt(t *testing.T) {
	t.Parallel()
	m := newCronMachine(clitest.StartCluster(t, 1, 0))
	schedule, tick := farFromNow()
	r := clitest.Run(t, m.env, "run", "k", "--schedule", schedule, "--", "printenv", "TICKETING_TICK")
	m.want(r, tick+"\n", []string{"counts for the scheduled time " + tick + ", but", "--zone"})
	if strings.Count(r.Stderr, "\n") != 1 {
		t.Errorf("not one line: %v", r)
	}
}

func TestAStartByHandIsNotBlamedForItsTime(t *testing.T) {
	t.Parallel()
	schedule, tick := farFromNow()
	line := "ticketing run k --zone UTC --schedule '" + schedule + "' -- true; "
	screen := onTerminal(t, clitest.StartCluster(t, 1, 0), "sh", "-c", line+line+`echo "exit $?."`)
	screen.await("counts for the scheduled time " + tick + ".\r\n")
	screen.await(`]". This run counts for the scheduled time ` + tick + ". To run it anyway, add --again.\r\nexit 0.")
}

func TestOverdueCanBeImpossibleOrRemoved(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	m, day := newCronMachine(c), daysAgo(2, 0)
	hasLimit := func() bool {
		var job jobs.Job
		if err := json.Unmarshal([]byte(c.Operate(c.Serving(), "jobs", "k", "--json").Stdout), &job); err != nil {
			t.Fatal(err)
		}
		return job.Overdue != 0
	}
	m.runs("k", "--once-per=day, --overdue=2h", day, "overdue after 2h", "once in 24h", "longer than the time between two runs")
	m.skips("k", "--once-per=day", day)
	if !hasLimit() {
		t.Error("a run without --overdue has removed the limit")
	}
	m.skips("k", "--once-per=day, --overdue=0s", day)
	if hasLimit() {
		t.Error("--overdue 0s has kept the limit")
	}
	m.runs("shared", "--shared, --overdue=0s", startsNow)
}

func TestAnInvalidScheduleStartsNothing(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for flags, text := range map[string]string{
		"--schedule=@reboot":                 "@reboot",
		"--schedule=0 25 * * *":              "hour",
		"--schedule=":                        "five fields",
		"--schedule=@daily, --zone=Mars":     "unknown time zone",
		"--schedule=@daily, --once-per=day":  "once-per",
		"--schedule=@daily, --shared":        "exclusive",
		"--schedule=@daily, --late-after=0s": "invalid --late-after",
		"--once-per=day, --late-after=10m":   "requires --schedule",
		"--again":                            "requires --schedule",
		"--zone=UTC":                         "requires --schedule",
	} {
		if r := newCronMachine(c).start("k", flags, startsNow); r.Code != exitcode.RunError || r.Stdout != "" || !strings.Contains(r.Stderr, text) {
			t.Errorf("%s: %v", flags, r)
		}
	}
	if r := newCronMachine(c, "CRON_TZ=Mars").start("k", "--schedule=@daily", startsNow); r.Code != exitcode.RunError || !strings.Contains(r.Stderr, "CRON_TZ") {
		t.Errorf("an unknown CRON_TZ: %v", r)
	}
}
