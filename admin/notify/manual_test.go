package notify

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/core/config"
)

func TestEachFormatLinksToTheManualUntilTheProblemEnds(t *testing.T) {
	job := subject{topicJob, "k"}
	for _, test := range []struct {
		event event
		topic string
	}{
		{event{Subject: job, Phase: opens, Kind: kindOverdue, State: "late"}, "state-late"},
		{event{Subject: job, Phase: opens, Kind: kindOverdue, State: "overdue"}, "state-overdue"},
		{event{Subject: job, Phase: passed, Kind: kindFailed, State: "running"}, "state-failing"},
		{event{Subject: job, Phase: passed, Kind: kindMissed, State: "succeeded"}, "state-missed"},
		{event{Subject: job, Phase: opens, Kind: kindConflict, State: "conflict"}, "state-conflict"},
		{event{Subject: subject{topicSlow, "k"}, Phase: opens, Kind: kindSlow, State: "failing"}, "state-slow"},
		{event{Subject: clusterOutage, Phase: opens, Kind: kindHealth}, "no-leader"},
		{event{Subject: subject{Topic: topicHealth}, Phase: opens, Kind: kindHealth}, "problems"},
		{event{Subject: job, Phase: closes, Kind: kindRecovered, State: "succeeded"}, ""},
	} {
		for name, f := range formats {
			origin := Origin{Console: "https://ops/locks"}
			body, _ := f.encode(batch{Events: []event{test.event}}, config.Target{}, origin)
			if f.mails { // its links end with their lines
				body = []byte(strings.NewReplacer("Manual: ", `"`, "\n", `"`).Replace(readMail(t, body).text))
			}
			_, rest, _ := strings.Cut(string(body), `"https://ops/locks/manual/topic/`)
			if got, _, _ := strings.Cut(rest, `"`); got != test.topic {
				t.Errorf("%s, %s: got the topic %q, want %q", name, test.event.Kind, got, test.topic)
			}
		}
	}
}

func TestSlackNamesEachSectionOnce(t *testing.T) {
	failed := event{Subject: subject{topicJob, "k"}, Phase: opens, Kind: kindFailed}
	events := []event{failed, {Phase: closes}, failed, {Subject: clusterOutage, Phase: opens}}
	body, _ := encodeSlack(batch{Events: events}, config.Target{}, Origin{Console: "https://ops"})
	const want = `"attachments":[{"text":"In the manual: <https://ops/manual/topic/state-failing|failing>, ` +
		`<https://ops/manual/topic/no-leader|no leader>"}]`
	if !strings.Contains(string(body), want) {
		t.Errorf("got %s, want %s", body, want)
	}
}
