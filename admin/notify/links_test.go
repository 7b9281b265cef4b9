package notify

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
)

func TestEachNodeKeepsTheRunOfAnOpenIncident(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		const key = "a&b=c+d"
		w.start("b")
		want := []runs.ID{{Key: key, Token: w.run(key, lock.Failed).LastFailure.Token}}
		open.want(w, 10*time.Minute, "failed")
		for id, n := range w.nodes {
			if got := *n.kept.Load(); !slices.Equal(got, want) {
				t.Errorf("node %s keeps %v, want %v", id, got, want)
			}
		}

		w.kill("b")
		if got := SavedLinks(filepath.Join(w.dir, "b-"), w.settings.Receivers); !slices.Equal(got, want) {
			t.Errorf("after a restart: got %v, want %v", got, want)
		}

		w.run(key, lock.Succeeded)
		open.want(w, 10*time.Minute)
		if got := *w.nodes["a"].kept.Load(); len(got) > 0 {
			t.Errorf("after the incident: got %v", got)
		}
	})
}

func TestAProblemKeepsItsFirstAndItsNewestRuns(t *testing.T) {
	l := ledger{Open: map[string]*problem{}}
	report := func(topic topic, page string) {
		l.record(&event{Subject: subject{topic, "k"}, Phase: opens, Page: page}, true)
	}
	for token := 1; token <= 20; token++ {
		report(topicJob, runPage("k", fmt.Sprint(token)))
		report(topicJob, runPage("k", fmt.Sprint(token)))
	}
	report(topicSlow, runPage("k", "30"))
	report(topicSlow, "job?key=k")
	if got := fmt.Sprint(l.linkedRuns()); got != "[{k 1} {k 17} {k 18} {k 19} {k 20} {k 30}]" {
		t.Errorf("got %s", got)
	}
}

func TestAnIncidentLinksToEachNode(t *testing.T) {
	cfg := config.Default()
	cfg.Admin.Listen, cfg.Cluster.NodeID = "0.0.0.0:5280", "a"
	cfg.Cluster.Members = []config.Member{{ID: "a", Admin: "a.example:5280"}, {ID: "b", Admin: "b.example:5280"}, {ID: "c"}}
	withPager(t, func(w *world, _ incidents) {
		w.settings.Origin = OriginOf(&cfg)
		w.reload()
		w.beginDeadlock()
		w.during(time.Minute)
		const want = "[{http://a.example:5280/#/} {http://b.example:5280/#/} {http://a.example:5280/manual/topic/deadlock}]"
		if got := fmt.Sprint(decoded[pagerEvent](w, "pager")[0].Links); got != want {
			t.Errorf("got %s", got)
		}
	})

	cfg.Admin.Cert = "admin.pem"
	if got := fmt.Sprint(otherConsoles(&cfg)); got != "[{b https://b.example:5280}]" {
		t.Errorf("with TLS: got %s", got)
	}

	cfg.Admin.PublicURL = "https://locks.example"
	if got := OriginOf(&cfg).Others; got != nil {
		t.Errorf("behind one address: got %v", got)
	}
}
