package inspectcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/view"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/duration"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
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

// lateFacts is the short form of what printLateHolders says.
func lateFacts(e *apitypes.TimelineEvent) (list []string) {
	if e.Late == nil || events.Kind(e.Kind) == events.NotCurrent {
		return nil
	}
	if events.Kind(e.Kind) != events.Released {
		list = append(list, e.Late.Request+" came "+view.Measured(e.Late.By)+" late")
	}
	if e.Late.GaveUp && e.WhyLost == "" {
		list = append(list, "its holder had given it up")
	}
	if e.Late.InTime {
		list = append(list, "nothing overlapped")
	}
	if o := e.Late.Overlap; o != nil {
		list = append(list, "may have overlapped with "+cmp.Or(o.Client, o.Address))
	}
	return list
}

// asClause turns one of the server's sentences, which must not be empty, into a part of a list.
func asClause(sentence string) string {
	return strings.TrimSuffix(strings.ToLower(sentence[:1])+sentence[1:], ".")
}

// triesText counts failed tries.
func triesText(n uint64) string {
	if n == 1 {
		return "1 failed try"
	}
	return fmt.Sprintf("%d failed tries", n)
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

// pileUpText returns the server's sentence about a pile-up, and its other counts.
func pileUpText(e *apitypes.TimelineEvent) string {
	p, text := e.PileUp, e.Text
	if p.Timeouts > 0 {
		text += fmt.Sprintf("; %d timed out", p.Timeouts)
	}
	if p.Listed < p.Waiters {
		text += fmt.Sprintf("; %d of them only counted", p.Waiters-p.Listed)
	}
	return text
}

// waitText says how long an acquire waited, and why.
func waitText(e *apitypes.TimelineEvent) string {
	text := "waited " + view.Measured(e.Waited)
	name := func(h *apitypes.Holder) string { return cmp.Or(h.Client, h.Address, "token "+h.Token) }
	switch {
	case e.Standby:
		return text + " as a standby"
	case e.Cause != nil:
		return text + " because " + e.Cause.Text
	case e.Holder != nil: // a stored wait without a cause
		return text + " (holder at that time: " + name(e.Holder) + ")"
	case e.CooldownAfter != nil:
		return text + " (cooldown at that time, after " + name(e.CooldownAfter) + ")"
	}
	return text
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
	if sum.FailedTries > 0 {
		text += triesText(sum.FailedTries) + ", "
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

// details returns the last column of an event: outcome, waiting time, time held and text.
func details(e *apitypes.TimelineEvent) string {
	if e.PileUp != nil {
		return pileUpText(e)
	}
	if e.Tries != nil && e.At > e.Tries.From {
		return triesText(e.Tries.Count) + " in " + view.Measured(e.At-e.Tries.From)
	}
	if e.Tries != nil {
		return triesText(e.Tries.Count)
	}
	list := grantFacts(e)
	switch {
	case e.WhyLost != "":
		list = append(list, asClause(e.WhyLost))
	case e.GaveUp:
		list = append(list, "its holder gave the lock up")
	}
	if e.WaitLimit > 0 {
		list = append(list, "wait limit "+view.Measured(e.WaitLimit))
	}
	if e.Errored {
		list = append(list, "ended with an error")
	}
	if e.Waited > 0 {
		list = append(list, waitText(e))
	}
	switch kind := events.Kind(e.Kind); {
	case e.HeldFor == 0:
	case e.Ongoing:
		list = append(list, "has lasted "+view.Measured(e.HeldFor)+" so far")
	case kind == events.Watched:
		list = append(list, "ran for "+view.Measured(e.HeldFor)+" without a lock")
	case kind.OfNode():
		list = append(list, "was down for "+view.Measured(e.HeldFor))
	case kind.OfDeadlock() || kind == events.Outage:
		list = append(list, "lasted "+view.Measured(e.HeldFor))
	default:
		list = append(list, "held for "+view.Measured(e.HeldFor))
	}
	if service.IsReservation(e.Lease.Duration()) {
		list = append(list, "its reservation ended without a release")
	} else if e.LastHeard != "" {
		list = append(list, "last heard from "+view.Measured(e.Silence)+" before the expiry")
	}
	if o := e.Outage; o != nil && e.Key != "" {
		list = append(list, "possibly because of an outage of "+view.Measured(o.To-o.From))
	}
	list = append(list, lateFacts(e)...)
	if o := e.Outage; o != nil && o.OutageVictims != nil {
		list = append(list, fmt.Sprintf("victims: %d", o.VictimCount))
	}
	if e.Cooldown > 0 {
		list = append(list, "cooling down for "+view.Measured(e.Cooldown))
	}
	if e.Operator != nil {
		list = append(list, operatorFacts(e.Operator.Complete(e.Text))...)
	}
	if e.Text != "" {
		list = append(list, reasonText(e))
	}
	return strings.Join(list, ", ")
}

// grantFacts leaves out what the event's name already says.
func grantFacts(e *apitypes.TimelineEvent) []string {
	list := slices.DeleteFunc(view.GrantFacts(&e.Details), func(fact string) bool { return fact == spaced(e.Outcome) })
	switch {
	case e.ExitCode != 0:
		list[0] = fmt.Sprint("exit code ", e.ExitCode)
	case e.Signal == 0 && e.Outcome == lock.CutShort.String():
		list[0] = "its child processes had to be stopped"
	}
	return list
}

// operatorFacts says who carried out an action, and how long its pause is. The texts are not escaped.
func operatorFacts(o events.Operator) []string {
	list := []string{"by " + cmp.Or(o.User, "an admin")}
	if o.Pause > 0 {
		list = append(list, "with a pause of "+duration.Flag(o.Pause.Duration()))
	}
	return list
}
