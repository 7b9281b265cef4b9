package inspectcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// eventNames are the console's words for kinds of events, where they differ from the API's.
var eventNames = map[string]string{
	"busy": "rejected", "not_current": "stale token", "pile_up": "pile-up", "interrupted": "still waiting", "reclaimed": "granted again",
}

// rejectionNames are the console's words for the reasons of rejections, where they differ from the API's.
var rejectionNames = map[string]string{
	"acquires": "too many acquires", "keys": "too many keys", "waiters": "too many waiters", "key_waiters": "queue full",
	"draining": "node draining", "crowded": "few connections left", "not_proposed": "not replicated", "zone": "wrong time zone",
	"clock": "wrong clock", "schedule": "invalid schedule", "jobs_full": "too many jobs", "in_memory": "no data directory",
	"no_takeover": "no takeover", "level": "feature level too low",
}

func spaced(name string) string { return strings.ReplaceAll(name, "_", " ") }

// eventName returns how a hold or a run has ended, or else the kind of the event.
func eventName(e *apitypes.TimelineEvent) string {
	kind := events.Kind(e.Kind)
	hasOutcome := e.Outcome != "" && (kind == events.Released || kind == events.Watched || kind == events.NotCurrent)
	switch {
	case kind == events.Released && e.GaveUp && !hasOutcome:
		return "lost"
	case hasOutcome && e.Outcome == lock.Signalled.String():
		return "failed"
	case hasOutcome:
		return spaced(e.Outcome)
	}
	return cmp.Or(eventNames[e.Kind], spaced(e.Kind))
}

// reasonText returns an event's text, which for some kinds is a name from the API.
func reasonText(e *apitypes.TimelineEvent) string {
	switch events.Kind(e.Kind) {
	case events.Busy, events.Rejected:
		return cmp.Or(rejectionNames[e.Text], spaced(e.Text))
	case events.NotCurrent:
		if e.Outcome != "" {
			return "its result arrived after the lease, and replaces the loss"
		}
		return e.Text + " of a lock that it didn't hold"
	}
	return e.Text
}

// repeats are the events that share a row, the oldest first.
type repeats []*apitypes.TimelineEvent

// A folding divides events, which have the newest first, into rows, which have the oldest first.
type folding func([]apitypes.TimelineEvent) []repeats

// foldNeighbors combines only rows that follow each other and would read the same, so the order of events stays visible.
func foldNeighbors(list []apitypes.TimelineEvent) (rows []repeats) {
	var previous []string
	for _, e := range slices.Backward(list) {
		cells := []string{eventName(&e), e.Key, cmp.Or(e.Client, e.Address), details(&e)}
		if !slices.Equal(cells, previous) {
			rows = append(rows, nil)
		}
		rows[len(rows)-1] = append(rows[len(rows)-1], &e)
		previous = cells
	}
	return rows
}

// foldByKey combines whatever happened repeatedly to one client on one key. Late holders, admins' actions and deadlocks stay apart.
func foldByKey(list []apitypes.TimelineEvent) (rows []repeats) {
	places := map[[5]string]int{}
	for _, e := range slices.Backward(list) {
		subject := [5]string{eventName(&e), e.Key, clientOf(&e), e.Text, fmt.Sprint(e.ExitCode, e.Signal)}
		if e.Cause != nil {
			subject[3] = fmt.Sprint(e.Cause.Kind, " ", grouping.Program(e.Cause.Client))
		}
		kind := events.Kind(e.Kind)
		standsAlone := e.Key == "" || e.Late != nil || kind == events.Action || kind.OfDeadlock()
		if standsAlone {
			rows = append(rows, repeats{&e})
			continue
		}
		if _, found := places[subject]; !found {
			places[subject] = len(rows)
			rows = append(rows, nil)
		}
		rows[places[subject]] = append(rows[places[subject]], &e)
	}
	slices.SortStableFunc(rows, func(a, b repeats) int { return cmp.Compare(b[len(b)-1].Ago, a[len(a)-1].Ago) })
	return rows
}

func clientOf(e *apitypes.TimelineEvent) string {
	return grouping.Client(lock.Holder{Name: e.Client, Addr: e.Address})
}

// cells returns the row. If its events differ, it describes the one with the longest wait or hold.
func (r repeats) cells(at func(ago units.Millis) string) []string {
	longest := slices.MaxFunc(r, func(a, b *apitypes.TimelineEvent) int {
		return cmp.Or(cmp.Compare(a.Waited, b.Waited), cmp.Compare(a.HeldFor, b.HeldFor))
	})
	first, last := r[0], r[len(r)-1]
	client, text := cmp.Or(first.Client, first.Address), details(longest)
	if slices.ContainsFunc(r, func(e *apitypes.TimelineEvent) bool { return e.Client != first.Client }) {
		client = clientOf(first)
	}
	if slices.ContainsFunc(r, func(e *apitypes.TimelineEvent) bool { return details(e) != text }) {
		text = "the longest: " + text
	}
	if len(r) > 1 {
		text = strings.TrimSuffix(fmt.Sprintf("%d times since %s; %s", len(r), at(first.Ago), text), "; ")
	}
	return []string{at(last.Ago), eventName(first), cmp.Or(first.Key, "-"), cmp.Or(client, "-"), text}
}

// An eventTable prints events, which have the newest first. at formats a time in ms before now.
type eventTable func(b *strings.Builder, list []apitypes.TimelineEvent, at func(ago units.Millis) string)

// archiveTable keeps each event on one line, because a support archive's filter wouldn't recognize a secret that is wrapped.
func archiveTable(b *strings.Builder, list []apitypes.TimelineEvent, at func(ago units.Millis) string) {
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	defer w.Flush()
	fmt.Fprintln(w, "TIME\tEVENT\tKEY\tCLIENT\tADDRESS\tDETAILS")
	for _, e := range slices.Backward(list) {
		fmt.Fprint(w, at(e.Ago))
		for _, cell := range []string{eventName(&e), e.Key, e.Client, e.Address, details(&e)} {
			fmt.Fprint(w, "\t", cli.Printable(cmp.Or(cell, "-")))
		}
		fmt.Fprintln(w)
	}
}

func foldedTable(fold folding) eventTable {
	return func(b *strings.Builder, list []apitypes.TimelineEvent, at func(ago units.Millis) string) {
		printTimeline(b, fold(list), at)
	}
}

// printTimeline prints the table. A key that all rows share stands above it.
func printTimeline(b *strings.Builder, list []repeats, at func(ago units.Millis) string) {
	const keyColumn = 2
	rows := [][]string{{"TIME", "EVENT", "KEY", "CLIENT", "DETAILS"}}
	for _, r := range list {
		rows = append(rows, r.cells(at))
	}
	key := list[0][0].Key
	hasOneKey := key != "" && !slices.ContainsFunc(list, func(r repeats) bool { return r[0].Key != key })
	if hasOneKey {
		fmt.Fprintf(b, "Key %s\n", cli.Printable(key))
		for i := range rows {
			rows[i] = slices.Delete(rows[i], keyColumn, keyColumn+1)
		}
	}
	printColumns(b, rows, true)
}
