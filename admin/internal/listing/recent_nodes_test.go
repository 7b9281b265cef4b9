package listing

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/recent"
)

// atSecond returns the Unix time of a second in the hour of newHour.
func atSecond(second int) units.Millis { return 1_800_000_000_000 + units.Millis(1000*int64(second)) }

func newHour() *Past {
	isBusy := func(_, _ units.Micros) bool { return true }
	return &Past{From: atSecond(0), To: atSecond(3600), Now: atSecond(3600), WasInUse: isBusy}
}

func rowsOf(p *Past) []Problem {
	l := &Listing{Span: units.Span{From: p.From, To: p.To}, Now: p.Now}
	l.addFacts(reviewOf(p).found)
	return l.Problems(nil)
}

// wantRows checks that each row begins with its text. A problem begins with "!".
func wantRows(t *testing.T, p *Past, want ...string) {
	t.Helper()
	var got []string
	for _, r := range rowsOf(p) {
		line := r.Title + ": " + r.Summary + " " + r.Detail
		if !r.Neutral {
			line = "!" + line
		}
		got = append(got, line)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAnOutageNamesTheMissingNodes(t *testing.T) {
	micros := func(second int) units.Micros { return atSecond(second).Micros() }
	p := newHour()
	p.Nodes = []string{"a", "b", "c"}
	p.Leaderships = []history.Term{{Node: "a", Until: micros(100), Ended: true}, {Node: "a", From: micros(134), Until: micros(3600)}}
	p.Outages = []history.Outage{{From: micros(100), To: micros(134)}}
	for _, id := range p.Nodes[1:] {
		var e history.Event
		e.Kind, e.Client, e.Text, e.At, e.Held = events.NodeDown, id, "unreachable from a", micros(100), 33_000
		p.Events = append(p.Events, e)
	}
	wantRows(t, p, "!"+finding.TitleOutage+": No locks were granted for 34 s. Nodes b and c were unreachable, so the cluster lost its majority.")

	p.Events[1].At, p.Events[1].Held = micros(60), 100_000
	if got := rowsOf(p); slices.ContainsFunc(got, func(f Problem) bool { return strings.Contains(f.Summary, "on purpose") }) {
		t.Errorf("node c had crashed, but got %+v", got)
	}
	p.Slots = recent.Slots{{Node: "c", From: atSecond(50), To: atSecond(60), ShutDown: true}}
	wantRows(t, p, "!"+finding.TitleOutage+": No locks were granted for 34 s. Nodes b and c were unreachable, so the cluster lost its majority. "+
		"Node c had been stopped on purpose 40 s earlier.", "Node down as planned")
}

func TestAStallWithAFailoverIsOneRowUnlessANodeStaysDown(t *testing.T) {
	p := newHour()
	p.Nodes = []string{"a", "b", "c"}
	p.Leaderships = []history.Term{{Node: "b", Until: atSecond(103).Micros()}, {Node: "a", From: atSecond(103).Micros(), Until: p.To.Micros()}}
	for _, id := range p.Nodes[1:] {
		down := history.Event{Kind: events.NodeDown, Client: id, Text: "unreachable from a", At: atSecond(101).Micros(), Held: 1100}
		p.Events = append(p.Events, down)
		stall := recent.Slot{Node: id, From: atSecond(100), To: atSecond(110), Stall: 3 * time.Second, Resumed: atSecond(103)}
		p.Slots = append(p.Slots, &stall)
	}
	const failover = "!" + finding.TitleOutage + ": No locks were granted for 3 s. Nodes b and c were unreachable, so the cluster lost its majority. " +
		"The process of node b stood still. The process of node c stood still."
	wantRows(t, p, failover)
	p.Events[1].Held = 600_000
	wantRows(t, p, failover, "!Node down")
}

func TestAnInterruptionIncludesOnlyTheStallThatEndedTheLeadership(t *testing.T) {
	for stall, want := range map[*recent.Slot]units.Millis{
		{Node: "b", Stall: 3 * time.Second, Resumed: atSecond(103)}: atSecond(100),
		{Node: "b", Stall: 3 * time.Second, Resumed: atSecond(90)}:  atSecond(103),
		{Node: "b", Stall: time.Minute, Resumed: atSecond(103)}:     atSecond(80),
		{Node: "b", Stall: time.Second, Resumed: atSecond(103)}:     atSecond(103),
		{Node: "c", Stall: 3 * time.Second, Resumed: atSecond(103)}: atSecond(103),
	} {
		term := history.Term{Node: "b", From: atSecond(80).Micros(), Until: atSecond(103).Micros()}
		v := review{past: &Past{Slots: recent.Slots{stall}}}
		if got := v.endOfService(term); got != units.Micros(1000*want) {
			t.Errorf("%+v: got %d, want %d", stall, got/1000, want)
		}
		term.Why = history.WhyShutDown
		if got := v.endOfService(term); got != term.Until {
			t.Errorf("%+v, before a shutdown: got %d", stall, got/1000)
		}
	}
}

func TestAPlannedRestartIsANeutralRowThatConcernsEachProgram(t *testing.T) {
	p := newHour()
	down := history.Event{Kind: events.NodeDown, Client: "c", Text: "unreachable from a", At: atSecond(100).Micros(), Held: 50_000}
	p.Events = []history.Event{down}
	p.Slots = recent.Slots{{Node: "c", From: atSecond(90), To: atSecond(100), ShutDown: true}}
	wantRows(t, p, "Node down as planned: For 50 s, it was unreachable from a.")

	for _, row := range rowsOf(p) {
		for s, want := range map[Subject]bool{{Area: AreaServer}: true, {Area: AreaLocks, Program: "gate"}: true, {Area: AreaJobs}: false} {
			if got := s.Selects(&row); got != want {
				t.Errorf("%+v: got %v", s, got)
			}
		}
	}
}

func TestAServersRestartIsOneRowHoweverShort(t *testing.T) {
	for back, want := range map[int]string{102: "Planned shutdown", 130: "!" + finding.TitleOutage} {
		p := newHour()
		from, to := atSecond(100).Micros(), atSecond(back).Micros()
		p.Leaderships = []history.Term{{Until: from, Ended: true, Why: history.WhyShutDown}, {From: to, Until: p.To.Micros()}}
		p.Outages = []history.Outage{{From: from, To: to}}
		wantRows(t, p, want)
	}
}

func TestAnOldAbsenceSaysThatItMayHaveBeenPlanned(t *testing.T) {
	const summary = "For 50 s, it was unreachable from a."
	p := newHour()
	down := history.Event{Kind: events.NodeDown, Client: "c", Text: "unreachable from a", At: atSecond(100).Micros(), Held: 50_000}
	p.Events = []history.Event{down}
	if got := reviewOf(p).found[0].Fact.Summary; got != summary {
		t.Errorf("within the hour: got %q", got)
	}
	p.Now = atSecond(3700)
	wantRows(t, p, "!Node down: "+summary+" After an hour, it's no longer known whether a stop was planned.")
}

func TestANodeThatIsDownNowDoesNotContinueAnEarlierPlannedRestart(t *testing.T) {
	now := finding.List{findingAbout(finding.Member, "c")}
	for currentUntil, want := range map[units.Millis]int{0: 2, 201: 1} {
		planned := pastFact("node", "c", 50)
		planned.Fact.Neutral, planned.CurrentUntil = true, currentUntil
		if got := listingOf(200, planned).Problems(now); len(got) != want || got[0].Neutral || !got[0].Current {
			t.Errorf("current until %d: got %+v", currentUntil, got)
		}
	}
}

func TestARowForSeveralFailoversNamesEachLeader(t *testing.T) {
	p := newHour()
	leadFor := func(nodes ...string) {
		p.Leaderships = nil
		for i, id := range nodes {
			p.Leaderships = append(p.Leaderships, history.Term{Node: id, From: atSecond(100 * i).Micros(), Until: atSecond(100*i + 100).Micros()})
		}
	}
	leadFor("a", "b", "c")
	wantRows(t, p, "!Unplanned failover: Node b took over from a. Later, node c took over from b.")
	if got := reviewOf(p).found[0].Fact.Where; got != "a, b" {
		t.Errorf("the place is %q", got)
	}
	leadFor("a", "b", "c", "a", "b")
	wantRows(t, p, "!Unplanned failover: After earlier interruptions, node c took over from b. Later, node a took over from c. Later,")
}

func TestARepeatedInterruptionIsDescribedOnce(t *testing.T) {
	const story = "the server stopped"
	if got, want := interruptionsStory([]string{story, story, story}), "Each time, the server stopped."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSeveralOutagesAreAddedUp(t *testing.T) {
	p := newHour()
	p.Leaderships = []history.Term{{Until: atSecond(100).Micros()}}
	for _, second := range []int{100, 200} {
		from, to := atSecond(second).Micros(), atSecond(second+10).Micros()
		p.Outages = append(p.Outages, history.Outage{From: from, To: to, Text: "the server stopped"})
		p.Leaderships = append(p.Leaderships, history.Term{From: to, Until: atSecond(second + 100).Micros()})
	}
	wantRows(t, p, "!"+finding.TitleOutage+": Each time, the server stopped. No locks were granted for 20 s in total.")
}

func TestANodeThatWasCutOffReportsNoOtherAsDown(t *testing.T) {
	down := func(id, from string) history.Event {
		text := history.UnreachableFrom + from
		return history.Event{Kind: events.NodeDown, Client: id, Text: text, At: atSecond(100).Micros(), Held: 60_000}
	}
	p := newHour()
	p.Nodes = []string{"a", "b", "c"}
	p.Events = []history.Event{down("c", "a"), down("b", "c")}
	for name, c := range map[string]struct {
		terms []history.Term
		want  bool
	}{
		"a kept serving": {[]history.Term{{Node: "a", Until: p.To.Micros()}}, false},
		"c led later": {[]history.Term{
			{Node: "a", Until: atSecond(900).Micros()}, {Node: "c", From: atSecond(900).Micros(), Until: p.To.Micros()},
		}, false},
		"c itself served": {[]history.Term{{Node: "c", From: atSecond(110).Micros(), Until: p.To.Micros()}}, true},
	} {
		p.Leaderships = c.terms
		if got := reviewOf(p).isCredible(&p.Events[1]); got != c.want {
			t.Errorf("%s: the report about b is credible: %t", name, got)
		}
	}
}

func TestWhatACutOffNodeReportsCostsNoMajority(t *testing.T) {
	micros := func(second int) units.Micros { return atSecond(second).Micros() }
	down := func(id, from string) history.Event {
		text := history.UnreachableFrom + from
		return history.Event{Kind: events.NodeDown, Client: id, Text: text, At: micros(100), Held: 600_000}
	}
	p := newHour()
	p.Nodes, p.Events = []string{"a", "b", "c"}, []history.Event{down("c", "a"), down("b", "c")}
	p.Leaderships = []history.Term{{Node: "a", Until: micros(200)}, {Node: "b", From: micros(202), Until: micros(3600)}}
	wantRows(t, p, "!Node down", "!Unplanned failover")
}
