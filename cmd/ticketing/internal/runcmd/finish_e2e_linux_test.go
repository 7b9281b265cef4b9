//go:build e2e

package runcmd

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// finishingProgram completes its work after TERM, and exits with its argument.
const finishingProgram = `trap 'echo finishing; sleep 0.3; echo sent; exit $1' TERM
sh -c 'echo token=$TICKETING_FENCE; exec sleep 600 >/dev/null' & wait`

const callProgram, diedItself = `sh -c "$PROGRAM" program`, "TERM ended the command itself"

// finishCase is a script under --finishes-on-term, what ends it, and the result.
type finishCase struct {
	name, flags, script string
	act                 func(r *startedRun, c *clitest.Cluster, key string)
	code                int
	end, outcome, says  string // end is that of the output
}

func byTerm(r *startedRun, _ *clitest.Cluster, _ string)      { r.Signal(syscall.SIGTERM) }
func byTermToAll(r *startedRun, _ *clitest.Cluster, _ string) { stopService(r.t, r.PID()) }
func byStop(r *startedRun, c *clitest.Cluster, key string)    { stopJob(c, key, r.announced("token")) }

func finishScripts(t *testing.T, all []finishCase) {
	c := clitest.StartCluster(t, 1, 0)
	cases := make(overlapping, 4)
	defer cases.wait()
	for i, test := range all {
		cases.run(t, test.name, func(t *testing.T) {
			key := "k" + strconv.Itoa(i)
			flags := strings.Fields(key + " --overdue 1h --finishes-on-term " + test.flags)
			r := startRun(t, c, append(flags, "--", "env", "PROGRAM="+finishingProgram, "sh", "-c", test.script, t.TempDir()+"/fifo")...)
			r.announced("token")
			test.act(r, c, key)

			code := r.Wait()
			words := strings.Join(strings.Fields(r.Stdout()), " ")
			if code != test.code || !strings.HasSuffix(words, test.end) || strings.Count(words, "finishing") > 1 {
				t.Errorf("exit code %d and output %q, want %d and the end %q", code, words, test.code, test.end)
			}
			explains := strings.Contains(r.Log(), "despite --finishes-on-term")
			if explains != (test.says != "") || !strings.Contains(r.Log(), test.says) {
				t.Errorf("want %q on stderr: %s", test.says, r.Log())
			}
			wantOutcomes(c, key, test.outcome)
		})
	}
}

func TestFinishesOnTermBehindAShellScript(t *testing.T) {
	t.Parallel()
	term, stop, program := byTerm, byStop, callProgram
	finishScripts(t, []finishCase{
		{"a line", "", `cd / && ` + program + ` 0 && echo next`, term, 0, "sent next", "succeeded 0", ""},
		{"nested shells and a pipe", "", `bash -c '` + program + ` 0 | cat; echo next'; echo last`, term, 0, "sent next last", "succeeded 0", ""},
		{"longer than --kill-after", "--kill-after=1ms", program + ` 0; echo next`, term, 0, "sent next", "succeeded 0", ""},
		{"a later step fails", "", program + ` 0; exit 4`, term, 4, "sent", "failed 4", ""},
		{"the script would hide a failure", "", program + ` 3; echo next`, term, 143, "sent", "interrupted 15", "exited with 3"},
		{"nothing handles TERM", "", `echo token=1; sleep 600; echo next`, term, 143, "token=1", "signalled 15", diedItself},
		{"the script reads the output", "", `exec 3>&1; x=$(` + program + ` 0 4>&1 >&3); echo next`, term, 143, "sent", "signalled 15", diedItself},
		{"a nested script dies before its program", "", `bash -c 'trap : EXIT; ` + program + ` 0; echo no'; echo next`,
			term, 143, "sent", "interrupted 15", "exited with 143"},
		{"a loop reads the output", "", `mkfifo "$0"; sh -c 'trap "seq 99999; exit" TERM; : >"$0"; while sleep 0.05; do :; done' "$0" | ` +
			`while :; do : <"$0"; ` + program + ` 0; cat >/dev/null; done; echo next`, term, 143, "sent", "signalled 15", diedItself},
		{"stop of a script with a child", "--kill-after=5m", program + ` 0; { sleep 0.3; echo child; } &`, stop, 0, "sent child", "succeeded 0", ""},
		{"stop", "--kill-after=5m", program + ` 0; echo next`, stop, 0, "sent next", "succeeded 0", ""},
		{"stop of a failing program", "--kill-after=5m", program + ` 3; echo next`, stop, exitcode.RunTooLong, "sent", "interrupted 15", "exited with 3"},
	})
}

// In these cases, a signal must arrive before the program has finished, or reach all processes at once.
func TestTimingFinishesOnTermBehindAShellScript(t *testing.T) {
	t.Parallel()
	finishScripts(t, []finishCase{
		{"a program that ignores TERM", "", `sh -c 'trap "" TERM; echo token=1; sleep 3; echo sent'; echo next`,
			byTerm, 0, "sent next", "succeeded 0", ""},
		{"TERM to all processes", "", callProgram + ` 0; echo next`, byTermToAll, 143, "", "signalled 15", diedItself},
		{"stop of a slow program", "--kill-after=1ms", callProgram + ` 0; echo next`,
			byStop, exitcode.RunTooLong, "", "interrupted 0", "longer --kill-after"},
	})
}

func TestASecondTermEndsAScriptThatWaitsForItsProgram(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const program = `trap 'trap - TERM; echo finishing' TERM; echo token=1; while :; do sleep 0.05; done`
	r := startRun(t, c, "k", "--overdue", "1h", "--finishes-on-term", "--", "sh", "-c", `sh -c "$0"; echo next`, program)
	r.announced("token")
	r.Signal(syscall.SIGTERM)
	r.AwaitStdout("finishing")
	r.Signal(syscall.SIGTERM)
	r.AwaitLog("the script was ended before its programs had finished")
	if code := r.Wait(); code != 143 {
		t.Errorf("exit code %d", code)
	}
	wantOutcomes(c, "k", "interrupted 15")
}

func TestAStopSendsOneTermToAScriptThatATermHasSpared(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	const step = `trap 'echo TERM; n=1' TERM; echo later; until [ $n ]; do sleep 0.05; done; sleep 0.3`
	r := startRun(t, c, "k", "--overdue", "1h", "--finishes-on-term", "--kill-after", "5m", "--",
		"sh", "-c", `sh -c "$0" program 0; sh -c "$1"; echo next`, finishingProgram, step)
	token := r.announced("token")
	r.Signal(syscall.SIGTERM)
	r.AwaitStdout("later")
	stopJob(c, "k", token)
	if code := r.Wait(); code != exitcode.RunTooLong || strings.Count(r.Stdout(), "TERM") != 1 {
		t.Errorf("exit code %d and output %q: %s", code, r.Stdout(), r.Log())
	}
}
