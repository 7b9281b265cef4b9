//go:build e2e

package runcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// These tests show that no host repeats a command that has succeeded.

// leavesSleep succeeds at once. Its child speaks when run has long seen that, even after a stall.
const leavesSleep = `echo token=$TICKETING_FENCE; (sleep 3; echo left; exec sleep 600) &`

func awaitAlert(c *clitest.Cluster, key, text string) {
	c.T.Helper()
	alerts := func(j jobs.Job) bool { return j.Alerting && strings.Contains(j.Text, text) }
	awaitJob(c, key, "an alert with "+text, alerts)
}

func TestNoEndingRepeatsAJobThatLeftASleep(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	type act = func(r *startedRun, c *clitest.Cluster, key string)
	byRelease := func(r *startedRun, c *clitest.Cluster, key string) {
		c.MustOperate(c.Serving(), "locks", "release", key, "--token", fmt.Sprint(r.announced("token")))
	}
	byHangup := func(r *startedRun, _ *clitest.Cluster, _ string) { r.Signal(syscall.SIGHUP) }
	killGuard := func(r *startedRun, _ *clitest.Cluster, _ string) { syscall.Kill(r.guard(), syscall.SIGKILL) }
	cases := make(overlapping, 7)
	defer cases.wait()
	for key, test := range map[string]struct {
		flag string
		end  act
		code int
	}{
		"shutdown":     {"--try", byTermToAll, 143},
		"term":         {"--try", byTerm, 143},
		"hangup":       {"--wait-children", byHangup, 129},
		"stop":         {"--try", byStop, exitcode.RunTooLong},
		"early-stop":   {"--kill-after=5m", byStop, exitcode.RunTooLong},
		"release":      {"--try", byRelease, exitcode.RunLost},
		"killed-guard": {"--try", killGuard, 137},
	} {
		cases.run(t, key, func(t *testing.T) {
			first := startRun(t, c, weekly(key, test.flag, "--", "sh", "-c", leavesSleep)...)
			first.AwaitStdout("left")
			waiter := startRun(t, c, weekly(key, "--", "echo", "repeated")...)
			test.end(first, c, key)
			if r := first.result(); r.Code != test.code {
				t.Errorf("the first host: %v", r)
			}
			wantNoTakeover(t, waiter.result(), "child processes had to be stopped")
			awaitAlert(c, key, "its command had succeeded")
		})
	}
}

func TestAStopAfterTheSuccessStartsTheCooldown(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	first := startRun(t, c, "k", "--try", "--cooldown", "1h", "--", "sh", "-c", leavesSleep)
	first.AwaitStdout("left")
	byStop(first, c, "k")
	first.AwaitLog("The cooldown has begun.")
	if r := runResult(t, c, "k", "--try", "--cooldown", "1h", "--", "echo", "repeated"); r != (clitest.Result{}) {
		t.Errorf("got %v", r)
	}
}

// cutOffJob is a weekly job with a short lease, whose host has just lost its network.
type cutOffJob struct {
	*startedRun
	key     string
	gate    string // its command waits for this file
	addr    string
	restore func()
}

func startCutOffJob(t *testing.T, c *clitest.Cluster, key, lastLine string) cutOffJob {
	addr, outage := outageProxy(t, c.Nodes[0].Addr)
	gate := filepath.Join(t.TempDir(), "gate")
	script := `echo began; until [ -e "$0" ]; do sleep 0.05; done; ` + lastLine
	job := asUnderCron(c, weekly(key, "--addr", addr, "--lease", "8s", "--", "sh", "-c", script, gate)...)
	r := &startedRun{testcluster.Run(t, job), t}
	r.AwaitStdout("began")
	outage(testenv.Patience)
	return cutOffJob{startedRun: r, key: key, gate: gate, addr: addr, restore: func() { outage(0) }}
}

// finishAndLose lets the command end, and waits until the server has recorded the run as lost.
func (j cutOffJob) finishAndLose(c *clitest.Cluster) {
	clitest.NoErrors(j.t, os.WriteFile(j.gate, nil, 0o600))
	testenv.Await(j.t, "the lost run", func() bool {
		time.Sleep(500 * time.Millisecond) // each look starts a process
		return strings.Contains(c.Operate(c.Nodes[0], "jobs", j.key, "--json").Stdout, `"outcome":"lost"`)
	})
}

func wantSkip(t *testing.T, c *clitest.Cluster, key string, flags ...string) {
	t.Helper()
	if r := runResult(t, c, weekly(key, append(flags, "--", "echo", "repeated")...)...); r.Code != 0 || r.Stdout != "" {
		t.Errorf("the next start: %v", r)
	}
}

func TestTimingAResultCountsAlthoughItArrivesAfterTheLease(t *testing.T) {
	t.Parallel()
	c := clitest.NewCluster(t, 1, 0)
	nowhere := testenv.FreeAddr(t) // so that no client gets around its proxy
	c.Announce(func(n *testcluster.Node) (raft, client string) { return n.Raft, nowhere })
	c.Nodes[0].Start()
	c.Nodes[0].AwaitReady()
	cases := make(overlapping, 4)
	defer cases.wait()
	cases.run(t, "run is still trying", func(t *testing.T) {
		j := startCutOffJob(t, c, "trying", "true")
		j.finishAndLose(c)
		j.restore()
		if r := j.result(); r.Code != 0 || r.Stderr != "" {
			t.Errorf("got %v", r)
		}
		wantSkip(t, c, "trying")
	})
	cases.run(t, "the next start comes before the sender", func(t *testing.T) {
		j := startCutOffJob(t, c, "saved", "true")
		j.finishAndLose(c)
		j.Signal(syscall.SIGTERM) // instead of a wait for handOverTime
		j.AwaitLog(errHandedOver.Error())
		j.restore()
		wantSkip(t, c, "saved", "--addr", j.addr)
	})
	cases.run(t, "the lost lock has stopped a child", func(t *testing.T) {
		j := startCutOffJob(t, c, "child", "sleep 600 &")
		j.finishAndLose(c)
		j.restore()
		if r := j.result(); r.Code != exitcode.RunLost || !strings.Contains(r.Stderr, "No other host takes over") {
			t.Errorf("got %v", r)
		}
		wantNoTakeover(t, runResult(t, c, weekly("child", "--", "echo", "repeated")...), "had to be stopped")
	})
	cases.run(t, "run was frozen", func(t *testing.T) {
		j := startCutOffJob(t, c, "frozen", "true")
		j.Signal(syscall.SIGSTOP)
		j.finishAndLose(c)
		j.restore()
		j.Signal(syscall.SIGCONT)
		if r := j.result(); r.Code != 0 {
			t.Errorf("got %v", r)
		}
		wantSkip(t, c, "frozen")
	})
}

func TestAFailedUploadInTheBackgroundAlertsAndIsNotRepeated(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const script = `(while kill -0 $$ 2>/dev/null; do sleep 0.05; done; exit 7) &`
	r := runResult(t, c, weekly("k", "--", "sh", "-c", script)...)
	if r.Code != 7 || !strings.Contains(r.Stderr, "sh[") {
		t.Errorf("got %v", r)
	}
	wantNoTakeover(t, runResult(t, c, weekly("k", "--", "echo", "repeated")...), "didn't all succeed")
	awaitAlert(c, "k", "a child process then exited with 7")
	wantOutcomes(c, "k", "failed 7")
}

func TestTimingOnlyARealFailureOfAChildCounts(t *testing.T) {
	t.Parallel()
	const job, failed = `$LOCK --alert-after 1 `, ` err=.*left running has failed.*`
	const helper = `sh -c "trap \"exit 1\" TERM; : >up; while :; do sleep 0.2; done" & await up`
	superviseScripts(t, clitest.StartServer(t), []scriptCase{
		{"a quick failure in bash", job + `-- bash -c '(sleep 0.5; exit 3) &'`, `exit=3` + failed, nil},
		{"late, with a handler", job + `-- sh -c '(trap : TERM; sleep 3; exit 255) &'`, `exit=255` + failed, nil},
		{"a crash", job + `-- sh -c 'ulimit -c 0; sh -c "sleep 0.5; kill -SEGV \$\$" &'`, `exit=139` + failed, nil},
		{"a plain lock only warns", `$LOCK -- sh -c '(sleep 0.5; exit 3) &'`, `exit=0` + failed, nil},

		{"a success code", job + `--success-codes 3 -- sh -c '(sleep 0.5; exit 3) &'`, `exit=0`, nil},
		{"the advice", job + `-- sh -c '{ sh -c "sleep 0.5; exit 3" || true; } &'`, `exit=0`, nil},
		{"with --kill-after", job + `--kill-after 1m -- sh -c '(sleep 0.5; exit 3) &'`, `exit=0`, nil},
		{"a watchdog", job + `-- sh -c '(sleep 1; kill $$) & sleep 0.2; kill $!'`, `exit=0`, nil},
		{"a killed helper", job + `-- sh -c 'sleep 100 & sleep 0.2; kill -9 $!'`, `exit=0`, nil},
		{"a helper that handles TERM", job + `-- sh -c '` + helper + `; kill $!'`, `exit=0`, nil},
		{"a broken pipe", job + `-- bash -c 'exec 3< <(sleep 3; yes)'`, `exit=0`, nil},
		{"a filter without a match", job + `-- bash -c 'exec 2> >(grep error); sleep 0.2'`, `exit=0`, nil},
		{"a daemon", job + `-- sh -c 'setsid -f sh -c "sleep 0.5; exit 3" & sleep 1 &'`, `exit=0`, nil},
	})
}

func TestTimingTheWorkerOfACrashedStandbyGetsOnlyKillAfter(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	first := startRun(t, s, "k", "--", "sh", "-c", `sleep 600 & echo worker=$!; exit 3`)
	worker := first.announced("worker")
	startRun(t, s, "k", "--", "echo", "took over").AwaitStdout("took over")
	wantGone(t, "after the takeover", worker)
	if r := first.result(); r.Code != 3 || !strings.Contains(r.Stderr, "--wait-children") {
		t.Errorf("got %v", r)
	}
}
