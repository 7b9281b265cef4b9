package problems

import (
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// blamed returns an episode of n harms between two seconds, which one pod of the program "web" has caused.
func blamed(symptom Symptom, kind CauseKind, pod string, from, to, n int64) *Episode {
	span := units.Span{From: start + units.Millis(from)*second, To: start + units.Millis(to)*second}
	e := &Episode{Symptom: symptom, Span: span, Noticed: span.From, Pattern: "bin:*", Counts: []Count{{Span: span, N: n}}}
	e.Cause = Cause{Kind: kind, Culprit: Culprit{Program: "web", Client: pod, Key: "bin:1"}, Is: 5000}
	e.ID = e.firstID()
	return e
}

func current(e *Episode) *Episode {
	e.CurrentUntil = e.To + minute
	return e
}

func onlyProblem(t *testing.T, episodes ...*Episode) *Problem {
	t.Helper()
	list := Group(slices.SortedFunc(slices.Values(episodes), byGravity))
	if len(list) != 1 {
		t.Fatalf("got %d problems", len(list))
	}
	return list[0]
}

func TestTheHarmThatBeganFirstLeadsUnlessThereIsASafetyFinding(t *testing.T) {
	killed := blamed(FailedRun, Exit, "web-1", 0, 270, 1)
	killed.Noticed = killed.To
	for name, c := range map[string]struct {
		lead, other *Episode
	}{
		"a hung run is killed": {blamed(MissedRun, LongHold, "web-1", 60, 240, 4), killed},
		"a late overlap":       {blamed(Overlap, NoRenewal, "web-1", 200, 201, 1), blamed(Lost, NoRenewal, "web-1", 0, 300, 30)},
		"an expiry at the end": {blamed(Timeout, "", "web-1", 0, 100, 50), blamed(Lost, NoRenewal, "web-1", 40, 100, 6)},
		"both begin together":  {blamed(Lost, NoRenewal, "web-1", 9, 100, 6), blamed(Timeout, "", "web-1", 0, 100, 50)},
		"waits grow longer":    {blamed(Timeout, Blocker, "web-1", 60, 90, 5), blamed(Wait, Blocker, "web-1", 0, 100, 50)},
		"later timeouts":       {blamed(Wait, Blocker, "web-1", 0, 100, 50), blamed(Timeout, Blocker, "web-1", 600, 601, 4)},
		"an earlier change":    {blamed(Timeout, Blocker, "web-1", 60, 90, 5), blamed(RateChanged, Shift, "", 0, 100, 50)},
	} {
		p := onlyProblem(t, c.lead, c.other)
		if p.Main() != c.lead || p.Row(always, 0).ID != c.lead.ID {
			t.Errorf("%s: got %+v", name, p.Row(always, 0))
		}
	}
}

func TestTheLargestEpisodeGivesTheCause(t *testing.T) {
	for want, sizes := range map[string][2]int64{
		"56 requests timed out. Worst time (52 of 56): web-1 held": {52, 4},
		"56 requests timed out. Last time: web-2 held":             {4, 52},
		"8 requests timed out. Last time: web-2 held":              {4, 4},
	} {
		first, later := blamed(Timeout, Blocker, "web-1", 0, 100, sizes[0]), blamed(Timeout, Blocker, "web-2", 640, 641, sizes[1])
		p := onlyProblem(t, first, later)
		if got := p.Row(always, start+hour).Summary; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailingJobIsDescribedByItsLastRun(t *testing.T) {
	last := blamed(FailedRun, Exit, "web-2", 3000, 3001, 1)
	if got := onlyProblem(t, blamed(FailedRun, Exit, "web-1", 0, 100, 20), last).Main(); got != last {
		t.Errorf("got %+v", got)
	}
}

func TestARowIsCurrentWhileAnyHarmGoesOnAndNamesIt(t *testing.T) {
	overlap := func() *Episode { return blamed(Overlap, NoRenewal, "web-1", 10, 11, 1) }
	timeouts := func() *Episode { return blamed(Timeout, Blocker, "web-1", 0, 100, 52) }
	unexplained := blamed(Errors, "", "", 50, 150, 5)
	unexplained.Cause, unexplained.CurrentUntil = Cause{}, start+hour
	for name, c := range map[string]struct {
		lead, other *Episode
		isCurrent   bool
		want        string
	}{
		"a lesser harm": {
			overlap(), current(blamed(Lost, NoRenewal, "web-1", 0, 300, 36)),
			true, "Still happening: 36 locks ended without a release in time.",
		},
		"a small repeat by another pod": {
			timeouts(), current(blamed(Timeout, Blocker, "web-2", 280, 300, 4)),
			true, "Still happening: 4 requests timed out. web-2 held bin:1 for about 5 s at a time.",
		},
		"a harm without a culprit": {
			timeouts(), unexplained, true, "Still happening: 5 holds ended in an error.",
		},
		"the leading harm": {current(blamed(Timeout, Blocker, "web-1", 0, 300, 9)), blamed(Wait, "", "", 0, 300, 9), true, ""},
		"only a change":    {timeouts(), current(blamed(RateChanged, Shift, "", 0, 300, 9)), false, ""},
		"nothing":          {overlap(), blamed(Lost, NoRenewal, "web-1", 0, 300, 36), false, ""},
	} {
		p, now := onlyProblem(t, c.lead, c.other), units.Millis(start+310*second)
		row := p.Row(always, now)
		if got := p.stillHappening(now); got != c.want || row.Current != c.isCurrent || !strings.HasSuffix(row.Summary, got) {
			t.Errorf("%s: got %q in %+v", name, got, row)
		}
	}
}

func TestRepeatedCrashesOnKeysWithNamesAreOneProblem(t *testing.T) {
	for pattern, want := range map[string]int{"tenant:globex": 1, "invoice:*": 2} {
		first, later := blamed(Lost, NoRenewal, "web-1", 0, 30, 1), blamed(Lost, NoRenewal, "web-2", 600, 630, 1)
		first.Pattern, later.Pattern = "tenant:acme", pattern
		if got := Group([]*Episode{later, first}); len(got) != want {
			t.Errorf("%s: got %d problems", pattern, len(got))
		}
	}
}

func TestARowNamesTheCallSiteIfItIsKnown(t *testing.T) {
	for _, source := range []string{"", "cart.go:17"} {
		e := blamed(Timeout, Blocker, "web-1", 0, 100, 5)
		e.Cause.Source = source
		detail := onlyProblem(t, e).Row(always, 0).Detail
		if strings.Contains(detail, "The lock was acquired in "+source) != (source != "") {
			t.Errorf("%q: got %q", source, detail)
		}
	}
}

func TestTheVictimsOfTheLargestEpisodeComeFirst(t *testing.T) {
	large, later := blamed(Timeout, Blocker, "web-1", 0, 100, 52), blamed(Timeout, Blocker, "web-1", 640, 641, 4)
	large.Programs, later.Programs = []string{"sale"}, []string{"payments"}
	if got := onlyProblem(t, large, later).Row(always, 0).Who; got != "sale and 1 more" {
		t.Errorf("got %q", got)
	}
}

func TestRepeatsOfTwoProgramsAreOneProblemOnlyIfTheServerCausedThem(t *testing.T) {
	for kind, want := range map[CauseKind]int{Outage: 1, SlowCommits: 1, NoRenewal: 2} {
		first, later := blamed(Lost, kind, "web-1", 0, 30, 1), blamed(Lost, kind, "batch-1", 600, 630, 1)
		later.Cause.Program = "batch"
		if got := Group([]*Episode{later, first}); len(got) != want {
			t.Errorf("%s: got %d problems", kind, len(got))
		}
	}
}

func TestARowNamesItsOnlyVictimOrElseTheirProgram(t *testing.T) {
	for want, clients := range map[string][]string{"shop-1": {"shop-1"}, "shop": {"shop-1", "shop-2"}} {
		e := blamed(Timeout, Blocker, "web-1", 0, 100, 5)
		e.Clients, e.Programs = clients, []string{"shop"}
		if got := onlyProblem(t, e).Row(always, 0).Who; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARowNamesTheAdminWhoEndedItsProblem(t *testing.T) {
	timeouts, forced := blamed(Timeout, "", "web-1", 0, 100, 50), blamed(Revoked, ByAdmin, "web-1", 40, 100, 1)
	forced.Cause.Admin = "alice"
	p := onlyProblem(t, timeouts, forced)
	if got := p.Row(always, 0).admins; p.Main() != timeouts || !slices.Equal(got, []string{"alice"}) {
		t.Errorf("got %q for a row of the symptom %s", got, p.Main().Symptom)
	}
}

func TestTheRowsOfAJobLinkToItsPage(t *testing.T) {
	for symptom, want := range map[Symptom]bool{
		FailedRun: true, MissedRun: true, JobAlert: true, RanAtOnce: true, Timeout: false,
	} {
		link := onlyProblem(t, blamed(symptom, "", "web-1", 0, 100, 1)).Row(always, 0).Links[0]
		if (link.Text == "Show the job") != want {
			t.Errorf("%s: got %+v", symptom, link)
		}
	}
}

func TestACulpritThatHadAPartInEachWaitIsNotSaidToExplainNone(t *testing.T) {
	e := blamed(Wait, Blocker, "web-1", 0, 100, 1)
	e.Cause.Of = 1
	if got := (Part{e}).Cause(); !strings.HasSuffix(got, "That explains only part of the waiting.") {
		t.Errorf("got %q", got)
	}
}

func TestARowNamesTheGraverHarmThatFollowed(t *testing.T) {
	timeouts := blamed(Timeout, "", "web-1", 0, 100, 50)
	for other, want := range map[*Episode]string{
		blamed(Lost, NoRenewal, "web-1", 40, 100, 6): " Later: 6 locks ended without a release in time.",
		blamed(Wait, "", "web-1", 0, 100, 6):         "",
	} {
		p := onlyProblem(t, timeouts, other)
		if got := strings.TrimPrefix(p.Row(always, start+hour).Summary, p.Parts[0].Fact().Summary); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestACulpritsShareNeverHasMoreHarmsThanItsRow(t *testing.T) {
	e := blamed(Wait, Blocker, "web-1", 0, 100, 31)
	e.Cause.Explains, e.Cause.Of = 28, 32
	if got := (Part{e}).Cause(); !strings.HasSuffix(got, "That explains about 87% of them.") {
		t.Errorf("got %q", got)
	}
}
