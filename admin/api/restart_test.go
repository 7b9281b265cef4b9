package api

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// Only one member gets a turn to restart. The next one gets it when the first has had time to drain.
func TestMembersTakeTurnsToRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		start := time.Now()
		for i, id := range []string{"n1", "n2"} {
			status, code := w.act("take-restart-turn", `{"id":"`+id+`","reason":"why"}`)
			if took := time.Since(start); status != http.StatusOK || took != time.Duration(i)*restartLease {
				t.Errorf("%s: got %d %s after %v", id, status, code, took)
			}
		}
		if status, code := w.act("take-restart-turn", `{"id":"n9","reason":"why"}`); status != http.StatusNotFound || code != "not_found" {
			t.Errorf("a node that is not a member: got %d %s", status, code)
		}
		time.Sleep(restartLease)

		// An operator who holds the lock postpones restarts.
		c, _ := w.session()
		w.service.Acquire(c, service.Acquire{Key: restartKey, Lease: time.Minute})
		if status, code := w.act("take-restart-turn", `{"id":"n1","reason":"why"}`); status != http.StatusConflict || code != "rejected" {
			t.Errorf("while the lock is held: got %d %s", status, code)
		}
	})
}
