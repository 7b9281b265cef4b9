package notify

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// reminders returns the texts of the reminders that a receiver has got.
func (w *world) reminders(receiver string) (texts []string) {
	for _, m := range decoded[slackMessage](w, receiver) {
		for _, e := range m.Events {
			if e.Kind == kindReminder {
				texts = append(texts, e.Text)
			}
		}
	}
	return texts
}

func TestOneReminderEverySixHoursReplacesTheRepeatsOfEachJob(t *testing.T) {
	withChat(t, func(w *world) {
		w.start("b")
		w.hourly("stopped")
		w.run("failing", lock.Failed)
		w.want(2*time.Hour, `job "failing": failed`, `job "stopped" is late`)
		w.run("failing", lock.Failed)
		w.leader = "b"
		w.want(4*time.Hour - time.Minute)
		text := w.want(2*time.Minute, "reminder: 2 incidents are still open\nsince 2000-01-01T00:01:")[0].Text
		if !strings.Contains(text, `Z: job "failing": failed`) || !strings.Contains(text, `Z: job "stopped" is late`) {
			t.Errorf("got %s", text)
		}

		w.kill("a")
		w.run("failing", lock.Succeeded)
		w.want(reminderPause, "has recovered", "reminder: 1 incident is still open")
		delete(w.jobs, "stopped")
		w.want(reminderPause+time.Minute, "was forgotten")
	})
}

func TestARestartDoesNotPostponeTheReminder(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(time.Hour, "failed")
		w.kill("a")
		w.during(reminderPause)
		w.start("a")
		w.want(5*time.Hour - time.Minute)
		w.want(2*time.Minute, "reminder: 1 incident")
	})
}

func TestAReminderListsOnlyTheReceiversOwnIncidents(t *testing.T) {
	receivers := []config.Target{
		receiver("chat", config.FormatSlack), receiver("billing", config.FormatSlack, "billing/"),
		receiver("data", config.FormatSlack, "data/"), receiver("pager", config.FormatPagerDuty),
	}
	inWorld(t, receivers, func(w *world) {
		w.run("billing/invoices", lock.Failed)
		w.run("backup", lock.Failed)
		w.health = nodeIs("c", "unreachable")
		w.during(aWhile)
		w.during(reminderPause)

		all, team := strings.Join(w.reminders("chat"), "\n"), strings.Join(w.reminders("billing"), "\n")
		if len(w.requests) != 2 || !strings.Contains(all, "3 incidents") || !strings.Contains(all, "degraded: node c is unreachable") {
			t.Errorf("got %q", w.requests)
		}
		if !strings.Contains(team, "1 incident") || !strings.Contains(team, "billing/invoices") {
			t.Errorf("the team got %q", team)
		}
	})
}

func TestAMailboxIsRemindedOfAGroupInOneLine(t *testing.T) {
	inWorld(t, []config.Target{mailReceiver("smtp://relay.example", "ops@example.com")}, func(w *world) {
		w.fleet = newTable()
		for _, machine := range webMachines(0, 3) {
			applyNow(w.fleet, hourly("rotate").result(machine, time.Now(), lock.Failed))
		}
		w.during(reminderPause - time.Minute)
		w.wantMails(aWhile, "reminder: 1 incident is still open")
	})
}

func TestAReceiverThatWasDownGetsOnlyTheNewestReminder(t *testing.T) {
	withChat(t, func(w *world) {
		w.run("a", lock.Failed)
		w.want(time.Minute, "failed")
		w.status["chat"] = http.StatusNotFound
		w.during(2*reminderPause + time.Hour)
		w.status["chat"] = http.StatusOK
		w.during(aWhile)
		if got := w.reminders("chat"); len(got) != 1 {
			t.Errorf("got %q", got)
		}
	})
}

// Somebody may have resolved the incident by hand, so the failure of the next night must reach the pager.
func TestAPagerGetsAJobAgainOnlyIfItFailsAgain(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		w.run("a", lock.Failed)
		open.want(w, time.Minute, "failed")
		w.wantSilence(reminderPause)
		w.run("a", lock.Lost)
		open.want(w, time.Minute, "lost")
	})
}
