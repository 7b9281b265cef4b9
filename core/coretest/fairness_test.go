package coretest

import (
	"testing"
	"time"
)

func TestTokensOrderTheGrantsThatArriveAtOneInstant(t *testing.T) {
	for _, c := range []struct {
		token  uint64 // of the first waiter; the second has 2
		delay  time.Duration
		isFair bool
	}{{1, 0, true}, {3, 0, false}, {1, time.Millisecond, false}} {
		first := Operation{Owner: 1, Wait: time.Second, Outcome: Granted, Token: c.token}
		first.call.seq, first.accepted.seq, first.end.seq, first.end.at = 1, 2, 6, c.delay
		second := Operation{Owner: 2, Wait: time.Second, Outcome: Granted, Token: 2}
		second.call.seq, second.accepted.seq, second.end.seq = 3, 4, 5
		if err := checkFairness([]Operation{first, second}); (err == nil) != c.isFair {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
