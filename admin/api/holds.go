package api

import (
	"cmp"
	"net/http"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/admin/internal/holds"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// summarizedHoldsMax is how many holds GET /holds reads. It reports the time of the older ones as a gap.
const summarizedHoldsMax = 250_000

// holdsForm is the answer to GET /holds.
type holdsForm struct {
	holds.Span
	Rows []*holds.Row `json:"rows"`
	Gaps []Gap        `json:"gaps,omitempty"`
}

func (a *API) holdSummary(w http.ResponseWriter, r *http.Request) (err error) {
	v, now := r.URL.Query(), time.Now()
	q := history.Query{Limit: summarizedHoldsMax}
	if q.Since, q.Until, err = activityRange(v, now); err != nil {
		return err
	}
	if err := selectSubject(&q, v); err != nil {
		return err
	}
	within, err := a.listedKeys(r)
	if err != nil {
		return err
	}

	// The request counts have learned the patterns, and know when the records begin.
	report := a.optional().requests.Report(requests.Query{
		From: time.UnixMicro(q.Since), To: time.UnixMicro(q.Until), Pattern: cmp.Or(q.Key, q.Match), Program: v.Get("program"), Within: within,
	})
	patterns := map[string][]string{}
	for i := range report.Rows {
		row := &report.Rows[i]
		patterns[row.Program] = append(patterns[row.Program], row.Pattern)
	}
	span := holds.Span{From: q.Since / 1000, To: min(q.Until/1000, now.UnixMilli())}
	if report.KnownSince < span.To {
		span.From = max(span.From, report.KnownSince)
	}

	summary := holds.NewSummary(span, patterns)
	gaps := a.Memory.History.Scan(q, func(e *history.Event) {
		if within.Contains(e.Key) {
			summary.Add(e)
		}
	})
	answer.JSON(w, holdsForm{Span: span, Rows: summary.Rows(), Gaps: gapsOf(gaps)})
	return nil
}

// turnedAwayMax is how many journal records turnedAway reads.
const turnedAwayMax = 1000

// turnedAway counts a key's timeouts, including those of standbys, between two Unix times in ms. A series of failed tries counts once.
func (a *API) turnedAway(key string, from, to int64) (n int) {
	a.Memory.History.Scan(history.Query{Key: key, Since: 1000 * from, Until: 1000 * to, Limit: turnedAwayMax}, func(e *history.Event) {
		if e.Kind == events.Timeout || e.Kind == events.FailedTries {
			n++
		}
	})
	return n
}
