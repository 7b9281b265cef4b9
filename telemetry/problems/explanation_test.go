package problems

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

func TestTheComparisonPutsTheCulpritBesideWhatIsUsual(t *testing.T) {
	program, pod := Culprit{Program: "web-*"}, Culprit{Client: "web-1", Rollout: 1}
	for want, cause := range map[string]Cause{
		"The new version 2 s, Before the problem 40 ms": {Kind: Shift, Culprit: Culprit{Rollout: 1}, Was: 40},
		"web-1 2 s, Its other clients meanwhile 50 ms":  {Kind: Shift, Culprit: pod, Others: 50},
		"web-* 2 s, The waiters' own holds 50 ms":       {Kind: Blocker, Culprit: program, Others: 50},
		"web-* 2 s, Before the problem 40 ms":           {Kind: Blocker, Culprit: program, Was: 40},
	} {
		cause.Measure, cause.Is = HoldTime, 2000
		var bars []string
		for _, bar := range cause.comparison().Bars {
			bars = append(bars, bar.Label+" "+bar.Text)
		}
		if got := strings.Join(bars, ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for _, alone := range []Cause{
		{Kind: Shift, Measure: ErrorShare, Is: 1}, {Kind: LongHold, Measure: HoldTime, Is: 2000},
		{Kind: ShortLimit, Was: 150},
	} {
		if got := alone.comparison(); got != nil {
			t.Errorf("got %+v, although %+v has nothing to compare", got, alone)
		}
	}
}

func TestTheAdviceSaysWhetherHoldsAreTooShortOrTooLong(t *testing.T) {
	for symptom, want := range map[Symptom]string{Unprotected: "until all of its work", FailedTry: "what changed"} {
		p := Problem{Parts: []Part{{{Symptom: symptom, Cause: Cause{Kind: Shift, Measure: HoldTime}}}}}
		if got := p.Advice(); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", symptom, got, want)
		}
	}
}

func TestABurstOnSeveralKeysIsOneTimeWithItsEffects(t *testing.T) {
	episode := func(symptom Symptom, pattern string, from, to int64, kind CauseKind) *Episode {
		span := units.Span{From: units.Millis(from) * second, To: units.Millis(to) * second}
		counts := []Count{{Span: span, N: 3}}
		return &Episode{Symptom: symptom, Pattern: pattern, Span: span, Counts: counts, Cause: Cause{Kind: kind}}
	}
	p := Problem{Parts: []Part{
		{episode(Rejected, "cart", 104, 104, Refusal), episode(Rejected, "sale", 100, 101, Refusal)},
		{episode(Timeout, "sale", 100, 104, Deadlock)},
	}}
	x, whole := p.Explanation(0), units.Span{From: 100 * second, To: 104 * second}
	if len(x.Times) != 1 || x.Last != whole {
		t.Errorf("got the times %v, and the last one %v", x.Times, x.Last)
	}
	want := []Effect{{"Timeouts", "sale", "3 requests timed out. The clients were in a deadlock."}}
	if !slices.Equal(x.Effects, want) {
		t.Errorf("got %v, want %v", x.Effects, want)
	}
}

func TestAStoredDeadlockKeepsItsKeys(t *testing.T) {
	found, _ := Detected("deadlock", "Deadlock", "ledger", "time")
	found.Keys = []string{"ledger", "orders"}
	found.Add(units.Span{From: second, To: 2 * second}, 1)
	stored := Problem{Parts: []Part{{found.Stored()}}}
	if got := stored.Explanation(0).Keys; !slices.Equal(got, found.Keys) {
		t.Errorf("got %v", got)
	}
}

func TestOnlyProgramsWhoseTroubleCoincidesAreNamed(t *testing.T) {
	var all []*Problem
	add := func(program string, from, to int64) {
		span := units.Span{From: units.Millis(from) * second, To: units.Millis(to) * second}
		e := &Episode{ID: fmt.Sprint(len(all)), Symptom: Timeout, Span: span, Programs: []string{program}}
		all = append(all, &Problem{Parts: []Part{{e}}})
	}
	add("lagging", 1120, 1300)
	add("together", 1002, 1010)
	add("together", 1030, 1300)
	add("chronic", 0, 5000)
	add("brief", 1200, 1201)
	add("before", 950, 960)
	add("culprit", 1000, 1300)
	add("own", 1000, 1300)
	own := lastOf(all)
	for _, kind := range []CauseKind{Outage, SlowCommits, Deadlock} {
		add("victim of "+string(kind), 1000, 1300)
		lastOf(all).Main().Cause.Kind = kind
	}

	x := Explanation{Explained: units.Span{From: 1000 * second, To: 1300 * second}, Culprit: Culprit{Program: "culprit"}}
	x.AddOthers(all, own)
	var got []string
	for _, other := range x.Others {
		got = append(got, other.Program)
	}
	if want := []string{"together", "lagging"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheLogsBeginBeforeTheHarmAlsoWithoutAStoredOnset(t *testing.T) {
	for want, cause := range map[int64]Cause{
		20:  {Kind: LongHold, Since: 20 * second, Is: float64(200 * second)},
		30:  {Kind: LongHold, Is: float64(90 * second)},
		85:  {Kind: NoRenewal, Lease: 15 * second},
		100: {Kind: Exit},
	} {
		e := Episode{Span: units.Span{From: 100 * second, To: 120 * second}, Cause: cause}
		if got := e.Onset(); got != units.Millis(want)*second {
			t.Errorf("%+v: got %d, want %d s", cause, got, want)
		}
	}
}

func TestTheSuspectIsNeverAVictimFromAnotherProgram(t *testing.T) {
	for want, culprit := range map[string]Culprit{
		"db-1 export": {Program: "db-* export", Client: "db-1 export"},
		"db-2 export": {Program: "db-* export", Example: "db-2 export"},
		"web-1 shop":  {Program: "web-* shop"},
		"":            {Program: "db-* export"},
	} {
		e := Episode{Clients: []string{"web-1 shop"}, Cause: Cause{Culprit: culprit}}
		if got := e.Suspect(); got != want {
			t.Errorf("%+v: got %q, want %q", culprit, got, want)
		}
	}
}

func TestABurstIsNamedAfterItsMainKeyAndNotAfterALaterBystander(t *testing.T) {
	rejected := func(key string, from, n int64) *Episode {
		span := units.Span{From: units.Millis(from) * second, To: units.Millis(from+4) * second}
		return &Episode{
			Symptom: Rejected, Span: span, Pattern: key, Keys: []string{key}, Counts: []Count{{Span: span, N: n}},
			Cause: Cause{Kind: Crowd, Culprit: Culprit{Program: "sale"}},
		}
	}
	burst := &Problem{Parts: []Part{{rejected("gateway", 103, 4), rejected("sale", 100, 15)}}}
	if got := burst.Explanation(0).Keys; !slices.Equal(got, []string{"sale", "gateway"}) {
		t.Errorf("its page has the keys %q", got)
	}

	x := Explanation{Explained: units.Span{From: 100 * second, To: 110 * second}}
	x.AddOthers([]*Problem{burst}, new(Problem))
	if len(x.Others) != 1 || x.Others[0].Where != "sale" {
		t.Errorf("another page has %+v", x.Others)
	}
}

func TestTheLatestFindingContinuesOnlyTheStoredOneOfItsTime(t *testing.T) {
	down := func(from, to units.Millis) *Episode {
		e, _ := Detected("node", "Node down", "b", "time")
		e.Add(units.Span{From: from, To: to}, 1)
		return e
	}
	latest := down(3*hour, 4*hour)
	latest.CurrentUntil = 4*hour + 1
	p := Group(WithLatest([]*Episode{down(2*hour, 3*hour).Stored(), down(hour, hour).Stored()}, latest))[0]
	got := p.Row(always, 4*hour)
	if len(p.Parts[0]) != 2 || p.Main().From != 2*hour || !got.Current || !strings.HasPrefix(got.Summary, "Last time:") {
		t.Errorf("got %+v", got)
	}
}
