package api

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

func (t *Trace) ended() time.Time { return t.Began.Add(t.Took) }

func (t *Trace) isStandby() bool { return t.attribute("ticketing.standby") == "true" }

// severity is 2 for a lock or a run that ended badly, 1 for a timeout or a rejection, and 0 for all other traces.
func (t *Trace) severity() int {
	hasError := len(t.Spans) > 0 && t.Spans[0].Error != ""
	isTry := t.attribute("ticketing.wait_limit_s") == "0"
	timedOut := t.Outcome == "timeout" && !isTry && !t.isStandby()
	switch {
	case endOutcomes[t.name()] != "" || hasError && t.Outcome == "":
		return 2
	case timedOut || slices.Contains([]string{"busy", "rejected", "exhausted", "unknown"}, t.Outcome):
		return 1
	}
	return 0
}

// delay returns how long a request kept its client waiting.
func (t *Trace) delay() time.Duration {
	if t.isStandby() || t.Outcome == "" {
		return 0
	}
	return t.Took
}

// mentions reports whether a part of a trace's row matches a text, in any case.
func (t *Trace) mentions(text string) bool {
	client := t.attribute("ticketing.client")
	parts := []string{
		t.ID, t.callerTrace(), t.Key, t.Outcome, endOutcomes[t.name()], client, grouping.Program(client),
		t.attribute("ticketing.wait_cause_text"),
	}
	return slices.ContainsFunc(parts, func(part string) bool { return grouping.Finds(strings.ToLower(text), part) })
}

// traceOrders are the values of the parameter order. Of two equal traces, the newer comes first.
var traceOrders = map[string]func(a, b *Trace) int{
	"newest":   func(_, _ *Trace) int { return 0 },
	"slowest":  func(a, b *Trace) int { return cmp.Compare(b.delay(), a.delay()) },
	"failures": func(a, b *Trace) int { return b.severity() - a.severity() },
}

// traceSearchMax is the length of the longest search text, in bytes.
const traceSearchMax = 512

// selectTraces applies the parameters order, search, since, from and to.
func (a *historyRoutes) selectTraces(list []Trace, v url.Values, now time.Time) ([]Trace, error) {
	if v.Has("order") {
		order := traceOrders[v.Get("order")]
		if order == nil || v.Has("slowest") || v.Has("token") {
			return nil, badRequest("order must be newest, slowest or failures, without slowest and token")
		}
		list = a.withSlowest(list)
		slices.SortStableFunc(list, func(a, b Trace) int { return cmp.Or(order(&a, &b), b.ended().Compare(a.ended())) })
	}
	if text := v.Get("search"); text != "" {
		if len(text) > traceSearchMax {
			return nil, badRequest("search is too long")
		}
		list = slices.DeleteFunc(slices.Clone(list), func(t Trace) bool { return !t.mentions(text) })
	}
	if !slices.ContainsFunc([]string{"since", "from", "to"}, v.Has) {
		return list, nil
	}
	from, to, err := activityRange(v, now)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(list), func(t Trace) bool { return units.UnixMicros(t.ended()) < from || units.UnixMicros(t.Began) > to }), nil
}

// withSlowest returns the recent traces together with the slowest ones, each once.
func (a *historyRoutes) withSlowest(recent []Trace) (list []Trace) {
	lists := [][]Trace{recent}
	for _, outcome := range traceOutcomes {
		lists = append(lists, a.Traces.Slowest(outcome))
	}
	seen := map[string]bool{}
	for _, t := range slices.Concat(lists...) {
		if !seen[t.root()] {
			seen[t.root()] = true
			list = append(list, t)
		}
	}
	return list
}
