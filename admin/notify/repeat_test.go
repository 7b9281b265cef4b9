package notify

import (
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
