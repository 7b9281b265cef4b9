package notify

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

type pagerEvent struct {
	RoutingKey string `json:"routing_key"`
	DedupKey   string `json:"dedup_key"`
	Action     string `json:"event_action"`
	Payload    struct {
		Summary, Source, Severity string
		Details                   struct{ Text string } `json:"custom_details"`
	}
	Links []struct{ Href string }
}

// incidents is what PagerDuty shows: the trigger of each open incident, by its key.
type incidents map[string]pagerEvent

// want lets time pass, and expects an open incident for each text.
func (open incidents) want(w *world, d time.Duration, texts ...string) {
	w.t.Helper()
	w.during(d)
	for _, e := range decoded[pagerEvent](w, "pager") {
		open[e.DedupKey] = e
		if e.Action == "resolve" {
			delete(open, e.DedupKey)
		}
	}
	var got []string
	for _, e := range open {
		got = append(got, e.Payload.Severity+": "+e.Payload.Summary)
	}
	slices.Sort(got)
	if !slices.EqualFunc(got, texts, strings.Contains) {
		w.t.Fatalf("open: %q, want %q", got, texts)
	}
}

func withPager(t *testing.T, test func(*world, incidents)) {
	inWorld(t, []config.Target{receiver("pager", config.FormatPagerDuty)}, func(w *world) { test(w, incidents{}) })
}

func TestPagerDutyHasOneIncidentForEachLastingProblem(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		w.run("passed", lock.Failed)
		w.run("passed", lock.Succeeded)
		w.run("a", lock.Failed).Overdue, w.jobs["a"].Created = time.Hour, unix(time.Now())
		open.want(w, time.Minute, `error: job "a": failed`)
		if len(w.requests) != 1 {
			w.t.Errorf("got %q", w.requests)
		}
		open.want(w, time.Hour, `job "a" is overdue`)

		w.health = degraded(apitypes.Notice{Name: "node/b", Message: "node b is unreachable", Hint: "Start it."})
		open.want(w, 50*time.Second, "overdue")
		open.want(w, time.Minute, "overdue", "warning: node b is unreachable")
		w.health = degraded(apitypes.Notice{Name: "deadlock/7", Topic: explain.Deadlock, Message: "deadlock: a cycle"}, w.health.Problems[0])
		open.want(w, 3*time.Second, "critical: deadlock", "overdue", "unreachable")

		w.settings.Cluster, w.health = "renamed", apitypes.Health{State: apitypes.StateHealthy}
		w.reload()
		delete(w.jobs, "a")
		open.want(w, time.Minute)
	})
}

func TestAPagerGetsEveryOneOfManyProblemsAtItsPace(t *testing.T) {
	const many = maxPagerEvents + 5
	fail := func(w *world, n int) {
		for i := range n {
			w.run(fmt.Sprint(i), lock.Failed)
		}
	}
	withPager(t, func(w *world, _ incidents) {
		fail(w, 20)
		if w.during(10 * time.Second); len(w.requests) != 9 {
			w.t.Errorf("PagerDuty got %d events in 10 s", len(w.requests))
		}
		// In fake time, a second encoding within one step would add a microsecond.
		version := w.nodes["a"].currentSenders()["pager"].published.Load().version
		if version != time.Now().UnixMicro() {
			w.t.Errorf("the ledger has the version %d at %d", version, time.Now().UnixMicro())
		}
	})
	inWorld(t, []config.Target{receiver("alerts", config.FormatAlertmanager)}, func(w *world) {
		fail(w, many)
		w.during(5 * time.Second)
		if got := decoded[[]alert](w, "alerts"); len(got[0]) != maxAlerts || len(slices.Concat(got...)) != many {
			w.t.Errorf("%d alerts, %d of them in the first request", len(slices.Concat(got...)), len(got[0]))
		}
	})
}

type alert struct {
	Labels, Annotations map[string]string
	StartsAt, EndsAt    time.Time
	GeneratorURL        string
}

func TestAlertmanagerGetsItsAlertsAgainUntilTheyEnd(t *testing.T) {
	inWorld(t, []config.Target{receiver("alerts", config.FormatAlertmanager, "billing/")}, func(w *world) {
		during := func(d time.Duration) []alert {
			w.during(d)
			return slices.Concat(decoded[[]alert](w, "alerts")...)
		}
		w.run("billing/a", lock.Failed)
		got := during(10*time.Minute + 5*time.Second)
		labels := map[string]string{
			"alertname": "TicketingJobProblem", "cluster": "orders", "key": "billing/a", "prefix": "billing/*", "severity": "warning",
			"cluster_id": "0000000000000abc",
		}
		last := got[len(got)-1]
		if len(got) != 11 || !maps.Equal(last.Labels, labels) || time.Until(last.EndsAt) < time.Hour || !last.StartsAt.Equal(got[0].StartsAt) {
			w.t.Fatalf("%d alerts, the last %+v", len(got), last)
		}

		w.leader = ""
		if got := during(time.Hour); len(got) != 0 {
			w.t.Errorf("without a leader: %+v", got)
		}
		w.leader = "a"
		w.run("billing/a", lock.Succeeded)
		got = during(time.Hour)
		if len(got) < 14 || len(got) > 16 {
			w.t.Errorf("the end was posted %d times", len(got))
		}
		for _, a := range got {
			if !maps.Equal(a.Labels, labels) || time.Since(a.EndsAt) < time.Hour || a.EndsAt.Before(a.StartsAt) {
				w.t.Errorf("after a success: %+v", a)
			}
		}
	})
}

// activeMarkup matches what a chat would not show as it is.
var activeMarkup = regexp.MustCompile("[`<\x00-\x09\x0b-\x1f\u202e]|\\]\\(|\\{\\{|&(lt|gt|amp);|@(everyone|here|channel)")

// texts returns all strings in JSON that are the value of one of the names.
func texts(value any, names ...string) (list []string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			list = append(list, texts(item, names...)...)
		}
	case map[string]any:
		for name, item := range value {
			if text, ok := item.(string); ok && slices.Contains(names, name) {
				list = append(list, text)
			}
			list = append(list, texts(item, names...)...)
		}
	}
	return list
}

func FuzzEveryMessageIsWithinItsLimitsAndInert(f *testing.F) {
	f.Add("a", "failed", uint16(1))
	f.Add("```<!channel>", "``` <@U1> [x](https://example.com) {{DATE(2000-01-01T00:00:00Z)}} @everyone &lt; \x1b\u202e\n", uint16(3))
	f.Add(strings.Repeat("\xff", lock.MaxKey), "<\\\"😀\n", uint16(5000))
	f.Add("b", `\`, uint16(20000))
	f.Fuzz(func(t *testing.T, key, text string, times uint16) {
		key = key[:min(len(key), lock.MaxKey)]
		o := Origin{Source: strings.Repeat("<", 300), Cluster: "c", Console: "https://" + strings.Repeat("c", 192)}
		e := event{
			Subject: subject{topicJob, jobs.Label(key)}, Phase: opens, Page: runPage(key, "18446744073709551615"),
			Text: shorten(strings.Repeat(text, int(times)), maxHealthText),
		}
		counts := jobs.Counts{}
		for _, s := range jobs.States {
			counts[s] = lock.MaxJobs + lock.MaxWatchedJobs
		}
		for name, format := range formats {
			if format.mails { // see FuzzUsersTextStaysTextInAMail
				continue
			}
			box := outbox{Waiting: slices.Repeat([]event{e}, min(4, format.batchSize)), Omitted: 1e9, Undelivered: 1e9}
			for box.seal(format.batchSize, counts); box.Sending != nil; {
				m := format.next(*box.Sending, receiver("r", name), o)
				box.delivered(m.events)
				checkMessage(t, name, m.body, m.events)
			}
		}
	})
}

func checkMessage(t *testing.T, format string, body []byte, events int) {
	var message any
	if err := json.Unmarshal(body, &message); err != nil {
		t.Fatal(err)
	}
	shown := texts(message, "text", "summary", "description")
	switch format {
	case config.FormatSlack:
		text := message.(map[string]any)["text"].(string)
		parts := strings.Split(text, "```")
		if utf8.RuneCountInString(text) > 2000 || len(parts) != 1+2*events {
			t.Fatalf("%d events in %d bytes: %s", events, len(text), text)
		}
		shown = nil
		for i := 1; i < len(parts); i += 2 {
			shown = append(shown, parts[i])
		}
	case config.FormatTeams:
		if len(body) > maxTeamsBody || slices.Contains(texts(message, "type"), "TextBlock") {
			t.Errorf("a card of %d bytes: %.500s", len(body), body)
		}
	case config.FormatPagerDuty:
		if len(texts(message, "summary")[0]) > 1024 || len(texts(message, "dedup_key")[0]) > 255 || len(body) > 512_000 {
			t.Errorf("an event of %d bytes: %.500s", len(body), body)
		}
	}
	if len(shown) == 0 || !strings.Contains(string(body), "/#/run?key=") {
		t.Errorf("%s: no text or no link: %.500s", format, body)
	}
	for _, text := range shown {
		if found := activeMarkup.FindString(text); found != "" {
			t.Errorf("%s: %q in %.500q", format, found, text)
		}
	}
}

func TestTheDefaultLinkIsOneThatOtherMachinesCanOpen(t *testing.T) {
	members := []config.Member{{ID: "a", Admin: "a.example:5280"}, {ID: "b", Admin: "b.example:5280"}}
	for want, cfg := range map[string]config.Config{
		"http://127.0.0.1:5280":     {Admin: config.Admin{Listen: "127.0.0.1:5280"}},
		"http://b.example:5280":     {Admin: config.Admin{Listen: ":5280"}, Cluster: config.Cluster{NodeID: "b", Members: members}},
		"https://example.com/locks": {Admin: config.Admin{Listen: ":5280", PublicURL: "https://example.com/locks/"}},
	} {
		if got := consoleURL(&cfg); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
