//go:build e2e

package runcmd

import (
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// A run that wakes up after another client has got its lock reports the pause. That is a possible overlap only if
// the guard was frozen too, so that the command outlived the lease.
func TestTimingAFrozenRunReportsAnOverlapOnlyIfItsCommandOutlivedTheLease(t *testing.T) {
	t.Parallel()
	var cases sync.WaitGroup // they only wait, so they don't take turns for the processors
	for name, c := range map[string]struct{ freezesAll, wakesCommandFirst bool }{
		"only run":           {},
		"all, run first":     {freezesAll: true},
		"all, command first": {freezesAll: true, wakesCommandFirst: true},
	} {
		cases.Go(func() { t.Run(name, func(t *testing.T) { freezeRun(t, c.freezesAll, c.wakesCommandFirst) }) })
	}
	cases.Wait()
}

// freezeRun freezes a run until another client has its lock, and checks what it then reports.
func freezeRun(t *testing.T, freezesAll, wakesCommandFirst bool) {
	s, admin := clitest.ConsoleServer(t)
	// With this lease, the guard has a whole second to kill the command in time.
	r := startRun(t, s, "k", "--lease", "20s", "--", "sh", "-c",
		`trap 'echo command=$$; exec sleep 600' WINCH; echo began; while :; do sleep 0.05; done`)
	r.AwaitStdout("began")
	r.Signal(unix.SIGWINCH) // run passes it on only after the guard has reported the command's start
	others := []int{r.announced("command"), r.guard()}
	signalOthers := func(signal unix.Signal) {
		for _, pid := range others {
			unix.Kill(pid, signal)
		}
	}
	r.Signal(unix.SIGSTOP)
	if freezesAll {
		signalOthers(unix.SIGSTOP)
	}
	clitest.AcquireToken(t, s.Env(), "k", "--wait", "60s")
	if wakesCommandFirst {
		signalOthers(unix.SIGCONT)
	}
	r.Signal(unix.SIGCONT)
	if code := r.Wait(); code != exitcode.RunLost {
		t.Errorf("exit code %d, want %d", code, exitcode.RunLost)
	}
	r.AwaitLog("was suspended or overloaded for at least ")
	if freezesAll {
		r.AwaitLog("Check the work.")
	}

	var history string
	testenv.Await(t, "the pause in the history", func() bool {
		history = clitest.Run(t, admin, "history", "k", "--json").Stdout
		return strings.Contains(history, `"stalled"`)
	})
	hasOverlap, isInTime := strings.Contains(history, `"overlap"`), strings.Contains(history, `"in_time"`)
	if hasOverlap != freezesAll || isInTime == freezesAll {
		t.Errorf("got the history %s", history)
	}
}
