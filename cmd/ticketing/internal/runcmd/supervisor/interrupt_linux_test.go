package supervisor

import (
	"syscall"
	"testing"
	"time"
)

// A service manager signals all processes, and the command can exit with 0 before run gets its own signal. If that
// counted as a success, no other host would finish the work.
func TestASignalShortlyAfterTheEndOfTheCommandInterruptsTheRun(t *testing.T) {
	for name, test := range map[string]struct {
		exitedAt time.Duration
		want     syscall.Signal
	}{
		"running":    {0, syscall.SIGTERM},
		"just ended": {bootTime() + time.Hour, syscall.SIGTERM}, // in the future, so that a stall can't fail the test
		"long ended": {bootTime() - 2*broadcastWindow, 0},
	} {
		a := attempt{Job: new(Job), exitedAt: test.exitedAt}
		a.noteInterrupt(syscall.SIGTERM)
		if a.end.Interrupt != test.want {
			t.Errorf("%s: got the signal %d, want %d", name, a.end.Interrupt, test.want)
		}
	}
}
