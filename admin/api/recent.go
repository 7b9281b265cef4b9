package api

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/internal/recent"
)

const (
	// maxReviewedLosses is how many lost locks a review looks up in the journal.
	maxReviewedLosses = 300
	// A report is reused for reviewRest times as long as it took, but at most for maxReviewAge. So open consoles can't slow a leader down.
	reviewRest   = 20
	maxReviewAge = 10 * time.Second
)

// reviewCache has the last report.
type reviewCache struct {
	sync.Mutex
	report recent.Report
	within scope.Scope
	until  time.Time
}

// review collects the facts of the last minutes about the keys of a scope. Those about the servers concern everybody.
type review struct {
	recent.Report
	api    *API
	within scope.Scope
	events []history.Event // those of one kind are sorted, the newest first
	terms  []history.Term
}

func (a *API) recent(w http.ResponseWriter, r *http.Request) error {
	within, err := a.listedKeys(r)
	if err != nil {
		return err
	}
	answer.JSON(w, a.recentReport(within))
	return nil
}

func (a *API) recentReport(within scope.Scope) recent.Report {
	c := &a.reviewed
	c.Lock()
	defer c.Unlock()
	now := time.Now()
	isFresh := c.within == within && now.Before(c.until)
	if !isFresh {
		c.report, c.within = a.review(within, now), within
		c.until = now.Add(min(reviewRest*time.Since(now), maxReviewAge))
	}
	return c.report
}

func (a *API) review(within scope.Scope, now time.Time) recent.Report {
	slots := a.slots()
	v := review{api: a, within: within, terms: a.Memory.History.Terms()}
	v.From, v.To = a.recordedSince(now.Add(-recent.Window)), now.UnixMilli()
	v.Facts, v.Gaps = append([]recent.Fact{}, slots.Facts(v.From)...), slots.Gaps(a.nodeIDs(), v.From, v.To)
	v.readHistory()
	v.addInterruptions()
	v.addNodesDown(slots)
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

func (v *review) readHistory() {
	q := history.ActivityQuery{From: 1000 * v.From, To: 1000*v.To + 999, Within: v.within, Holders: v.api.holdingsOf}
	q.Topics, q.Limit = []history.Topic{history.TopicLost}, maxReviewedLosses
	lost := v.api.Memory.History.Activity(q)
	q.From -= (plannedWithin + maxHandOver).Microseconds()
	q.Limit = math.MaxInt
	q.Topics = []history.Topic{history.TopicNode, history.TopicWait, history.TopicDeadlock, history.TopicRejection, history.TopicAction}
	others := v.api.Memory.History.Activity(q)
	v.events = slices.Concat(lost.Events, others.Events)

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
