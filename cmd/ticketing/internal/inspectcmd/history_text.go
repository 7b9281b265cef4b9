package inspectcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

// datedSpan is the range above which times have their dates.
const datedSpan = 24 * time.Hour

// explainedLosses is how many late holders get a paragraph.
const explainedLosses = 3

// timelineText returns the output of history without --json.
func timelineText(t *apitypes.Timeline, now time.Time) string {
	return historyText(t, now, foldedTable(foldNeighbors))
}

// historyText begins with the conclusion and with what is unknown. In the table, the newest event comes last, as in a log.
func historyText(t *apitypes.Timeline, now time.Time, table eventTable) string {
	for i := range t.Events {
		if e := &t.Events[i]; e.Words.Title == "" { // an older server sends no words
			e.Words = story.Of(e)
		}
	}
	var b strings.Builder
	layout := time.TimeOnly
	if t.From.Duration() > datedSpan {
		layout = time.DateTime
	}
	at := func(ago units.Millis) string { return now.Add(-ago.Duration()).Format(layout) }
	gaps := gapsText(t, at)
	for line := range strings.Lines(countsText(t, now, at) + gaps) {
		printParagraph(&b, "", strings.TrimSuffix(line, "\n"))
	}
	printLateHolders(&b, t.Events, at)
	switch {
	case len(t.Events) == 0 && gaps == "" && t.Journal:
		b.WriteString("no events\n")
	case len(t.Events) == 0:
		b.WriteString("no events are recorded\n")
	default:
		b.WriteString("\n")
		table(&b, t.Events, at)
	}
	return strings.TrimPrefix(b.String(), "\n")
}

// countsText returns the totals with the time that they cover, or "".
func countsText(t *apitypes.Timeline, now time.Time, at func(ago units.Millis) string) string {
	switch {
	case t.Totals == nil:
		return ""
	case t.Totals.Since < t.To:
		return "The server has counts only since " + at(t.Totals.Since) + ", so this range's totals are unknown.\n"
	case t.To > 0:
		return "From " + at(t.Totals.Since) + " to " + at(endOfMinute(t.To, now)) + totalsText(t) + ".\n"
	}
	return "Since " + at(t.Totals.Since) + totalsText(t) + ".\n"
}

// endOfMinute rounds a time in ms before now up to a whole minute, like the counts.
func endOfMinute(ago units.Millis, now time.Time) units.Millis {
	end := now.Add(-ago.Duration()).Truncate(time.Minute).Add(time.Minute)
	return max(0, units.MillisOf(now.Sub(end)))
}

// gapsText says what a timeline lacks. at formats a time in ms before now.
func gapsText(t *apitypes.Timeline, at func(ago units.Millis) string) string {
	var b strings.Builder
	switch {
	case t.CompleteSince >= t.From:
	case t.NothingLost:
		fmt.Fprintf(&b, "The server has recorded its history since %s.\n", at(t.CompleteSince))
	case t.FailuresCompleteSince >= t.From:
		fmt.Fprintf(&b, "Waits and rejections from before %s may be missing.\n", at(t.CompleteSince))
	case t.FailuresCompleteSince > t.CompleteSince:
		fmt.Fprintf(&b, "Waits and rejections from before %s may be missing, and other events from before %s.\n",
			at(t.CompleteSince), at(t.FailuresCompleteSince))
	default:
		fmt.Fprintf(&b, "Events from before %s may be missing.\n", at(t.CompleteSince))
	}
	if len(t.Gaps) > 0 {
		fmt.Fprintf(&b, "The record is incomplete %s. Holds and waits that ended then may be missing.\n", gapTimes(t, at))
	}
	if t.TriesMissingUntil != 0 {
		fmt.Fprintf(&b, "Failed tries from before %s may be missing.\n", at(t.Now-t.TriesMissingUntil))
	}
	if t.Omitted > 0 {
		fmt.Fprintf(&b, "Too many events happened at once. Only counted, and not listed: at least %d", t.Omitted)
		if t.OmittedFailures > 0 {
			fmt.Fprintf(&b, " (failures, expired locks and actions: %d)", t.OmittedFailures)
		}
		b.WriteString(".\n")
	}
	if t.Next != "" {
		fmt.Fprintf(&b, "Only the last %d events are shown. For earlier ones, add --until %q, or name a key or a --client.\n",
			len(t.Events), at(t.Events[len(t.Events)-1].Ago-1000))
	}
	return b.String()
}

// namedGaps is how many of the latest gaps are listed one by one.
const namedGaps = 5

// gapTimes lists the times of a timeline's gaps, rounded outward to seconds.
func gapTimes(t *apitypes.Timeline, at func(ago units.Millis) string) string {
	span := func(first, last apitypes.Span) string {
		return "from " + at(min(t.From, t.Now-first.From)) + " to " + at(max(0, t.Now-last.To-999))
	}
	var list []string
	gaps := t.Gaps
	if earlier := len(gaps) - namedGaps; earlier > 1 {
		list = append(list, fmt.Sprintf("in %d places %s", earlier, span(gaps[0], gaps[earlier-1])))
		gaps = gaps[earlier:]
	}
	for _, g := range gaps {
		list = append(list, span(g, g))
	}
	return strings.Join(list, ", ")
}

// printLateHolders explains the latest locks whose holders were heard from after they had ended. Possible overlaps come first.
func printLateHolders(b *strings.Builder, list []apitypes.TimelineEvent, at func(ago units.Millis) string) {
	var overlaps, others []string
	explained := map[string]bool{}
	for _, e := range list {
		if e.Late == nil || e.Late.InTime || explained[e.Token] {
			continue
		}
		explained[e.Token] = true
		lost := at(e.Ago + e.At - (e.Late.At - e.Late.By))
		text := fmt.Sprintf("At %s, %s lost %s. %s", lost, cmp.Or(e.Client, e.Address), e.Key, e.Late.Text)
		if e.Late.Overlap != nil {
			overlaps = append(overlaps, text)
		} else {
			others = append(others, text)
		}
	}
	all := slices.Concat(overlaps, others)
	for _, text := range all[:min(len(all), explainedLosses)] {
		b.WriteString("\n")
		printParagraph(b, "", text)
	}
	if len(all) > explainedLosses {
		fmt.Fprintf(b, "\nThe table has all %d such locks, of which %d may have overlapped with another.\n", len(all), len(overlaps))
	}
}

// waitersHint names the command that lists the waiters of the largest pile-up, or returns "".
func waitersHint(list []apitypes.TimelineEvent, now time.Time) string {
	var largest *apitypes.TimelineEvent
	for i := range list {
		e := &list[i]
		if e.PileUp != nil && (largest == nil || e.PileUp.Waiters > largest.PileUp.Waiters) {
			largest = e
		}
	}
	if largest == nil {
		return ""
	}
	from, to := largest.PileUp.From.Time(), largest.At.Time().Add(time.Second)
	layout := time.TimeOnly
	if from.Format(time.DateOnly) != now.Format(time.DateOnly) {
		layout = "2006-01-02T15:04:05"
	}
	command := fmt.Sprintf("history --since %s --until %s", from.Format(layout), to.Format(layout))
	return "\nTo see the waiters of the largest pile-up:\n  " + view.CommandFor(command, largest.Key) + "\n"
}

// totalsText returns the counts of a timeline, as the rest of a line that says what they cover.
func totalsText(t *apitypes.Timeline) string {
	sum, text := t.Totals, ""
	if sum.Program != "" {
		text = ", for all processes of " + cli.Printable(sum.Program)
	}
	watched := sum.WatchedSucceeded + sum.WatchedFailed
	text += ": "
	if watched > 0 {
		text += fmt.Sprintf("%d watched (%d succeeded, %d failed)", watched, sum.WatchedSucceeded, sum.WatchedFailed)
	}
	onlyWatched := watched > 0 && sum.Grants+sum.Timeout+sum.Rejected+sum.FailedTries == 0 && sum.MaxWait == 0
	if onlyWatched {
		return text
	}
	if watched > 0 {
		text += "; with a lock, "
	}
	text += cli.Plural(int(sum.Grants), "hold") + " ended ("
	if sum.Succeeded+sum.Failed > 0 {
		text += fmt.Sprintf("%d succeeded, %d failed, ", sum.Succeeded, sum.Failed)
	}
	longest := units.Millis(sum.MaxWait)
	if sum.MaxWait == math.MaxUint32 { // only the events have longer waits
		for i := range t.Events {
			if e := &t.Events[i]; !e.Standby {
				longest = max(longest, e.Waited)
			}
		}
	}
	text += fmt.Sprintf("%d expired), ", sum.Expired)
	if sum.FailedTries == 1 {
		text += "1 failed try, "
	} else if sum.FailedTries > 1 {
		text += fmt.Sprintf("%d failed tries, ", sum.FailedTries)
	}
	text += fmt.Sprintf("%d timed out, %d rejected", sum.Timeout, sum.Rejected)
	if sum.Rejected > 0 {
		text += " (counting each retry)"
	}
	for i := range t.Events {
		if t.Events[i].Standby {
			text += ".\nThese figures leave out standbys, which include jobs that waited behind a cooldown"
			break
		}
	}
	if longest > 0 {
		text += ".\nThe longest wait took " + view.Measured(longest)
	}
	return text
}
