package outcome

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

func TestEachWordHasOneMeaning(t *testing.T) {
	for name, test := range map[string]struct {
		event   service.AcquireEvent
		want    Kind
		hasWait bool
	}{
		"a grant":                       {service.AcquireEvent{Result: service.AcquireGranted}, Granted, true},
		"a standby takes over":          {service.AcquireEvent{Result: service.AcquireGranted, StoodBy: true}, Granted, false},
		"a standby's wait ends":         {service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Hour, StoodBy: true}, StoodBy, false},
		"a try":                         {service.AcquireEvent{Result: service.AcquireTimedOut}, FailedTry, false},
		"a job's try":                   {service.AcquireEvent{Result: service.AcquireTimedOut, Job: true}, JobTry, false},
		"a short wait":                  {service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Millisecond}, Timeout, true},
		"a job's wait":                  {service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Hour, Job: true}, Timeout, true},
		"an abandoned try":              {service.AcquireEvent{Result: service.AcquireGone}, Cancelled, true},
		"a closed connection":           {service.AcquireEvent{Result: service.AcquireGone, Wait: time.Hour}, Cancelled, true},
		"a paused job":                  {service.AcquireEvent{Result: service.AcquirePaused, Job: true}, Skipped, false},
		"a result that the server lost": {service.AcquireEvent{Result: service.AcquireUnknown}, Rejected, false},
		"a failover":                    {service.AcquireEvent{Result: service.AcquireInterrupted}, Continued, false},
	} {
		if got := Of(&test.event); got != test.want || got.HasWait(&test.event) != test.hasWait {
			t.Errorf("%s: got kind %d, with a wait: %v", name, got, got.HasWait(&test.event))
		}
	}
}

func TestATimeoutIsNotATry(t *testing.T) {
	for kind, want := range map[Kind]bool{FailedTry: true, JobTry: true, Timeout: false} {
		if got := kind.IsTry(); got != want {
			t.Errorf("kind %d: got %v", kind, got)
		}
	}
}

func TestAWaitLeavesOutCommitsAndConnecting(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		cause        service.WaitCause
		waited, want time.Duration
	}{
		"behind a holder":       {service.WaitCause{Kind: service.CauseHolder}, 30 * ms, 20 * ms},
		"behind commits":        {service.WaitCause{Kind: service.CauseCommit, Explains: 25 * ms}, 30 * ms, 5 * ms},
		"short and unexplained": {service.WaitCause{}, 109 * ms, 0},
		"long and unexplained":  {service.WaitCause{}, 110 * ms, 100 * ms},
	} {
		if got := Wait(&service.AcquireEvent{Cause: test.cause, Waited: test.waited, Commit: 10 * ms}); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
