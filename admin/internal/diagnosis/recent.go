package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// review builds the report about a Past.
type review struct {
	recent.Report
	past   *Past
	events []history.Event // those of one kind are sorted, the newest first
}

// RecentOf reports what went wrong in the last minutes, and which records of that time are missing.
func RecentOf(p *Past) recent.Report {
	v := review{Report: recent.Report{From: p.From, To: p.To}, past: p}
	v.events = slices.Concat(p.Lost.Events, p.Others.Events)
	v.Facts = append([]recent.Fact{}, p.Slots.Facts(p.From)...)
	v.Gaps = p.Slots.Gaps(p.Nodes, p.From, p.To)
	v.addHistoryGaps(&p.Lost, &p.Others)
	v.addInterruptions()
	v.addNodesDown(p.Slots)
	v.addExpiries()
	v.addForcedReleases()
	v.addDeadlocks()
	v.addLongWaits()
	v.addRejections()
	v.addChanges()
	slices.SortFunc(v.Facts, func(x, y recent.Fact) int {
		return cmp.Or(cmp.Compare(y.To, x.To), cmp.Compare(x.Headline, y.Headline))
	})
	return v.Report
}

func (v *review) addHistoryGaps(lost, others *history.Activity) {
	v.addGap(v.From, max(lost.Since, others.Since)/1000, "The history has dropped events.")
	v.addGap(v.From, lost.More/1000, "More locks expired than this list covers. The history has the earlier ones.")
	if lost.OmittedFailures > 0 {
		v.addGap(v.From, v.To, "Some expired locks or failed runs weren't recorded, because there were too many.")
	}
}

// addGap ignores a time before the report's.
func (v *review) addGap(from, to int64, text string) {
	if to > v.From {
		v.Gaps = append(v.Gaps, recent.Gap{From: max(from, v.From), To: to, Text: text})
	}
}

// eventsOf returns the events of some kinds that reach into the report's time, the newest first.
func (v *review) eventsOf(kinds ...events.Kind) (list []history.Event) {
	for _, e := range v.events {
		if slices.Contains(kinds, e.Kind) && endOf(&e) >= v.From {
			list = append(list, e)
		}
	}
	return list
}

// endOf returns the Unix time in ms of an event, or until which the state lasted that it begins.
func endOf(e *history.Event) int64 {
	if e.Begins() {
		return e.At/1000 + e.Held
	}
	return e.At / 1000
}

// factOf returns a fact that covers the time of some events.
func factOf(kind string, list []history.Event) recent.Fact {
	f := recent.Fact{Kind: kind}
	for i := range list {
		f.Cover(list[i].At/1000, endOf(&list[i]))
	}
	return f
}

func spokenMillis(ms int64) string { return recent.Spoken(time.Duration(ms) * time.Millisecond) }
