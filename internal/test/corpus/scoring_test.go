package corpus

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// example returns an outcome in which a batch causes 4 of 10 requests for order:1 to time out, and 2 of 10 for order:2.
// The list is read ten minutes later.
func example(rows ...row) *outcome {
	l := &ledger{}
	add := func(word string, hosts ...string) *program {
		p := &program{word: word}
		for _, host := range hosts {
			p.pods = append(p.pods, &pod{program: p, host: host})
		}
		l.programs = append(l.programs, p)
		return p
	}
	shop, batch := add("shop", "shop-1", "shop-10"), add("batch", "ip-10-0-0-1")
	for key, timeouts := range map[string]int{"order:1": 4, "order:2": 2} {
		for i := range 10 {
			at := firstDay.Add(time.Duration(5+5*i) * time.Second)
			request := call{span{at, at.Add(time.Second)}, key, shop.pods[0]}
			l.requests = append(l.requests, request)
			if i < timeouts {
				l.harms = append(l.harms, harm{request, timedOut, batch.pods})
			}
		}
	}
	found := &truth{symptom: timedOut, story: "example", ledger: l, staged: span{firstDay, firstDay.Add(time.Minute)}}
	found.cause = cause{
		mechanisms: []mechanism{longerHolds}, programs: []*program{batch}, ruledOut: []mechanism{rollout},
	}
	found.collectHarms()

	rows = slices.Clone(rows)
	for i := range rows {
		if rows[i].From == 0 {
			rows[i].From, rows[i].To = found.staged.from.UnixMilli(), found.staged.to.UnixMilli()
		}
	}
	return &outcome{
		truths: []*truth{found}, ledgers: []*ledger{l},
		reading: reading{readAt: firstDay.Add(11 * time.Minute), readSince: time.Hour, rows: rows},
	}
}

func mistakesOf(o *outcome, l law) []mistake {
	v := score(o)
	return v.mistakesAgainst(l)
}

func aboutOrders(summary string) row {
	return row{Title: "Timeouts", Where: "order:*", Summary: summary}
}

const wholeCause = "Longer holds by batch blocked them."

func TestOneRowMustHaveTheWholeCause(t *testing.T) {
	later := aboutOrders(wholeCause)
	later.From, later.To = firstDay.Add(5*time.Minute).UnixMilli(), firstDay.Add(6*time.Minute).UnixMilli()
	for name, test := range map[string]struct {
		rows []row
		want grade
	}{
		"no row":            {nil, unlisted},
		"other keys":        {[]row{{Where: "cart:*", Keys: []string{"*"}, Summary: "Longer holds."}}, unlisted},
		"another time":      {[]row{later}, unlisted},
		"only the symptom":  {[]row{aboutOrders("Requests timed out.")}, listed},
		"only the program":  {[]row{{Programs: []string{"shop-* shop"}}}, listed},
		"parts in two rows": {[]row{aboutOrders("Longer holds."), aboutOrders("batch used them.")}, listed},
		"a longer name":     {[]row{aboutOrders("Longer holds by batches on ip-10-0-0-12.")}, listed},
		"an invisible name": {[]row{{Summary: "Longer holds.", Programs: []string{"batch"}}}, listed},
		"the whole cause":   {[]row{aboutOrders(wholeCause)}, named},
		"in the detail":     {[]row{{Where: "order:1", Detail: "Holds of batch took 3.5 s instead of 1 s."}}, named},
	} {
		if got := score(example(test.rows...)).Findings[0]; got.Grade != test.want || got.Harmless {
			t.Errorf("%s: got %+v, want %s", name, got, test.want)
		}
	}
}

func TestAPodMustBeSingledOut(t *testing.T) {
	for summary, want := range map[string]grade{
		"They were acquired by shop-1 and shop-10.":     listed,
		"Only shop-10 failed.":                          listed,
		"shop-1 failed 5 times, against 0 for shop-10.": named,
	} {
		o := example(aboutOrders(summary))
		o.truths[0].cause = cause{pods: o.ledgers[0].programs[0].pods[:1]}
		if got := score(o).Findings[0].Grade; got != want {
			t.Errorf("%q: got %s", summary, got)
		}
	}
}

func TestANeutralRowNamesACauseOnlyAsHarmless(t *testing.T) {
	r := aboutOrders(wholeCause)
	r.Neutral = true
	v := score(example(r))
	if v.Findings[0].Grade != named || !v.Findings[0].Harmless || v.Rows != 1 || v.Neutral != 1 {
		t.Errorf("got %+v", v)
	}
}

func TestBlameIsWrongIfItPointsAwayFromTheCause(t *testing.T) {
	for summary, isWrong := range map[string]bool{
		"Requests of shop-1 timed out.":             false,
		"The holder was shop-10.":                   true,
		"ip-10-0-0-1 held more than shop-10 did.":   false,
		"It began after a rollout.":                 true,
		wholeCause + " It coincided with a rollout": false,
	} {
		if got := mistakesOf(example(aboutOrders(summary)), trueCause); (len(got) > 0) != isWrong {
			t.Errorf("%q: got %+v", summary, got)
		}
	}
}

func TestACountMustFitTheKeysThatItsRowNames(t *testing.T) {
	for _, test := range []struct {
		row     row
		isWrong bool
	}{
		{row{Where: "order:*", Count: 6, Unit: "request"}, false},
		{row{Where: "order:1", Count: 4, Unit: "timeout"}, false},
		{row{Where: "order:1", Keys: []string{"order:*"}, Count: 6, Unit: "request"}, true},
		{row{Where: "two keys", Keys: []string{"order:1", "order:2"}, Count: 6, Unit: "request"}, false},
		{row{Where: "order:*", Count: 5, Unit: "request"}, true},
		{row{Where: "order:*", Count: 5, Unit: "request", AtLeast: true}, false},
		{row{Where: "order:*", Count: 7, Unit: "request", AtLeast: true}, true},
		{row{Where: "order:*", Count: 6, Unit: "lock"}, true},
		{row{Where: "order:1", Summary: "4 of 10 requests timed out, against 0 of 99 requests before."}, false},
		{row{Where: "order:1", Summary: "4 of 20 requests timed out."}, true},
		{row{Where: "order:1", Summary: "4 of about 12 requests timed out."}, false},
		{row{Where: "order:1", Summary: "4 of about 20 requests timed out."}, true},
		{row{Where: "order:*", Count: 6, Unit: "request", Summary: "6 of 1,020 requests timed out."}, true},
	} {
		v := score(example(test.row))
		if v.CheckedCounts != 1 || (len(v.mistakesAgainst(trueNumber)) > 0) != test.isWrong {
			t.Errorf("%+v: got %+v", test.row, v)
		}
	}
	v := score(example(row{Where: "order:*", Count: 99, Unit: "wait"}))
	if v.UncheckedCounts != 1 || v.Mistakes != nil {
		t.Errorf("the server decides which waits are long, but got %+v", v)
	}
}

func TestCurrentMeansStillHappening(t *testing.T) {
	for _, isOngoing := range []bool{false, true} {
		for _, isCurrent := range []bool{false, true} {
			o := example(row{Where: "order:*", Current: isCurrent})
			o.truths[0].ongoing = isOngoing
			if got := mistakesOf(o, trueTense); (len(got) > 0) != (isOngoing != isCurrent) {
				t.Errorf("ongoing %t, current %t: got %+v", isOngoing, isCurrent, got)
			}
		}
	}
}

func TestAHoldTimeMustBeOneThatTheClientsMeasured(t *testing.T) {
	for summary, isWrong := range map[string]bool{
		"The holds of batch took 2 s instead of 100 ms.":    false,
		"The holds of batch took 3 s instead of 100 ms.":    true,
		"The holds of batch took 2 s instead of 274 ms.":    true,
		"batch kept one hold on order:1 for 1.9 s.":         false,
		"batch kept one hold on order:1 for 1 min 2 s.":     true,
		"batch held order:1 for about 655 ms at a time.":    true,
		"batch blocked them. That explains 6 of 6.":         false,
		"shop blocked them. That explains 4 of 6 timeouts.": true,
	} {
		o := example(aboutOrders(summary))
		l, before := o.ledgers[0], firstDay.Add(-5*time.Minute)
		batch := l.programs[1].pods[0]
		l.holds = map[string][]*call{"order:1": {
			{span{before, before.Add(100 * ms)}, "order:1", batch},
			{span{firstDay.Add(5 * time.Second), firstDay.Add(7 * time.Second)}, "order:1", batch},
		}}
		if got := mistakesOf(o, trueNumber); (len(got) > 0) != isWrong {
			t.Errorf("%q: got %+v", summary, got)
		}
	}
}

func TestALinkMustKeepItsProblemAndItsCause(t *testing.T) {
	other := aboutOrders(wholeCause)
	other.Where, other.Summary = "cart:*", "Requests timed out."
	pages := example(aboutOrders(wholeCause), aboutOrders("Requests timed out."), other).rows
	for last, isWrong := range map[*row]bool{&pages[0]: false, &pages[1]: true, &pages[2]: true, nil: true} {
		o, early := example(), pages[0]
		early.HasPage, early.page, early.lastPage = true, &pages[0], last
		o.earlier = []reading{{readAt: firstDay.Add(time.Minute), rows: []row{early}}}
		if got := mistakesOf(o, sameLink); (len(got) > 0) != isWrong {
			t.Errorf("%+v: got %+v", last, got)
		}
	}
}

func TestAPageHasTheTenseOfItsRow(t *testing.T) {
	r := aboutOrders(wholeCause)
	r.HasPage, r.page = true, &row{Current: true}
	if got := mistakesOf(example(r), trueTense); len(got) != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestADisturbanceMayExplainOnlyARowOfItsOwn(t *testing.T) {
	stall := span{firstDay.Add(5 * time.Second), firstDay.Add(9 * time.Second)}
	for end, isWrong := range map[time.Time]bool{stall.to: false, firstDay.Add(time.Minute): true} {
		r := aboutOrders("The commits were slow.")
		r.From, r.To = stall.from.UnixMilli(), end.UnixMilli()
		o := example(r)
		o.added = &truth{ofServer: true, staged: stall, cause: cause{mechanisms: []mechanism{slowDisk}}}
		if got := mistakesOf(o, trueCause); (len(got) > 0) != isWrong {
			t.Errorf("until %v: got %+v", end, got)
		}
	}
}

func TestAHealthyWorkloadMayListOnlyARealChange(t *testing.T) {
	for _, test := range []struct {
		rows               []row
		hasChange, isClean bool
	}{
		{nil, false, true},
		{[]row{{Neutral: true}}, false, false},
		{[]row{{Neutral: true}}, true, true},
		{[]row{{Neutral: true}, {}}, true, false},
	} {
		if v := score(&outcome{reading: reading{rows: test.rows}, hasChange: test.hasChange}); v.IsClean != test.isClean {
			t.Errorf("%+v: got %+v", test, v)
		}
	}
}

func TestTheReportLeavesOutProblemsWithoutATraceAndListsLostCauses(t *testing.T) {
	invisible := example(aboutOrders(wholeCause))
	invisible.truths[0].noTrace = true
	before := []verdict{score(example(aboutOrders(wholeCause), aboutOrders(""))), score(invisible)}
	after := []verdict{score(example(aboutOrders(""))), score(invisible)}
	before[1].Seed, after[1].Seed = 1, 1

	var text strings.Builder
	writeReport(&text, before)
	writeComparison(&text, before, after)
	for _, want := range []string{
		" 1/1 ", "no longer named: example", "has 2 of these 2 plays",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, &text)
		}
	}
}
