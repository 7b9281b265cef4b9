//go:build e2e && unix

package librarytest

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testdb"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// eventLimit is so long that only a real failure reaches it on a busy machine.
	eventLimit = 3 * time.Minute
	// The cron expression and the lockAtLeastFor of the job "tick" in clients/java/src/test/java/bank/Jobs.java.
	tickPeriod, tickAtLeast = 20 * time.Second, 12 * time.Second
	// cutLead is how long before a trigger B is cut off. The run of the previous trigger has long ended by then.
	cutLead = 7 * time.Second
)

func TestJDBCFence(t *testing.T) {
	onlyWith(t, "java")
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Single: true})
	env := append(cluster.Env(), "TEST_POSTGRES="+testdb.PostgreSQL(t), "TEST_MARIADB="+testdb.MariaDB(t))

	target := testenv.Maven(t, env, "-Dtest=FenceIT", "test")
	var report struct {
		Tests   int `xml:"tests,attr"`
		Skipped int `xml:"skipped,attr"`
	}
	err := xml.Unmarshal([]byte(load(t, target+"/surefire-reports/TEST-io.ticketing.fence.FenceIT.xml")), &report)
	if err != nil || report.Tests == 0 || report.Skipped != 0 {
		t.Errorf("the tests of the fence: got %+v, %v", report, err)
	}

	t.Run("the fence and the provider need no Spring", func(t *testing.T) {
		command := testenv.JavaTestProgram(t, "WithoutSpring", "/springframework/")
		out := testenv.Run(t, t.TempDir(), env, command...)
		if !strings.Contains(out, "committed") {
			t.Errorf("got %q", out)
		}
	})
}

// bank is two instances of a Spring Boot application.
type bank struct {
	cluster *testcluster.Cluster
	a, b    *instance
}

func TestSpringBoot(t *testing.T) {
	onlyWith(t, "java")
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{})
	env := append(cluster.Env(), "TEST_POSTGRES="+testdb.PostgreSQL(t))
	k := &bank{cluster, startInstance(t, cluster, env), startInstance(t, cluster, env)}
	k.a.await(t, "ready")
	k.b.await(t, "ready")
	t.Run("outcomes appear among the jobs", k.testOutcomes)
	t.Run("no deposit is lost inside transactions", k.testDeposits)
	t.Run("a holder that is cut off", k.testCutOff)
	t.Run("each trigger runs once", k.testTriggers)
}

func (k *bank) testOutcomes(t *testing.T) {
	for _, step := range []struct{ command, answer, state string }{
		{"book 1", "ran", "succeeded"},
		{"book 0", "threw java.lang.IllegalArgumentException", "failing"},
		{"book 2", "ran", "succeeded"},
		{"book 2", "duplicate key", "failing"}, // only the commit fails
	} {
		if answer := k.a.run(t, step.command); !strings.Contains(answer, step.answer) {
			t.Fatalf("got %q, want %q", answer, step.answer)
		}
		k.awaitJob(t, "book", "has the state "+step.state, func(j job) bool { return j.State == step.state })
	}
	if j := k.job(t, "book"); j.Overdue != time.Hour.Milliseconds() {
		t.Errorf("got %+v, want a limit of an hour", j)
	}
}

// testDeposits has two threads in each instance acquire one lock inside their transactions.
func (k *bank) testDeposits(t *testing.T) {
	instances, commands := []*instance{k.a, k.b}, []string{"save 50 first", "save 50 second"}
	for _, i := range instances {
		for _, command := range commands {
			i.send(t, command)
		}
	}
	for _, i := range instances {
		for _, command := range commands {
			if answer := i.await(t, command); !strings.HasSuffix(answer, "saved") {
				t.Fatal(answer)
			}
		}
	}
	k.a.want(t, "wallet", "balance=200;")
}

// testCutOff cuts A off while it runs two jobs that ignore the interrupt. Only deposit allows a takeover.
func (k *bank) testCutOff(t *testing.T) {
	k.a.send(t, "deposit 1 paused")
	k.a.send(t, "mail paused")
	k.a.await(t, "deposit is paused")
	k.a.await(t, "mail is paused")
	mend := k.a.route.cut()
	defer mend()
	for _, key := range []string{"deposit", "mail"} {
		k.awaitJob(t, key, "is lost", func(j job) bool { return j.LastRun.Outcome == "lost" })
	}
	k.b.want(t, "deposit 100", "ran")
	k.b.want(t, "mail", "skipped")

	mend()
	k.b.want(t, "mail", "skipped")
	k.a.send(t, "resume")
	if answer := k.a.await(t, "deposit 1 paused: "); !strings.Contains(answer, "stale fencing token") {
		t.Errorf("the old holder's deposit: %s", answer)
	}
	if answer := k.a.await(t, "mail paused: "); !strings.Contains(answer, "LockException") {
		t.Errorf("the old holder's mail: %s", answer)
	}
	k.b.want(t, "balance", "balance=100;")
	k.b.run(t, "mail")
	k.awaitJob(t, "mail", "has recovered", func(j job) bool { return j.State == "succeeded" })
}

// testTriggers delays B's requests for a trigger until A's lockAtLeastFor is over.
func (k *bank) testTriggers(t *testing.T) {
	runs := func(i *instance, trigger time.Time) int { return len(i.lines(fmt.Sprint("tick ", trigger.Unix()))) }
	trigger := time.Now().Add(cutLead).Truncate(tickPeriod).Add(tickPeriod)
	time.Sleep(time.Until(trigger.Add(-cutLead)))
	mend := k.b.route.cut()
	defer mend()
	testenv.Await(t, "A to run the trigger while B is cut off", func() bool { return runs(k.a, trigger) > 0 })
	time.Sleep(time.Until(trigger.Add(tickAtLeast + time.Second)))
	mend()
	k.b.await(t, `net.javacrumbs.shedlock.support.LockException: lock "tick": this instance doesn't run the job`)

	// B's late request must leave nothing locked.
	mended := time.Now()
	testenv.AwaitWithin(t, eventLimit, "a later trigger runs", func() bool {
		trigger := time.Now().Truncate(tickPeriod)
		return trigger.After(mended) && runs(k.a, trigger)+runs(k.b, trigger) > 0
	})
	seen := map[string]bool{}
	for _, line := range append(k.a.lines("tick "), k.b.lines("tick ")...) {
		if seen[line] {
			t.Errorf("ran twice: %s", line)
		}
		seen[line] = true
	}
	k.awaitJob(t, "tick", "has succeeded", func(j job) bool { return j.State == "succeeded" })
}

type job struct {
	State   string
	Overdue int64                    `json:"overdue_ms"`
	LastRun struct{ Outcome string } `json:"last_run"`
}

func (k *bank) job(t *testing.T, key string) (j job) {
	t.Helper()
	out := testenv.Run(t, "", nil, k.cluster.Program, "jobs", key, "--json",
		"--admin", k.cluster.Leader().AdminURL, "--credential-file", k.cluster.AdminTokenFile)
	if err := json.Unmarshal([]byte(out), &j); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return j
}

func (k *bank) awaitJob(t *testing.T, key, what string, holds func(job) bool) {
	t.Helper()
	testenv.AwaitWithin(t, eventLimit, "the job "+key+" "+what, func() bool { return holds(k.job(t, key)) })
}

// instance is a process of the application. It takes commands on its input, and answers "COMMAND: RESULT".
type instance struct {
	*testcluster.Process
	route *route
	input io.Writer
}

func startInstance(t *testing.T, cluster *testcluster.Cluster, env []string) *instance {
	i := &instance{route: newRoute(t, cluster)}
	// Spring Boot would set up each framework that it finds.
	command := testenv.JavaTestProgram(t, "bank.Bank", "/hibernate/", "/jooq/", "/r2dbc/", "/spring-orm/", "/quartz/")
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(append(cmd.Environ(), env...), "TICKETING_URL="+i.route.urls)
	var err error
	i.input, err = cmd.StdinPipe()
	check(t, err)
	i.Process = testcluster.Run(t, cmd)
	return i
}

// lines returns the complete lines so far that start with a text.
func (i *instance) lines(start string) (found []string) {
	for _, output := range []string{i.Stdout(), i.Log()} {
		for line := range strings.Lines(output) {
			line, complete := strings.CutSuffix(line, "\n")
			if complete && strings.HasPrefix(line, start) {
				found = append(found, line)
			}
		}
	}
	return found
}

// await returns the first line that starts with a text.
func (i *instance) await(t *testing.T, start string) string {
	t.Helper()
	testenv.AwaitWithin(t, eventLimit, "a line that starts with "+start, func() bool { return len(i.lines(start)) > 0 })
	return i.lines(start)[0]
}

func (i *instance) send(t *testing.T, command string) {
	t.Helper()
	if _, err := fmt.Fprintln(i.input, command); err != nil {
		t.Fatal(err)
	}
}

func (i *instance) ask(t *testing.T, command string) string {
	t.Helper()
	start := command + ": "
	earlier := len(i.lines(start))
	i.send(t, command)
	testenv.AwaitWithin(t, eventLimit, "an answer to "+command, func() bool { return len(i.lines(start)) > earlier })
	return i.lines(start)[earlier]
}

// run repeats a command until ShedLock doesn't skip it. The guard of the run before may take a moment to end.
func (i *instance) run(t *testing.T, command string) (answer string) {
	t.Helper()
	testenv.AwaitWithin(t, eventLimit, "a run of "+command, func() bool {
		answer = i.ask(t, command)
		return !strings.HasSuffix(answer, "skipped")
	})
	return answer
}

func (i *instance) want(t *testing.T, command, part string) {
	t.Helper()
	if answer := i.ask(t, command); !strings.Contains(answer, part) {
		t.Fatalf("got %q, want %q", answer, part)
	}
}
