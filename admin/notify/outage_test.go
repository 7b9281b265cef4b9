package notify

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

const testLease = 15 * time.Second

// cluster is a world with three nodes, which keeps all that its receivers have got.
type cluster struct {
	*world
	chats  map[string][]slackEvent // by receiver
	open   incidents
	opened []string // the summary with which each incident began
}

func inCluster(t *testing.T, test func(*cluster)) {
	receivers := []config.Target{
		receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty), receiver("team", config.FormatSlack, "billing/"),
	}
	inWorld(t, receivers, func(w *world) {
		w.start("b")
		w.start("c")
		w.during(time.Minute)
		test(&cluster{world: w, chats: map[string][]slackEvent{}, open: incidents{}})
	})
}

func (c *cluster) pass(d time.Duration) {
	c.during(d)
	for _, name := range []string{"chat", "team", "new"} {
		for _, m := range decoded[slackMessage](c.world, name) {
			c.chats[name] = append(c.chats[name], m.Events...)
		}
	}
	for _, e := range decoded[pagerEvent](c.world, "pager") {
		_, isOpen := c.open[e.DedupKey]
		if e.Action == "resolve" {
			delete(c.open, e.DedupKey)
			continue
		}
		c.open[e.DedupKey] = e
		if !isOpen && e.Payload.Severity == "critical" {
			c.opened = append(c.opened, e.Payload.Summary)
		}
	}
}

func (c *cluster) wantChat(name string, texts ...string) []slackEvent {
	c.t.Helper()
	got := c.chats[name]
	if !slices.EqualFunc(got, texts, func(e slackEvent, text string) bool { return strings.Contains(e.Text, text) }) {
		c.t.Fatalf("%s got %+v, want %q", name, got, texts)
	}
	delete(c.chats, name)
	return got
}

// wantIncidents expects one critical incident for each text, and that all of them are closed.
func (c *cluster) wantIncidents(texts ...string) {
	c.t.Helper()
	if !slices.EqualFunc(c.opened, texts, strings.Contains) {
		c.t.Fatalf("opened %q, want %q", c.opened, texts)
	}
	for _, e := range c.open {
		if e.Payload.Severity == "critical" {
			c.t.Fatalf("still open: %+v", e)
		}
	}
}

// killAll lets no node run for some time.
func (c *cluster) killAll(d time.Duration) {
	c.stopServing()
	for _, id := range []string{"a", "b", "c"} {
		c.kill(id)
	}
	c.pass(d)
	for _, id := range []string{"a", "b", "c"} {
		c.start(id)
	}
}

func TestAnOutageOfAllNodesIsPostedOnceAndEachJobReportsItsOwnLoss(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for _, key := range []string{"billing/a", "survivor"} {
			c.edit(key).Running = c.newRun()
		}
		c.killAll(77 * time.Second)
		o := c.serve("b")
		c.pass(testLease)
		const summary = "the outage is over: no locks were granted for 1m17s, from 2000-01-01T00:02:00Z to 2000-01-01T00:03:17Z"
		post := c.wantChat("chat", summary+"\na stopped serving without notice, and b took over")[0]
		if post.URL != "https://console.example/#/history?id="+o.ID() {
			t.Errorf("got %+v", post)
		}

		c.expire("billing/a")
		c.run("survivor", lock.Succeeded)
		c.pass(aWhile)
		const loss = `job "billing/a": lost: it could not renew its lease during the outage of 1 min 17 s at 2000-01-01 00:02:00 UTC`
		c.wantChat("chat", loss)
		c.wantChat("team", loss)
		c.wantIncidents(summary)
		if len(c.open) != 1 {
			t.Errorf("the job still has no success, but the open incidents are %+v", c.open)
		}

		c.kill("b")
		c.leader = "c"
		c.pass(aWhile)
		c.wantChat("chat")
		c.wantIncidents(summary)
	})
}

func TestNodesWithoutALeaderOpenOneIncident(t *testing.T) {
	for name, end := range map[string]func(*cluster){
		"they all return":       func(*cluster) {},
		"one of them dies":      func(c *cluster) { c.kill("c") },
		"only another one runs": func(c *cluster) { c.kill("b"); c.kill("c") },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.kill("a")
				c.stopServing()
				c.pass(39 * time.Second)
				c.wantChat("chat", "has had no leader since", "has had no leader since")
				end(c)
				c.start("a")
				c.serve("a")
				c.pass(aWhile)
				c.wantChat("chat", "no locks were granted for 39s")
				c.wantChat("team")
				c.wantIncidents("has had no leader since")
			})
		})
	}
}

func TestAShortOutageIsNamedOnlyByTheJobThatItEnds(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.edit("a").Running = c.newRun()
		c.stopServing()
		c.pass(6 * time.Second)
		c.serve("c")
		c.pass(testLease)
		c.expire("a")
		c.pass(aWhile)
		c.wantChat("chat", `job "a": lost: it could not renew its lease during the outage of 6 s`)
		c.wantIncidents()
	})
}

func TestTheNextLeaderPostsAnOutageThatHasJustEnded(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.killAll(time.Minute)
		c.serve("a")
		c.pass(recordTime - 2*time.Second)
		c.kill("a")
		c.leader = "b"
		c.pass(aWhile)
		c.wantChat("chat", "no locks were granted for 1m0s")
		c.wantIncidents("no locks were granted for 1m0s")
	})
}

func TestANewReceiverGetsNoOldOutage(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.killAll(time.Minute)
		c.serve("a")
		c.pass(30 * time.Second)
		c.settings.Receivers = append(c.settings.Receivers, receiver("new", config.FormatSlack))
		c.reload()
		c.pass(aWhile)
		c.wantChat("chat", "no locks were granted for 1m0s")
		c.wantChat("new", "sends notifications from now on")
	})
}

func TestAnUpgradeClosesTheIncidentOfANodeAndRepeatsNoOutage(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.killAll(time.Minute)
		c.serve("a")
		c.pass(aWhile)
		c.wantIncidents("no locks were granted")

		const released = `{"format":1,"cluster":{"version":5,"format":"pagerduty"},"own":{"version":5,"format":"pagerduty","open":{"TicketingNoLeader %s":
			{"last":{"subject":{"topic":"TicketingNoLeader","name":"%[1]s"},"phase":"opens","kind":"health","cluster":"orders"}}}}}`
		ids := []string{"a", "b", "c"}
		for _, id := range ids {
			c.kill(id)
			if err := os.WriteFile(filepath.Join(c.dir, id+"-pager"), fmt.Appendf(nil, released, id), 0o600); err != nil {
				t.Fatal(err)
			}
			c.open[releasedKey(id)] = pagerEvent{}
		}
		for _, id := range ids {
			c.start(id)
		}
		c.pass(aWhile)
		c.wantIncidents("no locks were granted")
		if len(c.open) > 0 {
			t.Errorf("still open: %+v", c.open)
		}
	})
}

// releasedKey returns the key of a node's incident that was opened without the cluster's ID.
func releasedKey(node string) string {
	identity := sha256.Sum256([]byte("orders\nTicketingNoLeader " + node))
	return fmt.Sprintf("ticketing-%x", identity[:16])
}

func TestTheLeaderClosesTheOutageOfARemovedNode(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.kill("a")
		c.kill("c")
		c.leader = "" // only b thinks so, so the history has no outage
		c.pass(time.Minute)
		c.kill("b")
		c.leader = "a"
		c.start("a")
		c.pass(aWhile)
		if len(c.open) != 1 {
			t.Fatalf("open: %+v", c.open)
		}
		c.open[releasedKey("b")] = pagerEvent{}
		delete(c.nodes, "b")
		c.pass(time.Minute)
		if len(c.open) > 0 {
			t.Errorf("still open: %+v", c.open)
		}
	})
}

func TestAReportThatTheNetworkHeldBackDoesNotFollowThePostOfItsOutage(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.kill("a")
		c.kill("c")
		c.stopServing()
		c.status["chat"], c.status["pager"] = http.StatusBadGateway, http.StatusBadGateway
		c.during(2 * time.Minute) // the next attempt is four minutes away
		clear(c.status)
		c.serve("b")
		c.pass(aWhile)
		c.wantChat("chat", "no locks were granted for 2m0s", "the outage is over: node b had no leader")
		c.wantIncidents("no locks were granted")
	})
}

func TestATermInTheFutureKeepsNoIncidentOpen(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.killAll(time.Minute)
		c.serve("a")
		wrong := units.UnixMicros(time.Now().Add(365 * day))
		c.history.Served(history.Term{Node: "c", From: wrong, Until: wrong})
		c.pass(aWhile)
		c.wantIncidents("no locks were granted for 1m0s")
	})
}

func TestALossNamesItsOutageAlthoughTheHistoryLearnsOfItLater(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for range 2 {
			r := c.newRun()
			c.edit("billing/a").Running = r
			c.killAll(time.Minute)
			c.serve("a")
			c.pass(testLease)
			r.Ending, r.End = lock.Lost, unix(time.Now())
			j := c.edit("billing/a")
			j.Runs, j.LastFailure, j.Running = []lock.Run{r}, r, lock.Run{}
			c.pass(pollInterval)
			c.recordExpiry("billing/a", r, testLease)
			c.pass(aWhile)
			c.run("billing/a", lock.Succeeded)
			c.pass(aWhile)
			c.wantChat("team", "could not renew its lease during the outage", "has recovered")
		}
	})
}

func TestAFullOutboxOnlyDelaysTheEndOfARemovedNodesOutage(t *testing.T) {
	var j journal
	j.restart()
	j.prepare(config.FormatPagerDuty, "", time.Now())
	j.Members, j.Outbox.Waiting = map[string]string{"b": "orders"}, make([]event, maxPagerEvents)
	v := &view{Settings: &Settings{}, now: time.Now()}
	newFinder(&j, v, true, &eventCounts{}).ofRemovedMembers()
	j.Outbox.Waiting = nil
	newFinder(&j, v, true, &eventCounts{}).ofRemovedMembers()
	if len(j.Outbox.Waiting) == 0 || j.Outbox.Waiting[0].Phase != closes {
		t.Errorf("got %+v", j.Outbox.Waiting)
	}
}

// A library reports an error and a lost lock alike, and tries to release for minutes.
func TestAFailureThatAnOutageHeldBackMayBeTheRunsOwn(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.killAll(time.Minute)
		c.serve("a")
		c.pass(time.Second)
		r := c.run("billing/a", lock.Failed).LastFailure
		c.history.Add([]events.Event{{
			At: time.Now(), Kind: events.Released, Key: "billing/a", Token: r.Token, Holder: lock.Holder{Name: r.Holder}, Unusual: true,
			Held: time.Minute, Lease: testLease, Unrenewed: 3 * time.Second, Details: &events.Details{Outcome: lock.Failed.String()},
		}}, 0)
		c.pass(aWhile)
		c.wantChat("team", "failed: it failed by itself, or it could not renew its lease during the outage of 1 min")
	})
}

// startEmpty starts all nodes without their files and without an identity, as after the loss of their volumes.
func (c *cluster) startEmpty() {
	for id := range c.nodes {
		c.kill(id)
	}
	c.dir, c.history, c.identity, c.leader, c.isEmpty = c.t.TempDir(), history.New(1<<20), lock.Identity{}, "", true
	for id := range c.nodes {
		c.start(id)
	}
}

func TestNodesThatMayHaveLostTheirDataSayWhatToDoInEitherCase(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startEmpty()
		c.pass(time.Hour)
		c.wantChat("chat") // an admin may still be installing the members

		c.wait = &replica.Wait{Remaining: 4 * time.Minute}
		c.pass(2 * outageTime)
		for _, e := range c.wantChat("chat", emptyStartSummary, emptyStartSummary, emptyStartSummary) {
			if !strings.Contains(e.Text, "restore the newest backup now") || !strings.Contains(e.Text, "first installation, do nothing") {
				t.Errorf("got %q", e.Text)
			}
		}
		c.pass(4 * time.Minute)

		c.wait, c.isEmpty, c.identity = nil, false, lock.Identity{Origin: 2, Life: 0xdef}
		c.pass(time.Second)
		c.serve("b")
		c.pass(time.Hour)
		const end = "unless you have restored a backup, the cluster now runs without any earlier records"
		c.wantChat("chat", "health: healthy", end, end, end)
		c.wantChat("team")
		c.wantIncidents(emptyStartSummary, emptyStartSummary, emptyStartSummary)
	})
}

func TestANodeThatWaitsWithDataReportsNoLoss(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.startEmpty()
		c.isEmpty, c.wait = false, &replica.Wait{Remaining: 4 * time.Minute} // as when it takes over a single server
		c.pass(4 * time.Minute)
		c.wantChat("chat")
	})
}
