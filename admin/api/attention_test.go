package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// The bounds that the attention promises.
const (
	maxConcerns   = 5
	maxIncidents  = 100
	itemsPerTurn  = 3
	longQueueWait = 10 * time.Second
)

// inCalmWorld runs a test in fake time, with a server that has no problem.
func inCalmWorld(t *testing.T, test func(t *testing.T, w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.node.state.ID = "n2" // so no other member has a problem
		test(t, w)
	})
}

func (w *world) attention() *apitypes.Attention {
	var o apitypes.Overview
	w.get("/overview", &o)
	return o.Attention
}

// wantItems compares the label and the key of each item.
func (w *world) wantItems(f *apitypes.Attention, want ...string) {
	w.t.Helper()
	var got []string
	for _, c := range f.Items {
		got = append(got, strings.TrimSpace(c.Label+" "+c.Key))
	}
	if !slices.Equal(got, want) || (f.AllClear != "") != (len(want) == 0) {
		w.t.Fatalf("got %q and %q, want %q", got, f.AllClear, want)
	}
}

func (w *world) client(name string) *service.Session { return w.sessionOf(name, "10.0.0.9:4711") }

func TestAttentionNamesEachCauseOnceAndTheWorstFirst(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.runJob("fine", lock.Succeeded)
		w.wantItems(w.attention())

		w.acquireWithOptions(w.client("api-1 reindex[7]"), "stock", wire.Options{Stoppable: true})
		for range 29 {
			w.acquire(w.client("api-1 checkout[8]"), "stock", time.Minute)
		}
		time.Sleep(longQueueWait - time.Second)
		w.wantItems(w.attention())

		w.runJob("pay&roll", lock.Failed)
		for _, name := range []string{"db-1 backup[1]", "db-2 backup[2]", "db-3 restore[3]"} {
			w.acquireWithOptions(w.client(name), "backup", wire.Options{Overdue: time.Hour, WarnAfter: time.Second, Stoppable: true})
		}
		w.deadlock("a", "b")
		w.api.WebhookError = func() error { return errDisk }
		time.Sleep(13 * time.Second)

		f := w.attention()
		w.wantItems(f, "deadlock", "slow backup", "failing pay&roll", "29 waiting stock", "warning")
		deadlock, slow, failing, queue := f.Items[0], f.Items[1], f.Items[2], f.Items[3]
		if deadlock.Stop != nil || deadlock.Links[0].Text != "Show the lock to release" {
			t.Errorf("no holder of the deadlock can be stopped, but got %+v", deadlock)
		}
		if !strings.HasPrefix(failing.Links[0].Page, "run?key=pay%26roll&token=") || failing.Pause.Key != "pay&roll" {
			t.Errorf("got %+v", failing)
		}
		hung := apitypes.StopTarget{Key: "backup", Token: decimal(w.service.Key("backup").Token), Client: "db-1 backup[1]", Stoppable: true, Job: true}
		if *slow.Stop != hung || slow.Lines[1].Message != "2 more runs are waiting for its lock" {
			t.Errorf("got %+v and %+v", slow, slow.Stop)
		}
		const why = "api-1 checkout[8] has waited 22s because api-1 reindex[7] held the lock"
		if queue.Lines[0].Message != why || queue.Stop == nil || queue.Stop.Client != "api-1 reindex[7]" {
			t.Errorf("got %+v", queue)
		}
	})
}

func TestAttentionTellsTheNodesFromOtherProblemsByNameAndNotByPosition(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.node.state.GracePeriod = time.Minute
		w.node.state.Clustered, w.node.state.Displacement = false, replica.Displacement{Dir: "/data"}
		f := w.attention()
		w.wantItems(f, "no locks are granted", "problem")
		if f.Items[0].Lines[0].Name != "grace_period" || f.Items[1].Lines[0].Name != "data_directory" {
			t.Errorf("got %+v", f.Items)
		}
	})
}

func TestAttentionIsBoundedAndManyJobsHideNothingElse(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		for i := range maxConcerns + 20 {
			w.runJob(fmt.Sprintf("job-%02d", i), lock.Failed)
		}
		w.withoutIncidents()
		c, _ := w.session()
		w.acquire(c, "stock", 0)
		w.acquire(c, "stock", time.Minute)
		time.Sleep(longQueueWait)
		w.wantItems(w.attention(),
			"failing job-00", "failing job-01", "failing job-02", "failing job-03", "failing job-04", "20 more", "1 waiting stock")
	})
}

func TestAJobThatAnOutageHasEndedLinksToItWithOrWithoutAnIncident(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.runJob("failed-before", lock.Failed)
		time.Sleep(time.Minute)
		w.runJob("a", 0)
		w.runJob("b", 0)
		w.api.Memory.History.Served(history.Term{From: 1, Until: units.UnixMicros(time.Now())})
		time.Sleep(3 * time.Minute)
		w.api.Memory.History.Served(history.Term{From: units.UnixMicros(time.Now()), Until: units.UnixMicros(time.Now())})
		time.Sleep(2 * time.Minute) // their leases expire

		f := w.attention()
		w.wantItems(f, "failing a", "failing b", "failing failed-before") // as a pager has them
		if f.Items[0].Links[1].Text != "Show the outage" {
			t.Errorf("got %+v", f.Items[0])
		}

		w.withoutIncidents()
		f = w.attention()
		w.wantItems(f, "failing a", "failing b", "failing failed-before")
		if f.Items[0].Links[1].Page != "history?id="+w.jobNamed("a").LastRun.LostIn.ID || len(f.Items[2].Links) != 1 {
			t.Errorf("got %+v", f.Items)
		}
	})
}

func TestAttentionOfATeamHasItsKeysAndTheServer(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.api.Namespaces = func() []apitypes.Namespace {
			return []apitypes.Namespace{{Prefix: "billing/"}, {Prefix: "shop/", Locks: apitypes.Quota{Use: 8, Limit: 10}}}
		}
		ofTeam := func() *apitypes.Attention {
			var o apitypes.Overview
			if err := json.Unmarshal(w.asTeam(billing, "/overview", "").Body.Bytes(), &o); err != nil {
				t.Fatal(err)
			}
			return o.Team.Attention
		}
		w.runJob("shop/import", lock.Failed)
		w.deadlock("shop/a", "shop/b")
		time.Sleep(longQueueWait)
		w.wantItems(w.attention(), "deadlock", "failing shop/import", "near a quota")
		w.wantItems(ofTeam())

		w.runJob("billing/invoices", lock.Failed)
		time.Sleep(time.Minute) // a failure waits for a retry
		w.node.state.ID = "n1"  // it sees that n2 is behind
		w.wantItems(ofTeam(), "failing billing/invoices", "nodes")
	})
}

func TestAttentionGivesNoAllClearWithoutTheLocks(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.node.state, w.node.ready = fullDisk, errDisk
		w.wantItems(w.attention(), "no locks are granted")

		w.node.state.ID, w.node.ready = "n2", nil // like a follower, it is ready, but has no true view
		if f := w.attention(); f.AllClear != "" {
			t.Errorf("got %+v", f)
		}
	})
}

func TestAttentionWarnsBeforeALimitRejects(t *testing.T) {
	w := newWorld(t)
	w.node.state.ID = "n2"
	o := apitypes.Overview{Stats: w.api.Stats()}
	o.Limits = []apitypes.Limit{
		{Name: "keys", Limit: 100, Use: 75, AcceptBelow: 75, RejectAt: 90},
		{Name: "waiters", Limit: 100, Use: 74, AcceptBelow: 75, RejectAt: 90},
		{Name: "acquires", Limit: 100, Use: 95, AcceptBelow: 75, RejectAt: 90, Rejecting: true},
	}
	collected := w.api.status.collectServer(&o.Stats, nil)
	present := w.api.status.collectPresent(&o.Stats, collected, collected.Findings(), nil)
	w.wantItems(present.Attention(scope.Scope{}, "fine"), "limit reached", "near a limit")
}
