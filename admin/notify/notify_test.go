package notify

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// aWhile is longer than every pause between two events, except for a reminder.
const aWhile = 2 * jobPause

func TestEachProblemOfAJobIsPostedOnce(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(aWhile, "job \"a\": failed (on db-1, started 2000-01-01T00:00:30Z)\n```\n<https://console.example/#/run?key=a&token=1>")
		w.run("a", lock.Lost)
		w.want(aWhile)
		w.run("a", lock.Succeeded).Overdue = time.Hour
		w.want(2*time.Hour, "has recovered: succeeded", "is overdue: no success for more than 1 h")
		w.run("b", lock.Failed)
		w.run("b", lock.Succeeded)
		w.want(time.Minute, "it has recovered since")
		w.run("b", lock.Missed)
		w.want(time.Minute)
		m := w.want(jobPause, "missed: the lock was held by db-1")[0]
		if e := m.Events[0]; e.URL != "https://console.example/#/job?key=b" || !strings.Contains(e.Text, "--scheduled-at") {
			w.t.Errorf("got %+v", e)
		}
	})
}

func TestALateJobIsPostedOnceLikeAnOverdueOne(t *testing.T) {
	withChat(t, func(w *world) {
		w.hourly("a")
		w.want(time.Hour)
		m := w.want(2*time.Hour, `job "a" is late: no host started the run scheduled for 2000-01-01 01:00 UTC`)[0]
		if e := m.Events[0]; e.Kind != kindOverdue || e.State != "late" {
			w.t.Errorf("got %+v", e)
		}
		w.hourly("a")
		w.want(aWhile, "has recovered")
	})
}

func TestATickWithoutARequestIsPostedEvenIfTheJobWasNeverLate(t *testing.T) {
	withChat(t, func(w *world) {
		j := w.hourly("a")
		j.Plan.LateAt += 2 * time.Hour
		w.want(2 * time.Hour)
		w.hourly("a")
		w.want(aWhile, `job "a" was late: no host started the run scheduled for 2000-01-01 01:00 UTC`)
	})
}

func TestANewLeaderPostsTheTicksOfALongOutage(t *testing.T) {
	withChat(t, func(w *world) {
		from := w.hourly("a").LastSuccess.End
		w.kill("a")
		w.want(3 * time.Hour)
		j := w.hourly("a")
		j.Outages = []lock.Outage{{From: from, To: j.LastSuccess.End}}
		w.leader = "b"
		w.start("b")
		w.want(aWhile, "was late: no request arrived for the 2 runs scheduled since 2000-01-01 01:00 UTC: the server was unavailable")
	})
}

func TestAConflictAndAnImpossibleRecordArePosted(t *testing.T) {
	withChat(t, func(w *world) {
		j := w.hourly("a")
		j.Replaced = []lock.Plan{{ID: 2, Text: "@daily", Zone: "UTC", Holder: "db-2 report[8]", LateAt: j.Plan.Next, Rival: true}}
		w.want(10*time.Minute, `job "a" is in conflict: db-1 has '@hourly' in UTC, but db-2 has '@daily' in UTC`)
		w.run("a", lock.Failed)
		w.run("a", lock.Succeeded)
		w.want(10*time.Minute, `job "a": failed`)
		w.run("b", lock.Succeeded).LastSuccess.End += 1000 * time.Hour
		w.want(10*time.Minute, `job "b" has a wrong time on record: its history contains a time in the future, 2000-02-11`)
	})
}

func TestARetryThatHangsIsAProblemOfItsOwn(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Succeeded)
		w.run("a", lock.Failed)
		w.want(time.Minute, `job "a": failed`)
		w.edit("a").Running = w.newRun()
		m := w.want(aWhile, `job "a" is slow: still running for 5 min`)[0]
		if !strings.Contains(m.Text, "--warn-after") {
			t.Errorf("the message suggests no --warn-after: %s", m.Text)
		}
		if e := m.Events[0]; e.Kind != kindSlow || !strings.HasSuffix(e.URL, "#/run?key=a&token=3") {
			w.t.Errorf("got %+v", e)
		}
		w.run("a", lock.Succeeded)
		m = w.want(aWhile, "is no longer slow")[0]
		if len(m.Events) != 2 || m.Events[0].Kind != kindSlowEnded || m.Events[1].Kind != kindRecovered {
			w.t.Errorf("got %+v", m.Events)
		}
	})
}

func TestAPauseClosesAProblemUntilItEnds(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(time.Minute, "failed")
		now := unix(time.Now())
		w.edit("a").Pause = lock.Pause{Since: now, Until: now + time.Hour, By: "ann", Reason: "migration"}
		w.want(time.Minute, "won't trigger alerts for now: paused by ann")
		w.run("a", lock.Interrupted)
		w.want(50 * time.Minute)
		w.want(time.Hour, `job "a": interrupted`)
	})
}

func TestToleratedFailuresAreNotPosted(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed).AlertAfter = 2
		w.want(10 * time.Minute)
		w.run("a", lock.Succeeded)
		w.want(10 * time.Minute)
		first := w.run("a", lock.Failed).Runs
		w.want(10 * time.Minute)
		j := w.run("a", lock.Failed)
		j.Runs, j.FailedPeriods = slices.Concat(first, j.Runs), 2
		w.want(10*time.Minute, `job "a": failed`)
	})
	withChat(t, func(w *world) {
		w.hourly("a").AlertAfter = 2
		w.want(2 * time.Hour)
		w.hourly("a")
		w.want(time.Hour)
	})
}

// tally returns the keys of a kind of event in the messages to the chat, and the number of omitted events.
func (w *world) tally(kind string) (keys []string, omitted int) {
	for _, m := range decoded[slackMessage](w, "chat") {
		omitted += m.Omitted
		for _, e := range m.Events {
			if e.Kind == kind && strings.Contains(m.Text, e.Text) {
				keys = append(keys, e.Key)
			}
		}
	}
	slices.Sort(keys)
	return keys, omitted
}

func TestTheFirstMessageDoesNotDelayTheFirstAlert(t *testing.T) {
	inWorld(t, []config.Target{receiver("other", config.FormatSlack)}, func(w *world) {
		w.settings.Receivers = []config.Target{receiver("chat", config.FormatSlack)}
		w.reload()
		w.want(5*time.Second, "sends notifications from now on")
		w.run("a", lock.Failed)
		w.want(3*time.Second, "failed")
	})
}

func TestChangesOfHealthNeitherWaitNorFlood(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(3*time.Second, "failed")
		w.health = degraded(apitypes.Notice{Name: "deadlock/7", Message: "deadlock: a cycle", Hint: "Release it."})
		w.want(3*time.Second, "deadlock: a cycle. Release it.")
		w.health.Problems = []apitypes.Notice{{Name: "deadlock/7", Message: "the same with other figures", Hint: "Other advice."}}
		w.want(time.Minute)
		w.health.Warnings = []apitypes.Notice{{Name: "reload", Message: "a reload failed", Hint: "Correct it."}}
		w.want(aWhile, "a reload failed. Correct it.")
		posts := 0
		for i := range 100 {
			w.health.Warnings = []apitypes.Notice{{Name: fmt.Sprint(i), Message: fmt.Sprint("state ", i)}}
			w.during(3 * time.Second)
			posts += len(w.requests)
		}
		if w.want(time.Minute, "state 99"); posts > 15 {
			w.t.Errorf("%d posts in 5 minutes", posts)
		}
	})
}

func TestTheNextLeaderRepeatsNothingAndClosesProblems(t *testing.T) {
	for name, change := range map[string]func(*world){
		"restart":   func(w *world) { w.kill("a"); w.during(aWhile); w.start("a") },
		"fail-over": func(w *world) { w.start("b"); w.during(2 * time.Second); w.kill("a"); w.leader = "b" },
		"hand-over": func(w *world) { w.leader = "b"; w.start("b") },
	} {
		t.Run(name, func(t *testing.T) {
			withChat(t, func(w *world) {
				for _, key := range []string{"lasts\xff", "recovers", "forgotten", "passed"} {
					w.run(key, lock.Failed)
				}
				w.run("passed", lock.Succeeded)
				w.want(time.Minute, "recovered since")
				change(w)
				w.run("recovers", lock.Succeeded)
				delete(w.jobs, "forgotten")
				events := w.want(aWhile, `job "forgotten" was forgotten`)[0].Events
				if len(events) != 2 || events[0].Key != "recovers" || events[0].Kind != kindRecovered || events[1].Kind != kindRecovered {
					w.t.Errorf("got %+v", events)
				}
			})
		})
	}
}

func TestTheNextLeaderDeliversWhatWasStillWaiting(t *testing.T) {
	withChat(t, func(w *world) {
		w.start("b")
		w.status["chat"] = http.StatusBadGateway
		w.run("a", lock.Failed)
		id := w.want(2*time.Second, "failed")[0].ID
		w.kill("a")
		w.leader, w.status["chat"] = "b", http.StatusOK
		if got := w.want(aWhile, "failed")[0].ID; got != id {
			w.t.Errorf("the ID %s became %s", id, got)
		}
	})
}

func TestADamagedFileIsReplacedAndANewerOneKept(t *testing.T) {
	for content, kept := range map[string]bool{`{"format":99}`: true, `{"for`: false, `{"own":{},"cluster":{"open":{"a":null}}}`: false} {
		withChat(t, func(w *world) {
			w.kill("a")
			file := filepath.Join(w.dir, "a-chat")
			if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
				w.t.Fatal(err)
			}
			w.start("a")
			w.want(time.Minute, "sends notifications from now on")
			if now, _ := os.ReadFile(file); (string(now) == content) != kept || !strings.Contains(w.log, "cannot read") {
				w.t.Errorf("%s became %s, with the log %s", content, now, w.log)
			}
		})
	}
}

func TestAFollowerReportsAnOutageAndItsEndEvenAfterARestart(t *testing.T) {
	withChat(t, func(w *world) {
		w.start("b")
		w.want(time.Minute)
		w.leader = ""
		w.want(5 * time.Second)
		w.leader = "a"
		w.want(55 * time.Second)

		w.kill("a")
		w.leader = ""
		w.want(10 * time.Second)
		m := w.want(3*time.Second, "node b has had no leader since 2000-01-01T00:03:01Z")[0]
		if e := m.Events[0]; e.Kind != kindHealth || e.State != apitypes.StateUnavailable {
			w.t.Errorf("got %+v", e)
		}
		w.kill("b")
		w.start("b")
		w.want(67 * time.Second)
		w.leader = "a"
		w.start("a")
		m = w.want(aWhile, "node b had no leader for 1m20s, from 2000-01-01T00:03:01Z to 2000-01-01T00:04:21Z; the leader is a")[0]
		if e := m.Events[0]; e.State != apitypes.StateHealthy || !strings.Contains(e.URL, "#/history?from=") {
			w.t.Errorf("got %+v", e)
		}
	})
}

func TestAfterADroppedMessageTheReceiverLearnsHowThingsStand(t *testing.T) {
	for _, status := range []int{hangs, http.StatusFound, http.StatusBadGateway} {
		withChat(t, func(w *world) {
			n := w.nodes["a"]
			w.status["chat"] = status
			w.run("brief", lock.Failed)
			w.run("lasting", lock.Failed)
			w.during(time.Minute)
			if got := decoded[slackMessage](w, "chat"); got[0].ID != got[1].ID {
				w.t.Errorf("got %+v", got)
			}
			w.run("brief", lock.Succeeded)
			w.during(7 * time.Minute)
			if _, dropped := n.Messages(); dropped != 1 || !strings.Contains(w.log, "dropped") || strings.Contains(w.log, "secret") {
				w.t.Errorf("%d dropped, with the log:\n%s", dropped, w.log)
			}
			if err := n.LastError(); err == nil || strings.Contains(err.Error(), "secret") || !n.Receivers()[0].Failing {
				w.t.Errorf("got the last error %v", err)
			}

			w.status["chat"] = http.StatusNoContent
			m := w.want(aWhile, "could not be delivered: 1")[0]
			if !strings.Contains(m.Text, `"brief" has recovered`) || !strings.Contains(m.Text, `"lasting": failed`) {
				w.t.Errorf("got %s", m.Text)
			}
			if err := n.LastError(); err != nil || n.Receivers()[0].Undelivered != 1 {
				w.t.Errorf("after a delivery: %v, %+v", err, n.Receivers())
			}
		})
	}
}

func TestEachReceiverGetsItsNamespacesAndWaitsForNoOther(t *testing.T) {
	receivers := []config.Target{receiver("all", config.FormatSlack), receiver("chat", config.FormatSlack, "billing/", "")}
	inWorld(t, receivers, func(w *world) {
		w.status["all"], w.health.State = hangs, apitypes.StateDegraded
		w.want(3 * time.Second)
		for _, key := range []string{"billing/a", "billing/eu/a", "data/a", "other"} {
			w.run(key, lock.Failed)
		}
		w.want(2*time.Second, "jobs now: 2 failing")
		if keys, _ := w.tally(kindFailed); !slices.Equal(keys, []string{"billing/a", "other"}) {
			w.t.Errorf("got %q", keys)
		}

		w.settings.Receivers = []config.Target{receiver("chat", config.FormatSlack, "billing/")}
		w.reload()
		w.want(time.Minute, `job "other" is no longer in this receiver's namespaces`)
		w.settings.Receivers = []config.Target{receiver("chat", config.FormatSlack, "billing/")}
		w.settings.Receivers[0].URL += "-new"
		w.reload()
		w.want(aWhile, `job "billing/a": failed`)
		if len(w.requests) != 1 {
			w.t.Errorf("a removed receiver gets requests: %q", w.requests)
		}
	})
}

func TestACorrectedAddressIsTriedAtOnce(t *testing.T) {
	inWorld(t, []config.Target{receiver("chat", config.FormatSlack)}, func(w *world) {
		w.status["chat"] = http.StatusServiceUnavailable
		w.run("backup", lock.Failed)
		w.during(10 * time.Minute)

		delete(w.status, "chat")
		corrected := receiver("chat", config.FormatSlack)
		corrected.URL += "-new"
		w.settings.Receivers = []config.Target{corrected}
		w.reload()
		w.want(3*time.Second, `job "backup": failed`, "sends notifications from now on")
	})
}

func TestTheHeartbeatComesOnlyWhileLocksCanBeGranted(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		want := func(d time.Duration, n int) {
			w.t.Helper()
			if w.during(d); len(w.requests) != n {
				w.t.Errorf("%d requests in %s, want %d", len(w.requests), d, n)
			}
		}
		w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
		w.reload()
		w.start("b")
		want(10*time.Minute, 10)
		w.leader = ""
		want(10*time.Minute, 0)
		w.leader, w.grace = "b", time.Minute
		want(time.Minute, 0)
		w.grace, w.status["beat"] = 0, http.StatusBadGateway
		want(time.Minute, 6)
		if err := w.nodes["b"].LastError(); err == nil || strings.Count(w.log, "heartbeat") != 1 {
			w.t.Errorf("got %v, and the log:\n%s", err, w.log)
		}
	})
}

func TestTheListOfReceiversShowsTheLastTest(t *testing.T) {
	withChat(t, func(w *world) {
		n := w.nodes["a"]
		for _, c := range []struct {
			status int
			want   string
		}{{http.StatusInternalServerError, "HTTP status 500"}, {http.StatusOK, ""}} {
			w.status["chat"] = c.status
			w.mu.Unlock()
			_, err := n.Try(w.t.Context(), w, "chat")
			w.mu.Lock()
			w.during(time.Hour)
			if last := n.Inventory()[0].Last; err != nil || !last.Test || last.Error != c.want {
				t.Errorf("got %+v and %v, want %q", last, err, c.want)
			}
		}
	})
}

func TestATestRightAfterAChangeIsListedUntilTheAddressChanges(t *testing.T) {
	withChat(t, func(w *world) {
		var n Notifier // it has no sender yet
		settings := w.nodes["a"].Settings()
		n.Configure(settings)
		w.mu.Unlock()
		_, err := n.Try(w.t.Context(), w, "chat")
		w.mu.Lock()
		if last := n.Inventory()[0].Last; err != nil || last == nil || !last.Test {
			t.Errorf("got %+v and %v, want the test", last, err)
		}

		moved := settings.Receivers[0]
		moved.URL += "/other"
		settings.Receivers = []config.Target{moved}
		n.Configure(settings)
		if last := n.Inventory()[0].Last; last != nil {
			t.Errorf("got %+v for a new address", last)
		}
	})
}

func TestASuccessfulTestOnAnyNodeRetriesAtOnce(t *testing.T) {
	for _, node := range []string{"a", "b"} {
		withChat(t, func(w *world) {
			w.start("b")
			try := func() {
				n := w.nodes[node]
				w.mu.Unlock()
				n.Try(w.t.Context(), w, "chat")
				w.mu.Lock()
			}
			w.status["chat"] = http.StatusInternalServerError
			w.run("backup", lock.Failed)
			w.during(3 * time.Minute) // the next attempt is minutes away
			try()
			if w.during(3 * time.Second); len(w.requests) > 0 {
				t.Errorf("node %s: a failed test has caused %d requests", node, len(w.requests))
			}

			w.status["chat"] = http.StatusOK
			try()
			w.want(3*time.Second, "backup")
			if err := w.nodes["a"].LastError(); err != nil {
				t.Errorf("node %s: the receiver still fails: %v", node, err)
			}
		})
	}
}
