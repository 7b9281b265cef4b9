//go:build e2e

package runcmd

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

const underCapture = "ticketing run KEY --keep-output --"

// keptOutput returns the output that "ticketing jobs" shows for the last failure of a job.
func keptOutput(c *clitest.Cluster, t *testing.T, key string) string {
	var job struct {
		LastFailureOutput *apitypes.RunOutput `json:"last_failure_output"`
	}
	if err := json.Unmarshal([]byte(c.Operate(c.Serving(), "jobs", key, "--json").Stdout), &job); err != nil {
		t.Fatal(err)
	}
	if job.LastFailureOutput == nil {
		return ""
	}
	return job.LastFailureOutput.Output
}

const keep = "ticketing run $KEY --overdue 1h --keep-output"

// outputCase is a shell line, what observe returns for it, and the end of the output that the server keeps.
type outputCase struct{ name, line, seen, kept string }

func keepOutputs(t *testing.T, all []outputCase) {
	c := clitest.StartCluster(t, 1, 0)
	cases := make(overlapping, 4)
	defer cases.wait()
	for _, test := range all {
		cases.run(t, test.name, func(t *testing.T) {
			key := strings.ReplaceAll(test.name, " ", "-")
			if seen := observe(t, c, "", fmt.Sprintf("KEY=%q; %s", key, test.line), nil); seen != test.seen {
				t.Errorf("got %q, want %q", seen, test.seen)
			}
			kept := keptOutput(c, t, key)
			if !strings.HasSuffix(kept, test.kept) || len(kept) > 4096 || test.kept == "" && kept != "" {
				t.Errorf("kept %q, want the end %q", kept, test.kept)
			}
		})
	}
}

func TestRunSendsTheEndOfAFailedRunOnRequest(t *testing.T) {
	t.Parallel()
	var numbers strings.Builder
	for n := range 100_000 {
		fmt.Fprintln(&numbers, n+1)
	}
	keepOutputs(t, []outputCase{
		{"failure", keep + ` -- sh -c 'seq 100000; exit 3' | wc -l`, "exit=0 out=100000", numbers.String()[numbers.Len()-4096:]},
		{"both streams", keep + ` -- sh -c 'echo a; echo b >&2; echo c; false' 2>&1`, "exit=1 out=a|b|c", "a\nb\nc\n"},
		{"discarded stream", keep + ` -- sh -c 'echo a >&2; false' 2>/dev/null`, "exit=1", "a\n"},
		{"without the option", `ticketing run $KEY --overdue 1h -- sh -c 'echo a; false'`, "exit=1 out=a", ""},
		{"unknown command", keep + ` -- nowhere 2>/dev/null`, "exit=125", "ticketing run: exec: \"nowhere\": executable file not found in $PATH\n"},
		{"script that can't start", keep + ` -- bin/crlf 2>/dev/null`, "exit=125",
			"ticketing run: cannot start the command: bin/crlf: the script has Windows line endings (CRLF)\n" +
				"  The command was not started.\n  Check its name, its path and its permissions.\n"},
		{"full disk", keep + ` -- printf a >/dev/full 2>/dev/null`, "exit=1",
			"a\nticketing run: cannot pass on the output of the command: no space left on device\n"},
	})
}

func TestTimingRunSendsWhatAJobPrintedBeforeItsTimeout(t *testing.T) {
	t.Parallel()
	keepOutputs(t, []outputCase{
		{"timeout", keep + ` --timeout 2s -- sh -c 'echo a; sleep 600' 2>/dev/null`, "exit=122 out=a", "a\n"},
		{"reader that never reads", `{ ` + keep + ` --timeout 2s --kill-after 0s -- sh -c 'seq 30000; echo last' 2>/dev/null; echo $? >code; } | await code`,
			"exit=0 code=1", "30000\nlast\nticketing run: cannot pass on the output of the command: its reader did not take it in time\n"},
	})
}

// A buffered stdout, such as Python's, is written at the exit, and so after the error.
func TestKeepOutputKeepsAnErrorThatMuchOutputFollows(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for i, test := range []struct{ redirection, message string }{
		{">/dev/null", "no such table"},
		{">/dev/null 2>&1", "no such table"},
		{"2>&1 | cat", "ERROR:root:no such table"},
	} {
		key := fmt.Sprint("k", i)
		const line = `ticketing run %s --overdue 1h --keep-output -- sh -c 'echo %s >&2; seq 20000; exit 1' %s`
		observe(t, c, "", fmt.Sprintf(line, key, test.message, test.redirection), nil)
		kept := keptOutput(c, t, key)
		if !strings.Contains(kept, test.message+"\n") || !strings.Contains(kept, "\n19999\n20000\n") || len(kept) != 4096 {
			t.Errorf("%s: kept %d bytes: %q", test.redirection, len(kept), kept)
		}
	}
}

func TestKeepOutputLetsAnotherUserOpenItsStreams(t *testing.T) {
	t.Parallel()
	const line = `$LOCK ` + asNobody + ` 'echo a >/dev/stdout && echo b >/dev/stderr' >/dev/null 2>&1`
	if seen := observe(t, clitest.StartServer(t), underCapture, line, nil); seen != "exit=0" {
		t.Errorf("got %q", seen)
	}
}

func TestJobsDoesNotBlameTheFlagForASilentFailure(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	runResult(t, c, "k", "--overdue", "1h", "--keep-output", "--", "false")
	wantOutcomes(c, "k", "failed 1")
	if text := c.Operate(c.Serving(), "jobs", "k").Stdout; !strings.Contains(text, "was kept: it printed nothing") {
		t.Errorf("got %s", text)
	}
}

func TestKeepOutputLeavesTheNoticeOfAKilledRun(t *testing.T) {
	t.Parallel()
	r := startRun(t, clitest.StartServer(t), "k", "--keep-output", "--", "sh", "-c", "echo pid=$$; exec sleep 600")
	pid := r.announced("pid")
	r.Kill()
	r.AwaitLog("run was killed")
	wantGone(t, "after the notice", pid)
}

// BenchmarkKeepOutput passes 1 GB to each kind of destination, in turn through cat and through run --keep-output.
// It reports the median speeds, including the start of the programs, and their ratio.
func BenchmarkKeepOutput(b *testing.B) {
	const size, source = 1e9, "dd if=/dev/zero bs=125000 count=8000 status=none"
	s := clitest.StartServer(b)
	file := filepath.Join(b.TempDir(), "output")
	for _, to := range []struct{ name, line string }{{"null", ">/dev/null"}, {"pipe", "| cat >/dev/null"}, {"file", `>"$1"`}} {
		speed := func(b *testing.B, line string) float64 {
			cmd := exec.Command("bash", "-o", "pipefail", "-c", line+" "+to.line, clitest.Binary, file)
			cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), s.Env()...), io.Discard, os.Stderr
			began := time.Now()
			if err := cmd.Run(); err != nil {
				b.Fatal(err)
			}
			took := time.Since(began)
			os.Remove(file)
			return size / 1e6 / took.Seconds()
		}
		b.Run(to.name, func(b *testing.B) {
			var ofCat, ofRun []float64
			for b.Loop() {
				ofCat = append(ofCat, speed(b, source+" | cat"))
				ofRun = append(ofRun, speed(b, `"$0" run k --keep-output -- `+source))
			}
			slices.Sort(ofCat)
			slices.Sort(ofRun)
			middle := len(ofCat) / 2
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ofCat[middle], "cat-MB/s")
			b.ReportMetric(ofRun[middle], "run-MB/s")
			b.ReportMetric(ofRun[middle]/ofCat[middle], "run/cat")
		})
	}
}
