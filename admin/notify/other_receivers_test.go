package notify

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
)

// toldOf returns the receivers whose requests have a text, once for each request.
func (w *world) toldOf(text string) (names []string) {
	for _, r := range w.requests {
		if strings.Contains(string(r.body), text) {
			names = append(names, r.receiver)
		}
	}
	slices.Sort(names)
	return names
}

func TestAReceiversFailureAndItsEndReachTheOthersOnce(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		w.start("b")
		w.status["pager"], w.answer = http.StatusBadRequest, "no such key: private/key"
		w.run("a", lock.Failed)
		w.want(failureTime, `job "a"`)
		report := w.want(10*time.Minute,
			"the receiver pager fails, so its notifications don't arrive: HTTP status 400\nCheck the integration key")
		if strings.Contains(report[0].Text, "private/key") {
			t.Errorf("the report has the receiver's answer: %s", report[0].Text)
		}

		w.leader = "b"
		w.want(10 * time.Minute)
		delete(w.status, "pager")
		w.want(10*time.Minute, "the receiver pager works again")
	})
}

func TestAShortFailureOrOneOfAllReceiversIsNotReported(t *testing.T) {
	for name, c := range map[string]struct {
		failing []string
		lasts   time.Duration
	}{"short": {[]string{"pager"}, 15 * time.Second}, "all": {[]string{"pager", "chat"}, 2 * time.Minute}} {
		inWorld(t, chatAndPager, func(w *world) {
			for _, receiver := range c.failing {
				w.status[receiver] = http.StatusBadGateway
			}
			w.run("a", lock.Failed)
			w.during(c.lasts)
			clear(w.status)
			w.during(10 * time.Minute)
			told := w.toldOf("the receiver ")
			if told != nil {
				t.Errorf("%s: got reports at %q", name, told)
			}
		})
	}
}

func TestTheFailureOfAReportCausesNoFurtherReport(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		w.status["pager"] = http.StatusBadGateway
		w.run("a", lock.Failed)
		w.want(80*time.Second, `job "a"`, "the receiver pager fails")
		w.status = map[string]int{"chat": http.StatusBadGateway}
		w.during(15 * time.Minute)
		if w.toldOf("the receiver pager works again") == nil || w.toldOf("the receiver chat") != nil {
			t.Errorf("got %q", w.requests)
		}
	})
}

func TestATeamHearsOnlyOfTheReceiversOfItsJobs(t *testing.T) {
	receivers := []config.Target{
		receiver("ops", config.FormatSlack), receiver("oncall", config.FormatPagerDuty), receiver("data", config.FormatSlack, "data/"),
		receiver("billing", config.FormatSlack, "billing/"), receiver("billing-pager", config.FormatPagerDuty, "billing/"),
	}
	for failing, want := range map[string][]string{
		"billing": {"billing-pager", "oncall", "ops"},
		"ops":     {"billing", "data", "oncall"},
		"beat":    {"oncall", "ops"},
	} {
		inWorld(t, receivers, func(w *world) {
			w.settings.HeartbeatURL = "https://secret.invalid/beat/secret"
			w.reload()
			w.status[failing], w.health.State = http.StatusGone, apitypes.StateDegraded
			w.run("billing/a", lock.Failed)
			w.during(2 * time.Minute)
			got := w.toldOf(" fails, so ")
			if !slices.Equal(got, want) {
				t.Errorf("%s fails: got %q, want %q", failing, got, want)
			}
		})
	}
}

func TestTheIncidentOfAReceiverClosesAfterItsRemoval(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		open := incidents{}
		w.status["chat"] = http.StatusGone
		w.run("a", lock.Failed)
		w.run("a", lock.Succeeded)
		open.want(w, 2*time.Minute, "warning: the receiver chat fails")
		w.settings.Receivers = chatAndPager[1:]
		w.reload()
		open.want(w, repairTime+5*time.Second)
	})
}
