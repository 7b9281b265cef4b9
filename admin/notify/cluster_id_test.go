package notify

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// The members of a cluster of Alertmanagers are separate receivers.
var allPagers = []config.Target{
	receiver("pager", config.FormatPagerDuty), receiver("alerts", config.FormatAlertmanager), receiver("alerts2", config.FormatAlertmanager),
}

// incident is what the pagers recognize a problem by.
type incident struct {
	key    string
	labels map[string]string
}

func (i incident) equal(other incident) bool {
	return i.key == other.key && maps.Equal(i.labels, other.labels)
}

// lastIncident lets time pass, and returns the problem of the pagers' last requests, which must have an action.
func (w *world) lastIncident(action string) incident {
	w.t.Helper()
	w.during(20 * time.Second)
	events := decoded[pagerEvent](w, "pager")
	alerts, copies := slices.Concat(decoded[[]alert](w, "alerts")...), slices.Concat(decoded[[]alert](w, "alerts2")...)
	isRepeat := func(a alert) bool { return slices.Contains(w.knownAlerts, fmt.Sprint(a)) }
	alerts, copies = slices.DeleteFunc(alerts, isRepeat), slices.DeleteFunc(copies, isRepeat)
	for _, a := range alerts {
		w.knownAlerts = append(w.knownAlerts, fmt.Sprint(a))
	}
	if len(events) == 0 || len(alerts) == 0 || len(copies) == 0 || events[len(events)-1].Action != action {
		w.t.Fatalf("want a %s, got %q", action, w.requests)
	}
	found := incident{events[len(events)-1].DedupKey, alerts[len(alerts)-1].Labels}
	if labels := copies[len(copies)-1].Labels; !maps.Equal(labels, found.labels) {
		w.t.Errorf("two Alertmanagers got %v and %v", found.labels, labels)
	}
	return found
}

func (w *world) beginDeadlock() {
	w.health = apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{
		{Name: "deadlock/7", Topic: explain.Deadlock, Message: "deadlock", Hint: "End it."},
	}}
}

func (w *world) openIncident() incident {
	w.t.Helper()
	w.beginDeadlock()
	return w.lastIncident("trigger")
}

func (w *world) closeIncident(open incident) {
	w.t.Helper()
	w.health = apitypes.Health{State: apitypes.StateHealthy}
	if closed := w.lastIncident("resolve"); !closed.equal(open) {
		w.t.Errorf("%v doesn't close %v", closed, open)
	}
}

func TestClustersWithOneNameShareNoIncident(t *testing.T) {
	var seen []incident
	for name, identity := range map[string]lock.Identity{
		"production":               {Origin: 1, Life: 1, Generation: 1},
		"restored from its backup": {Origin: 1, Life: 2, Generation: 2},
		"in memory":                {},
		"not finalized":            {},
	} {
		inWorld(t, allPagers, func(w *world) {
			w.identity = identity
			got := w.openIncident()
			shares := func(other incident) bool { return got.key == other.key || maps.Equal(got.labels, other.labels) }
			if slices.ContainsFunc(seen, shares) || got.labels["cluster"] != "orders" {
				t.Errorf("%s: got %v, after %v", name, got, seen)
			}
			seen = append(seen, got)
		})
	}
}

func TestAnIncidentClosesAfterTheClustersIDHasChanged(t *testing.T) {
	inWorld(t, allPagers, func(w *world) {
		w.identity = lock.Identity{}
		w.start("b")
		for _, change := range []func(){
			func() { w.kill("a"); w.start("a") },
			func() { w.leader = "b" },
			func() { w.identity.Life = 1 }, // upgrade finalize
			func() { w.identity.Life = 2 }, // a restore
		} {
			open := w.openIncident()
			change()
			w.closeIncident(open)
		}
	})
}

func TestTheOutageOfARemovedNodeClosesWithTheIDThatItKnew(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		w.start("b")
		open.want(w, time.Minute)
		w.leader = ""
		w.during(0)
		w.kill("a")
		open.want(w, time.Minute, "critical")
		w.kill("b")
		w.identity.Life++ // a recovery
		w.leader = "a"
		w.start("a")
		w.during(time.Second)
		delete(w.nodes, "b")
		open.want(w, 5*time.Minute)
	})
}

// Version 0.3.0 has written the files in testdata, for a job that this cluster has forgotten.
func TestIncidentsOfAReleaseCloseAfterAnUpgrade(t *testing.T) {
	released := incident{
		"ticketing-4bc98ab4fb50f5a52d4c46083b53911d",
		map[string]string{"alertname": "TicketingJobProblem", "cluster": "locks", "key": "backup", "prefix": "*", "severity": "warning"},
	}
	inWorld(t, allPagers, func(w *world) {
		w.kill("a")
		for name, recorded := range map[string]string{"pager": "pager", "alerts": "alerts", "alerts2": "alerts"} {
			data, err := os.ReadFile("testdata/0.3.0/notified-" + recorded + ".json")
			if err == nil {
				err = os.WriteFile(filepath.Join(w.dir, "a-"+name), data, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		w.nodes["b"] = nil
		w.start("a")
		w.closeIncident(released)
		if open := w.openIncident(); open.labels["cluster_id"] == "" {
			t.Errorf("after the upgrade: got %v", open)
		}
	})
}

func TestAnOutageIsOneIncidentWithoutAnIdentity(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.identity = lock.Identity{}
		c.pass(time.Minute)
		c.kill("a")
		c.start("a") // with another random ID
		c.pass(time.Minute)
		c.stopServing()
		c.pass(39 * time.Second)
		c.serve("b")
		c.pass(aWhile)
		c.wantIncidents("has had no leader since")
	})
}
