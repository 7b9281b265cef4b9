//go:build e2e

package runcmd

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The values of $LOCK that must not differ from a command that runs alone.
const (
	alone          = "env"
	underWatch     = "ticketing run KEY --watch-only --"
	underKeptWatch = "ticketing run KEY --watch-only --keep-output --"
)

// watchCase is a shell line, and what observe returns for it.
type watchCase struct {
	name, line, want string
	act              func(*testing.T, int)
	captured         bool // also with --keep-output
}

func compareWithAlone(t *testing.T, all []watchCase) {
	s := clitest.StartServer(t)
	cases := make(overlapping, 4)
	defer cases.wait()
	for _, c := range all {
		cases.run(t, c.name, func(t *testing.T) {
			locks := []string{alone, underWatch}
			if c.captured {
				locks = append(locks, underKeptWatch)
			}
			for _, lock := range locks {
				if got := observe(t, s, lock, c.line, c.act); got != c.want {
					t.Errorf("%s\n got %q\nwant %q", lock, got, c.want)
				}
			}
		})
	}
}

func TestAWatchedCommandBehavesAsAlone(t *testing.T) {
	t.Parallel()
	compareWithAlone(t, []watchCase{
		{name: "streams and exit code", line: `echo a | $LOCK sh -c 'cat; echo b >&2; exit 7'`, want: "exit=7 out=a err=b", captured: true},
		{name: "more descriptors", line: `$LOCK sh -c 'cat <&3 >&9' 3<<<a 9>nine`, want: "exit=0 nine=a", captured: true},
		{name: "unread input stays", line: `seq 2 | while read x; do $LOCK echo $x; done`, want: "exit=0 out=1|2"},
		{name: "reader exits early", line: `set -o pipefail; $LOCK yes | head -1`, want: "exit=141 out=y", captured: true},
		{name: "slow reader", line: `$LOCK seq 50000 | { sleep 0.5; tail -1; }`, want: "exit=0 out=50000", captured: true},
		{name: "full disk", line: `$LOCK sh -c 'seq 200000; seq 9; echo done >&3; exit 1' 3>&1 >/dev/full 2>/dev/null`, want: "exit=1 out=done", captured: true},
		{name: "script without a first line", line: `$LOCK bare a`, want: "exit=0 out=bare a"},
		{name: "no PATH", line: `export -n PATH; $LOCK echo a`, want: "exit=0 out=a"},
		{name: "unknown command", line: `$LOCK nowhere 2>/dev/null`, want: "exit=127"},
		{name: "unknown interpreter", line: `$LOCK crlf 2>/dev/null`, want: "exit=127"},
		{name: "not executable", line: `: >bin/text; $LOCK bin/text 2>/dev/null`, want: "exit=126"},
		{name: "process group", line: `$LOCK sh -c "[ \$(cut -d' ' -f5 /proc/self/stat) = $$ ]"; echo $?`, want: "exit=0 out=0"},
		{name: "child outlives it", line: `$LOCK sh -c '(await go; echo child) &'; echo first; : >go`, want: "exit=0 out=first|child", captured: true},
		{name: "KILL to run", line: `exec 2>/dev/null; $LOCK sh -c '(: >up; await go; echo continued) & wait' & await up; kill -9 $!; wait; : >go`,
			want: "exit=0 out=continued", captured: true},
		{name: "nohup", line: `nohup $LOCK sh -c 'kill -HUP $$; echo alive'`, want: "exit=0 out=alive"},
		{name: "TERM to run", line: `exec $LOCK handler`, act: toProcess(unix.SIGTERM), want: "exit=9 signals=TERM|clean"},
		{name: "USR1 to run", line: `exec $LOCK handler`, act: toProcess(unix.SIGUSR1), want: "exit=9 signals=USR1|clean"},
		{name: "TERM to a group that it has left", line: `exec $LOCK timeout 60 sh -c ': >up; exec sleep 60'`, act: toGroup(unix.SIGTERM), want: "exit=143"},
	})
}

// run forwards a second copy of a signal if the witness is late. As process 1, it prints a line if the server is late.
func TestTimingAWatchedCommandBehavesAsAlone(t *testing.T) {
	t.Parallel()
	compareWithAlone(t, []watchCase{
		{name: "TERM to the group", line: `exec $LOCK handler`, act: toGroup(unix.SIGTERM), want: "exit=9 signals=TERM|clean", captured: true},
		{name: "USR1 to the group", line: `exec $LOCK handler`, act: toGroup(unix.SIGUSR1), want: "exit=9 signals=USR1|clean"},
		{name: "service manager", line: `exec $LOCK handler`, act: stopService, want: "exit=9 signals=TERM|clean", captured: true},
		{name: "process 1", line: inContainer + ` $LOCK sh -c 'echo a; exit 3'`, want: "exit=3 out=a"},
	})
}

func TestAWatchedRunDiesOfTheSignalOfItsCommand(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for _, sig := range []syscall.Signal{unix.SIGTERM, unix.SIGQUIT, unix.SIGSEGV, unix.SIGUSR1, unix.SIGPIPE, unix.SIGKILL} {
		key := fmt.Sprint("k", int(sig))
		script := fmt.Sprintf("ulimit -c 0; kill -%d $$", sig)
		cmd := asUnderCron(c, key, "--watch-only", "--overdue", "1h", "--", "sh", "-c", script)
		out, _ := cmd.CombinedOutput()
		status := cmd.ProcessState.Sys().(syscall.WaitStatus)
		if status.Signal() != sig || status.CoreDump() || len(out) > 0 {
			t.Errorf("%s: %s: %s", sig, cmd.ProcessState, out)
		}
		wantOutcomes(c, key, fmt.Sprint("signalled ", int(sig)))
	}
}

func TestTimingAWatchedCommandKeepsTheTerminal(t *testing.T) {
	t.Parallel()
	s := clitest.StartServer(t)
	ts := onTerminal(t, s, "bash", "--norc", "-i")
	// The command counts its INTs. A forwarded copy would arrive during the sleep.
	ts.press(`ticketing run k --watch-only -- sh -c 'trap "n=\$((n+1))" INT; echo pid=$$ ready-$((1)); read x; echo got-$x; ` +
		`until [ $n ]; do sleep 0.05; done; sleep 1; echo count-$n; exit 3'` + "\n")
	ts.await("ready-1")
	pid := ts.announcedPID()
	ts.press(ctrlZ)
	ts.await("Stopped")
	// Bash only knows that the wrapper has stopped. Until the command stops too, it can read keys that are meant for bash.
	testenv.Await(t, "the command has stopped", func() bool { return strings.HasPrefix(processField(pid, "State"), "T") })
	ts.press("fg; echo code-$?\na\n")
	ts.await("got-a")
	ts.press(ctrlC)
	ts.await("count-1")
	ts.await("code-3")
}

// announcedPID returns the process ID that a command has printed as "pid=123".
func (ts *terminalSession) announcedPID() int {
	ts.t.Helper()
	ts.mu.Lock()
	defer ts.mu.Unlock()
	announcement := regexp.MustCompile(`pid=\d+`).FindString(ts.seen)
	pid, err := strconv.Atoi(strings.TrimPrefix(announcement, "pid="))
	if err != nil {
		ts.t.Fatalf("no process ID on the screen, which shows %q", ts.seen)
	}
	return pid
}

func TestTimingATimeoutEndsOnlyTheDescendantsOfAWatchedCommand(t *testing.T) {
	t.Parallel()
	// The caller leaves a logger to run, and has a process of its own in the group. The job has an orphan, a daemon and
	// a child that ignores TERM. Each of these would keep the output open.
	const line = `(await go; echo caller >&2) & (exec > >(sort >log); exec ticketing run $KEY --watch-only --timeout 2s --kill-after 100ms -- ` +
		`sh -c 'echo logged; exec >&3; (sleep 600 &); setsid sleep 600 & trap "" TERM; sleep 600' 2>/dev/null) 3>&1; echo $?; : >go`
	if seen, want := observe(t, clitest.StartServer(t), "", line, nil), "exit=0 out=122 err=caller log=logged"; seen != want {
		t.Errorf("got %q, want %q", seen, want)
	}
}

func TestAStopEndsAWatchedCommand(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	for i, test := range []struct {
		flag, outcome string
		code          int
	}{
		{"--finishes-on-term=false", "interrupted 0", exitcode.RunTooLong},
		{"--finishes-on-term", "succeeded 0", 0},
	} {
		key := fmt.Sprint("k", i)
		r := startRun(t, c, key, "--watch-only", "--lease=20s", "--overdue", "1h", test.flag, "--", "sh", "-c", stopsCleanly)
		pid := r.announced("pid")
		testenv.Await(t, "the run", func() bool { return len(recordedRuns(c, key)) > 0 })
		number, _ := strconv.Atoi(recordedRuns(c, key)[0].Token)
		stopJob(c, key, number)
		if code := r.Wait(); code != test.code {
			t.Errorf("%s: exit code %d: %s", test.flag, code, r.Log())
		}
		wantGone(t, "after run", pid)
		wantOutcomes(c, key, test.outcome)
	}
}

func TestSuccessCodesCountAsASuccessAndStayTheExitCode(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 1, 0)
	cases := make(overlapping, 4)
	defer cases.wait()
	for i, test := range []struct{ name, line, seen, outcome string }{
		{"listed", `-- sh -c 'exit 24'`, "exit=24", "succeeded 24"},
		{"not listed", `-- sh -c 'exit 2'`, "exit=2", "failed 2"},
		{"a signal is no exit code", `-- sh -c 'kill -USR1 $$'`, "exit=138", "signalled 10"},
		{"lost output", `--keep-output -- sh -c 'echo a; exit 24' >/dev/full`, "exit=1", "failed 1"},
		{"interrupted", `-- sh -c "$FINISH" & await up; kill $!; wait $!`, "exit=24", "interrupted 15"},
		{"finished", `--finishes-on-term -- sh -c "$FINISH" & await up; kill $!; wait $!`, "exit=24", "succeeded 24"},
	} {
		for _, mode := range []string{"", "--watch-only"} {
			cases.run(t, test.name+" "+mode, func(t *testing.T) {
				key := fmt.Sprint("k", i, mode)
				const start = `exec 2>/dev/null; FINISH='trap "exit 24" TERM; : >up; while sleep 0.05; do :; done'; `
				line := fmt.Sprintf("%sticketing run %s --overdue 1h --success-codes 1,24,138 %s %s; exit $?", start, key, mode, test.line)
				if seen := observe(t, c, "", line, nil); seen != test.seen {
					t.Errorf("got %q, want %q", seen, test.seen)
				}
				wantOutcomes(c, key, test.outcome)
			})
		}
	}
}
