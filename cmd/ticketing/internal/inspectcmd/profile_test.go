package inspectcmd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/pprof/profile"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

func exampleProfile() *apitypes.Contention {
	checkout := apitypes.Blame{Namespace: "stock/", Pattern: "stock/*", Cause: "holder", Holder: "api-0 checkout"}
	leader := apitypes.Blame{Pattern: "leader", Cause: "holder", Holder: "a"}
	c := &apitypes.Contention{
		Waiting: apitypes.Waiting{Wait: 10_000, Waits: 26, Timeouts: 1}, Standbys: apitypes.Waiting{Wait: 60_000},
		Top: &apitypes.TopCause{Blame: checkout, Share: 0.71, MeanHold: 480},
		Rows: []apitypes.ContentionRow{
			{Blame: checkout, Hold: 4800, Holds: 10},
			{Blame: checkout, Waiter: "web-1 shop\x1b[2J", Waiting: apitypes.Waiting{Wait: 7100, Waits: 20, Timeouts: 1}},
			{Blame: leader, Waiter: "b", Standby: true, Waiting: apitypes.Waiting{Wait: 60_000}},
		},
	}
	for i, wait := range []float64{1400, 600, 500, 200, 199.5, 0.5} {
		row := apitypes.ContentionRow{Blame: apitypes.Blame{Cause: "election"}, Waiter: fmt.Sprint("w", i)}
		row.Wait, row.Waits = wait, 1
		c.Rows = append(c.Rows, row)
	}
	return c
}

func TestProfileLeadsWithItsLargestCause(t *testing.T) {
	c := exampleProfile()
	const first = "api-0 checkout caused 71 % of all waiting, by holding stock/* for 480ms on average.\n"
	c.Programs = []apitypes.ProgramCause{{TopCause: *c.Top}}
	c.Causes = []apitypes.ProgramCause{{TopCause: apitypes.TopCause{Blame: apitypes.Blame{Cause: "election"}, Share: 0.29}, Wait: 2900, Waiters: []string{"w\x1b", "v"}}}
	r := &requests.Report{Period: requests.Period{Counted: 1000}, Programs: []requests.ProgramRow{{Program: "web-* shop", Patterns: []string{"a:*", "b"}}}}
	text := profileText(c, r, new(problemList), "")
	if !strings.HasPrefix(text, first) {
		t.Errorf("got %s", text)
	}
	wantInProfile(t, text, "a:* +1 web-* shop", "other keys include: b", `(other keys) Time without a leader 2.9s 29 % w\x1b +1`, "Standbys stood by for 1m")
}

func TestProfileNamesKeysThatShareNoPattern(t *testing.T) {
	for patterns, want := range map[string]string{
		"demo,deploy": "deploy and demo", "a,b,c,d": "d, c, b and other keys", "a,": "a and other keys",
		"": "many different keys",
	} {
		top := apitypes.TopCause{Blame: apitypes.Blame{Cause: "holder", Holder: "laptop sleep"}, Share: 1}
		c := &apitypes.Contention{Programs: []apitypes.ProgramCause{{TopCause: top}}}
		c.Rows = []apitypes.ContentionRow{{Blame: apitypes.Blame{Cause: "holder", Holder: "db backup", Pattern: "x"}}}
		c.Rows[0].Wait = 1
		for i, pattern := range strings.Split(patterns, ",") {
			row := apitypes.ContentionRow{Blame: top.Blame, Waiting: apitypes.Waiting{Wait: float64(i + 1)}}
			row.Pattern = pattern
			c.Rows = append(c.Rows, row)
		}
		if got := topSentence(c, ""); !strings.HasSuffix(got, "by holding "+want+".") {
			t.Errorf("%s: got %s", patterns, got)
		}
	}
}

// wantInProfile ignores the layout, except for its width.
func wantInProfile(t *testing.T, text string, parts ...string) {
	t.Helper()
	words := strings.Join(strings.Fields(text), " ")
	for _, want := range parts {
		if !strings.Contains(words, want) {
			t.Errorf("missing %q:\n%s", want, text)
		}
	}
	for line := range strings.SplitSeq(text, "\n") {
		if len(line) > pageColumns || strings.Contains(line, "\x1b") {
			t.Errorf("too wide, or not escaped: %q", line)
		}
	}
}

func TestProfileShowsNoZerosForKeysThatItCannotSeparate(t *testing.T) {
	wider := []string{"crm/**"}
	text := profileText(&apitypes.Contention{Wider: wider}, &requests.Report{Period: requests.Period{Counted: 1000}, Wider: wider}, new(problemList), "crm/a/*")
	wantInProfile(t, text, "isn't counted separately", "may be counted under crm/**")
	if strings.Contains(text, "0 requests") {
		t.Errorf("got %s", text)
	}
}

func TestPprofKeepsStandbysAndHoldsApartFromWaiting(t *testing.T) {
	var file bytes.Buffer
	if err := pprofOf(exampleProfile()).Write(&file); err != nil {
		t.Fatal(err)
	}
	p, err := profile.Parse(&file)
	if err != nil {
		t.Fatal(err)
	}
	totals := map[string]int64{}
	for _, s := range p.Sample {
		for i, value := range s.Value {
			totals[p.SampleType[i].Type] += value
		}
	}
	const want = "map[hold:4800000 holds:10 standby:60000000 timeouts:1 wait:10000000 waits:26]"
	if got := fmt.Sprint(totals); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestProfileShowsGapsClientsKeysAndBlockers(t *testing.T) {
	row := requests.Row{Pattern: "order:*", Program: "web-* shop\x1b[2J"}
	row.Current.Outcomes, row.Current.Hold = requests.Outcomes{Requests: 120, FailedTries: 9}, requests.Times{Count: 1, P50: 400, Max: 900}
	row.Previous.Hold = requests.Times{Count: 60, P50: 50}
	r := &requests.Report{
		Period: requests.Period{Counted: 60_000, Gaps: []units.Span{{To: 2000}}}, Previous: requests.Period{Counted: 60_000},
		Pattern: "order:*", Rows: []requests.Row{row}, Clients: []requests.Row{row},
		Keys:     []requests.Key{{Key: "order:7", Requests: 10, Failed: 9, FailedTries: 7, Wait: 5}},
		Blockers: []requests.Blocker{{Cause: "holder", Holder: "export", FailedTries: 9}},
	}
	wantInProfile(t, profileText(new(apitypes.Contention), r, new(problemList), "order:*"), "Requests are unknown from",
		`order:* web-* shop\x1b[2J 120 9 0 0 - 400ms`, "order:7 10 7 2 0 5ms", "export 9 0")
}

func TestProfileCountsTriesApartFromFailures(t *testing.T) {
	r := &requests.Report{Period: requests.Period{Counted: 60_000}}
	r.Total.Outcomes = requests.Outcomes{Requests: 120, FailedTries: 9, Timeouts: 2, Rejected: 1}
	text := profileText(new(apitypes.Contention), r, new(problemList), "")
	wantInProfile(t, text, "3 of 120 requests timed out or were rejected (2 timeouts, 1 rejected)", "9 ended in a failed try")
}

func TestProfileNamesTheGapsOfAPatternWithoutRequests(t *testing.T) {
	r := &requests.Report{Period: requests.Period{Counted: 1000, Gaps: []units.Span{{To: 59_000}}}}
	text := profileText(new(apitypes.Contention), r, new(problemList), "order:*")
	if !strings.Contains(text, "Requests are unknown from") || !strings.Contains(text, "No request was counted") {
		t.Errorf("got %q", text)
	}
}
