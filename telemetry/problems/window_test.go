package problems

import (
	"fmt"
	"math"
	"testing"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

const start = 1_800_000_000_000

func holdAt(to units.Millis, pattern, client string, ending Ending) *Hold {
	span := units.Span{From: to - 50, To: to}
	call := Call{Span: span, Key: pattern, Pattern: pattern, Client: client, Program: "shop", Weight: 1}
	return &Hold{Call: call, Ending: ending}
}

func TestSamplesAddUpToExactCounts(t *testing.T) {
	var w Window
	for i := range units.Millis(120_000) {
		ending := Released
		if i > 90_000 && i%3 == 0 {
			ending = Errored
		}
		w.Add(holdAt(start+2*i, "order", fmt.Sprint("web-", i%7), ending), false)
	}
	in := Input{Now: start + 4*minute}
	w.Fill(&in)
	if len(in.Holds) > 1000 || math.Round(weightOf(in.Holds)) != 120_000 {
		t.Errorf("%d samples weigh %v", len(in.Holds), weightOf(in.Holds))
	}
	found, _ := Judge(&in)
	if len(found) != 1 || (Part{found[0]}).Harm() != "9999 of 30000 holds ended in an error." {
		t.Errorf("got %d episodes, the first with %q", len(found), Part{found[0]}.Harm())
	}
}

func TestAWindowStaysBoundedAndSaysWhatItLacks(t *testing.T) {
	var w Window
	const steps = 100
	for step := range int64(steps) {
		for i := range 2 * maxGroups {
			w.Add(holdAt(start+units.Millis(step)*Step, fmt.Sprint("name-", i), "web", Released), false)
		}
		w.Add(holdAt(start+units.Millis(step)*Step, "ledger", "web", Expired), false)
	}
	in := Input{Now: start + steps*Step}
	w.Fill(&in)
	if len(in.Holds) > maxSamples || w.Since <= start || len(in.Incomplete) == 0 ||
		len(having(in.Holds, byKey, "ledger")) == 0 {
		t.Errorf("%d samples since %d, with %d gaps", len(in.Holds), w.Since-start, len(in.Incomplete))
	}
}

func TestQuickHoldsDoNotCrowdOutThoseThatMatterForWaiting(t *testing.T) {
	for name, change := range map[string]func(*Hold){
		"waited":  func(h *Hold) { h.Waited = 120 },
		"blocked": func(h *Hold) { h.HasBlocked = true },
		"slower":  func(h *Hold) { h.From = h.To - noticeableHold },
	} {
		var w Window
		for i := range units.Millis(1000) {
			h := holdAt(start+i, "order", "web", Released)
			if i%100 == 7 {
				h.Key = "order:1"
				change(h)
			}
			w.Add(h, false)
		}
		in := Input{Now: start + Step}
		w.Fill(&in)
		if kept := having(in.Holds, byKey, "order:1"); len(kept) != 10 || weightOf(kept) != 10 {
			t.Errorf("%s: %d samples weigh %v", name, len(kept), weightOf(kept))
		}
	}
}

func TestAWindowTakesCallsFromTheEndOfItsGap(t *testing.T) {
	w := Window{Since: start}
	w.Add(holdAt(start-1, "order", "web", Released), false)
	w.Add(holdAt(start, "order", "web", Released), false)
	in := Input{Now: start + minute}
	w.Fill(&in)
	if len(in.Holds) != 1 || in.Holds[0].To != start {
		t.Errorf("got %+v", in.Holds)
	}
}
