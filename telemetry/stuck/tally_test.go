package stuck

import (
	"fmt"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestWhichClientsMayBeCopiesOfOneProgram(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"web-1 checkout", "web-2 checkout", true},
		{"ash scheduler", "birch scheduler", true},
		{"candidate-1", "candidate-2", true},
		{"10.0.0.1", "10.0.0.2", true},
		{"shop-blue-7d9f8b6c5d-x2k9p main.py", "shop-green-5c8b7d9f6d-q4z7w main.py", true},
		{"billing-7d9f8b6c5d-x2k9p main.py", "checkout-5c8b7d9f6d-q4z7w main.py", false},
		{"web-1 checkout", "web-1 recount", false},
		{"checkout", "recount", false},
	} {
		if got := areCopies(c.a, c.b); got != c.want {
			t.Errorf("%s and %s: got %v", c.a, c.b, got)
		}
	}
}

func TestStandbysDisplaceNoOtherProgram(t *testing.T) {
	all, holder := newTally(), lock.Holder{Name: "web-0 scheduler"}
	for token := range uint64(2 * maxHolds) {
		all.add(&timeout{hold: hold{"k", token}, holder: holder, waiter: lock.Holder{Name: "web-1 scheduler"}})
	}
	for i := range 2 * maxClients {
		for _, command := range []string{"scheduler", "checkout"} {
			waiter := lock.Holder{Name: fmt.Sprintf("web-%d %s", i, command)}
			all.add(&timeout{hold: hold{"k", 0}, holder: holder, waiter: waiter})
		}
	}

	counted := sumOf(all.others[hold{"k", 0}])
	if len(all.copies) != maxHolds || len(all.copies[hold{"k", 0}]) != maxClients || counted.count != 2*maxClients {
		t.Errorf("got %d holds with standbys, and %d timeouts of the other program", len(all.copies), counted.count)
	}
}

func TestADeadlineCountsButAStandbysExitDoesNot(t *testing.T) {
	d := New(nil)
	for _, stoodBy := range []bool{false, true} {
		d.Acquired(&service.AcquireEvent{
			Key: "k", Holder: lock.Holder{Name: "checkout"}, Result: service.AcquireCancelled, Wait: time.Hour,
			Cause:   service.WaitCause{Kind: service.CauseHolder, Token: 7, Holder: lock.Holder{Name: "recount"}},
			StoodBy: stoodBy,
		})
	}
	if got := d.tally.others[hold{"k", 7}]; len(got) != 1 || got[0].count != 1 || !got[0].hasCancels {
		t.Errorf("got %+v", got)
	}
}
