package inspectcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/problems"
)

// details returns the last column of an event: the server's words, and the settings of its grant.
func details(e *apitypes.TimelineEvent) string {
	text := e.Words.Text
	settings := view.GrantFacts(&events.Details{Slots: e.Slots, Note: e.Note})
	if e.Cooldown > 0 {
		settings = append(settings, "cooldown "+problems.Spoken(e.Cooldown.Duration()))
	}
	if len(settings) > 0 {
		text += " (" + strings.Join(settings, ", ") + ")"
	}
	notes := slices.Clone(e.Words.Notes)
	if e.Late != nil && e.Kind != string(events.NotCurrent) { // the end of its lock has the same text
		notes = append(notes, e.Late.Text)
	}
	if len(notes) == 0 {
		return text
	}
	return text + ". " + strings.Join(notes, " ")
}

// repeats are the events that share a row, the oldest first.
type repeats []*apitypes.TimelineEvent

// A folding divides events, which have the newest first, into rows, which have the oldest first.
type folding func([]apitypes.TimelineEvent) []repeats

// foldNeighbors combines only rows that follow each other and would read the same, so the order of events stays visible.
func foldNeighbors(list []apitypes.TimelineEvent) (rows []repeats) {
	var previous []string
	for _, e := range slices.Backward(list) {
		cells := []string{e.Words.Title, e.Key, details(&e)}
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
		subject := [5]string{e.Words.Title, e.Key, clientOf(&e), e.Text, fmt.Sprint(e.ExitCode, e.Signal)}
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
	text := details(longest)
	if slices.ContainsFunc(r, func(e *apitypes.TimelineEvent) bool { return details(e) != text }) {
		text = "the longest: " + text
	}
	if len(r) > 1 {
		text = strings.TrimSuffix(fmt.Sprintf("%d times since %s; %s", len(r), at(first.Ago), text), "; ")
	}
	return []string{at(last.Ago), first.Words.Title, cmp.Or(first.Key, "-"), text}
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
		for _, cell := range []string{e.Words.Title, e.Key, e.Client, e.Address, details(&e)} {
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
	rows := [][]string{{"TIME", "EVENT", "KEY", "WHAT HAPPENED"}}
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
