//go:build e2e

package runcmd

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
)

// A job that is stopped loses all its descendants, whatever their session.
func TestTimingRunStopsProcessesInOtherSessions(t *testing.T) {
	t.Parallel()
	const script = `setsid -f sh -c 'echo daemon=$$; exec sleep 100'; sh -c 'trap "" TERM; echo worker=$$; exec sleep 100'; :`
	for name, c := range map[string]struct {
		flag    string
		stop    func(*clitest.Server, *startedRun)
		exit    int
		message string
	}{
		"timeout":   {"--timeout=3s", func(*clitest.Server, *startedRun) {}, exitcode.RunTooLong, "timed out"},
		"lost lock": {"--lease=4s", func(s *clitest.Server, _ *startedRun) { s.Signal(unix.SIGKILL) }, exitcode.RunLost, "was lost"},
		"TERM":      {"--try", func(_ *clitest.Server, r *startedRun) { r.Signal(unix.SIGTERM) }, 143, "killed processes"},
		"kill -9":   {"--try", func(_ *clitest.Server, r *startedRun) { r.Signal(unix.SIGKILL) }, 137, `run was killed while it held "k"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wrapper := asNobody
			if os.Getuid() != 0 {
				wrapper = "setsid -w sh -c"
			}
			s := clitest.StartServer(t)
			r := startRun(t, s, append(strings.Fields("k --kill-after 300ms "+c.flag+" -- "+wrapper), script)...)
			pids := []int{r.announced("daemon"), r.announced("worker")}
			c.stop(s, r)
			if code := r.Wait(); code != c.exit {
				t.Errorf("exit code %d, want %d", code, c.exit)
			}
			r.AwaitLog(c.message)
			wantGone(t, "after the message", pids...)
		})
	}
}

// scriptCase is a shell line, and a pattern for what observe returns.
type scriptCase struct {
	name, line, want string
	act              func(*testing.T, int)
}

func superviseScripts(t *testing.T, s clitest.Service, all []scriptCase) {
	cases := make(overlapping, 4)
	defer cases.wait()
	for _, c := range all {
		cases.run(t, c.name, func(t *testing.T) {
			got := observe(t, s, "ticketing run KEY", c.line, c.act)
			if !regexp.MustCompile("^" + c.want + "$").MatchString(got) {
				t.Errorf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

// run neither cuts work short nor skips it without a message.
func TestRunSupervisesScripts(t *testing.T) {
	t.Parallel()
	s, other := clitest.StartServer(t), clitest.StartServer(t)
	term := toProcess(unix.SIGTERM)
	superviseScripts(t, s, []scriptCase{
		{"clean-up after TERM", `exec $LOCK -- sh -c 'handler; :'`, `exit=143 signals=TERM\|clean`, term},
		{"clean-up in another session", `exec $LOCK -- sh -c 'setsid -w handler; :'`, `exit=143 signals=TERM\|clean`, term},
		{"clean-up in a nested run", `exec $LOCK -- sh -c 'ticketing run $KEY-2 -- handler; :'`, `exit=143 signals=TERM\|clean`, term},
		{"the command decides how long it cleans up", `exec $LOCK --kill-after 1ms -- handler`, `exit=9 signals=TERM\|clean`, term},

		{"wait for children", `$LOCK --wait-children --kill-after 1ms -- sh -c '(sleep 0.5; ticketing acquire $KEY --lease 30s --try 2>/dev/null; echo $?) &'`, `exit=0 out=3`, nil},
		{"the timeout ends the wait", `$LOCK --wait-children --timeout 1s -- sh -c 'sleep 100 &'`, `exit=122 err=.*timed out.*`, nil},
		{"a possible daemon is named", `$LOCK --kill-after 300ms -- setsid -w sh -c '(await go; echo alive) &'; : >go`,
			`exit=0 out=alive err=ticketing run: processes continue without the lock: .*`, nil},

		{"same key", `$LOCK -- $LOCK -- echo ran`, `exit=124 err=.*nested lock.*`, nil},
		{"same key with a cooldown", `$LOCK --try --cooldown 1m -- $LOCK --try --cooldown 1m -- echo ran`, `exit=124 err=.*nested lock.*`, nil},
		{"same key around another", `$LOCK -- ticketing run $KEY-2 -- env -i bin/$LOCK --addr $TICKETING_ADDR -- /bin/echo ran`, `exit=124 err=.*nested lock.*`, nil},
		{"same key on another server", `$LOCK -- $LOCK --addr ` + other.Addr + ` -- echo ran`, `exit=0 out=ran`, nil},
		{"same key in a daemon after the job", `$LOCK -- setsid -f sh -c 'await go; $LOCK -- echo ran'; : >go`, `exit=0 out=ran`, nil},

		{"cooldown as long as the lease", `$LOCK --try --cooldown 15s -- true`, `exit=0`, nil},
	})
}

// These scripts must be ready before a short limit, or need run to recognize a signal to several processes.
func TestTimingRunSupervisesScripts(t *testing.T) {
	t.Parallel()
	term := toProcess(unix.SIGTERM)
	superviseScripts(t, clitest.StartServer(t), []scriptCase{
		{"clean-up after the timeout", `$LOCK --timeout 3s -- sh -c 'handler; :'`, `exit=122 err=.*timed out.* signals=TERM\|clean`, nil},
		{"TERM to run and the guard only", `exec $LOCK --kill-after 100ms -- handler`, `exit=9 signals=TERM\|clean`,
			func(t *testing.T, pid int) { term(t, childOf(t, pid)); term(t, pid) }},
		{"the caller's logger survives a timeout", `exec > >(sort >log); exec $LOCK --timeout 2s --kill-after 0s -- sh -c 'trap "" TERM; echo a; sleep 60'`,
			`exit=122 err=.*timed out.* log=a`, nil},
		{"TERM ends the wait", `exec $LOCK --wait-children -- sh -c '(sleep 2; handler) &'`, `exit=143 err=.*stopped processes.*handler\[.* signals=TERM\|clean`, term},
		{"a child is stopped and a daemon stays", `$LOCK --kill-after 1s -- sh -c 'setsid sh -c "await go; echo alive" & setsid -fw sh -c "trap \"\" TERM; exec sleep 100" &'; : >go`,
			`exit=0 out=alive err=.*left running: setsid\[\d+\], sleep\[\d+\]\|.*within 1s: sleep\[\d+\]\|.*`, nil},
	})
}

func TestRunExplainsItsWaitOnATerminal(t *testing.T) {
	t.Parallel()
	ts := onTerminal(t, clitest.StartServer(t), "sh", "-c", `trap : INT; ticketing run k --wait-children -- sh -c 'sleep 100 &'; echo code-$?`)
	ts.await("the command has ended; waiting for sleep[")
	ts.press(ctrlC)
	ts.await("left running: sleep[")
	ts.await("code-130")
}
