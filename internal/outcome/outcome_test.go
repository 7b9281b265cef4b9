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
