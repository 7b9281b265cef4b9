package api

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/holds"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/requests"
)

// summarizedHoldsMax is how many holds GET /holds reads. It reports the time of the older ones as a gap.
const summarizedHoldsMax = 250_000

// scannedLocksMax is the size of the largest lock table in which GET /holds looks for current holds.
const scannedLocksMax = 10_000

// holdsForm is the answer to GET /holds.
type holdsForm struct {
	apitypes.Span
	Now  units.Millis    `json:"now_ms,omitempty"` // 0 if the current holds are left out
	Rows []*holds.Row    `json:"rows"`
	Gaps []apitypes.Span `json:"gaps,omitempty"`
}

func (a *historyRoutes) holdSummary(w http.ResponseWriter, r *http.Request) (err error) {
	v, now := r.URL.Query(), time.Now()
	q := history.Query{Limit: summarizedHoldsMax}
	if q.Since, q.Until, err = activityRange(v, now); err != nil {
		return err
	}
	if err := selectSubject(&q, v); err != nil {
		return err
	}
	within, err := a.permits.listedKeys(r)
	if err != nil {
		return err
	}

	// The request counts have learned the patterns, and know when the records begin.
	report := a.Requests.Report(requests.Query{
		From: q.Since.Time(), To: q.Until.Time(), Pattern: cmp.Or(q.Key, q.Match), Program: v.Get("program"), Within: within,
	})
	patterns := map[string][]string{}
	for i := range report.Rows {
		row := &report.Rows[i]
		patterns[row.Program] = append(patterns[row.Program], row.Pattern)
	}
	span := apitypes.Span{From: q.Since.Millis(), To: min(q.Until.Millis(), units.UnixMillis(now))}
	if report.KnownSince < span.To {
		span.From = max(span.From, report.KnownSince)
	}

	summary := holds.NewSummary(span, patterns)
	add := func(e *history.Event) {
		if within.Contains(e.Key) {
			summary.Add(e)
		}
	}
	form := holdsForm{Span: span}
	stats := a.Locks.Stats()
	includesCurrent := v.Get("local") != "1" && stats.Held+stats.Cooling <= scannedLocksMax
	if includesCurrent {
		form.Now = units.UnixMillis(time.Now())
		for _, e := range a.currentHolds(&q, form.Now) {
			add(e)
		}
	}
	gaps := a.Memory.History.Scan(q, func(e *history.Event) {
		wasCurrent := includesCurrent && e.At.Millis() > form.Now
		if !wasCurrent {
			add(e)
		}
	})
	form.Rows, form.Gaps = summary.Rows(), gapsOf(gaps)
	answer.JSON(w, form)
	return nil
}

// currentHolds returns a query's unfinished holds as if they ended now, which is a Unix time. The newest comes first.
func (a *historyRoutes) currentHolds(q *history.Query, now units.Millis) (list []*history.Event) {
	a.reader.scan(q.Key, func(k *service.Key, grants []service.Key) {
		hasKey := (q.Key == "" || k.Key == q.Key) && (q.Match == "" || grouping.Match(q.Match, k.Key))
		if !hasKey || k.Cooldown > 0 {
			return
		}
		for i := range grants {
			g := &grants[i]
			held := units.MillisOf(a.Memory.History.RealAge(g.Token, g.HeldFor))
			isInRange := now-held <= q.Until.Millis() && now >= q.Since.Millis()
			hasClient := q.Client == nil || q.Client(g.Holder)
			if isInRange && hasClient {
				e := &history.Event{Kind: events.Released, At: now.Micros(), Key: k.Key, Client: g.Holder.Name, Address: g.Holder.Addr}
				e.Held, e.Lease, e.Details = held, units.MillisOf(g.Lease), &events.Details{Slots: g.Slots, Source: g.Source}
				if g.Reserved { // its lease no longer matters
					e.Lease = 0
				}
				e.Waited, e.Standby = a.Memory.History.WaitOf(k.Key, g.Token)
				list = append(list, e)
			}
		}
	})
	slices.SortFunc(list, func(a, b *history.Event) int { return cmp.Or(cmp.Compare(a.Held, b.Held), cmp.Compare(a.Key, b.Key)) })
	return list
}
