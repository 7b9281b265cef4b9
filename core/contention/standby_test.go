package contention

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// The profile charges an outage to the waiters that return after it, so it must know which of them are standbys.
func TestAWaiterThatReturnsAfterAFailoverStandsByOnlyBehindAnOldGrant(t *testing.T) {
	const now = time.Hour
	for age, want := range map[time.Duration]bool{5*time.Minute - time.Millisecond: false, 5 * time.Minute: true} {
		var l Ledger
		l.Begin(now)
		l.Return(now, &Returner{
			Key: "k", Began: now - time.Minute, Program: ProgramOf(lock.Holder{Name: "web-2 worker[2]"}), Patience: Unlimited,
			Behind: &lock.Grant{Holder: lock.Holder{Name: "web-1 worker[1]"}, Since: now - age},
		})
		b, _ := l.Collect(now)
		if len(b.Returns) != 1 || b.Returns[0].Standby != want {
			t.Errorf("behind a grant of %s: got %+v, want Standby %v", age, b.Returns, want)
		}
	}
}
