package coretest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Many waiters return after an outage, and are granted in another order than they asked.
func TestModelDecidesALongQueue(t *testing.T) {
	for _, repeats := range []bool{false, true} {
		var h *History
		synctest.Test(t, func(*testing.T) {
			h = NewHistory()
			waiters := make([]Operation, 64)
			for i := range waiters {
				waiters[i].Lease = time.Second
				h.Begin(&waiters[i])
			}
			time.Sleep(time.Minute)
			for i := range waiters {
				token := uint64(i + 1)
				if repeats {
					token = min(token, 63)
				}
				h.End(&waiters[len(waiters)-1-i], Granted, token)
				release := &Operation{Token: token}
				h.Begin(release)
				h.End(release, Released, token)
			}
		})
		if err := CheckModel(h.Operations()); (err != nil) != repeats || repeats && !strings.Contains(err.Error(), "not linearizable") {
			t.Errorf("repeated token %t: got %v", repeats, err)
		}
	}
}
