package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// wantFirstLink checks where a click on the place of the only row leads. from and to are in ms.
func wantFirstLink(t *testing.T, p *Past, page string, from, to int64, params string) {
	t.Helper()
	facts := ReviewOf(p).Facts
	if len(facts) != 1 {
		t.Fatalf("got %+v", facts)
	}
	want := fmt.Sprintf("%s?incident=%d-%d&%s", page, from, to, params)
	if got := facts[0].Links[0].Page; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAnActionLeadsToItsKey(t *testing.T) {
	at := atSecond(90)
	reset := history.Event{At: 1000 * at, Kind: events.Action, Key: "sync", Text: "reset-job, done: "}
	stop := history.Event{At: 1000 * at, Kind: events.Action, Key: "import", Text: "stop, done: "}
	otherStop := stop
	otherStop.Key = "export"

	p := hourOfJob(nil)
	p.Others.Events = []history.Event{reset}
	wantFirstLink(t, p, "job", at, at, "key=sync")
	p.Others.Events = []history.Event{stop}
	wantFirstLink(t, p, "key", at, at, "key=import")
	p.Others.Events = []history.Event{stop, otherStop}
	wantFirstLink(t, p, "history", at, at, "kind=action")
}

func TestARowAboutHoldsLeadsToAllOfThem(t *testing.T) {
	p := newHour()
	p.work("shop[1]", 0, 100, nil)
	p.work("shop[1]", 100, 120, func(_ int, h *history.Hold) { h.Errored = true })
	from, to := atSecond(100), atSecond(119)+200
	wantFirstLink(t, p, "requests", from, to, "pattern=order%3A%2A&program=shop")

	for _, h := range p.Holds[100:] {
		h.Key = "order:7"
	}
	wantFirstLink(t, p, "key", from, to, "key=order%3A7")
}

func TestAChangeInTheRequestsForOneKeyLeadsToThatKey(t *testing.T) {
	p := newHour()
	span := requests.Span{From: atSecond(100), To: atSecond(200)}
	p.Requests.Changes = []requests.Change{{Kind: "rate", Pattern: "ledger", Program: "shop", Span: span}}
	wantFirstLink(t, p, "key", span.From, span.To, "key=ledger")
	p.Requests.Changes[0].Pattern = "order:*"
	wantFirstLink(t, p, "requests", span.From, span.To, "pattern=order%3A%2A&program=shop")
}

func TestAPauseOfSeveralJobsLeadsToOneThatIsStillPaused(t *testing.T) {
	p := hourOfJob(nil)
	p.Others.Events = []history.Event{{
		At: 1000 * atSecond(270), Kind: events.Action, Key: "backup", Text: "pause-job, done: ",
		Operator: &events.Operator{Target: "for_ms 120000"},
	}}
	pause := &p.Jobs["sync"].Pause
	pause.Since, pause.Until = jobTime(3570), jobTime(9000)
	if got := lastOf(ReviewOf(p).Facts[0].Links).Page; !strings.HasSuffix(got, "&key=sync") {
		t.Errorf("got %s", got)
	}
}

func TestANewProgramLeadsToAllUsersOfItsKeys(t *testing.T) {
	p := newHour()
	p.work("shop[1]", 0, 600, nil)
	p.work("laptop fix[1]", 600, 610, nil)
	wantFirstLink(t, p, "requests", atSecond(600), atSecond(609)+200, "pattern=order%3A%2A")
}
