package contention

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The profile charges an outage to the waiters that return after it, so it must know which of them are standbys.
func TestAWaiterThatReturnsAfterAFailoverStandsByOnlyIfItSaysSo(t *testing.T) {
	const now = time.Hour
	for patience, want := range map[Patience]bool{Limited: false, Standby: true} {
		var l Ledger
		l.Begin(now)
		l.Return(now, &Returner{
			Key: "k", Began: now - time.Minute, Program: ProgramOf(lock.Holder{Name: "web-2 worker[2]"}), Patience: patience,
			Behind: &lock.Grant{Holder: lock.Holder{Name: "web-1 worker[1]"}, Since: time.Minute},
		})
		b, _ := l.Collect(now)
		if len(b.Returns) != 1 || b.Returns[0].Standby != want {
			t.Errorf("patience %d: got %+v, want Standby %v", patience, b.Returns, want)
		}
	}
}
