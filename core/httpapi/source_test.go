package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

func TestSourceAndErrorMarkReachTheLeaderButNoClient(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for i, c := range []struct{ header, want, errored string }{
			{"orders.py:42", "orders.py:42", "true"},
			{"gr%C3%BC%0A%FF+.py%3A1", "grü??+.py:1", "false"},
			{"grü.py:1", "grü.py:1", "perhaps"},
			{"100%.py:1", "", ""},
			{strings.Repeat("a", 999) + ".py:1", strings.Repeat("a", wire.MaxSource-5) + ".py:1", ""},
		} {
			grant := fmt.Sprintf(`{"key": "k", "token": "%d"}`, i+1)
			n.claim(i, longLease).want(200)
			n.post("renew", grant, "Ticketing-Source", c.header).want(200)
			holders := fmt.Sprint(n.post("holders", `{"key": "k"}`).want(200))
			if strings.Contains(holders, ".py") {
				t.Errorf("a client sees the source: %s", holders)
			}
			n.post("release", grant, "Ticketing-Errored", c.errored).want(200)
			last, _ := n.releases.Load("k")
			got := last.(service.ReleaseEvent)
			if got.Source != c.want || got.Errored != (c.errored == "true") {
				t.Errorf("case %d: got %q and %v", i, got.Source, got.Errored)
			}
		}
	})
}

func TestAReleaseTellsTheLeaderWhyItsLockWasLost(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for i, c := range []struct {
			loss, millis string
			want         wire.Loss
			wantTime     time.Duration
		}{
			{"maximum", "8640000000", wire.LossMaximum, 100 * 24 * time.Hour},
			{"no_answer", "1", wire.LossNoAnswer, time.Millisecond},
			{"stalled", "-1", wire.LossStalled, 0},
			{"eclipse", "", 0, 0},
		} {
			n.claim(i, longLease).want(200)
			body := fmt.Sprintf(`{"key": "k", "token": "%d", "name": "web-3"}`, i+1)
			n.post("release", body, "Ticketing-Gave-Up", "true", "Ticketing-Loss", c.loss, "Ticketing-Loss-Ms", c.millis).want(200)
			last, _ := n.releases.Load("k")
			got := last.(service.ReleaseEvent).Late
			if got.Loss != c.want || got.LossTime != c.wantTime {
				t.Errorf("case %d: got %+v", i, got)
			}
			n.post("release", body, "Ticketing-Gave-Up", "true").want(200, "released=true") // a retry
		}
	})
}

func TestAReleaseTellsTheLeaderThatItsLockWasGivenUp(t *testing.T) {
	anywhere(t, func(t *testing.T, n *testNode) {
		for i, c := range []struct {
			gaveUp, idle string
			want         time.Duration
		}{
			{"true", "2000", 2 * time.Second},
			{"perhaps", "-2000", 0},
			{"true", "99999999999999999999", 0},
		} {
			n.claim(i, longLease).want(200)
			n.post("release", fmt.Sprintf(`{"key": "k", "token": "%d"}`, i+1), "Ticketing-Gave-Up", c.gaveUp, "Ticketing-Idle-Ms", c.idle).want(200)
			last, _ := n.releases.Load("k")
			got := last.(service.ReleaseEvent)
			if got.Late.LostLock() != (c.gaveUp == "true") || got.Idle != c.want {
				t.Errorf("case %d: got %+v", i, got)
			}
		}
	})
}
