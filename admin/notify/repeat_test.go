package notify

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/core/replica"
)

func TestAnEndIsNotRepeatedOnceItsProblemHasReopened(t *testing.T) {
	inWorld(t, []config.Target{receiver("alerts", config.FormatAlertmanager)}, func(w *world) {
		count := func(d time.Duration) (firing, resolved int) {
			w.during(d)
			for _, a := range slices.Concat(decoded[[]alert](w, "alerts")...) {
				if a.EndsAt.After(time.Now()) {
					firing++
				} else {
					resolved++
				}
			}
			return firing, resolved
		}
		w.run("a", lock.Failed)
		count(time.Minute)
		w.run("a", lock.Succeeded)
		if firing, resolved := count(5 * time.Minute); firing > 0 || resolved < 5 {
			t.Fatalf("after the success: %d firing and %d resolved", firing, resolved)
		}
		w.run("a", lock.Failed)
		count(5 * time.Second)
		if firing, resolved := count(time.Hour); firing < 59 || resolved > 0 {
			t.Errorf("after the next failure: %d firing and %d resolved", firing, resolved)
		}
	})
}

func TestTheEndOfAnOutageIsRepeatedOnlyIfNoNodeCanBeReportingOne(t *testing.T) {
	open := map[string]*problem{clusterOutage.String(): {}}
	members := func(h replica.Health) []replica.MemberState { return []replica.MemberState{{Health: h}} }
	follower := node.State{ID: "a", Leader: replica.Member{ID: "b"}}
	for name, c := range map[string]struct {
		view         view
		own, cluster map[string]*problem
		want         bool
	}{
		"leader":           {view: view{leads: true, members: members(replica.Healthy)}},
		"follower":         {view: view{state: follower}},
		"no leader":        {want: true},
		"a node is away":   {view: view{leads: true, members: members(replica.Unreachable)}, want: true},
		"its own report":   {view: view{leads: true}, own: open, want: true},
		"the leader's one": {view: view{state: follower}, cluster: open, want: true},
	} {
		var s sender
		s.own.Open, s.cluster.Open = c.own, c.cluster
		if s.mayBeOpenElsewhere(clusterOutage, &c.view) != c.want || s.mayBeOpenElsewhere(subject{topicJob, "a"}, &c.view) {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

// A team's receiver gets no alert about its own failure, so only a repeat can show that it works again.
func TestAnEndIsRepeatedUntilAlertmanagerIsBack(t *testing.T) {
	inWorld(t, []config.Target{receiver("alerts", config.FormatAlertmanager, "billing/")}, func(w *world) {
		w.run("billing/a", lock.Failed)
		w.during(time.Minute)
		w.run("billing/a", lock.Succeeded)
		w.during(time.Minute)
		w.status["alerts"] = http.StatusBadGateway
		w.during(2 * endRepeatTime)

		w.status["alerts"] = http.StatusOK
		w.during(2 * repeatInterval)
		got := slices.Concat(decoded[[]alert](w, "alerts")...)
		if len(got) != 1 || got[0].EndsAt.After(time.Now()) {
			t.Errorf("got %+v, want the end once", got)
		}
		if err := w.nodes["a"].LastError(); err != nil {
			t.Errorf("the receiver still counts as failing: %v", err)
		}
		w.during(time.Hour)
		if len(w.requests) > 0 {
			t.Errorf("got %d further requests", len(w.requests))
		}
	})
}
