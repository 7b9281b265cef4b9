//go:build e2e

package dashboards_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/need"
)

// Each panel shows what the known load has done, in the text and color that Grafana gives it.
func TestPanelsShowTheKnownLoad(t *testing.T) {
	t.Parallel()
	need.Tool(t, "prometheus")
	grafana := startDisplay(t)
	load := playKnownLoad(t)
	p := backfill(t, load.recording)

	type comparison struct{ moment, panel, want string }
	var comparisons []comparison
	var answers []answer
	checked := make(map[string]bool) // the queries for which a value other than 0 was compared
	for _, m := range moments {
		v := m.view(load.start)
		for _, one := range panels(t) {
			want := m.expected(one)
			if want == "" {
				continue
			}
			a := p.answer(one, v)
			comparisons, answers = append(comparisons, comparison{m.name, one.name(), want}), append(answers, a)
			for id, samples := range a.Results {
				checked[one.name()+id] = checked[one.name()+id] || slices.ContainsFunc(samples, isNotZero)
			}
		}
	}

	for _, one := range panelsIn(t, releasedDir(t)) {
		comparisons = append(comparisons, comparison{"the released dashboards", one.name(), busy.shows[one.title]})
		answers = append(answers, p.answer(one, busy.view(load.start)))
	}

	for i, got := range grafana.show(answers) {
		c := comparisons[i]
		if got != c.want {
			t.Errorf("%s: %s\n got: %s\nwant: %s", c.moment, c.panel, got, c.want)
		}
	}
	for _, c := range []struct {
		at   moment
		want string
	}{
		{busy, "https://a.example.com:5280"},
		{podPending, "https://b.example.com:5280"},
		{noQuorum, "https://a.example.com:5280"}, // no node is ready, but its console says why
		{singleServer, "https://localhost:5280"},
	} {
		if got := p.console(c.at.job, load.start.Add(c.at.at+time.Second)); got != c.want {
			t.Errorf("%s: the links lead to %q, want %q", c.at.name, got, c.want)
		}
	}
	for _, one := range panels(t) {
		for _, query := range one.targets {
			if !checked[one.name()+query.RefID] {
				t.Errorf("%s: query %s has no expected value other than 0: add to the load and to its moments", one.name(), query.RefID)
			}
		}
	}
}

func isNotZero(s sample) bool { return s.Value[1] != "0" }

// view returns the moment's selection. One second after a scrape, no sample is on the edge of a range, where Prometheus 2 and 3 differ.
func (m moment) view(start time.Time) view {
	return view{job: m.job, at: start.Add(m.at + time.Second), rateWindow: (4 * scrapeInterval).String(), step: m.step, namespace: m.namespace}
}

// expected returns what a panel must show, or "" if it isn't compared.
func (m moment) expected(p panel) string {
	want, listed := m.shows[p.title]
	isBlank := !listed && slices.Contains(m.blank, p.page)
	switch {
	case !isBlank:
		return want
	case p.kind == "stat":
		return "no data: grey"
	}
	return "no data"
}

// A panel that nobody has compared can't be added, and a renamed one doesn't lose its comparisons.
func TestMomentsNameExactlyTheExistingPanels(t *testing.T) {
	var titles []string
	for _, p := range panels(t) {
		if slices.Contains(titles, p.title) {
			t.Errorf("two dashboards have a panel %q", p.title)
		}
		titles = append(titles, p.title)
		if busy.shows[p.title] == "" {
			t.Errorf("%s has no expected value at the moment %q", p.name(), busy.name)
		}
	}
	for _, m := range moments {
		for title := range m.shows {
			if !slices.Contains(titles, title) {
				t.Errorf("%s: no such panel: %s", m.name, title)
			}
		}
	}
}

// lines joins the lines of a panel as display does.
func lines(each ...string) string { return strings.Join(each, "; ") }
