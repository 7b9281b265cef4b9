package listing

import (
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestAMissingRunNamesOnlyAHostThatRanTheJobBefore(t *testing.T) {
	first := lock.Run{Token: 1, Holder: "db1 backup", Start: atSecond(100).Duration()}
	second := lock.Run{Token: 2, Holder: "db2 backup", Start: atSecond(300).Duration()}
	j := &jobs.Status{Job: &lock.Job{Key: "backup", Runs: []lock.Run{first, second}}}
	e := Evidence{past: newHour()}
	for at, want := range map[int]string{50: "", 200: "db1 backup", 400: "db2 backup"} {
		if got := e.missingCall(j, atSecond(at), atSecond(at+10)).Client; got != want {
			t.Errorf("at %d: got %q, want %q", at, got, want)
		}
	}
}
