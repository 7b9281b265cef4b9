package inspectcmd

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/pprof/profile"

	"github.com/ticketing-io/ticketing/admin/api"
)

func exampleProfile() *api.Contention {
	checkout := api.Blame{Namespace: "stock/", Pattern: "stock/*", Cause: "holder", Holder: "api-0 checkout"}
	leader := api.Blame{Pattern: "leader", Cause: "holder", Holder: "a"}
	c := &api.Contention{
		Waiting: api.Waiting{Wait: 10_000, Waits: 26, Timeouts: 1}, Standbys: api.Waiting{Wait: 60_000},
		Top: &api.TopCause{Blame: checkout, Share: 0.71, MeanHold: 480},
		Rows: []api.ContentionRow{
			{Blame: checkout, Hold: 4800, Holds: 10},
			{Blame: checkout, Waiter: "web-1 shop\x1b[2J", Waiting: api.Waiting{Wait: 7100, Waits: 20, Timeouts: 1}},
			{Blame: leader, Waiter: "b", Standby: true, Waiting: api.Waiting{Wait: 60_000}},
		},
	}
	for i, wait := range []float64{1400, 600, 500, 200, 199.5, 0.5} {
		row := api.ContentionRow{Blame: api.Blame{Cause: "election"}, Waiter: fmt.Sprint("w", i)}
		row.Wait, row.Waits = wait, 1
		c.Rows = append(c.Rows, row)
	}
	return c
}

func TestProfileLeadsWithItsLargestCause(t *testing.T) {
	text := profileText(exampleProfile())
	words := strings.Join(strings.Fields(text), " ")
	for _, want := range []string{
		"checkout on api-0 caused 71 % of all waiting, by holding stock/* for 480ms on average. From",
		"7.1s 71 % 20 1 480ms stock/* 7.1s 71 % 20 1 480ms api-0 checkout 7.1s 71 % 20 1 <- web-1 shop",
		"2.9s 29 % 6 0 (other keys) 2.9s 29 % 6 0 (election) 1.4s 14 % 1 0 <- w0",
		"400ms 4 % 3 0 <- (3 more) Standbys of elections and jobs waited another 1m",
		"1m 100 % 0 0 leader",
	} {
		if !strings.Contains(words, want) || strings.Contains(text, "\x1b") {
			t.Errorf("missing %q, or not escaped:\n%s", want, text)
		}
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
