package notify

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

const stuckEnded = "the warning about stuck locks has ended"

// stick lets the locks of some keys begin to alert.
func (w *world) stick(keys ...string) {
	locks := slices.Clone(w.stuck.Locks)
	for _, key := range keys {
		locks = append(locks, stuck.Lock{
			Grant:    service.Key{Key: key, Holder: lock.Holder{Name: "sync-0 recount[1]"}, HeldFor: 3 * time.Minute},
			Timeouts: 400, Programs: []string{"web-* checkout"}, AlertsSince: time.Now(),
		})
	}
	w.stuck = stuck.Report{Locks: locks, IsComplete: true}
}

func (w *world) unstick() { w.stuck = stuck.Report{IsComplete: true} }

func TestStuckLocksShareOneWarningOfAKnownKind(t *testing.T) {
	withChat(t, func(w *world) {
		w.stick("inventory")
		w.stuck.Locks[0].AlertsSince = time.Time{}
		w.want(time.Hour)

		w.unstick()
		w.stick("inventory")
		w.want(3 * time.Second)
		w.stick("prices")
		got := w.want(time.Minute, "sync-0 recount[1] has held the lock for 3m, and 400 requests from web-* checkout")[0]
		namesBoth := strings.Contains(got.Text, `"inventory"`) && strings.Contains(got.Text, `"prices"`)
		if len(got.Events) != 1 || got.Events[0].Kind != kindHealth || !namesBoth {
			w.t.Errorf("got %+v", got)
		}

		for i := range 100 {
			w.stick(fmt.Sprint("order:", i))
		}
		w.want(3 * time.Minute)
		w.want(5*time.Hour, "more stuck locks: 97")
		w.want(2*time.Hour, `"order:99" is stuck`) // the reminder
		w.unstick()
		w.want(day, stuckEnded)
	})
}

func TestALockInACycleIsAWarningThatNamesNoOtherKey(t *testing.T) {
	withChat(t, func(w *world) {
		w.stick("inventory")
		w.stuck.Locks[0].Cycle = service.Deadlock{{Holds: "inventory"}, {Holds: "prices"}}
		got := w.want(time.Minute, "which is probably a deadlock")[0]
		if got.Events[0].State != apitypes.StateHealthy || strings.Contains(got.Text, "prices") {
			w.t.Errorf("got %+v", got)
		}
	})
}

func TestAStuckLockReachesOnlyItsOwnTeam(t *testing.T) {
	teams := []config.Target{
		receiver("chat", config.FormatSlack, "billing/"), receiver("other", config.FormatSlack, ""),
		receiver("alerts", config.FormatAlertmanager, "billing/", "data/"),
	}
	inWorld(t, teams, func(w *world) {
		w.stick("billing/a", "billing/eu/b", "data/c")
		text := w.want(20*time.Second, `"billing/a"`)[0].Text
		if strings.Count(text, "is stuck") != 1 || len(decoded[slackMessage](w, "other")) > 0 {
			w.t.Errorf("got %q", w.requests)
		}
		var got []string
		for _, a := range slices.Concat(decoded[[]alert](w, "alerts")...) {
			key := strings.Fields(a.Annotations["summary"])[1]
			got = append(got, fmt.Sprint(a.Labels["severity"], " ", a.Labels["problem"], " ", key))
		}
		slices.Sort(got)
		want := []string{`warning stuck_lock/billing/* "billing/a"`, `warning stuck_lock/data/* "data/c"`}
		if !slices.Equal(got, want) {
			w.t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAStuckWarningOutlastsItsLeaderAndThenEnds(t *testing.T) {
	receivers := []config.Target{receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty)}
	for name, successor := range map[string]string{"restart": "a", "failover": "b"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, receivers, func(w *world) {
				w.start("b")
				w.stick("inventory")
				open, found := incidents{}, w.stuck
				open.want(w, time.Minute, `warning: lock "inventory" is stuck`)

				w.kill("a")
				w.leader, w.stuck = successor, stuck.Report{}
				w.start("a")
				for _, next := range []stuck.Report{{}, found} {
					w.stuck = next
					w.during(10 * time.Minute)
					if len(w.requests) > 0 {
						w.t.Fatalf("got %q", w.requests)
					}
				}

				w.unstick()
				open.want(w, time.Minute)
				if got := decoded[slackMessage](w, "chat"); len(got) != 1 || !strings.Contains(got[0].Text, stuckEnded) {
					w.t.Errorf("got %+v", got)
				}
			})
		})
	}
}

func TestAStuckLockDoesNotStopTheHeartbeat(t *testing.T) {
	withChat(t, func(w *world) {
		w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
		w.reload()
		w.during(time.Minute)
		usual := w.beatsDuring(time.Hour)
		w.stick("inventory")
		if got := w.beatsDuring(time.Hour); got != usual || got == 0 {
			w.t.Errorf("got %d heartbeats, want %d", got, usual)
		}
	})
}

// Version 0.11.0 looks for the warning in the hints.
func TestAChatsStuckWarningIsNoOpenProblemOfItsLedger(t *testing.T) {
	withChat(t, func(w *world) {
		w.stick("inventory")
		w.want(time.Minute, "is stuck")
		_, stored, err := readLedgers(w.dir + "/a-chat")
		if err != nil || len(stored.Open) > 0 || stored.Hints[lastStuckWarning] == 0 {
			w.t.Errorf("got %+v, %v", stored, err)
		}
	})
}

func TestChangesOfTheHealthDoNotPushOutAStuckWarning(t *testing.T) {
	withChat(t, func(w *world) {
		w.status["chat"] = http.StatusBadGateway
		w.run("a", lock.Failed) // its message keeps the later events waiting
		w.stick("inventory")
		w.during(20 * time.Second)
		for i := range 2 * maxChatHealthEvents {
			problem := apitypes.Notice{Name: fmt.Sprint("problem", i), Message: "something is wrong"}
			w.health.Problems = []apitypes.Notice{problem}
			w.during(3 * time.Second)
		}

		w.status["chat"] = http.StatusOK
		w.during(10 * time.Minute)
		got := decoded[slackMessage](w, "chat")
		if !slices.ContainsFunc(got, func(m slackMessage) bool { return strings.Contains(m.Text, "is stuck") }) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestAStuckWarningKeepsItsStartForDays(t *testing.T) {
	withChat(t, func(w *world) {
		start := func() time.Duration {
			_, stored, err := readLedgers(w.dir + "/a-chat")
			if err != nil {
				t.Fatal(err)
			}
			return stored.Hints[firstStuckWarning]
		}
		w.stick("inventory")
		w.during(time.Minute)
		want := start()
		w.during(hintPause + maxEventAge + 2*reminderPause)
		if got := start(); got != want || got == 0 {
			t.Errorf("got %d, want %d", got, want)
		}
	})
}
