package story

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func line(w words) string {
	return strings.TrimSpace(fmt.Sprintf("%s/%s: %s. %s", w.Title, w.Tone, w.Text, strings.Join(w.Notes, " ")))
}

func TestEventsInWords(t *testing.T) {
	type details = events.Details
	noLeader := &events.ShownCause{Text: "there was no leader"}
	queue := &events.ShownCause{Cause: events.Cause{Kind: events.CauseQueue}}
	restock := &apitypes.Holder{Client: "restock"}
	victims := &apitypes.OutageVictims{Victims: []apitypes.Victim{{Key: "a"}, {Key: "b"}, {Key: "c"}}, VictimCount: 5}
	for _, c := range []struct {
		event
		want string // the beginning
	}{
		{event{Kind: "outage", Text: "the server stopped"}, "outage/bad: No locks were granted for 12 s. The server"},
		{event{Kind: "granted"}, "granted/: web got the lock."},
		{event{Kind: "forced"}, "forced/bad: An admin released the lock of web by force after"},
		{event{Kind: "granted", Waited: 2000, Cause: noLeader, Holder: restock},
			"long wait/warn: web waited 2 s because there was no leader."},
		{event{Kind: "granted", Waited: 2000, Holder: restock},
			"long wait/warn: web waited 2 s (holder at that time: restock)."},
		{event{Kind: "granted", Waited: 2000}, "long wait/warn: web waited 2 s (the cause isn't recorded)."},
		{event{Kind: "granted", Waited: 2000, Standby: true}, "granted/: web waited 2 s to take over."},
		{event{Kind: "interrupted", Waited: 500}, "still waiting/: web has waited 500 ms."},
		{event{Kind: "timeout", Waited: 5, Details: details{WaitLimit: 5}},
			"timeout/warn: web gave up after waiting 5 ms. Its wait limit was 5 ms."},
		{event{Kind: "busy", Text: "key_waiters", At: 9000, Tries: &history.Tries{Count: 4}},
			"rejected/warn: web was rejected 4 times in 9 s. Reason: a key had too many waiters."},
		{event{Kind: "busy", Tries: &history.Tries{Count: 299, Partial: true}},
			"rejected/warn: web was rejected at least 299 times."},
		{event{Kind: "busy", Text: "dropped"}, "dropped/accent: An admin removed web from the queue."},
		{event{Kind: "waiter_dropped"}, "dropped/accent: An admin removed web from the queue."},
		{event{Kind: "released"}, "released/: web released the lock after 12 s."},
		{event{Kind: "released", Details: details{Outcome: "failed", ExitCode: 3}},
			"run failed/bad: web failed with exit code 3 after 12 s."},
		{event{Kind: "released", Details: details{GaveUp: true}, WhyLost: "It stood still."},
			"lost/bad: web lost the lock, and released it after 12 s. It stood still."},
		{event{Kind: "released", Details: details{ReleasedBy: events.Client{Client: "ops"}}},
			"released/: web released the lock after 12 s. ops released it"},
		{event{Kind: "expired", Details: details{Outcome: "lost"}},
			"expired/bad: The lock of web expired after 12 s. No later request for this lock is recorded."},
		{event{Kind: "expired", Late: &history.Late{Overlap: new(history.Overlap)}}, "possible overlap/bad: The lock"},
		{event{Kind: "expired", Outage: &apitypes.Outage{To: 80_000}},
			"expired/bad: The lock of web expired after 12 s. The cause may be the outage of 1 min 20 s."},
		{event{Kind: "watched", Details: details{Outcome: "lost"}}, "lost/bad: web sent no result after 12 s."},
		{event{Kind: "not_current", Text: "release"}, "stale token/warn: web sent a release for a lock that it no"},
		{event{Kind: "not_current", Text: "release", Late: new(history.Late)}, "late release/warn: web sent"},
		{event{Kind: "not_current", Details: details{Outcome: "succeeded"}},
			"succeeded/ok: web succeeded, and its result arrived after the lock had expired."},
		{event{Kind: "leader", Text: "new leader: web, because a was slow"},
			"new leader/accent: Node web became the leader, because a was slow."},
		{event{Kind: "outage", Ongoing: true, Outage: &apitypes.Outage{OutageVictims: victims}},
			"outage/bad: No locks were granted for 12 s so far. Possibly affected: a, b, c and 2 more."},
		{event{Kind: "pile_up", Cause: queue, PileUp: &apitypes.PileUp{Longest: 3000}}, "queue/:"},
		{event{Kind: "pile_up", Cause: queue, PileUp: &apitypes.PileUp{Timeouts: 1}}, "pile-up/warn:"},
	} {
		c.ID, c.Client, c.HeldFor = "stored", "web", 12_000
		if got := line(Of(&c.event)); !strings.HasPrefix(got, c.want) {
			t.Errorf("got  %q\nwant %q", got, c.want)
		}
	}
}

func TestALiveEventClaimsNothingAboutItsSequel(t *testing.T) {
	for kind, want := range map[events.Kind]string{
		events.Expired: "expired/bad: The lock of web expired after 2 s.",
		events.Timeout: "failed try/warn: web found the lock unavailable. It had asked not to wait.",
	} {
		if got := line(OfLive(&events.Form{Kind: kind, Client: "web", Held: 2000})); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The history and the audit log store an action in different forms.
func TestActionsHaveNoRawParameters(t *testing.T) {
	type target = map[string]string
	for _, c := range []struct {
		action, outcome string
		target
		want  string
		until units.Millis
	}{
		{"pause-job", "done", target{"for_ms": "3600000", "machine": "shop2"},
			"ann paused the job for 1 h. Reason: “why”. Host: shop2.", 3600_000},
		{"pause-job", "rejected", target{"for_ms": "60000"},
			"ann tried to pause the job for 1 min, which was rejected. Reason: “why”.", 0},
		{"stop", "done", target{"pause_ms": "120000", "token": "7"},
			"ann asked the holder to stop, and paused the job for 2 min. Reason: “why”.", 120_000},
		{"stop", "done", target{"pause_ms": "0", "token": "7"}, "ann asked the holder to stop. Reason: “why”.", 0},
		{"force-release", "done", target{"now": "1", "token": "7"},
			"ann released the lock by force. Reason: “why”. Without waiting for the work to stop.", 0},
		{"release-all", "done", target{"client": "web", "released": "4", "up_to_token": "9"},
			"ann released the locks of web by force. Reason: “why”. Locks released: 4.", 0},
		{"drop-waiter", "done", target{"client": "web", "waiter": "9-7PN75T"},
			"ann removed web from the queue. Reason: “why”.", 0},
		{"promote-member", "done", target{"id": "d"}, "ann promoted node d to voter. Reason: “why”.", 0},
		{"apply-bundle", "done", target{"added": "client a, admin b", "id": "revision 3"},
			"ann applied a bundle (revision 3). Reason: “why”. Tokens added: client a, admin b.", 0},
	} {
		logged := audit.Line{
			At: time.UnixMilli(0), User: "ann", Action: c.action, Outcome: c.outcome, Reason: "why", Target: c.target,
		}
		stored := event{Kind: "action", Text: c.action + ", " + c.outcome + ": why"}
		stored.Operator = &events.Operator{User: "ann", Target: events.TargetOf(c.target)}
		for _, w := range []words{OfAuditLine(&logged), Of(&stored)} {
			if got := line(w); got != "action/accent: "+c.want || w.Until != c.until {
				t.Errorf("got  %q until %d\nwant %q until %d", got, w.Until, c.want, c.until)
			}
		}
	}
}

func TestRunsAreJoined(t *testing.T) {
	const minute = units.MinuteMillis
	ran := func(n, length units.Millis, outcome string) event {
		e := event{Kind: "released", At: n*minute + length, HeldFor: length, Token: fmt.Sprint(int64(n))}
		e.Client = "a x[1]"
		e.Outcome = outcome
		return e
	}
	start := func(kind string, n units.Millis, host string) event {
		return event{Kind: kind, At: n*minute + 300, Client: host + " x[2]"}
	}
	list := []event{
		ran(1, 100, "succeeded"), start("skipped", 1, "b"), start("skipped", 1, "c"),
		ran(2, 90_000, "succeeded"), start("failed_tries", 2, "b"),
		start("failed_tries", 3, "b"), start("failed_tries", 3, "c"),
		ran(4, 100, "failed"), start("paused", 5, "a"), start("paused", 6, "a"),
		start("failed_tries", 8, "a"), start("timeout", 8, "b"),
	}
	recorded := []jobs.Run{*endedRun(&list[7]), {
		Outcome: "paused", Text: "skipped: twice", Periods: 2,
		Start: (5 * minute).Time(), PeriodEnd: (7 * minute).Time(),
	}}
	slices.Reverse(list)
	var got []string
	for _, r := range Runs(recorded, list, time.Minute) {
		got = append(got, fmt.Sprintf("%d %s | %s", len(r.Clients), r.Text, r.Unusual))
	}
	want := []string{
		"1 succeeded | ",
		"2 skipped: already done by a x | ",
		"1 succeeded | took longer than the job's limit of 1 min",
		"1 skipped: a x still held the lock | ", // it lost the race
		"2 skipped: a x still held the lock | skipped: a x still held the lock",
		"1 failed | failed",
		"1 skipped: twice | skipped: twice",
		"1 skipped: the job was paused | ",
		"1 timed out after waiting 0 s | timed out while it waited for the lock",
		"1 skipped: the key was held or cooling down | skipped: the key was held or cooling down",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
