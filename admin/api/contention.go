package api

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/internal/base/input"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

func (a *historyRoutes) contention(w http.ResponseWriter, r *http.Request) error {
	from, to, err := contentionRange(r.URL.Query(), time.Now())
	if err != nil {
		return err
	}
	within, err := a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	trim, err := boolParameter(r.URL.Query(), "trim")
	if err != nil {
		return err
	}
	pattern, err := patternParameter(r.URL.Query())
	if err != nil {
		return err
	}
	filter := &grouping.Filter{Text: pattern, Wildcards: a.Requests.Wildcards(from, to)}
	between := func(from, to time.Time) contention.Report {
		return contention.Select(a.Contention, from, to, within, filter)
	}
	report := between(from, to)
	beginsInRange := report.KnownSince.After(from) && report.KnownSince.Before(to)
	if trim && beginsInRange { // a shorter range also has finer steps
		report = between(report.KnownSince, to)
	}
	c := contentionOf(&report)
	c.Wider = filter.Wider()
	answer.JSON(w, c)
	return nil
}

// patternParameter reads the optional parameter pattern.
func patternParameter(v url.Values) (string, error) {
	pattern := v.Get("pattern")
	if pattern != "" && !validKey(pattern) {
		return "", badRequest("pattern must look like a key, such as order:*")
	}
	return pattern, nil
}

// contentionRange reads the parameter since, or from and to.
func contentionRange(v url.Values, now time.Time) (from, to time.Time, err error) {
	if !v.Has("from") && !v.Has("to") {
		since := time.Hour
		if v.Has("since") {
			since, err = input.Duration(v.Get("since"))
		}
		if err != nil || since <= 0 || since > contention.HourSpan {
			return from, to, badRequest("since must be a duration such as 15m, up to 30d")
		}
		return now.Add(-since), now, nil
	}
	if v.Has("since") {
		return from, to, badRequest("use either since, or from and to")
	}
	const bits = 49 // until the year 10000, so that µs don't overflow
	first, errFirst := strconv.ParseInt(v.Get("from"), 10, bits)
	last, errLast := strconv.ParseInt(v.Get("to"), 10, bits)
	if errFirst != nil || errLast != nil || first < 0 || last <= first {
		return from, to, badRequest("from and to must be Unix times in milliseconds, and to must be the later one")
	}
	return time.UnixMilli(first), time.UnixMilli(last), nil
}

func contentionOf(r *contention.Report) apitypes.Contention {
	c := apitypes.Contention{
		From: units.UnixMillis(r.From), To: units.UnixMillis(r.To), KnownSince: units.UnixMillis(r.KnownSince), KeysFrom: r.KeysFrom.UnixMilli(),
		Step: r.Step.Milliseconds(), Rows: []apitypes.ContentionRow{}, Series: []float64{}, Keys: []apitypes.KeyUse{},
	}
	waiting, standbys := r.Totals()
	c.Waiting, c.Standbys = waitingOf(waiting), waitingOf(standbys)
	c.Causes = programCauses(r.Rows, waiting, 0)
	c.Programs = programCauses(withCommonPatterns(r.Rows), waiting, waiting.Wait/2)
	if top := r.Top(); top.Wait > 0 {
		c.Top = &apitypes.TopCause{Blame: blameOf(top.Labels), Share: ratio(top.Wait, waiting.Wait)}
		c.Top.MeanHold = meanHold(top.Counts, waiting.Waits)
	}
	for _, row := range r.Rows {
		c.Rows = append(c.Rows, apitypes.ContentionRow{
			Blame: blameOf(row.Labels), Waiter: row.Waiter, Standby: row.Standby, Waiting: waitingOf(row.Counts),
			Hold: fromMicroseconds(row.Hold), Holds: row.Holds,
		})
	}
	for _, wait := range r.Series {
		c.Series = append(c.Series, fromMicroseconds(wait))
	}
	for _, k := range r.Keys {
		c.Keys = append(c.Keys, keyUseOf(k))
	}
	return c
}

// meanHold returns the mean of a holder's ended grants in ms. It returns 0 if they are too short to explain the waiting,
// even with all waiters in the queue. A grant that still lasts has then caused most of it.
func meanHold(c contention.Counts, waits int64) float64 {
	const stillWaiting = 16 // a guess, because only ended waits are counted
	explained := float64(c.Hold) * float64(waits+stillWaiting)
	if c.Holds == 0 || explained < float64(c.Wait) {
		return 0
	}
	return fromMicroseconds(c.Hold / c.Holds)
}

func blameOf(l contention.Labels) apitypes.Blame {
	return apitypes.Blame{Namespace: l.Namespace, Pattern: l.Pattern, Cause: l.Cause.String(), Holder: l.Holder}
}

func waitingOf(c contention.Counts) apitypes.Waiting {
	return apitypes.Waiting{Wait: fromMicroseconds(c.Wait), Waits: c.Waits, Timeouts: c.Timeouts}
}

// keyUse answers GET /contention/key.
func (a *historyRoutes) keyUse(w http.ResponseWriter, r *http.Request) error {
	key := r.URL.Query().Get("key")
	if !validKey(key) {
		return badRequest(messageInvalidKey)
	}
	answer.JSON(w, keyUseOf(a.Contention.Key(key)))
	return nil
}

func keyUseOf(k *contention.KeyUse) apitypes.KeyUse {
	return apitypes.KeyUse{
		Key: k.Key, Namespace: k.Namespace, Pattern: grouping.Pattern(k.Key, k.Namespace),
		Measured: fromMicroseconds(k.Measured), Utilization: ratio(k.Busy, k.Measured), MeanHolders: ratio(k.Held, k.Measured),
		Wait: fromMicroseconds(k.Wait), Grants: k.Grants, Timeouts: k.Timeouts,
		Waits: percentilesOf(&k.Waits), Holds: percentilesOf(&k.Holds),
	}
}

func percentilesOf(h *contention.Histogram) apitypes.Percentiles {
	at := func(part float64) float64 { return fromMicroseconds(h.Quantile(part)) }
	return apitypes.Percentiles{Count: h.Count, P50: at(0.5), P90: at(0.9), P99: at(0.99), Max: fromMicroseconds(h.Max)}
}

// fromMicroseconds returns milliseconds.
func fromMicroseconds(n int64) float64 { return float64(n) / 1000 }

func ratio(part, whole int64) float64 { return float64(part) / float64(max(1, whole)) }
